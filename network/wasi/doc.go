// Package wasi runs the programs of external nodes (see protocols/external).
//
// A WebAssembly module for WASI preview 1 runs under wazero and is deterministic, because this
// package provides its clocks, random numbers, input and sleeps (wasi.go). The module has no
// environment or threads. A step ends when the program waits in poll_oneoff or in a blocking call.
//
// The module is rewritten to count its own work (fuel.go), so a program that never waits is
// stopped at the same instruction on every machine. Jump threading (jumps.go) offsets the cost of
// counting. The only behaviour that WebAssembly leaves to the processor is the bit pattern of a
// NaN.
//
// A module from package gobuild asks the host where its goroutines are to pause (pauses.go).
//
// Any other executable runs as an operating system process, connected by pipes (native.go). Such a
// process uses real time, so the run slows down to real time and is not deterministic. It gets
// SIGSTOP while its node is paused, and its clock cannot be changed. A saved failure has an
// external.Transcript in its place.
//
// Only the command line and package scenarios/assignment import this package, which keeps wazero out of
// the browser build.
//
// # Files and sockets
//
// The only preopened directory is "/". Package protocols/external says how the disk and the
// connections behave; a program in any language reaches them through these paths:
//
//	/data/…                 the disk, with the usual calls on files and directories
//	/fsync/FD               starts an fsync of the descriptor FD; a read waits for it, and
//	                        returns 0 bytes or its error
//	/net/listen/HOST:PORT   a listener, for sock_accept; HOST may be empty, and PORT 0
//	/net/dial/HOST:PORT     a connection, for fd_read, fd_write and sock_shutdown; a write,
//	                        even an empty one, waits until it is established or refused
//	/net/address/FD         the text "LOCAL REMOTE\n" for a connection, "LOCAL\n" for a listener
//
// Open the special paths without O_CREAT. HOST is a node's name, its address 10.0.0.ID, or
// localhost. Without a disk there is no /data, and without streams no /net. Whatever the program
// writes to a file that it creates anywhere else is added to its log.
//
// A call on a descriptor with FDFLAGS_NONBLOCK returns EAGAIN in place of waiting, and poll_oneoff
// waits for any descriptor. fd_sync, fd_datasync and writes with O_SYNC always stop the whole
// program, so one that must go on during an fsync uses /fsync/FD. For Go, the packages wasinet and
// wasidisk wrap these paths.
package wasi
