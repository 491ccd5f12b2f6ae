package stepper_test

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// openScene returns a tree at the start of a scenario with three nodes. fields holds the scenario's
// other fields, in YAML's flow style.
func openScene(t *testing.T, protocol, fields string) *stepper.Tree {
	t.Helper()
	return openText(t, "{name: scene, title: scene, protocol: "+protocol+", cluster: {nodes: 3, tick: 200ms}, "+fields+"}")
}

// oneWrite is the part of a scenario in which a client writes x=A.
const oneWrite = `until: 5s, clients: [{name: c, at: n1}], workload: {script: [{at: 3s, client: c, write: x, value: A}]}`

// scenes returns the scenes of all steps of the current run that are not routine.
func scenes(tree *stepper.Tree) (all []*stepper.Scene) {
	for _, step := range tree.Branch().NotableSteps() {
		tree.GoToStep(step)
		all = append(all, tree.Scene())
	}
	return all
}

// hasWrite reports whether a node's log has the entry x=A, and whether that is marked as committed.
func hasWrite(n stepper.SceneNode) (found, committed bool) {
	i := slices.IndexFunc(n.Log, func(c display.Cell) bool { return c.Text == "x=A" })
	return i >= 0, i >= 0 && n.Log[i].Committed
}

// TestScenesFollowAWrite checks for each replicated log that the pictures show a write travelling to
// the followers, entering the logs and being committed, and that idle time has no notable steps.
func TestScenesFollowAWrite(t *testing.T) {
	for protocol, carrier := range map[string]string{"raft": "AppendEntries", "paxos": "Accept", "zab": "Propose", "primarybackup": "Append"} {
		t.Run(protocol, func(t *testing.T) {
			tree := openScene(t, protocol, oneWrite)
			all := scenes(tree)
			var travels, uncommitted bool
			for _, s := range all {
				for _, m := range s.Messages {
					label := render.English(m.Label)
					travels = travels || m.Type == carrier && strings.Contains(label, "x=A") && !m.Routine && m.SentStep <= s.Step && s.Step < m.EndStep
					if strings.ContainsAny(label, "{}") {
						t.Errorf("step %d: the label %q has Go's syntax", s.Step, label)
					}
				}
				found, committed := hasWrite(s.Nodes[1])
				uncommitted = uncommitted || found && !committed
				if s.Time.Seconds() > 4 && s.Step != tree.StepCount() {
					t.Errorf("step %d of an idle cluster is not routine: %v", s.Step, s.Event)
				}
			}
			if !travels || !uncommitted {
				t.Errorf("seen in flight: %v; seen in n2's log before the commit: %v", travels, uncommitted)
			}
			last, leaders := all[len(all)-1], 0
			for _, n := range last.Nodes {
				if _, committed := hasWrite(n); !committed || n.Role == "" || n.Term == 0 {
					t.Errorf("at the end: %+v", n)
				}
				if n.Leads {
					leaders++
				}
			}
			if leaders != 1 || !last.Clients[0].State.Has("narrate.result.ok") {
				t.Errorf("at the end, %d nodes lead and the client shows %v", leaders, last.Clients[0].State)
			}
		})
	}
}

// TestSceneShowsATruncation lets an isolated leader accept a write and crash. Its log must be visible
// while it is down, and the entry must be seen to go when it returns.
func TestSceneShowsATruncation(t *testing.T) {
	for _, protocol := range []string{"raft", "zab"} {
		t.Run(protocol, func(t *testing.T) {
			tree := openScene(t, protocol, `until: 12s, clients: [{name: c, at: n3, timeout: 100ms}],
workload: {script: [{at: 3s, client: c, write: x, value: A}]},
timeline: [`+map[string]string{"raft": "{at: 100ms, fire: n3, timer: election}, "}[protocol]+`{at: 2990ms, partition: {isolate: n3}, for: 1s}, {at: 3050ms, crash: n3, keep: all}, {at: 9s, restart: n3}]`)
			var onDisk, lost, removed bool
			for _, s := range scenes(tree) {
				n := s.Nodes[2]
				found, committed := hasWrite(n)
				onDisk = onDisk || n.Status == stepper.NodeDown && found && !committed && n.Role == ""
				lost = lost || slices.ContainsFunc(s.Messages, func(m stepper.SceneMessage) bool { return m.Lost && !m.Routine })
				if len(n.Removed) > 0 || len(s.Nodes[0].Removed) > 0 {
					removed = true
					if found || len(n.Removed) != 1 || n.Removed[0].Text != "x=A" || len(s.Nodes[0].Removed) > 0 {
						t.Errorf("step %d: %+v", s.Step, s.Nodes)
					}
				}
			}
			if !onDisk || !lost || !removed {
				t.Errorf("seen lost in flight: %v; on the disk of the crashed node: %v; removed: %v", lost, onDisk, removed)
			}
		})
	}
}

// TestScenesOfCommitProtocols checks the roles, states and log records that a transfer leaves behind.
func TestScenesOfCommitProtocols(t *testing.T) {
	for scenario, want := range map[string][]string{
		"2pc-coordinator-crash":         {"prepared", "commit"},
		"3pc-partition":                 {"prepared", "precommit", "commit"},
		"paxoscommit-coordinator-crash": {"prepared", "accepted 0", "commit"},
	} {
		t.Run(scenario, func(t *testing.T) {
			tree := openUnchecked(t, scenario, 0)
			var votes bool
			for tree.Step() < tree.StepCount() {
				tree.GoToStep(tree.Step() + 1)
				n := tree.Scene().Nodes[1]
				votes = votes || n.State.Equal(display.Word("voted yes"))
				if len(n.Log) == len(want) && n.Log[len(want)-1].Committed {
					if !slices.EqualFunc(n.Log, want, func(c display.Cell, text string) bool { return c.Text == text }) ||
						!votes || n.Role != "participant" || !n.State.Equal(display.Word("committed")) {
						t.Errorf("seen voting: %v; then %+v", votes, n)
					}
					return
				}
			}
			t.Error("the participant never commits")
		})
	}
}

// TestRestartedCoordinatorKeepsItsRole checks the roles at the end of a run in which the coordinator
// crashes before it has logged anything.
func TestRestartedCoordinatorKeepsItsRole(t *testing.T) {
	tree := openUnchecked(t, "2pc-blocking", 0)
	tree.GoToStep(tree.Branch().Len())
	if nodes := tree.Scene().Nodes; len(nodes[0].Log) > 0 || nodes[0].Role != "coordinator" || nodes[1].Role != "participant" {
		t.Errorf("at the end: %+v", nodes)
	}
}

// TestSceneOfAModelRun checks that the messages of a run of the model checker are shown, and lead to
// the pending events that deliver them.
func TestSceneOfAModelRun(t *testing.T) {
	_, tree := openCounterexample(t, "prompt")
	seen := 0
	for _, s := range scenes(tree) {
		tree.GoToStep(s.Step)
		for _, m := range s.Messages {
			if m.Item >= 0 && m.From.Node != 0 && m.To.Node != 0 {
				seen++
				if item := tree.Inbox()[m.Item]; !item.Label.Equal(m.Label) || item.From != m.From.Node {
					t.Errorf("step %d: the message %v leads to %v", s.Step, m.Label, item.Label)
				}
			}
		}
	}
	if seen == 0 {
		t.Error("no message is in flight")
	}
}
