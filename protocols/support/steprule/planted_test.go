package steprule_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/primarybackup"
	"quorumlab/protocols/quorumstore"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/support/steprule"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
)

// scenario has reads and writes at every node, a partition of each node in turn, and two restarts.
// Its arguments are the protocol, its parameters and the mix of operations.
const scenario = `
name: planted
title: Steady load with partitions and restarts
protocol: %s
parameters: {%s}
cluster: {nodes: 3, tick: 50ms}
links: {delay: {uniform: [1ms, 15ms]}}
clients: [{name: a, at: n1, timeout: 150ms}, {name: b, at: n2, timeout: 150ms}, {name: c, at: n3, timeout: 150ms}]
workload: {random: {from: 500ms, until: 6s, rate: 30/s, keys: [a, b, c, d], mix: {%s}}}
timeline:
  - {at: 1s, partition: {isolate: n1}}
  - {at: 2s, heal: all}
  - {at: 2s, partition: {isolate: n2}}
  - {at: 3s, heal: all}
  - {at: 3s, partition: {isolate: n3}}
  - {at: 4s, heal: all}
  - {at: 5s, crash: n1}
  - {at: 5100ms, restart: n1}
  - {at: 6500ms, crash: n2}
  - {at: 6600ms, restart: n2}
until: 7s
`

// plantedBug is a bug that a step rule must notice before any other check does.
type plantedBug struct {
	name, protocol, parameters, rule string
	plant                            protocols.MutantRule
}

// atRestart plants a bug in the recovery of a node of type N, however it is wrapped.
func atRestart[N protocols.Node](forget func(N)) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if e, ok := event.(protocols.Recovered); ok && !e.Disk.IsEmpty() {
			m.Numbers[0] = 1
		}
		m.Inner.Step(now, event, out)
		if n, ok := protocols.As[N](m.Inner); ok && m.Numbers[0] == 1 {
			m.Numbers[0] = 0
			forget(n)
		}
	}
}

// withoutMessages plants the bug that a node ignores the messages of type M.
func withoutMessages[M any](m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	if _, ok := mutant.ReceivedMessage[M](event); !ok {
		m.Inner.Step(now, event, out)
	}
}

// withoutTimer plants the bug that a node cancels the named timer after every step.
func withoutTimer(name string) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		m.Inner.Step(now, event, out)
		out.CancelTimer(protocols.Timer{Name: name})
	}
}

func forgetVote(n *raft.Node) { n.Meta.VotedFor = raft.Server{} }

// writeFirstTerm makes each write of a node's metadata say that the node is in term 1.
func writeFirstTerm(_ *primarybackup.Node, _ protocols.Event, out *protocols.Effects) {
	for _, effect := range *out {
		persist, _ := effect.(protocols.Persist)
		for i, write := range persist.Writes {
			if _, ok := write.(protocols.SetMeta); ok {
				persist.Writes[i] = protocols.SetMeta{Meta: primarybackup.Meta{Term: 1}}
			}
		}
	}
}

