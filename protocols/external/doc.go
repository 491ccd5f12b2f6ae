// Package external makes nodes of programs in any language. A program speaks the protocol of
// Maelstrom (Kingsbury: github.com/jepsen-io/maelstrom, doc/protocol.md): it reads one JSON
// message per line on standard input, writes messages on standard output, and logs on
// standard error.
//
//	GOOS=wasip1 GOARCH=wasm go build -o node.wasm .
//	quorumlab run --node node.wasm --workload broadcast
//
// A Node turns events into input for its Process, and the output into effects, so the
// simulator, the judges, the shrinker and the stepper treat it like any other. Package
// network/wasi runs the processes; checker/history/workloads has what clients ask, and judges
// the answers.
//
// # What a program sees
//
//   - Every start is a new process, which gets `init` and, for broadcast, `topology`. Clients'
//     requests wait until it has answered these. It has no disk: a crash loses everything.
//   - Nodes have the names of the scenario. Clients are c1, c2, …, and c0 sends `init`. A client
//     asks one node and never repeats a request; any node may answer it.
//   - The services lin-kv, seq-kv, lww-kv and lin-tso live on one more node, the last. As in
//     Maelstrom, no fault of a scenario strikes that node or its links.
//   - Time is virtual. Computing takes none, and a wait takes at least a millisecond.
//
// # Copies
//
// The state of a deterministic program is the list of what it was given. A Node holds the
// length and the hash of that list, and a handle to its place in a tree of all such lists
// (history.go), so a copy costs next to nothing. A copy that gets the same input as its original
// reads the output from the tree. One that gets other input runs its list again in a new
// process.
//
// # Bad programs
//
// A node halts if its program exits, traps, never waits, exceeds its memory, writes anything
// but messages, floods the network, computes more in a second than a processor could, or does
// not answer `init`. That violates the invariant well-behaved, whose verdict names the step and
// the reason. The other nodes go on.
//
// The package is pure, provided that the Program is deterministic. The nodes of one Cluster,
// and all their copies, must be used by one goroutine at a time.
package external
