// Package architecture checks the structure of this module: which packages may import which, which
// must be deterministic, and how large files and functions may be. The rules are in rules.go, and
// the package's own test applies them to the module.
//
// The lab's results are valid only if the protocols, the simulator and the checkers give the same
// output for the same input on every machine. Such packages are called pure. They may not use
// clocks, random sources, files, sockets or goroutines, depend on the order of a map, write to
// package variables, have files for only some platforms, or use floating-point arithmetic whose
// last bit depends on the processor.
//
// A package, an import or a module that the table does not list is a violation. Like the go
// command, the check ignores folders called testdata and names that begin with "." or "_".
//
// The check cannot see a map's order leaking through an interface, nor impurity inside a
// third-party module. The determinism tests of sim and scenarios look for those.
package architecture
