// Package pages is a sorted map from strings to strings that is compact and cheap to copy, for
// replicated state machines.
//
// The map is a B+ tree of fixed height with copy-on-write nodes. Entries are prefix-compressed
// into pages, which are immutable strings, and consecutive pages form a group. A change replaces one
// page, and copies its group if that is shared. Copying the map copies only the list of groups.
// A flat list of pages would be simpler, but copying it during garbage collection takes 30 ms for
// a million keys, which would stall a node at every snapshot.
//
// # Invariants
//
//   - The same changes in the same order give the same pages and groups.
//   - A Map is plain data (see package codec), and its zero value is empty.
//   - Join restores exactly the groups that Split divided.
package pages
