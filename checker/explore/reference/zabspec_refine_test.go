package reference

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	real "quorumlab/protocols/zab"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// actionRecorder observes a simulated run of the real Zab, and records for each server the
// specification's actions to which package refine maps its steps.
type actionRecorder struct {
	servers []*refine.Server
	queues  [][]refine.TakenAction
	parted  string
}

// Observe implements sim.Observer.
func (k *actionRecorder) Observe(w *sim.World, step *sim.Step) {
	if step.Node == 0 || k.parted != "" {
		return
	}
	at := step.Node - 1
	if _, boots := step.Event.(protocols.Recovered); boots {
		k.servers[at] = refine.NewServer(step.Node, len(w.Nodes), nil)
	}
	took := func(t refine.TakenAction) { k.queues[t.Server-1] = append(k.queues[t.Server-1], t) }
	if d := k.servers[at].CheckStep(step.Event, step.Effects, refine.Options{OnAction: took}); !d.IsZero() {
		k.parted = d.String()
	}
}

// actionReplayer replays recorded actions in ZabSpec. It keeps each server's actions in order, and
// interleaves the servers in any order that is enabled.
type actionReplayer struct {
	t       *testing.T
	model   *ZabSpec
	stepper *explore.Stepper
	words   []uint32
	state   zabState
	queues  [][]refine.TakenAction
	steps   int
}

func newActionReplayer(t *testing.T, servers int, queues [][]refine.TakenAction) *actionReplayer {
	m := &ZabSpec{n: servers, maxTransactionNum: 255, maxTimeoutFailures: 255, maxRestarts: 255}
	m.permutations = permutations(servers)
	m.zabInterners.internHistory(nil)
	m.zabInterners.internChannel(nil)
	m.zabInterners.internProposals(nil)
	p := &actionReplayer{t: t, model: m, stepper: explore.NewStepper(m), queues: queues}
	p.words = p.stepper.Initial()[0]
	m.decode(p.words, &p.state)
	return p
}

// tryAction takes one action of the specification, and reports whether it was enabled.
func (p *actionReplayer) tryAction(action, i, j int) bool {
	next, labels := p.stepper.Successors(p.words)
	want := explore.Label(action) | explore.Label(i)<<8 | explore.Label(1+j)<<16
	for at, label := range labels {
		if label != want {
			continue
		}
		p.words = append([]uint32(nil), next[at]...)
		p.model.decode(p.words, &p.state)
		p.steps++
		if p.state.violatedInvariants != 0 {
			p.t.Fatalf("%s counts as impossible: %05b", p.model.DescribeStep(label), p.state.violatedInvariants)
		}
		return true
	}
	return false
}

// run replays actions until no server can continue, and returns descriptions of the remaining
// actions.
func (p *actionReplayer) run() (left []string) {
	for moved := true; moved; {
		moved = false
		for i := range p.queues {
			for len(p.queues[i]) > 0 && p.replayAction(i, p.queues[i][0]) {
				p.queues[i] = p.queues[i][1:]
				moved = true
			}
		}
		for i := 0; !moved && i < len(p.queues); i++ {
			moved = p.skipFailedConnection(i)
		}
	}
	for i, queue := range p.queues {
		if len(queue) > 0 {
			left = append(left, fmt.Sprintf("s%d has %d to go, first %v %+v", i+1, len(queue), queue[0].Action, queue[0]))
		}
	}
	return left
}

// skipFailedConnection drops the actions of a connection that had no effect, as if server i had
// stayed LOOKING.
func (p *actionReplayer) skipFailedConnection(i int) bool {
	q := p.queues[i]
	if len(q) == 0 || q[0].Action != refine.Connect {
		return false
	}
	switch {
	case len(q) == 1:
		p.queues[i] = nil
	case leaves(q[1]) && q[1].Action == refine.Timeout:
		p.queues[i] = q[2:]
	case leaves(q[1]):
		p.queues[i] = q[1:]
	default:
		return false
	}
	return true
}

