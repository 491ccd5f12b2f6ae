// Package wasi runs the programs of foreign nodes (protocols/external).
//
// A WebAssembly module for WASI preview 1 runs under wazero, and is deterministic: its clocks,
// random numbers, input and waiting all come from this package (wasi.go). It has no sockets, no
// environment and no threads; it can read no file, and what it writes to one joins its log.
// A step ends when the program waits, in poll_oneoff or in a blocking read. The module is
// rewritten to count its own work (fuel.go), so one that never waits is stopped at the same
// instruction on every machine; jumps.go wins back what that costs. WebAssembly leaves only one
// thing to the processor: the bits of a NaN.
//
// Any other executable runs as a process of the operating system, over pipes (native.go). It
// keeps real time, so the run is slowed down to that, and is not deterministic.
//
// Only the composition root imports this package: wazero is not part of the browser's build.
package wasi
