// Package spec reads scenario files.
//
// A scenario is a YAML document that describes a cluster, the links between its nodes,
// its clients and their work, a timeline of faults and narration, and what is expected of
// all that. Load and Parse turn it into a Scenario: names resolved, defaults filled in,
// every run complete, everything checked. The result can be run without further input; a
// refusal says where the problem is, what was found, what was expected, and gives a hint.
//
// # The language in a minute
//
//	name: minority-waits
//	title: A leader that is cut off writes nothing; the others go on
//	protocol: zab                      # and its parameters: quorumlab list --json
//	cluster: {nodes: 3}                # n1, n2, n3
//	links: {delay: {uniform: [1ms, 5ms]}}
//	clients:                           # sessions, each beside a node
//	  - {name: a, at: n1}
//	  - {name: b, at: n2}
//	  - {name: c, at: n3}
//	initial: {x: old}
//	workload:
//	  script:                          # or random: {rate: 10/s, keys: 3}
//	    - {at: 7s, client: a, write: x, value: from a}
//	    - {at: 7s, client: b, write: x, value: from b}
//	    - {at: 7s, client: c, write: x, value: from c}
//	    - {at: 15s, client: a, read: x}
//	timeline:                          # narration, and faults
//	  - {at: 5s, say: "The leader is cut from the others, for five seconds."}
//	  - {at: 5s, partition: {isolate: leader}, for: 5s}
//	until: 20s
//	runs:                              # each lays its keys over those above
//	  three: {title: as it is}
//	  five: {cluster: {nodes: 5}}
//	expect:                            # of each run, or of all
//	  all:
//	    linearizable: holds            # holds, violated or any
//	    happens:                       # lest the run show nothing
//	      - {fault: partition}
//	      - {operation: write, during: partition, outcome: ok}
//	  three:
//	    availability: {n3: "< 100%"}   # of the clients beside n3
//
// A transaction appends to lists and reads them (`transaction: [{append: x, element: a},
// {read: y}]`); if there are any, strict-serializable is always judged, too.
//
// linearizable and the protocol's invariants are always judged, and expected to hold
// unless stated otherwise; the rest only if listed (sequential, causal, eventual, the
// session guarantees read-your-writes, monotonic-reads, monotonic-writes and
// writes-follow-reads, the levels of isolation, convergence, availability, waits,
// in-doubt, happens; termination also by `liveness`).
//
// A fault applies to a node, a list of nodes, or a role: leader (it waits until there is
// one), a-follower, any. A lasting fault may have `for`; without it, it lasts until its
// opposite (heal, restart) or the end of the run. `{at: …, disk: n1, lost: true}` stops a node and
// empties its disk; like a crash, it needs a `restart`.
//
// Gray failures leave a node running and reachable. With `{at: …, disk: n1, hung: true}` no
// fsync of n1 returns. With `{at: …, links: {mtu: 1500}, between: [n1 -> n2, n1 -> n3]}` these links
// lose only messages above 1500 bytes. `swarm: {gray: [hung-disk, mtu]}` has sweeps draw both, and
// termination then demands that the healthy nodes serve writes while the failure lasts.
//
// The voters are set by `cluster: {members: …}` at the start, and changed by `{at: …,
// reconfigure: …}`: an operator, who is not a client, asks the nodes in turn until one
// answers. With `{at: …, lead: n2}` the operator asks the leader to hand over. `core` ends a
// phase of faults: from then on, enough nodes for a majority of the members are healthy.
//
// `deliver`, `fire` and `fsync` make something happen now that the seed would otherwise
// schedule: a message arrives, a timer fires, an fsync completes.
//
// `check` sets the bounds within which `quorumlab check` explores the run: `{from: 7s,
// crashes: 1}` plays everything up to 7s as written, and lets any node crash once at any
// later time. By default exploration begins just before the first fault, and each fault
// of the timeline may come at any time.
//
// `protocol: {program: node.wasm, workload: broadcast}` has the nodes run a program that speaks
// Maelstrom's protocol (see Program). Random operations are then those of that workload, and the
// script may have any request: `{at: 1s, client: a, request: {type: broadcast, message: 7}}`.
//
// All keys and their meanings are in the JSON Schema, which editors can use
// (scenarios/scenario.schema.json); scenarios/library has examples.
//
// # How it is read
//
// A document goes through these stages:
//
//	bytes → tree (tree.go) → overrides (override.go) → a tree a run (merge.go) → Run
//
// The tree keeps the position of everything, so that each later stage can point at the
// file. The exported types are the language: keys, meanings and JSON Schema come from
// their fields (notation.go), with which the decoder reads a Run and the encoder writes
// one. So a new action is a type with its keys and a line in entryForms; then `go
// generate` writes the schema.
//
// # Invariants
//
//   - No input makes the package panic, and none costs it more than memory
//     and time in proportion to a file of MaxFileSize.
//   - Equal documents give equal Scenarios, on every machine.
//   - Parse(Scenario.Canonical) gives the same Scenario, apart from Text.
//
// Of this module the package knows the contract, the network and foreign programs: the
// existing protocols and properties are passed in (Vocabulary). It opens no file.
package spec
