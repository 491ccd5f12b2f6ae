package course_test

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// A student may crash or isolate any server at any stop. If the remaining nodes include a majority with which
// the protocol promises progress, the run must end with a leader among them that has brought them up to date.
func TestMajorityRecoversFromEveryIntervention(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	chapters, err := course.Builtin().Chapters(lab, library.English)
	if err != nil {
		t.Fatal(err)
	}
	for _, chapter := range chapters {
		for _, lesson := range chapter.Lessons {
			if lesson.Name == "two-thousand-machines" { // Its hundred subscribers are all alike.
				if lesson.Scenario, err = lab.LoadBuiltin(lesson.Name, append(lesson.Sets, "applications.subscriber=2")...); err != nil {
					t.Fatal(err)
				}
				for i := range lesson.Scenario.Runs { // Each branch would also simulate the whole lesson, only to cut its narration.
					lesson.Scenario.Runs[i].Described = nil
				}
			}
			for run := range lesson.Scenario.Runs {
				t.Run(lesson.Name+"/"+lesson.Scenario.Runs[run].Name, func(t *testing.T) {
					t.Parallel()
					interveneEverywhere(t, &stepper.Source{Lab: lab, Scenario: lesson.Scenario, Seed: 1}, run)
				})
			}
		}
	}
}

// interveneEverywhere crashes and isolates each node at each stop of one run, and checks how each branch ends.
func interveneEverywhere(t *testing.T, source *stepper.Source, run int) {
	tree, err := stepper.NewCheckedTree(t.Context(), source, run)
	if err != nil {
		t.Fatal(err)
	}
	planned := tree.Branch()
	steps := planned.KeySteps()
	if !planned.Result().Playback.Failure.IsZero() { // The narration counts a hundred subscribers, so every event is a stop.
		steps = []int{steps[len(steps)/4], steps[len(steps)/2], steps[len(steps)*3/4]}
	}
	turn := 0
	for _, step := range steps {
		for node := range protocols.NodeID(len(tree.NodeNames())) {
			for _, name := range []stepper.CommandName{stepper.Crash, stepper.Isolate} {
				if turn++; turn%effort.Of(23, 7, 1) != 0 { // The long run tries them all.
					continue
				}
				tree.GoTo(stepper.Position{Branch: planned, Step: step})
				at, interventions, refusal := tree.Translate(stepper.Command{Name: name, Node: node + 1})
				if !refusal.IsZero() {
					continue
				}
				what := fmt.Sprintf("%s %s after step %d", name, tree.NodeNames()[node], step)
				branch, err := tree.NewBranch(at, interventions...).Execute(t.Context())
				if err == nil {
					err = branch.Check(t.Context())
				}
				if err != nil {
					t.Fatalf("%s: %v", what, err)
				}
				tree.GoTo(stepper.Position{Branch: branch, Step: branch.Len()})
				if problem := checkEnd(tree); problem != "" {
					t.Errorf("%s: %s; the screen says %q", what, problem, render.English(branch.Summary()))
				}
			}
		}
	}
}

// checkEnd returns what is wrong with the end of a branch, or "".
func checkEnd(tree *stepper.Tree) string {
	summary, setup := tree.Branch().Summary(), tree.World().Setup()
	majority := connectedMajority(tree)
	if summary.IsZero() {
		return "the branch has no ending"
	}
	if summary.Has("check.final-state.restless") && setup.Protocol.Name != "paxos" { // Its proposers may duel for ever.
		return "the cluster never comes to rest"
	}
	blamesMajority := summary.Has("check.final-state.no-majority") || summary.Has("check.final-state.lone-leader")
	if blamesMajority && setup.Protocol.Name == "primarybackup" {
		return "a primary needs no majority"
	}
	if majority == nil || !setup.Protocol.HasLeader() {
		return ""
	}
	if blamesMajority {
		return fmt.Sprintf("%v are a majority", majority)
	}
	if !promisesProgress(tree, majority) {
		return ""
	}
	nodes := tree.Scene().Nodes
	at := slices.IndexFunc(majority, func(id protocols.NodeID) bool { return nodes[id-1].Leads })
	if at < 0 {
		return fmt.Sprintf("none of %v leads", majority)
	}
	for _, id := range majority {
		if own, leader := lastCommitted(&nodes[id-1]), lastCommitted(&nodes[majority[at]-1]); own != leader && setup.Protocol.Lab.Applications == 0 {
			return fmt.Sprintf("%s has committed up to %q, and its leader up to %q", nodes[id-1].Name, own, leader)
		}
	}
	return ""
}

// promisesProgress reports whether the protocol, with the lesson's parameters, promises to go on with the given nodes.
func promisesProgress(tree *stepper.Tree, nodes []protocols.NodeID) bool {
	setup, result := tree.World().Setup(), tree.Branch().Result()
	isDamaged := func(id protocols.NodeID) bool { return result.Health.NeedsRepair(id, result.Duration) }
	return setup.Protocol.GuaranteesProgress(setup.Parameters, result.Membership.Latest, slices.DeleteFunc(slices.Clone(nodes), isDamaged))
}

// connectedMajority returns the running voters that some other reaches, if they are a majority in which all reach
// each other, and no link between them and the rest works in one direction only. Otherwise it returns nil.
func connectedMajority(tree *stepper.Tree) []protocols.NodeID {
	w, voters := tree.World(), tree.Branch().Result().Membership.Latest
	running := slices.DeleteFunc(slices.Clone(voters), func(id protocols.NodeID) bool { return !w.Nodes[id-1].Up || w.Nodes[id-1].Paused })
	group := slices.DeleteFunc(running, func(id protocols.NodeID) bool { return !hasWorkingLink(w, id, voters) })
	for _, a := range group {
		for _, b := range group {
			if a != b && !w.Network.Reachable(a, b) {
				return nil
			}
		}
	}
	if len(group) <= len(voters)/2 || len(voters) < 2 {
		return nil
	}
	return group
}

// hasWorkingLink reports whether a message can get from a node to a running voter, or the other way.
func hasWorkingLink(w *sim.World, id protocols.NodeID, voters []protocols.NodeID) bool {
	return slices.ContainsFunc(voters, func(peer protocols.NodeID) bool {
		return peer != id && w.Nodes[peer-1].Up && (w.Network.Reachable(id, peer) || w.Network.Reachable(peer, id))
	})
}

// lastCommitted returns the position of the last entry that a node knows to be committed, or "".
func lastCommitted(node *stepper.SceneNode) (position string) {
	for _, cell := range node.Log {
		if cell.Committed {
			position = cell.Position
		}
	}
	return position
}