func leaves(t refine.TakenAction) bool {
	return t.Action == refine.Timeout || t.Action == refine.Restart
}

// toSpecZxid is a zxid as the specification has it.
func toSpecZxid(z real.Zxid) zxid { return zxid{uint8(z.Epoch()), uint8(z.Counter())} }

// replayAction replays one recorded action of server i, which may need several steps of the
// specification. It reports whether the action is complete.
func (p *actionReplayer) replayAction(i int, t refine.TakenAction) bool {
	j := int(t.Peer) - 1
	server := &p.state.servers[i]
	switch t.Action {
	case refine.UpdateLeader:
		return server.state == zabLooking && (p.tryAction(zabUpdateLeader, i, -1) || int(p.state.leaderOracle) == 1+i && p.tryAction(zabFollowLeader, i, -1))
	case refine.Connect:
		if p.isConnectionIgnored(i, j) {
			return true
		}
		ready := server.state == zabLooking && p.state.servers[j].state == zabLeading && int(p.state.leaderOracle) == 1+j &&
			p.state.servers[j].learners>>i&1 == 0 && !p.leavesBefore(j, i)
		return ready && p.tryAction(zabFollowLeader, i, -1) && p.tryAction(zabConnect, j, i)
	case refine.LeaderProcessCEPOCH:
		return p.tryAction(zabLeaderCEPOCH, i, j)
	case refine.FollowerProcessNEWEPOCH:
		return p.tryAction(zabFollowerNEWEPOCH, i, j)
	case refine.LeaderProcessACKEPOCH:
		return p.tryAction(zabLeaderACKEPOCH, i, j)
	case refine.FollowerProcessNEWLEADER:
		return p.tryAction(zabFollowerNEWLEADER, i, j)
	case refine.LeaderProcessRequest:
		return p.tryAction(zabLeaderRequest, i, -1) && p.tryAction(zabLeaderPROPOSE, i, -1)
	case refine.LeaderBroadcastPROPOSE:
		return true // The request already broadcast it to all followers.
	case refine.Timeout, refine.Restart:
		return p.leave(i, t.Action == refine.Restart)
	}
	return p.replayCumulative(i, j, t)
}

// replayCumulative replays a cumulative action as one step for each transaction that it covers.
func (p *actionReplayer) replayCumulative(i, j int, t refine.TakenAction) bool {
	to := toSpecZxid(t.Zxid)
	upTo := func(kind uint8, action int) {
		for {
			m, ok := p.head(i, j)
			if !ok || m.kind != kind || m.zxid.after(to) || !p.tryAction(action, i, j) {
				return
			}
		}
	}
	switch t.Action {
	case refine.LeaderProcessACKLD:
		if m, ok := p.head(i, j); ok && m.kind == zabACKLD && !p.tryAction(zabLeaderACKLD, i, j) {
			return false
		}
		upTo(zabACK, zabLeaderACK)
		return p.acked(i, j, to)
	case refine.LeaderProcessACK:
		upTo(zabACK, zabLeaderACK)
		return p.acked(i, j, to)
	case refine.FollowerProcessPROPOSE:
		p.drainChannel(i, j)
		return !to.after(p.model.lastZxid(p.state.servers[i].history))
	case refine.FollowerProcessCOMMITLD:
		p.drainChannel(i, j)
		return p.state.servers[i].phase == zabBroadcast && !to.after(p.state.servers[i].committed)
	case refine.FollowerProcessCOMMIT:
		p.drainChannel(i, j)
		return !to.after(p.state.servers[i].committed)
	}
	p.t.Fatalf("%v is not known", t.Action)
	return false
}

