package refine_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// zabScenarios names the scenarios of the library that run Zab.
var zabScenarios = []string{
	"zab-leader-crash", "zab-observer", "zab-partition", "zab-reconfigure", "zab-rollover", "zab-sync-modes",
	"zab-damaged-log", "zab-lost-disk", "zookeeper-failover",
}

func newLab(t testing.TB) *scenarios.Lab {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

func shipped(t testing.TB, lab *scenarios.Lab, names ...string) []*spec.Scenario {
	t.Helper()
	var all []*spec.Scenario
	for _, name := range names {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, scenario)
	}
	return all
}

func sweep(t testing.TB, lab *scenarios.Lab, s scenarios.SweepOptions) *scenarios.SweepReport {
	t.Helper()
	s.Refine = true
	report, err := lab.Sweep(context.Background(), s)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// The specification allows every step of Zab in these scenarios, and every action occurs.
func TestRunsRefine(t *testing.T) {
	lab := newLab(t)
	seeds := uint64(effort.Of(2, 2, 4))
	report := sweep(t, lab, scenarios.SweepOptions{Scenarios: shipped(t, lab, zabScenarios...), From: 1, To: seeds, Jobs: 2})
	for _, f := range report.Failed {
		t.Errorf("%s, seed %d, %s: %s: %s", f.Scenario, f.Seed, f.Mode, f.Property, render.English(f.Detail))
	}
	for _, action := range refine.Actions() {
		if report.Reached["zab: zab-spec's "+action.String()] == 0 {
			t.Errorf("no run took the action %v", action)
		}
	}
	if n := report.Tested["zab: "+refine.Property] + report.Tested["zookeeper: "+refine.Property]; n < seeds*uint64(len(zabScenarios)) {
		t.Errorf("only %d runs were checked", n)
	}
}

// The specification also allows every step under dense random faults of all kinds.
func TestGeneratedRunsRefine(t *testing.T) {
	report := sweep(t, newLab(t), scenarios.SweepOptions{Protocols: []string{"zab"}, From: 1, To: uint64(effort.Of(40, 100, 1000)), Jobs: 2})
	for _, f := range report.Failed {
		if f.Property == refine.Property {
			t.Errorf("seed %d: %s", f.Seed, render.English(f.Detail))
		}
	}
	if report.Tested["zab: "+refine.Property] == 0 {
		t.Error("no run was checked")
	}
}

// argument returns the argument with the given name of m or of a message nested in m.
func argument(m i18n.Message, name string) i18n.Message {
	for _, arg := range m.Args {
		if arg.Name == name {
			return arg.Message
		}
		if nested := argument(arg.Message, name); !nested.IsZero() {
			return nested
		}
	}
	return i18n.Message{}
}

// sent is the start of the String of a "Did" argument that describes a sent message.
const sent = "refine.did.send(Message="

// expectedDeviations holds, for each mutant, the action that is not enabled and a prefix of the
// String of the deviation's argument "Did".
var expectedDeviations = map[string]struct{ action, did string }{
	"zab-ack-before-durable":       {"FollowerProcessPROPOSE", sent + "ACK("},
	"zab-epoch-before-history":     {"FollowerProcessNEWLEADER", "refine.did.write-epochs("},
	"zab-trunc-in-memory":          {"FollowerProcessNEWLEADER", "refine.did.write-epochs("},
	"zab-old-log-writer":           {"FollowerProcessPROPOSE", "refine.did.append("},
	"zab-snap-in-memory":           {"FollowerProcessNEWLEADER", "refine.did.truncate("},
	"zab-fsync-error-ignored":      {"LeaderProcessRequest", "refine.did.append-invalid("},
	"zab-accepted-epoch-forgotten": {"LeaderProcessCEPOCH", sent + "LEADERINFO(1)"},
	"zab-newleader-before-durable": {"FollowerProcessNEWLEADER", sent + "ACK-NEWLEADER("},
	"zab-ackepoch-before-durable":  {"FollowerProcessNEWEPOCH", sent + "ACKEPOCH("},
	"zab-proposal-before-newleader": {
		"FollowerProcessPROPOSE", sent + "ACK(",
	},
	"zab-early-proposal":          {"LeaderBroadcastPROPOSE", sent + "PROPOSAL("},
	"zab-uptodate-before-applied": {"FollowerProcessCOMMITLD", "refine.did.stop-delivering("},
	"zab-commit-unmatched":        {"FollowerProcessCOMMITLD", "refine.did.stop-delivering("},
	"zab-diff-for-orphan":         {"LeaderProcessACKEPOCH", sent + "DIFF("},
	"zab-ring-with-hole":          {"LeaderProcessACKEPOCH", sent + "NEWLEADER("},
	"zab-commit-too-far":          {"LeaderProcessACK", sent + "COMMIT("},
	"zab-counter-runs-over":       {"LeaderProcessRequest", "refine.did.broadcast(Zxid=2:1"},
	"zab-snap-behind-newleader":   {"LeaderProcessACKEPOCH", sent + "SNAP("},
}

// expectedDifferences holds, for each mutant whose bug shows first in the node's memory, the field
// that differs from the specification.
var expectedDifferences = map[string]string{"zab-memory-kept": "History.Committed()"}

// unspecifiedMutants lists the mutants whose bugs lie outside the specification, which has no
// reads, no liveness, no lost disks and no replaced servers.
var unspecifiedMutants = []string{
	"zab-read-by-old-round", "zab-empty-disk-votes", "zab-older-copy-votes", "zab-snapshot-without-members",
	"zab-stalled-node-stands", "zab-leader-never-gives-way",
}

// Each mutant of Zab deviates from the specification at the faulty step itself, and not only
// through its later consequences.
func TestMutantsDeviate(t *testing.T) {
	lab := newLab(t)
	for _, m := range catalog.All().Mutants() {
		if m.Protocol != "zab" || slices.Contains(unspecifiedMutants, m.Name) {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			want, known := expectedDeviations[m.Name]
			var others []string // With some seeds, a consequence of the bug shows first.
			for seed := uint64(1); seed <= 4; seed++ {
				report := sweep(t, lab, scenarios.SweepOptions{Scenarios: shipped(t, lab, m.Scenario), From: seed, To: seed, Mutant: m.Name})
				at := slices.IndexFunc(report.Failed, func(f scenarios.Failure) bool { return f.Property == refine.Property })
				if at < 0 {
					continue
				}
				detail := report.Failed[at].Detail
				if field, inMemory := expectedDifferences[m.Name]; inMemory {
					if argument(detail, "Field").Text == field {
						return
					}
				} else if !known || strings.HasPrefix(argument(detail, "Did").String(), want.did) && argument(detail, "Action").Text == want.action {
					return
				}
				others = append(others, render.English(detail))
			}
			t.Errorf("seeds 1 to 4 of %s find only other deviations, or none: %q", m.Scenario, others)
		})
	}
}

