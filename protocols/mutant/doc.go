// Package mutant makes nodes with one known bug each, to prove that the lab detects it.
//
// A mutant wraps a node of production code, which has no switch for it, and makes each step
// by a rule: it drops, delays or forges events and effects on their way. A protocol lists
// its mutants in its own folder:
//
//	type zoo struct{}
//
//	func (zoo) Mutants() []protocols.Mutant { return mutants }
//
//	var mutants = []protocols.Mutant{{
//		Name: "mine-vote-forgotten", Property: "linearizable", Scenario: "mine", Seeds: 100,
//		Rule: mutant.After(func(_ *Node, _ protocols.Event, effects *protocols.Effects) {
//			mutant.Rewrite(*effects, mutant.Omits[protocols.SetMeta])
//		}),
//	}}
//
// and its Protocol has Mutants: mutant.Of[zoo](). [Around] makes any other rule.
//
// Invariants:
//   - Apart from its one bug a wrapper passes on everything, unchanged and in order.
//   - A wrapper is a pointer to plain data, like any node: worlds of mutants can be cloned,
//     encoded and compared.
//   - A wrapper uses no randomness. If it errs only sometimes, its input decides when.
package mutant
