package stepper

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file shows what has become of the transfers between databases: their locks, the money in flight, and the verdict.

// transactions returns those with several participants that have begun by the time being viewed.
func (t *Tree) transactions() []measure.Transaction {
	result := t.Branch().result
	if result == nil || result.GroundTruth == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(result.GroundTruth.Transactions), func(x measure.Transaction) bool { return x.StartedAt >= int64(t.Now()) })
}

// addHolds adds to a running node what it has locked, reserved or still to send.
func (t *Tree) addHolds(n *ValueNode, facts []display.Fact) {
	resource := invariant.ResourceOf(t.World().Nodes[n.ID-1].Node)
	if _, isUnisolated := resource.(commit.Unisolated); isUnisolated {
		for _, fact := range facts {
			n.Lines = append(n.Lines, fact.Name, fact.Value)
		}
		return
	}
	for _, x := range t.transactions() {
		if resource == nil || resource.Locked(x.ID) == 0 {
			continue
		}
		if n.Lines = append(n.Lines, i18n.New("playground.locked")); resource.Pending(x.ID) != 0 {
			n.Lines = append(n.Lines, i18n.Plain(fmt.Sprintf("%+d", resource.Pending(x.ID))))
		}
	}
}

// abbreviateTransfer returns a text such as "b→c: 10", which fits below a node.
func abbreviateTransfer(op *history.Operation) i18n.Message {
	return i18n.Plain(fmt.Sprintf("%s→%s: %d", op.Key, op.To, op.Amount))
}

// describeMoney returns Cluster.Money. A node that is down counts with what it last had.
func (t *Tree) describeMoney() i18n.Message {
	b, accounts := t.Branch(), t.accountsOf()
	if accounts == nil || b.result == nil {
		return i18n.Message{}
	}
	var total, initial int64
	for _, account := range accounts {
		balance, _ := strconv.ParseInt(b.Run.Initial[account], 10, 64) // Any other value counts for nothing.
		initial += balance
		if truth := b.result.GroundTruth; truth != nil {
			for _, v := range truth.ReplicaValues {
				if later, err := strconv.ParseInt(v.Value.Text, 10, 64); err == nil && v.Key == account && v.At < int64(t.Now()) {
					balance = later
				}
			}
		}
		total += balance
	}
	state := "in-flight"
	switch isSplit := t.stateOfTransfers().name == stateSplit; {
	case total == initial:
		state = "whole"
	case isSplit && total < initial:
		state = "lost"
	case isSplit:
		state = "made"
	case total > initial:
		state = "twice"
	}
	return i18n.New("playground.money."+state, "Total", total, "Amount", max(total-initial, initial-total))
}

// These are the values of transferState.name, from the worst to the best.
const (
	stateSplit      = "split"
	stateHalf       = "half"
	stateBlocked    = "blocked"
	stateReserved   = "reserved"
	stateWasHalf    = "was-half"
	stateUndone     = "undone"
	stateWasBlocked = "was-blocked"
	statePending    = "pending"
	stateDone       = "done"
	stateAborted    = "aborted"
)

var statesByGravity = []string{stateSplit, stateHalf, stateBlocked, stateReserved, stateWasHalf, stateUndone, stateWasBlocked, statePending, stateDone, stateAborted}

// transferState is what has become of a transfer by the time being viewed.
type transferState struct {
	name string
	// nodes holds those that wait, or that have committed a split transfer. others holds the other participants.
	nodes, others []protocols.NodeID
	// length is the time for which half of it was visible, or for which nodes were blocked.
	length time.Duration
}

func (t *Tree) stateOf(x *measure.Transaction) transferState {
	now, deadline := int64(t.Now())-1, int64(t.Branch().deadline())
	var half time.Duration
	for _, w := range x.Half {
		half += time.Duration(max(0, min(w.To, now)-w.From))
	}
	released := transferState{name: stateWasBlocked}
	for _, lock := range x.Locks {
		if length := lock.To - lock.From; lock.To <= now && length >= deadline && t.wasRepairedDuring(lock.Window) && !slices.Contains(released.nodes, lock.Node) {
			released.nodes, released.length = append(released.nodes, lock.Node), max(released.length, time.Duration(length))
		}
	}
	switch blocked, reserving := measure.HoldersAt(x.Locks, now, deadline), measure.HoldersAt(x.Reservations, now, deadline); {
	case x.SplitAt > 0 && x.SplitAt <= now:
		others := slices.DeleteFunc(slices.Clone(x.Participants), func(node protocols.NodeID) bool { return slices.Contains(x.Applied, node) })
		return transferState{name: stateSplit, nodes: x.Applied, others: others}
	case x.IsHalfAt(now):
		return transferState{name: stateHalf}
	case blocked != nil:
		return transferState{name: stateBlocked, nodes: blocked}
	case reserving != nil:
		return transferState{name: stateReserved, nodes: reserving}
	case (x.SettledAt == 0 || now < x.SettledAt) && now < x.StartedAt+deadline: // Its coordinator may have forgotten it.
		return transferState{name: statePending}
	case x.UndoneAt > 0 && x.UndoneAt <= now:
		return transferState{name: stateUndone, length: half}
	case half >= time.Duration(deadline):
		return transferState{name: stateWasHalf, length: half}
	case released.nodes != nil:
		slices.Sort(released.nodes)
		return released
	case x.Applied != nil || x.UndoneAt > 0:
		return transferState{name: stateDone}
	}
	return transferState{name: stateAborted}
}

