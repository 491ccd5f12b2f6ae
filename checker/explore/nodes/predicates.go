package nodes

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// A predicate sees all nodes at once, so it can tell apart states that no other property can. A model with
// predicates therefore makes a step of every fsync. The Limits that lose a
// state of the nodes are listed among the bounds.

// maxProperties is the number of bits in the result of Expander.Matches.
const maxProperties = 64

// statePredicate is an invariant or a goal that is evaluated on the nodes of each state.
type statePredicate struct {
	explore.Property
	predicate protocols.Predicate
	// beforeStart is the verdict on the run that leads to the start of the search.
	beforeStart verdict.Verdict
}

// predicatesOf returns the predicates of a protocol's invariants and goals.
func predicatesOf(lab *protocols.Lab) (all []statePredicate) {
	for _, i := range lab.Invariants {
		if i.Always != nil {
			all = append(all, statePredicate{Name: i.Name, Statement: i18n.Plain(i.Statement), predicate: i.Always})
		}
	}
	for _, g := range lab.Goals {
		property := explore.Property{Name: g.String(), Statement: i18n.Plain(g.Statement), Expectation: explore.Sometimes, IsOptional: true}
		all = append(all, statePredicate{Property: property, predicate: g.Sometimes})
	}
	return all
}

// preparePredicates evaluates the predicates on the way to the start of the search, whose states the search does not
// visit. It returns an error if they do not fit among the model's other properties.
func (m *Model) preparePredicates() error {
	if len(m.predicates) == 0 {
		return nil
	}
	properties := m.Properties()
	if len(properties) > maxProperties {
		return fmt.Errorf("the model has %d properties with its invariants and goals, but the limit is %d", len(properties), maxProperties)
	}
	lab := &m.config.Protocol.Lab
	invariants, err := invariant.NewSet(slices.DeleteFunc(slices.Clone(lab.Invariants), func(i protocols.Invariant) bool { return i.Always == nil })...)
	if err != nil {
		return err
	}
	goals := invariant.NewGoalSet(lab.Goals...)
	panicked := catchPanic(func() { // The search reports the panic of a node.
		_, err = m.buildStartWorld(func(w *sim.World, step *sim.Step) {
			invariants.Observe(w, step)
			goals.Observe(w, step)
		})
	})
	for i, v := range slices.Concat(invariants.Verdicts(), goals.Verdicts()) {
		m.predicates[i].beforeStart = v
	}
	if panicked != nil {
		return nil
	}
	return err
}

// clusterOf returns the nodes of a state. It reuses the memory of scratch, which may be nil.
func (m *Model) clusterOf(state []uint32, scratch protocols.Cluster) protocols.Cluster {
	cluster := scratch[:0]
	for _, word := range state[:m.nodeCount] {
		c := m.nodeOf(word)
		cluster = invariant.AppendNodeState(cluster, m.setup, c.Node, c.Disk.Durable)
	}
	return cluster
}

// evaluate returns Violated or Reachable, with the reason, if the cluster or the run before the search settles p.
// Otherwise it returns Holds. A goal is violated if its predicate panics.
func (p *statePredicate) evaluate(cluster protocols.Cluster) (verdict.Status, i18n.Message) {
	if p.beforeStart.Status == verdict.Violated {
		return verdict.Violated, i18n.New("model.violation.before-start", "Reason", p.beforeStart.Detail)
	}
	holds, explanation, failure := invariant.Evaluate(p.predicate, cluster)
	switch isGoal := p.Expectation == explore.Sometimes; {
	case !failure.IsZero():
		return verdict.Violated, failure
	case holds == isGoal:
		return p.Expectation.StatusOnMatch(), i18n.Plain(explanation)
	case p.beforeStart.Status == verdict.Reachable:
		return verdict.Reachable, i18n.New("state.goal-before-start")
	}
	return verdict.Holds, i18n.Message{}
}

// matchPredicates is the part of Matches for the predicates, which are the last properties. A goal that panics
// violates "no-failure".
func (x *expander) matchPredicates(state []uint32) (matches uint64) {
	if x.hasPanicked(state) { // The node has stopped in the middle of a step.
		return 0
	}
	x.cluster = x.clusterOf(state, x.cluster)
	for i := range x.predicates {
		p := &x.predicates[i]
		switch status, _ := p.evaluate(x.cluster); status {
		case p.Expectation.StatusOnMatch():
			matches |= 1 << (len(x.properties) - len(x.predicates) + i)
		case verdict.Violated:
			matches |= 1 << explore.PropertyIndex(x.Model, noFailure)
		}
	}
	return matches
}

// DescribePredicate returns what the predicate of the named invariant or goal says about the last state of path.
// For "no-failure" it describes the panic of a goal. ok is false if no predicate has settled the property there.
func (m *Model) DescribePredicate(path *explore.Path, property string) (explanation i18n.Message, ok bool) {
	last := path.States[len(path.Steps)]
	if m.hasPanicked(last) {
		return i18n.Message{}, false
	}
	for i := range m.predicates {
		p := &m.predicates[i]
		status, explanation := p.evaluate(m.clusterOf(last, nil))
		if p.Name == property && status != verdict.Holds {
			return explanation, true
		}
		if property == noFailure && p.Expectation == explore.Sometimes && status == verdict.Violated {
			return i18n.New("state.labelled", "Name", p.Name, "Text", explanation), true
		}
	}
	return i18n.Message{}, false
}