// corrupter passes a run to a Checker, but replaces the first effect that corrupt selects.
type corrupter struct {
	*refine.Checker
	corrupt func(step *sim.Step, effect protocols.Effect) (protocols.Effect, bool)
	done    uint64 // The number of the corrupted step, or 0.
}

// Observe implements sim.Observer.
func (c *corrupter) Observe(w *sim.World, step *sim.Step) {
	shown := *step
	for i, effect := range step.Effects {
		if c.done > 0 {
			break
		}
		if other, ok := c.corrupt(step, effect); ok {
			shown.Effects = slices.Clone(step.Effects)
			shown.Effects[i] = other
			c.done = step.Number
		}
	}
	c.CheckStep(withoutMemory{invariant.ViewOf(w, &faultlog.FaultTracker{})}, &shown) // The memory, which is not corrupted, is left out.
}

// checkCorrupted runs a scenario with one effect replaced. It returns the verdict, and the step
// of the replacement, which is 0 if corrupt selected no effect.
func checkCorrupted(t *testing.T, lab *scenarios.Lab, name string, corrupt func(step *sim.Step, effect protocols.Effect) (protocols.Effect, bool)) (verdict.Verdict, uint64) {
	t.Helper()
	scenario := shipped(t, lab, name)[0]
	running, err := lab.Prepare(scenario, &scenario.Runs[0], runner.Options{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	c := &corrupter{Checker: refine.NewChecker(), corrupt: corrupt}
	running.Watch(c)
	if err := running.Execute(context.Background()); err != nil {
		t.Fatal(err)
	}
	return c.Verdicts()[0], c.done
}

// corruptSend returns a corruption of the messages of type M for which change reports true.
func corruptSend[M any](change func(*M) bool) func(*sim.Step, protocols.Effect) (protocols.Effect, bool) {
	return func(_ *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
		e, _ := effect.(protocols.Send)
		m, ok := e.Message.(M)
		if !ok || !change(&m) {
			return nil, false
		}
		e.Message = m
		return e, true
	}
}

// corruptNote returns a corruption that applies change to a note of the given kind.
func corruptNote(kind protocols.NoteKind, change func(*protocols.Note)) func(*sim.Step, protocols.Effect) (protocols.Effect, bool) {
	return func(_ *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
		n, ok := effect.(protocols.Note)
		if !ok || n.Kind != kind {
			return nil, false
		}
		change(&n)
		return n, true
	}
}

// corruptWrites returns a corruption of the Persist effects for which change returns non-nil.
func corruptWrites(change func([]protocols.Write) []protocols.Write) func(*sim.Step, protocols.Effect) (protocols.Effect, bool) {
	return func(_ *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
		p, ok := effect.(protocols.Persist)
		if !ok {
			return nil, false
		}
		changed := change(slices.Clone(p.Writes))
		if changed == nil {
			return nil, false
		}
		p.Writes = changed
		return p, true
	}
}

// Changing a single effect of a correct run causes a deviation, usually at the same step.
func TestCorruptedEffectsDeviate(t *testing.T) {
	lab := newLab(t)
	for _, test := range corruptions() {
		t.Run(test.name, func(t *testing.T) {
			result, step := checkCorrupted(t, lab, test.scenario, test.corrupt)
			switch {
			case step == 0:
				t.Fatal("there was nothing to corrupt")
			case result.Status != verdict.Violated:
				t.Fatal("the corruption was not detected")
			case result.Step != step && !test.later:
				t.Errorf("corrupted at step %d, seen at %d: %s", step, result.Step, render.English(result.Detail))
			case argument(result.Detail, "Action").Text != test.action.String():
				t.Errorf("want %v: %s", test.action, render.English(result.Detail))
			}
		})
	}
	if result, _ := checkCorrupted(t, lab, "zab-sync-modes", func(*sim.Step, protocols.Effect) (protocols.Effect, bool) { return nil, false }); result.Status != verdict.Holds || result.Exercised == 0 {
		t.Errorf("without corruption: %+v", result)
	}
}

type corruption struct {
	name, scenario string
	action         refine.Action
	later          bool // The deviation shows only at a later step.
	corrupt        func(*sim.Step, protocols.Effect) (protocols.Effect, bool)
}

func corruptions() []corruption {
	const crash, modes = "zab-leader-crash", "zab-sync-modes"
	all := []corruption{
		{"another accepted epoch in FOLLOWERINFO", crash, refine.Connect, false, corruptSend(func(m *zab.FollowerInfo) bool { m.AcceptedEpoch++; return true })},
		{"another disk in FOLLOWERINFO", crash, refine.Connect, false, corruptSend(func(m *zab.FollowerInfo) bool { m.Disk++; return true })},
		{"a vote with an epoch too high", crash, refine.UpdateLeader, false, corruptSend(func(m *zab.Notification) bool { m.Vote.PeerEpoch++; return true })},
		{"DIFF with another nonce", modes, refine.LeaderProcessACKEPOCH, false, corruptSend(func(m *zab.Diff) bool { m.Nonce++; return true })},
		{"an ACK left out", crash, refine.FollowerProcessPROPOSE, false, func(_ *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
			e, _ := effect.(protocols.Send)
			_, isAck := e.Message.(zab.Ack)
			return protocols.CancelTimer{}, isAck
		}},
		{"an epoch too high", crash, refine.LeaderProcessCEPOCH, false, corruptSend(func(m *zab.LeaderInfo) bool { m.Epoch++; return true })},
		{"an epoch twice", crash, refine.LeaderProcessCEPOCH, false, corruptSend(func(m *zab.LeaderInfo) bool { m.Epoch--; return true })},
		{"a history too long in ACKEPOCH", crash, refine.FollowerProcessNEWEPOCH, false, corruptSend(func(m *zab.AckEpoch) bool { m.LastZxid++; return true })},
		{"a current epoch too high in ACKEPOCH", crash, refine.FollowerProcessNEWEPOCH, false, corruptSend(func(m *zab.AckEpoch) bool { m.CurrentEpoch++; return true })},
		{"TRUNC too short", modes, refine.LeaderProcessACKEPOCH, false, corruptSend(func(m *zab.Trunc) bool { m.Zxid--; return true })},
		{"DIFF for a different history", modes, refine.LeaderProcessACKEPOCH, false, corruptSend(func(m *zab.Diff) bool { m.Zxid--; return m.Zxid.Counter() > 0 && m.Zxid.Counter() < 1<<31 })},
		{"a snapshot of another state", modes, refine.LeaderProcessACKEPOCH, false, corruptSend(func(m *zab.Snap) bool { m.Zxid++; return true })},
		{"NEWLEADER of another history", crash, refine.LeaderProcessACKEPOCH, false, corruptSend(func(m *zab.NewLeader) bool { m.Zxid++; return true })},
		{"an ACK of NEWLEADER too far", crash, refine.FollowerProcessNEWLEADER, false, corruptSend(func(m *zab.AckNewLeader) bool { m.Zxid++; return true })},
		{"an ACK too far", crash, refine.FollowerProcessPROPOSE, false, corruptSend(func(m *zab.Ack) bool { m.Zxid++; return true })},
		{"an ACK twice", crash, refine.FollowerProcessPROPOSE, false, corruptSend(func(m *zab.Ack) bool { m.Zxid--; return m.Zxid.Counter() > 3 })},
		{"a COMMIT too far", crash, refine.LeaderProcessACK, false, corruptSend(func(m *zab.Commit) bool { m.Zxid++; return true })},
		{"UPTODATE too far", modes, refine.LeaderProcessACKLD, false, corruptSend(func(m *zab.UpToDate) bool { m.Committed++; return true })},
		{"a proposal left out", crash, refine.LeaderProcessACK, true, dropProposal()},
		{"a leader too early", crash, refine.LeaderProcessACKLD, false, corruptNote(protocols.Leading, func(n *protocols.Note) { n.Term++ })},
		{"a zxid twice", crash, refine.LeaderProcessRequest, false, corruptSecondNote(protocols.Broadcast, func(n *protocols.Note) { n.Value = zab.Transaction{Zxid: 1<<32 | 1} })},
		{"a transaction delivered twice", crash, refine.LeaderProcessACK, false, corruptSecondNote(protocols.Delivered, func(n *protocols.Note) { n.Slot-- })},
		{"another value delivered", crash, refine.LeaderProcessACK, false, corruptNote(protocols.Delivered, func(n *protocols.Note) {
			other := n.Value.(zab.Transaction)
			other.Request++
			n.Value = other
		})},
	}
	return append(all, diskCorruptions(crash, modes)...)
}

func diskCorruptions(crash, modes string) []corruption {
	drop := func(kind func(protocols.Write) bool) func([]protocols.Write) []protocols.Write {
		return func(w []protocols.Write) []protocols.Write {
			at := slices.IndexFunc(w, kind)
			if at < 0 {
				return nil
			}
			return slices.Delete(w, at, at+1)
		}
	}
	appends := func(w protocols.Write) bool { _, ok := w.(protocols.Append); return ok }
	cuts := func(w protocols.Write) bool { _, ok := w.(protocols.Truncate); return ok }
	meta := func(change func(*zab.Meta) bool) func([]protocols.Write) []protocols.Write {
		return func(w []protocols.Write) []protocols.Write {
			for i := range w {
				if set, ok := w[i].(protocols.SetMeta); ok {
					m := set.Meta.(zab.Meta)
					if change(&m) {
						w[i] = protocols.SetMeta{Meta: m}
						return w
					}
				}
			}
			return nil
		}
	}
	return []corruption{
		{"an accepted epoch too high on disk", crash, refine.FollowerProcessNEWEPOCH, false, corruptWrites(meta(func(m *zab.Meta) bool { m.AcceptedEpoch++; return true }))},
		{"the current epoch before the accepted", crash, refine.LeaderProcessACKEPOCH, false, corruptWrites(meta(func(m *zab.Meta) bool { m.CurrentEpoch = m.AcceptedEpoch; return m.AcceptedEpoch == 1 }))},
		{"an epoch that falls", crash, refine.LeaderProcessCEPOCH, false, corruptWrites(meta(func(m *zab.Meta) bool {
			falls := m.CurrentEpoch > 0
			m.AcceptedEpoch, m.CurrentEpoch = 0, 0
			return falls
		}))},
		{"the accepted epoch not on disk", crash, refine.LeaderProcessCEPOCH, true, corruptWrites(meta(func(m *zab.Meta) bool { m.AcceptedEpoch--; return m.AcceptedEpoch == 0 }))},
		{"damage forgotten on disk", "zab-damaged-log", refine.FollowerProcessNEWLEADER, false, corruptWrites(meta(func(m *zab.Meta) bool {
			isDamaged := m.LastZxidBeforeDamage != 0
			m.LastZxidBeforeDamage = 0
			return isDamaged
		}))},
		{"a transaction not on disk", crash, refine.LeaderProcessACK, true, corruptWrites(drop(appends))},
		{"a cut not on disk", modes, refine.FollowerProcessNEWLEADER, true, corruptWrites(drop(cuts))},
		{"a snapshot of uncommitted transactions", modes, refine.LeaderProcessACK, false, corruptWrites(func(w []protocols.Write) []protocols.Write {
			for i := range w {
				if save, ok := w[i].(protocols.SaveSnapshot); ok {
					s := save.Snapshot.(zab.Snapshot)
					s.Zxid += 1 << 32
					save.Snapshot = s
					w[i] = save
					return w
				}
			}
			return nil
		})},
		{"compaction beyond the snapshot", modes, refine.LeaderProcessACK, false, corruptWrites(func(w []protocols.Write) []protocols.Write {
			for i := range w {
				if save, ok := w[i].(protocols.SaveSnapshot); ok && save.Before > 0 {
					save.Before++
					w[i] = save
					return w
				}
			}
			return nil
		})},
	}
}

// dropProposal returns a corruption that removes one proposal after the cluster has started up.
func dropProposal() func(*sim.Step, protocols.Effect) (protocols.Effect, bool) {
	return func(step *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
		e, _ := effect.(protocols.Send)
		if _, ok := e.Message.(zab.Propose); !ok || step.Number < 1000 {
			return nil, false
		}
		return protocols.CancelTimer{Timer: protocols.Timer{Name: "none"}}, true
	}
}

// corruptSecondNote is like corruptNote, but changes a node's second note of the kind.
func corruptSecondNote(kind protocols.NoteKind, change func(*protocols.Note)) func(*sim.Step, protocols.Effect) (protocols.Effect, bool) {
	seen := map[protocols.NodeID]int{}
	inner := corruptNote(kind, change)
	return func(step *sim.Step, effect protocols.Effect) (protocols.Effect, bool) {
		if n, ok := effect.(protocols.Note); ok && n.Kind == kind {
			if seen[step.Node]++; seen[step.Node] == 2 {
				return inner(step, effect)
			}
		}
		return nil, false
	}
}

// withoutMemory is a view that hides the nodes' states, so that only their messages and notes are checked.
type withoutMemory struct{ invariant.View }

func (withoutMemory) MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.History: i18n.Plain("hidden")}
}