// wasRepairedDuring reports whether the last change of the faults in a period has ended one. A lock that only a repair
// has freed was blocked, unlike one that a timeout has freed.
func (t *Tree) wasRepairedDuring(period measure.Window) bool {
	b := t.Branch()
	after := b.FaultsAt(b.StepAt(time.Duration(period.To + 1)))
	if b.Time(after.Step) <= time.Duration(period.From) {
		return false
	}
	before := b.FaultsAt(after.Step - 1)
	return after.count() < before.count()
}

// stateOfTransfers returns the worst state of any transfer. Its name is "" if there is none.
func (t *Tree) stateOfTransfers() (worst transferState) {
	for _, x := range t.transactions() {
		if s := t.stateOf(&x); worst.name == "" || slices.Index(statesByGravity, s.name) < slices.Index(statesByGravity, worst.name) {
			worst = s
		}
	}
	return worst
}

// describe returns the text for the state whose ID has the given prefix.
func (s transferState) describe(prefix string, names []string) i18n.Message {
	return i18n.New(prefix+s.name, "Nodes", i18n.And(namesOf(names, s.nodes)...), "Count", len(s.nodes),
		"Others", i18n.And(namesOf(names, s.others)...), "Time", RoundTime(s.length.Round(100*time.Millisecond)))
}

// verdictOnTransfers returns the verdict on a run with accounts in databases, once a transfer between two has begun.
func (t *Tree) verdictOnTransfers() (v Verdict, isKnown bool) {
	s := t.stateOfTransfers()
	switch s.name {
	case "":
		return v, false
	case stateSplit:
		v.Outcome = Lost
	case stateHalf, stateWasHalf, stateUndone:
		v.Outcome = Stale
	case stateBlocked, stateReserved, stateWasBlocked:
		v.Outcome = Refused
	case statePending:
		return Verdict{Answered, i18n.New("playground.verdict.fine")}, t.accountsOf() != nil
	default:
		v.Outcome, s.name = Answered, stateDone
	}
	v.Text = s.describe("playground.verdict.transfer.", t.NodeNames())
	return v, t.accountsOf() != nil
}

// explainTransfers says what has become of the last transfer between databases in each cluster, unless the last action is a read.
func explainTransfers(clusters []Cluster, past []sharedAction) i18n.Message {
	for back, s := range slices.Backward(past) {
		if r := s.first().request; r == nil || r.operation.Kind == history.Read && back < len(past)-1 {
			continue
		}
		var names, states []i18n.Message
		for i, c := range clusters {
			if !c.Tree.hasHappened(s[i]) || c.Tree.accountsOf() == nil {
				return i18n.Message{}
			}
			x := c.Tree.Branch().transactionFor(s[i].request.operation.ID)
			if x == nil {
				return i18n.Message{}
			}
			names, states = append(names, c.name(len(clusters))), append(states, c.Tree.stateOf(x).describe("playground.transfer.", c.Tree.NodeNames()))
		}
		if len(states) == 1 || states[0].Equal(states[1]) {
			return i18n.New("playground.transfers.alike", "State", states[0], "Count", len(states))
		}
		return i18n.Sentences(because(names[0], states[0]), because(names[1], states[1]))
	}
	return i18n.Message{}
}

// transactionFor returns the last transaction with several participants for an operation of a checked run, or nil.
func (b *Branch) transactionFor(operation int) *measure.Transaction {
	if truth := b.result.GroundTruth; truth != nil {
		for i := range slices.Backward(truth.Transactions) {
			if truth.Transactions[i].Operation == operation {
				return &truth.Transactions[i]
			}
		}
	}
	return nil
}

// findLocker returns the name of a node that stores one of the keys, and had locks when a request came, or "".
func (t *Tree) findLocker(a *action, keys ...string) string {
	holders := t.holdersOf(keys...)
	for _, x := range t.transactions() {
		for _, node := range measure.HoldersAt(x.Locks, int64(a.time), 0) {
			if slices.Contains(holders, node) {
				return t.NodeNames()[node-1]
			}
		}
	}
	return ""
}