var plantedBugs = []plantedBug{
	{"forgets its vote", "raft", "", "recovery", atRestart(forgetVote)},
	{"forgets its vote", "bootstrap", "", "recovery", atRestart(forgetVote)},
	{"obeys a deposed leader", "raft", "prevote: off", "stale-message", mutant.Before(func(n *raft.Node, e protocols.Event) protocols.Event {
		return mutant.ForgeReceived(e, func(m *raft.AppendEntries) { m.Term = max(m.Term, n.Meta.Term) })
	})},
	{"frees its vote while it writes entries", "raft", "", "monotonic-state", mutant.After(func(n *raft.Node, _ protocols.Event, _ *protocols.Effects) {
		if n.Role == raft.Follower && n.Leader != 0 && len(n.Storage.Deferred) > 0 {
			forgetVote(n)
		}
	})},
	{"overstates its log", "raft", "", "election-quorum", mutant.AlterSent(func(m *raft.RequestVote) { m.Last.Index++ })},
	{"uses members that are not in its log", "raft", "", "membership-change", mutant.AlterState(func(n *raft.Node) { n.Configurations[0].Index = n.CommitIndex })},
	{"counts sent entries as stored", "raft", "", "commit-quorum", mutant.AlterState(func(n *raft.Node) {
		for i := range n.Peers {
			n.Peers[i].Match = max(n.Peers[i].Next, 1) - 1
		}
	})},
	{"ignores acknowledgements", "raft", "", "commit-progress", withoutMessages[raft.AppendReply]},
	{"lengthens its lease", "raft", "reads: lease", "lease-grant", mutant.AlterReceived(func(m *raft.AppendReply) { m.Lease += time.Millisecond })},
	{"confirms reads with an earlier round", "raft", "", "read-quorum", mutant.AlterReceived(func(m *raft.AppendReply) { m.Round++ })},

	{"forgets its promise", "paxos", "", "recovery", atRestart(func(n *paxos.Node) { n.Promised = 0 })},
	{"forgets its promise", "zookeeper-paxos", "", "recovery", atRestart(func(n *paxos.Node) { n.Promised = 0 })},
	{"ignores votes", "paxos", "", "commit-progress", withoutMessages[paxos.Accepted]},
	{"counts a vote for the next slot too", "paxos", "", "commit-quorum", mutant.AlterReceived(func(m *paxos.Accepted) { m.Last++ })},
	{"counts its lease from a later round", "paxos", "reads: lease", "lease-grant", mutant.AlterState(func(n *paxos.Node) {
		for i := range n.Proposer.SentAt {
			n.Proposer.SentAt[i] += time.Millisecond
		}
	})},
	{"confirms reads with an earlier round", "paxos", "", "read-quorum", mutant.AlterState(func(n *paxos.Node) {
		for i := range n.Proposer.Reads {
			n.Proposer.Reads[i].Round = 1
		}
	})},

	{"reuses its incarnation", "zab", "", "recovery", atRestart(func(n *zab.Node) { n.Incarnation-- })},
	{"confirms reads with an earlier round", "zab", "", "read-quorum", mutant.AlterState(func(n *zab.Node) {
		for i := range n.Leading.Reads {
			n.Leading.Reads[i].Round = 0
		}
	})},
	{"is satisfied with its own vote", "zab", "", "election-quorum", func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if e, ok := event.(protocols.TimerFired); ok && e.Timer.Name == "notification" {
			n := m.Inner.(*zab.Node)
			n.Election.Votes, n.Election.Finalizing = slices.Repeat(n.Election.Votes[n.Position:n.Position+1], len(n.Nodes)), true
			event = protocols.TimerFired{Timer: protocols.Timer{Name: "finalize"}}
		}
		m.Inner.Step(now, event, out)
	}},
	{"loses its retry timer", "raft", "", "commit-progress", withoutTimer("retry")},
	{"loses its election timer", "paxos", "", "commit-progress", withoutTimer("election")},
	{"loses its notification timer", "zab", "", "commit-progress", withoutTimer("notification")},
	{"has a pending configuration that is not in its log", "zab", "", "membership-change", mutant.AlterState(func(n *zab.Node) {
		n.PendingConfig.Configuration.Version = n.History.Last()
	})},
	{"keeps the acknowledgements of an earlier connection", "zab", "", "stale-message", mutant.After(func(n *zab.Node, _ protocols.Event, _ *protocols.Effects) {
		for i := range n.Leading.Learners {
			if l := &n.Leading.Learners[i]; l.Stage == zab.LeaderInfoSent {
				l.Acked = n.History.Committed()
			}
		}
	})},
	{"counts one entry too many", "primarybackup", "replication: sync", "commit-quorum", mutant.AlterReceived(func(m *primarybackup.Ack) { m.Last.Index++ })},
	{"writes an old term", "primarybackup", "", "recovery", mutant.After(writeFirstTerm)},
	{"forgets its keys", "quorumstore", "", "recovery", atRestart(func(n *quorumstore.Node) { clear(n.Cells) })},
	{"counts a reply for the next operation", "quorumstore", "", "commit-quorum", mutant.AlterReceived(func(m *quorumstore.StoreReply) { m.Number++ })},
	{"reuses transaction IDs", "twopc", "", "recovery", atRestart(func(n *twopc.Node) { n.IDs.Next = 1 })},
	{"reuses transaction IDs", "threepc", "", "recovery", atRestart(func(n *threepc.Node) { n.IDs.Next = 1 })},
	{"counts an acceptor that has not answered", "paxoscommit", "", "commit-quorum", mutant.AlterState(func(n *paxoscommit.Node) {
		for i := range n.Leaders {
			if l := &n.Leaders[i]; l.Phase != paxoscommit.Promising {
				l.Responders = []protocols.NodeID{0}
			}
		}
	})},
	{"reuses transaction IDs", "paxoscommit", "", "recovery", atRestart(func(n *paxoscommit.Node) { n.IDs.Next = 1 })},
}

func (b plantedBug) mutantName() string { return b.protocol + " " + b.name }

// mutants holds plantedBugs in the form that package mutant needs.
var mutants = func() (all []protocols.Mutant) {
	for _, b := range plantedBugs {
		all = append(all, protocols.Mutant{Name: b.mutantName(), Rule: b.plant})
	}
	return all
}()

type mutantList struct{}

func (mutantList) Mutants() []protocols.Mutant { return mutants }

// firstFailure returns the first unexpected violation with a few seeds, or the zero value.
func firstFailure(t *testing.T, r *runner.Runner, b plantedBug) verdict.Verdict {
	t.Helper()
	mix := "read: 1, write: 1"
	if b.protocol == "paxoscommit" {
		mix = "transfer: 1" // An operation on one key needs no acceptors.
	}
	s, err := r.Parse("planted.yaml", strings.NewReader(fmt.Sprintf(scenario, b.protocol, b.parameters, mix)))
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= 5; seed++ {
		report, err := r.Run(t.Context(), s, runner.Options{Seed: seed, Mutant: b.mutantName(), SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		if i := slices.IndexFunc(report.Verdicts, verdict.Verdict.Fails); i >= 0 {
			return report.Verdicts[i]
		}
	}
	return verdict.Verdict{}
}

// Each planted bug is first reported as a violation of its rule, and each rule has such a bug.
func TestPlantedBugsBreakTheirRuleFirst(t *testing.T) {
	kits := builtin.Kits()
	known := kits[0].Catalog.Protocols
	for i, m := range mutant.Of[mutantList]() {
		lab := &known[slices.IndexFunc(known, func(p protocols.Protocol) bool { return p.Name == plantedBugs[i].protocol })].Lab
		lab.Mutants = append(slices.Clip(lab.Mutants), m)
	}
	r, err := runner.New(kits...)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range plantedBugs {
		if v := firstFailure(t, r, b); v.Property != b.rule {
			t.Errorf("%s: the first failure is %q, want %s: %+v", b.mutantName(), v.Property, b.rule, v)
		}
	}
	for _, rule := range steprule.Invariants() {
		if !slices.ContainsFunc(plantedBugs, func(b plantedBug) bool { return b.rule == rule.Name }) {
			t.Errorf("no planted bug breaks %s", rule.Name)
		}
	}
}