// drainChannel lets follower i process the messages from leader j in channel order, as far as the
// real follower did before it left. A real follower can process a COMMIT while it is still writing
// the preceding PROPOSE.
func (p *actionReplayer) drainChannel(i, j int) {
	var proposed, committed zxid
	welcomed := false
	for _, t := range p.queues[i] {
		if leaves(t) {
			break
		}
		switch t.Action {
		case refine.FollowerProcessPROPOSE:
			proposed = toSpecZxid(t.Zxid)
		case refine.FollowerProcessCOMMIT, refine.FollowerProcessCOMMITLD:
			committed = toSpecZxid(t.Zxid)
			welcomed = welcomed || t.Action == refine.FollowerProcessCOMMITLD
		}
	}
	for {
		m, ok := p.head(i, j)
		switch {
		case ok && m.kind == zabPROPOSE && (!m.zxid.after(proposed) || p.hasPendingCommit(i, j, committed)) && p.tryAction(zabFollowerPROPOSE, i, j):
		case ok && m.kind == zabCOMMITLD && welcomed && p.tryAction(zabFollowerCOMMITLD, i, j):
		case ok && m.kind == zabCOMMIT && !m.zxid.after(committed) && p.tryAction(zabFollowerCOMMIT, i, j):
		default:
			return
		}
	}
}

// hasPendingCommit reports whether a COMMIT up to the given zxid is in flight to follower i. Such a
// COMMIT waits behind a PROPOSE that the real follower had not yet written when it left.
func (p *actionReplayer) hasPendingCommit(i, j int, committed zxid) bool {
	for _, m := range p.model.channels.At(p.state.channels[j][i]) {
		if (m.kind == zabCOMMIT || m.kind == zabCOMMITLD) && !m.zxid.after(committed) {
			return true
		}
	}
	return false
}

func (p *actionReplayer) head(i, j int) (zabMessage, bool) {
	channel := p.model.channels.At(p.state.channels[j][i])
	if len(channel) == 0 {
		return zabMessage{}, false
	}
	return channel[0], true
}

// acked reports whether a leader knows that a server has a transaction.
func (p *actionReplayer) acked(i, j int, z zxid) bool {
	if p.state.servers[i].state != zabLeading || !sidsHave(&p.state.servers[i], j) {
		return false
	}
	history := p.model.histories.At(p.state.servers[i].history)
	at := p.model.indexOf(p.state.servers[i].history, z)
	return at == 0 || at <= len(history) && history[at-1].ackSid>>j&1 != 0
}

func sidsHave(s *zabServer, j int) bool { return sids(&s.ackldRecv)>>j&1 != 0 }

// leave sends server i back to the election. In the specification both ends disconnect at once, so
// all their remaining exchanges are replayed first.
func (p *actionReplayer) leave(i int, restarts bool) bool {
	server := &p.state.servers[i]
	switch {
	case server.state == zabFollowing:
		leader := int(server.connectInfo) - 1
		if p.hasActionsFrom(leader, i) {
			return false
		}
		if left := p.state.servers[leader].learners &^ (1 << i); !p.model.isQuorum(left) && !p.allDone(leader) {
			return false
		}
		if !restarts {
			return p.tryAction(zabTimeout, leader, i)
		}
	case server.state == zabLeading:
		if !p.allDone(i) {
			return false
		}
		if !restarts {
			for j := range p.queues {
				if p.state.servers[i].state == zabLeading && j != i && p.state.servers[i].learners>>j&1 != 0 && !p.tryAction(zabTimeout, i, j) {
					return false
				}
			}
			// The specification has no Timeout for a leader without learners.
			return p.state.servers[i].state == zabLooking || p.tryAction(zabRestart, i, -1)
		}
	}
	return !restarts || p.tryAction(zabRestart, i, -1)
}

// isConnectionIgnored reports whether a follower's next connection has no effect, because the
// follower leaves at once and the leader never processes its CEPOCH.
func (p *actionReplayer) isConnectionIgnored(follower, leader int) bool {
	q := p.queues[follower]
	if len(q) < 2 || !leaves(q[1]) {
		return false
	}
	sent := 0
	for _, t := range q {
		if t.Action == refine.Connect && int(t.Peer) == 1+leader {
			sent++
		}
	}
	for _, t := range p.queues[leader] {
		if t.Action == refine.LeaderProcessCEPOCH && int(t.Peer) == 1+follower {
			sent--
		}
	}
	return sent > 0
}

