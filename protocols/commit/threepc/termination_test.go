package threepc

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// process is n1, the coordinator of a transaction that writes at all five nodes.
type process struct {
	*Node
	t *testing.T
}

var (
	transaction = resource.NewID(1, 1)
	second      = protocols.NewBallot(2, 2)
	third       = protocols.NewBallot(3, 1)
)

// begin returns n1 after it has voted YES and its client has repeated the request.
func begin(t *testing.T, settings string) process {
	values := protocols.ParseSettings("ranges=b,c,d,e " + settings)
	for _, p := range parameters() {
		if values[p.Name] == "" {
			values[p.Name] = p.Default
		}
	}
	node, err := newNode(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2, 3, 4, 5}, Tick: time.Second, Machine: kv.NewKV(), Parameters: values})
	if err != nil {
		t.Fatal(err)
	}
	var writes kv.Transaction
	for _, key := range "abcde" {
		writes.Commands = append(writes.Commands, kv.Command{Op: kv.Put, Key: string(key)})
	}
	p := process{node.(*Node), t}
	p.step(protocols.Recovered{})
	for range 2 {
		p.step(protocols.Requested{Client: 1, Request: 1, Command: writes})
	}
	return p
}

// step handles an event, and completes the disk writes.
func (p process) step(event protocols.Event) (out protocols.Effects) {
	p.Step(0, event, &out)
	for p.DurableMark < p.Journal.Mark {
		p.Step(0, protocols.Persisted{Mark: p.Journal.Mark}, &out)
	}
	return out
}

func (p process) receive(m protocols.Message, senders ...protocols.NodeID) (out protocols.Effects) {
	for _, from := range senders {
		out = p.step(protocols.Received{From: from, Message: m})
	}
	return out
}

func (p process) fire(timer string, times int) {
	for range times {
		p.step(protocols.TimerFired{Timer: txnmanager.TimerOf(timer, transaction)})
	}
}

// leadThirdBallot lets n2 depose n1, and then fall silent.
func (p process) leadThirdBallot() {
	p.receive(Poll{Transaction: transaction, Ballot: second}, 2)
	p.fire(txnmanager.TimerTimeout, 1)
}

func (p process) expect(phase txnmanager.Phase, decision resource.Decision) {
	p.t.Helper()
	if l := p.Leaders[0]; l.Phase != phase || l.Decision != decision {
		p.t.Fatalf("the leader is %s with the decision %q", l.Phase, l.Decision)
	}
}

func TestOnlyANewConflictingRequestIsDeferred(t *testing.T) {
	p := begin(t, "")
	p.step(protocols.Requested{Client: 2, Request: 1, Command: kv.Transfer("a", "b", 1)})
	if len(p.Leaders) != 1 || len(p.Deferred) != 1 {
		t.Errorf("%d transactions have begun, and %d requests wait", len(p.Leaders), len(p.Deferred))
	}
}

func TestDuplicateReportsMakeNoMajorityAndLateOnesDoubleTheTimeout(t *testing.T) {
	p := begin(t, "termination=e3pc")
	p.leadThirdBallot()
	report := Report{Transaction: transaction, Ballot: third, State: Waiting}
	p.receive(report, 3, 3)
	p.fire(txnmanager.TimerRetry, 5)
	p.expect(Idle, resource.Undecided)
	p.receive(report, 4)
	p.fire(txnmanager.TimerTimeout, 1)
	if p.Leaders[0].Backoff.Doublings != 1 {
		t.Errorf("the next attempt has %+v", p.Leaders[0].Backoff)
	}
}

func TestBackupCoordinatorIgnoresOldMessagesAndGivesUpWithoutAcks(t *testing.T) {
	p := begin(t, "termination=e3pc")
	p.leadThirdBallot()
	p.receive(Report{Transaction: transaction, Ballot: third, State: Waiting}, 2, 3, 4, 5, 5)
	p.expect(Predeciding, resource.Undecided)
	if out := p.receive(Poll{Transaction: transaction, Ballot: second}, 2); len(out) > 0 || len(p.Leaders[0].Unanswered) != 4 {
		t.Errorf("an old poll causes %v, and the leader waits for %v", out, p.Leaders[0].Unanswered)
	}
	p.fire(txnmanager.TimerRetry, 5)
	p.expect(Idle, resource.Undecided)
}

func TestCommitNeedsTheConfiguredQuorum(t *testing.T) {
	p := begin(t, "termination=quorum commit_quorum=4")
	p.receive(Vote{Transaction: transaction, Vote: resource.Yes}, 2, 3, 4, 5)
	ack := Ack{Transaction: transaction, Ballot: firstBallot(transaction), State: Precommitted}
	p.receive(ack, 2, 3, 3)
	p.expect(Predeciding, resource.Undecided)
	p.receive(ack, 4)
	p.expect(Announcing, resource.Commit)
}

func TestLeaderCommitsOnlyAfterItsOwnPrecommitIsDurable(t *testing.T) {
	p := begin(t, "")
	var out protocols.Effects
	for _, from := range p.Ownership.Nodes {
		p.Step(0, protocols.Received{From: from, Message: Vote{Transaction: transaction, Vote: resource.Yes}}, &out)
	}
	for range 5 {
		p.OnTimer(txnmanager.TimerOf(txnmanager.TimerRetry, transaction), 0, &out)
	}
	p.expect(Predeciding, resource.Undecided)
}

// Only n1 and n2 were up at the end. One of the others may have committed before it failed.
func TestLastProcessesToFailDecideAfterATotalFailure(t *testing.T) {
	p := begin(t, "")
	p.receive(Poll{Transaction: transaction, Ballot: second}, 2)
	precommit := PreCommit{Transaction: transaction, Ballot: second, Up: []protocols.NodeID{1, 2}}
	p.receive(precommit, 2)
	p.Processes[0].Recovered = true
	if out := p.receive(precommit, 2); len(out) > 0 {
		t.Errorf("a recovered process takes part in termination: %v", out)
	}
	for _, hasFailed := range []bool{false, true} {
		p.expect(Idle, resource.Undecided)
		p.fire(txnmanager.TimerTimeout, 1)
		p.receive(Report{Transaction: transaction, State: Waiting, Up: p.Ownership.Nodes, Recovered: hasFailed}, 2)
		p.fire(txnmanager.TimerRetry, 5)
	}
	p.expect(Announcing, resource.Commit)
}

// The first transaction had no vote yet, and the second needs no acknowledgement.
func TestRecoveryDropsTransactionsWithNothingToAnnounce(t *testing.T) {
	p := begin(t, "")
	p.Store.Finished[transaction+2] = resource.Commit
	open := []OpenTransaction{{transaction + 1, p.Ownership.Nodes}, {transaction + 2, []protocols.NodeID{1}}}
	p.Recover(resource.Recovered{Checkpoint: Checkpoint{Open: open}}, protocols.Disk{}, new(protocols.Effects))
	if len(p.Leaders) != 1 {
		t.Errorf("the coordinator keeps %+v", p.Leaders[1:])
	}
}
