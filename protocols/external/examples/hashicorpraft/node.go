package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// maxHops limits how often a request is forwarded.
const maxHops = 4

// node turns the lab's requests into calls of the library.
type node struct {
	name string
	// nodes holds the names of all nodes, whether they are members or not.
	nodes    []string
	settings settings
	raft     *raft.Raft
	fsm      *fsm
	// barrierTerm is the latest term in which this node has completed a Barrier.
	barrierTerm atomic.Uint64
	// reconfiguring is held during a membership change, which may take several log entries.
	reconfiguring sync.Mutex
}

// report sends a note to the lab.
func (n *node) report(event note) {
	send(message{Src: n.name, Dest: "lab", Body: body{Notes: []note{event}}})
}

// reportLeadership is the filter of a raft.Observer. The library calls it at the moment of the
// election, whereas the reader of a channel might already see a later term.
func (n *node) reportLeadership(o *raft.Observation) bool {
	if state, ok := o.Data.(raft.RaftState); ok && state == raft.Leader {
		n.report(note{Kind: "leading", Term: o.Raft.CurrentTerm()})
	}
	return false
}

// serve answers or forwards a request.
func (n *node) serve(m message) {
	request := m.Body
	result := okReply(request.command)
	var err error
	switch {
	case request.Type == "reconfigure":
		err = n.reconfigure(request.Members)
	case request.Type == "transfer_leadership":
		err = n.transferLeadership(request.Successor)
	case n.raft.State() != raft.Leader && request.Hops < maxHops:
		n.forward(m)
		return
	case request.Type == "read" && n.settings["reads"] == "verify":
		result, err = n.readLocally(request.command)
	default:
		result, err = n.propose(request.command)
	}
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		result = errorReply(unavailable, err.Error())
	case err != nil: // After ErrLeadershipLost, the next leader may still commit the entry (Raft.Apply).
		result = errorReply(outcomeUnknown, err.Error())
	}
	reply(m, result)
}

// forward sends a request to the leader. A node that knows of none, for example because it is not a
// member, tries the next node.
func (n *node) forward(m message) {
	m.Dest = n.nodes[(slices.Index(n.nodes, n.name)+1)%len(n.nodes)]
	if _, leader := n.raft.LeaderWithID(); leader != "" {
		m.Dest = string(leader)
	}
	m.Body.Hops++
	send(m)
}

// propose appends a command to the log, and waits for its result.
func (n *node) propose(c command) (body, error) {
	data, err := json.Marshal(c)
	if err != nil {
		return body{}, err
	}
	future := n.raft.Apply(data, ioTimeout)
	if err := future.Error(); err != nil {
		return body{}, err
	}
	return future.Response().(body), nil
}

// readLocally reads without a log entry. One Barrier in each term ensures that "the FSM reflects all
// queued writes", and VerifyLeader is meant "to prevent returning stale data from the FSM".
func (n *node) readLocally(c command) (body, error) {
	term := n.raft.CurrentTerm()
	if n.barrierTerm.Load() != term {
		if err := n.raft.Barrier(ioTimeout).Error(); err != nil {
			return body{}, err
		}
		n.barrierTerm.Store(term)
	}
	if err := n.raft.VerifyLeader().Error(); err != nil {
		return body{}, err
	}
	if n.raft.CurrentTerm() != term {
		return body{}, raft.ErrNotLeader
	}
	return n.fsm.execute(c), nil
}

// transferLeadership hands over to a voter. The library chooses one if successor is "".
func (n *node) transferLeadership(successor string) error {
	if successor == "" {
		return n.raft.LeadershipTransfer().Error()
	}
	if !slices.Contains(n.voters(), successor) {
		return raft.ErrNotVoter
	}
	return n.raft.LeadershipTransferToServer(raft.ServerID(successor), addressOf(successor)).Error()
}

// reconfigure makes the given nodes the voters. The library changes one server at a time, so this
// adds the new voters first, and then takes out the others. If the leader takes out itself, the
// remaining changes fail, and the lab repeats the request at the next leader.
func (n *node) reconfigure(members []string) error {
	if !n.reconfiguring.TryLock() {
		return errors.New("another membership change is in flight")
	}
	defer n.reconfiguring.Unlock()
	// Without a Barrier, the configuration "may not yet be committed" (Raft.GetConfiguration).
	err := n.raft.Barrier(ioTimeout).Error()
	voters := n.voters()
	for _, name := range members {
		if err == nil && !slices.Contains(voters, name) {
			err = n.raft.AddVoter(raft.ServerID(name), addressOf(name), 0, ioTimeout).Error()
		}
	}
	for _, name := range voters {
		if err == nil && !slices.Contains(members, name) {
			err = n.takeOut(name)
		}
	}
	return err
}

// takeOut removes or demotes a voter.
func (n *node) takeOut(name string) error {
	switch {
	case name == n.name && len(n.voters()) == 2 && n.settings["two-voters"] == "transfer":
		// This avoids finding 8. The lab repeats the request at the next leader.
		return cmp.Or(n.raft.LeadershipTransfer().Error(), raft.ErrLeadershipLost)
	case n.settings["leaving"] == "demote":
		return n.raft.DemoteVoter(raft.ServerID(name), 0, ioTimeout).Error()
	}
	return n.raft.RemoveServer(raft.ServerID(name), 0, ioTimeout).Error()
}

// voters returns the names of the voters in the node's latest configuration.
func (n *node) voters() []string { return votersOf(n.raft.GetConfiguration().Configuration()) }

// votersOf returns the names of a configuration's voters.
func votersOf(configuration raft.Configuration) (names []string) {
	for _, server := range configuration.Servers {
		if server.Suffrage == raft.Voter {
			names = append(names, string(server.ID))
		}
	}
	return names
}

// configurationOf returns the configuration in which the named nodes vote.
func configurationOf(names []string) (c raft.Configuration) {
	for _, name := range names {
		c.Servers = append(c.Servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(name), Address: addressOf(name)})
	}
	return c
}