// leavesBefore reports whether a leader leaves before it takes the CEPOCH of a
// follower.
func (p *actionReplayer) leavesBefore(leader, follower int) bool {
	for _, t := range p.queues[leader] {
		if leaves(t) || t.Action == refine.LeaderProcessCEPOCH && int(t.Peer) == 1+follower {
			return leaves(t)
		}
	}
	return false
}

// hasActionsFrom reports whether a leader has recorded actions left that process messages from a
// follower's current connection.
func (p *actionReplayer) hasActionsFrom(leader, follower int) bool {
	for _, t := range p.queues[leader] {
		switch {
		case leaves(t), t.Action == refine.LeaderProcessCEPOCH && int(t.Peer) == 1+follower:
			return false
		case int(t.Peer) == 1+follower && t.Action != refine.LeaderBroadcastPROPOSE:
			return true
		}
	}
	return false
}

// allDone reports whether a leader and all its learners have nothing more to do in
// its epoch.
func (p *actionReplayer) allDone(leader int) bool {
	for j, queue := range p.queues {
		if p.state.servers[leader].learners>>j&1 != 0 && len(queue) > 0 && !leaves(queue[0]) {
			return false
		}
	}
	return true
}

// compareServer returns an error if server i of the specification differs from the final state of
// the real server.
func (p *actionReplayer) compareServer(i int, s *refine.Server) error {
	is := &p.state.servers[i]
	history := p.model.histories.At(is.history)
	var has, want []string
	for _, t := range history {
		if t.zxid.after(toSpecZxid(s.Base)) { // A snapshot covers the earlier transactions.
			has = append(has, t.zxid.String())
		}
	}
	for _, t := range s.History {
		want = append(want, toSpecZxid(t.Zxid).String())
	}
	states := map[refine.State]uint8{refine.Looking: zabLooking, refine.Following: zabFollowing, refine.Leading: zabLeading}
	switch {
	case is.acceptedEpoch != uint8(s.Durable.Accepted) || is.currentEpoch != uint8(s.Durable.Current):
		return fmt.Errorf("epochs %d and %d, want %+v", is.acceptedEpoch, is.currentEpoch, s.Durable)
	case len(has) > len(want) || len(has)+len(s.PendingOps) < len(want) || !slices.Equal(has, want[:len(has)]): // The rest is still being written.
		return fmt.Errorf("history %v, want %v", has, want)
	case is.committed != toSpecZxid(s.LastCommitted):
		return fmt.Errorf("committed %v, want %v", is.committed, s.LastCommitted)
	case is.state != states[s.State]:
		return fmt.Errorf("state %d, want %v", is.state, s.State)
	}
	return nil
}

