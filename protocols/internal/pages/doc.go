// Package pages is a sorted map from strings to strings that takes little memory and is
// cheap to copy, for replicated state machines.
//
// Its entries are packed into pages, which are strings: a million small keys take less
// than their bytes. Pages are grouped on shelves. A change replaces one page, and its
// shelf if a copy shares it, so copying the map means copying the list of shelves.
// Copying the list of pages would stall a node at each snapshot: during garbage
// collection, code that copies a pointer has to mark what it points to, which takes 30 ms
// for the pages of a million keys.
//
// # Invariants
//
//   - equal changes, in equal order, give equal pages on equal shelves;
//   - a Map is plain data (see protocols/codec); its zero value is empty;
//   - Join restores exactly the shelves that Cut divided.
package pages
