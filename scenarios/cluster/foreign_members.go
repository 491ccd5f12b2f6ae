package cluster

import (
	"errors"
	"slices"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// This file changes the members of a foreign server with its commands add and remove, one node at a time.

// errSuperseded is the error of a change of the members that a later one has overtaken.
var errSuperseded = errors.New("other members have been requested meanwhile")

// changeForeignMembers asks for the given members, and waits until they are the members or the run ends.
func (b *backend) changeForeignMembers(wanted []protocols.NodeID) (err error) {
	f, isDone := b.foreign, false
	wanted = slices.Sorted(slices.Values(wanted))
	f.update(func() { f.wanted = wanted })
	for !isDone && tcp.Sleep(b.clients.ctx, retryInterval) {
		f.update(func() {
			if isDone = slices.Equal(wanted, slices.Sorted(slices.Values(f.members))); !slices.Equal(wanted, f.wanted) {
				isDone, err = true, errSuperseded
			}
		})
	}
	return errors.Join(err, b.clients.ctx.Err())
}

// replaceMember has a member whose disk is lost removed and then added again, as an operator would.
func (f *foreignCluster) replaceMember(id protocols.NodeID) {
	f.update(func() { f.members, f.leaving = without(f.members, id), slices.Insert(without(f.leaving, id), 0, id) })
}

// without returns a copy of a list without a node.
func without(nodes []protocols.NodeID, id protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(append([]protocols.NodeID{}, nodes...), func(other protocols.NodeID) bool { return other == id })
}

// nextChange returns the node that is to be added or removed now, or 0, and the members after that.
func (f *foreignCluster) nextChange() (id protocols.NodeID, members []protocols.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	firstNotIn := func(nodes, others []protocols.NodeID) int {
		return slices.IndexFunc(nodes, func(id protocols.NodeID) bool { return !slices.Contains(others, id) })
	}
	if at := firstNotIn(f.wanted, f.members); len(f.leaving) == 0 && at >= 0 {
		f.leaving = []protocols.NodeID{f.wanted[at]} // An attempt that fails may still have had its effect.
		return f.wanted[at], append(slices.Clone(f.members), f.wanted[at])
	}
	if at := firstNotIn(f.members, f.wanted); len(f.leaving) == 0 && at >= 0 {
		f.leaving = []protocols.NodeID{f.members[at]}
	}
	if len(f.leaving) == 0 {
		return 0, nil
	}
	return f.leaving[0], without(f.members, f.leaving[0])
}

// maintainForeignMembers adds and removes nodes as they are wanted, until the clients stop.
func (b *backend) maintainForeignMembers() {
	const pause = time.Second
	f, ctx := b.foreign, b.clients.ctx
	for tcp.Sleep(ctx, pause) {
		id, members := f.nextChange()
		key, command, apply := "remove", f.Remove, b.stopRemovedNode
		if slices.Contains(members, id) {
			key, command, apply = "add", f.Add, b.startJoiningNode
		}
		if id == 0 || b.runCommand(ctx, key, command, b.contextOf(id, members)) != nil {
			continue
		}
		done := make(chan struct{})
		select {
		case f.tasks <- func() error { defer close(done); return apply(id) }:
			<-done
		case <-ctx.Done():
		}
	}
}

// update changes the fields that f.mu guards.
func (f *foreignCluster) update(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// startJoiningNode gives a new member an empty disk, and a process in the state that the scenario's faults call for.
func (b *backend) startJoiningNode(id protocols.NodeID) error {
	f, node := b.foreign, &b.config.Table.World.Nodes[id-1]
	f.update(func() { f.members, f.leaving, f.joined[id] = append(f.members, id), without(f.leaving, id), true })
	err := b.supervisor.InjectFault(sim.Fault{Kind: sim.LoseDisk, Node: id})
	if err == nil && node.Up {
		err = b.supervisor.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
	if err == nil && node.Paused {
		err = b.supervisor.InjectFault(sim.Fault{Kind: sim.PauseNode, Node: id})
	}
	return err
}

// stopRemovedNode kills the process of a former member.
func (b *backend) stopRemovedNode(id protocols.NodeID) error {
	f := b.foreign
	f.update(func() { f.members, f.leaving = without(f.members, id), without(f.leaving, id) })
	b.supervisor.InjectFault(sim.Fault{Kind: sim.CrashNode, Node: id}) // It may be down already.
	return nil
}

// memberTasks returns the channel foreignCluster.tasks, or nil for quorumlab's own nodes.
func (b *backend) memberTasks() <-chan func() error {
	if b.foreign == nil {
		return nil
	}
	return b.foreign.tasks
}
