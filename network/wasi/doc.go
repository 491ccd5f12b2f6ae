// Package wasi runs the programs of external nodes (see protocols/external).
//
// A WebAssembly module for WASI preview 1 runs under wazero and is deterministic, because this
// package provides its clocks, random numbers, input and sleeps (wasi.go). The module has no
// sockets, environment or threads. It cannot read files, and whatever it writes to a file is added
// to its log. A step ends when the program waits in poll_oneoff or in a blocking read.
//
// The module is rewritten to count its own work (fuel.go), so a program that never waits is
// stopped at the same instruction on every machine. Jump threading (jumps.go) offsets the cost of
// counting. The only behaviour that WebAssembly leaves to the processor is the bit pattern of a
// NaN.
//
// Any other executable runs as an operating system process, connected by pipes (native.go). Such a
// process uses real time, so the run slows down to real time and is not deterministic.
//
// Only the command line imports this package, which keeps wazero out of the browser build.
package wasi
