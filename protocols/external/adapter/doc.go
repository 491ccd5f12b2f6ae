// Package adapter runs an unmodified Go consensus library as a protocol of the lab.
//
// The library must be driven by calls, without goroutines, clocks or sockets of its own. Its state may
// be anything: pointers, unexported fields, protobuf values. The user writes a [Server], which passes
// ticks, messages and proposals to one instance of the library, and passes the library's output to an
// [Env]. [Protocol] turns that into a protocol for every command except `serve` and `torture`.
//
// The package supplies the application: a key-value store with client sessions, retries and replies.
// It also reports what the checkers need, so linearizability, agreement and durability are checked
// without further code. The guide is protocols/external/README.md.
//
// # Copying a node
//
// The stepper and the model checker copy nodes. A copy shares the list of inputs that the node has had
// since its last start. The first copy that takes another step continues with the running Server. Any
// other gets a new Server, to which the inputs are replayed. Copies may be used concurrently, so
// Servers must not share variables.
//
// # Determinism
//
// A replay compares the output of each input with the recorded one, and the simulator replays a sample
// of the nodes for that purpose alone. A difference ends the run with an error that names the input,
// both outputs and, if it can be found, the first field of the Server that differs between two replays.
//
// # Equal states
//
// The model checker treats two nodes as equal if their Servers' memory has the same 64-bit hash. The
// hash follows pointers and covers unexported fields. It does not cover the variables that a closure
// has captured, the contents of channels, or which pointers are aliases. If the library's behaviour
// depends on one of those, `check` may miss states, but its counterexamples are still real.
package adapter
