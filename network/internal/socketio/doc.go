// Package socketio reads and writes TCP sockets with less work for Go's scheduler, and limits what
// the kernel keeps for a receiver that does not read (SendQueue).
//
// Package net announces each read and write to the scheduler as a call that may block, although its
// sockets never do. In a process that was idle, the announcement wakes the runtime's monitor thread,
// which then polls every 20 µs until the process is idle again. A server that waits between
// messages pays for that with every message. This package makes the same system calls without the
// announcement. Waiting, deadlines and closing are still left to package net.
package socketio
