// Package mutant plants known bugs in correct nodes, for mutation testing: a sweep or a model check
// that does not find the planted bug would not find the real one either.
//
// The protocol's code has no switches for bugs. A mutant wraps a correct node, and its rule drops,
// delays or forges the events that go in and the effects that come out. A protocol lists its
// mutants in its own package, as the example shows, and sets Lab.Mutants to the result of [Of].
// [Before], [After] and [Around] build rules.
//
// Apart from its one bug, a wrapper passes everything on unchanged and in order. Like any node it
// is deterministic plain data, so the model checker can clone and compare it. A bug that appears
// only sometimes must therefore be triggered by the node's input.
package mutant
