// Package architecture checks that a module keeps to its own house rules:
// who may import whom, which packages are pure, and how large things may grow.
//
// The rules are data: the table of the house ([Rows]) and the rest of house.go. [Check]
// applies them to a module and returns a [Finding] for each breach, with its place and
// what to do instead. The package's own test checks this very module, so the rules hold
// from commit to commit without further effort.
//
// The purpose of the rules: the code that was checked is the code that runs. That is true
// only if a pure package (a protocol, a link, the world, a judge) gives equal output for
// equal input on every machine. So anything that depends on the machine is forbidden
// there: clocks, random sources, files, sockets, goroutines, map order, writes to package
// variables, files that only some machines compile, and floating-point arithmetic whose
// last bit depends on the processor.
//
// Invariants:
//   - The import tables fail closed: a package, an import or a module that is not listed
//     is a breach. A pure package that does not compile is an error, because it cannot be
//     checked.
//   - Findings are sorted by place, hence equal from run to run.
//   - Packages called testdata, and those whose name begins with a dot or an underscore,
//     are not part of the module, as for the go command.
//
// It cannot detect map order that leaks through an interface (a method, defined
// elsewhere, that walks a map), nor impurity inside the outside modules that the table
// admits. The determinism tests of sim and scenarios look for those.
//
// It imports nothing of this module.
package architecture