// replayScenario simulates a scenario and replays its actions in ZabSpec. If change is not nil, it
// may edit the recorded actions first.
func replayScenario(
	t *testing.T, lab *scenarios.Lab, servers int, rest string, seed uint64, change func([][]refine.TakenAction),
) (p *actionReplayer, left []string) {
	t.Helper()
	text := fmt.Sprintf("{name: r, title: r, protocol: zab, cluster: {nodes: %d, tick: 100ms}, until: 8s, %s}", servers, rest)
	scenario, err := lab.Parse("r.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	run := scenario.Runs[0]
	if len(run.Swarm.Faults) > 0 {
		run = lab.Swarm(run, seed)
	}
	running, err := lab.Prepare(scenario, &run, runner.Options{Seed: seed, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	k := &actionRecorder{servers: make([]*refine.Server, servers), queues: make([][]refine.TakenAction, servers)}
	running.Watch(k)
	if err := running.Execute(context.Background()); err != nil {
		t.Fatal(err)
	}
	if k.parted != "" {
		t.Fatal(k.parted)
	}
	if change != nil {
		change(k.queues)
	}
	p = newActionReplayer(t, servers, k.queues)
	if left = p.run(); left != nil {
		return p, left
	}
	for i, s := range k.servers {
		if !running.World().Nodes[i].Up || s.State == refine.Halted {
			continue
		}
		if err := p.compareServer(i, s); err != nil {
			left = append(left, fmt.Sprintf("s%d: %v", i+1, err))
		}
	}
	return p, left
}

// TestZabRunsRefineSpec checks that the actions which package refine derives from runs of the real
// Zab are steps of the published specification, and lead to the same state. This fails for runs
// that use a relaxation in package refine, such as a late learner whose acknowledgement of
// NEWLEADER commits. That was the case for 6 of 40 swarm seeds.
func TestZabRunsRefineSpec(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	const work = "workload: {random: {from: 1s, until: 7s, rate: 10/s, mix: {write: 1}}}"
	for _, test := range []struct {
		name    string
		servers int
		rest    string
		seeds   uint64
	}{
		{"without faults", 3, work, 5},
		{"five servers", 5, strings.Replace(work, "10/s", "5/s", 1), 5},
		{"a follower is cut off", 3, work + ", timeline: [{at: 3s, partition: {isolate: n1}}, {at: 5s, heal: all}]", 5},
		{"the leader is cut off", 3, work + ", timeline: [{at: 3s, partition: {isolate: leader}}, {at: 6s, heal: all}]", 5},
		{"two crash", 5, strings.Replace(work, "10/s", "5/s", 1) + ", timeline: [{at: 3s, crash: leader}, {at: 4s, crash: leader}, {at: 5s, restart: all}]", 5},
		{"all crash", 3, work + ", timeline: [{at: 3s, crash: all}, {at: 4s, restart: all}]", 5},
		{"a follower returns", 3, work + ", timeline: [{at: 3s, crash: n1}, {at: 4s, restart: all}]", 5},
		{"swarm", 3, strings.Replace(work, "10/s", "6/s", 1) + ", parameters: {counterMax: 1000}, swarm: {faults: [partition, crash, pause, slow, disk, links], from: 2s, until: 6s, down: 2}", 40},
		{"the leader crashes", 3, work + ", timeline: [{at: 3s, crash: leader}, {at: 5s, restart: all}]", 5},
	} {
		t.Run(test.name, func(t *testing.T) {
			seeds, none := test.seeds/uint64(effort.Of(5, 2, 1)), uint64(0)
			for seed := uint64(1); seed <= seeds; seed++ {
				p, left := replayScenario(t, lab, test.servers, test.rest, seed, nil)
				if p.steps == 0 {
					t.Errorf("seed %d: no step was made", seed)
				}
				if left != nil {
					none++
					t.Logf("seed %d: %s", seed, strings.Join(left, "\n"))
				}
			}
			if most := map[string]uint64{"swarm": (seeds + 2) / 4}[test.name]; none > most {
				t.Errorf("%d of %d runs are none of zab-spec, want at most %d", none, seeds, most)
			}
		})
	}
}

// TestRunsOfZabWithoutOneAction checks that ZabSpec rejects a recorded run from which one action
// has been removed.
func TestRunsOfZabWithoutOneAction(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	const rest = "workload: {random: {from: 1s, until: 2s, rate: 5/s, mix: {write: 1}}}"
	for _, action := range []refine.Action{
		refine.UpdateLeader, refine.Connect, refine.LeaderProcessCEPOCH, refine.FollowerProcessNEWEPOCH,
		refine.LeaderProcessACKEPOCH, refine.FollowerProcessNEWLEADER, refine.LeaderProcessACKLD,
		refine.FollowerProcessCOMMITLD, refine.LeaderProcessRequest,
	} {
		taken := false
		_, left := replayScenario(t, lab, 3, rest, 1, func(queues [][]refine.TakenAction) {
			for i, queue := range queues {
				at := slices.IndexFunc(queue, func(k refine.TakenAction) bool { return k.Action == action })
				if at >= 0 && !taken {
					queues[i], taken = slices.Delete(queue, at, at+1), true
				}
			}
		})
		if !taken || left == nil {
			t.Errorf("without %v: taken out %t, nothing is left over", action, taken)
		}
	}
}
