// Package external runs programs written in any language as nodes. A program speaks the protocol
// of Maelstrom (Kingsbury: github.com/jepsen-io/maelstrom, doc/protocol.md): it reads one JSON
// message per line on standard input, writes messages on standard output, and logs on standard
// error.
//
//	GOOS=wasip1 GOARCH=wasm go build -o node.wasm .
//	quorumlab run --node node.wasm --workload broadcast
//
// [Cluster.Protocol] wraps a [Program] in ordinary nodes, which turn events into input for a
// [Process] and its output into effects. The simulator, the checkers, the shrinker and the stepper
// therefore treat the program like any other protocol. Package network/wasi implements Program for
// WebAssembly modules and native executables. Package checker/history/workloads generates the
// clients' requests and checks the replies.
//
// # The program's environment
//
//   - Every boot starts a new process, which receives `init` and, for broadcast, `topology`. Client
//
// requests are queued until it has replied to both. There is no disk, so a crash loses all state.
//   - Nodes have the names that the scenario gives them. Clients are c1, c2, …, and c0 sends `init`.
//     A client sends each request to one node and never retries. Any node may send the reply.
//   - The services lin-kv, seq-kv, lww-kv and lin-tso run on an extra node, which has the highest
//     ID. As in Maelstrom, faults never affect that node or its links.
//   - The scenario's `protocol.settings` arrive as the field `settings` of `init`. A message to
//     "lab" with the body {"notes": [{"kind": "leading", "term": 2}]} reports each note to the
//     checkers as a protocols.Note. Maelstrom has neither.
//   - Time is virtual. Computation takes no time, and a sleep takes at least a millisecond.
//
// # Cloning a node
//
// The state of a deterministic program is determined by its sequence of inputs. A node stores only
// the length and hash of that sequence and a handle to its position in a tree of all sequences
// seen so far, so cloning a node is cheap. A clone that receives the same input as the original
// reads the output from the tree. A clone that receives different input replays its sequence in a
// new process.
//
// # Misbehaving programs
//
// A node halts if its program exits, traps, never waits, exceeds its memory limit, writes anything
// but messages, floods the network, computes more in a virtual second than a processor could, or
// does not reply to `init`. That violates the invariant well-behaved, whose verdict gives the step
// and the reason. The other nodes continue.
//
// The nodes are deterministic if the Program is. The nodes of one Cluster and all their clones
// must be used by one goroutine at a time.
package external
