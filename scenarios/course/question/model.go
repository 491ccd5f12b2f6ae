package question

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios"
	"quorumlab/sim"
)

// client is a client that may send one request in a run.
type client struct {
	name    string
	node    protocols.NodeID
	command protocols.Command
	// group is shared by clients that stand for one another at a node. Only the first unused one is tried.
	group string
	// isUnique is true if only one client of the group may send its request in a run, at whichever node.
	isUnique bool
	// request is the place of its command in the Requests of the goal, from 1. It is 0 if the command is none of them.
	request int
}

// writers is the group of the clients that the goal does not name.
const writers = "writers"

// needs reports whether the runs that answer the question may have the given kind of event.
func (q *Question) needs(event protocols.RunEvent) bool {
	if slices.Contains(q.allowed, event) || slices.Contains(q.Rule.Needs, event) {
		return true
	}
	hasLeader := slices.ContainsFunc(q.context.Start, func(s protocols.Sketch) bool { return s.Leads })
	return slices.Contains(q.Goals[0].Needs, event) || event == protocols.HeartbeatEvents && hasLeader && q.Goals[0].NextLeader == 0
}

// clients returns all clients that a search may use.
func (q *Question) clients() (all []client) {
	if q.context.Board.Notation == protocols.TransactionStates {
		return []client{{name: "c1", node: 1, command: q.transaction(), group: writers}}
	}
	atStart := q.context.ValuesAtStart()
	var named []string
	for _, goal := range q.Goals {
		for _, value := range goal.Values {
			if !slices.Contains(atStart, value) && !slices.Contains(named, value) {
				named = append(named, value)
			}
		}
	}
	writes, nodeCount := q.writesPerNode(), len(q.context.Names)
	goal := q.Goals[0]
	requestedWrites := goal.CountRequests(history.Write)
	values := predicate.NewValues(slices.Concat(atStart, named), requestedWrites+writes*nodeCount)
	put := func(value string) kv.Command { return kv.Command{Op: kv.Put, Key: q.key, Value: value} }
	for i := range nodeCount {
		first := len(all)
		add := func(c client) {
			c.name = fmt.Sprintf("c%d%c", i+1, 'a'+len(all)-first)
			c.node = protocols.NodeID(i + 1)
			all = append(all, c)
		}
		for _, value := range named {
			add(client{command: put(value), group: value, isUnique: true})
		}
		for k := range writes {
			add(client{command: put(values[requestedWrites+k*nodeCount+i]), group: writers})
		}
		unused := values
		for k, r := range goal.Requests {
			command := kv.Command{Op: kv.Get, Key: q.key}
			if r.Kind == history.Write {
				command = put(unused[0])
				unused = unused[1:]
			}
			if r.Node == "" || r.Node == q.context.Names[i] {
				add(client{command: command, group: "request " + strconv.Itoa(k), isUnique: true, request: k + 1})
			}
		}
	}
	return all
}

// writesPerNode returns how many writes of values that the question does not name a node may be sent.
func (q *Question) writesPerNode() int {
	const usual, most = 2, 24
	switch picture := q.Goals[0].Picture; {
	case q.context.Board.Notation == protocols.BallotAndValue && q.Goals[0].Requests == nil:
		return usual
	case !q.needs(protocols.WriteEvents):
		return 0
	case picture != nil:
		entries, _ := picture.NewEntries()
		return min(max(entries, usual), most)
	}
	return usual
}

// transaction returns the transaction that n1 coordinates, and in which every other node takes part. The command
// for a node that is to vote NO has a condition that is false.
func (q *Question) transaction() (t kv.Transaction) {
	wanted := q.context.Start
	if picture := q.Goals[0].Picture; picture != nil {
		wanted = picture.Nodes
	}
	for i := 1; i < len(wanted); i++ {
		command := kv.Command{Op: kv.Put, Key: keyOf(i), Value: "A"}
		if wanted[i].State == display.VotedNo {
			command.Op, command.Expect = kv.CAS, "B"
		}
		t.Commands = append(t.Commands, command)
	}
	return t
}

// keyOf returns the key that the node with the given index owns in a commit protocol.
func keyOf(node int) string { return "k" + strconv.Itoa(node+1) }

