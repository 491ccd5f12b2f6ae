// Package procedures has only a test. It draws chains of backup, restore, undo, rescue, export and migration, as
// network/server/runbooks gives them, while clients work and faults are injected. One ledger checks them by one contract:
//
//   - After a procedure, each acknowledged write is present, or the command named it beforehand and the operator agreed.
//   - Nothing is less protected than it was.
//   - A procedure happens wholly or not at all.
//   - It fails only for a cause.
//
// The servers, the embedded replicas and the commands are the real ones, on real files. Only the network and the clock
// are virtual. The seed repeats a chain, but not the order in which its goroutines run, so a failure prints all that happened.
package procedures