// parameters returns the protocol's parameters for the question.
func (q *Question) parameters() (map[string]string, error) {
	board := q.context.Board
	given := maps.Clone(q.settings)
	if q.Goals[0].Picture != nil {
		maps.Copy(given, protocols.ParseSettings(board.OneEntryParameters))
	}
	if board.Notation == protocols.TransactionStates {
		var firstKeys []string
		for i := 1; i < len(q.context.Names); i++ {
			firstKeys = append(firstKeys, keyOf(i))
		}
		given["ranges"] = strings.Join(firstKeys, ",")
	}
	maps.Copy(given, protocols.ParseSettings(q.Rule.Parameters))
	return protocols.ParameterValues(q.Protocol, given)
}

// isCheckable reports whether the model checker checks an invariant in every state, without further settings.
func isCheckable(i protocols.Invariant) bool {
	why, err := invariant.WhyUnknown(i, nodes.MissingEvidence())
	return err == nil && why.IsZero() && !i.IsStepRule && !invariant.IsCheckedAtEnd(i)
}

// tick is the unit of the nodes' timeouts. No time passes in a search, so its length does not matter.
const tick = 100 * time.Millisecond

// newModel returns the model of the question's cluster with the given clients.
func (q *Question) newModel(clients []client) (*nodes.Model, error) {
	config, err := q.lab.ModelConfig(q.Protocol.Name, q.Rule.Mutant)
	if err != nil {
		return nil, err
	}
	if config.Parameters, err = q.parameters(); err != nil {
		return nil, err
	}
	properties := q.Goals[0].Properties
	config.Protocol.Lab.Invariants = slices.DeleteFunc(slices.Clone(q.Protocol.Lab.Invariants), func(i protocols.Invariant) bool {
		return !slices.Contains(properties, i.Name)
	})
	if q.Goals[0].Requests == nil {
		config.History = nil
	}
	config.Tick, config.Names = tick, q.context.Names
	config.Budgets = nodes.Budgets{Timers: 1, Crashes: 1}
	if q.Protocol.Links == protocols.Datagram {
		config.Budgets.Drops = 1
	} else {
		config.Budgets.Breaks = 1
	}
	config.Limits = nodes.Limits{Uncounted: true, BlockOnFsync: true, InstantCalls: true, PowerLoss: true}
	if board := q.context.Board; board.Timeouts != nil {
		config.Limits.TimerNames = slices.Concat(board.Timeouts, board.PromptTimers)
		if q.needs(protocols.HeartbeatEvents) {
			config.Limits.TimerNames = append(config.Limits.TimerNames, board.Heartbeat)
		}
	}
	setup := sim.Setup{
		Protocol: config.Protocol, Tick: tick, Parameters: config.Parameters, Names: config.Names,
		NewStateMachine: config.NewStateMachine, Wrap: config.Wrap, Codec: config.Codec,
	}
	for i, c := range clients {
		setup.Clients = append(setup.Clients, sim.Client{
			ID: protocols.ClientID(i + 1), Name: c.name, Contacts: []protocols.NodeID{c.node}, Script: []sim.Operation{{Number: i + 1, Command: c.command}},
		})
	}
	config.Prefix = &nodes.Prefix{
		MaxClients: len(clients), MaxOperations: 1,
		Simulate: func(observer sim.Observer) (*sim.World, error) { return q.boot(setup, observer) },
	}
	return nodes.New(config)
}

// These are the parameters of a trace that answers a question.
const (
	// TextParameter holds the text of the question.
	TextParameter = "question"
	// clientsParameter holds the names of the clients that take part in the run.
	clientsParameter = "clients"
)

// ModelOf returns the model of which t, the saved answer to a question, is a run.
func ModelOf(lab *scenarios.Lab, t *explore.Trace) (*nodes.Model, error) {
	q, err := Parse(lab, t.Parameters[TextParameter])
	if err != nil {
		return nil, err
	}
	if why := q.startContradiction(); !why.IsZero() {
		return nil, &Error{Reason: why}
	}
	return q.modelWith(strings.Fields(t.Parameters[clientsParameter]))
}

// modelWith returns the model of the question's cluster with only the named clients.
func (q *Question) modelWith(names []string) (*nodes.Model, error) {
	return q.newModel(slices.DeleteFunc(q.clients(), func(c client) bool { return !slices.Contains(names, c.name) }))
}
