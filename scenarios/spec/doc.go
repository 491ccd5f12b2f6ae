// Package spec defines the scenario language and parses scenario files.
//
// A scenario is a YAML document that describes a cluster, the links between its nodes, its
// clients and their workload, a timeline of faults and narration, and the expected results.
// [Load] and [Parse] validate the document, resolve its names and fill in its defaults. The
// resulting [Scenario] can be run without further input. For an invalid document they return
// [Problems], each with a position, a description and often a hint.
//
// # The language in a minute
//
//	name: minority-waits
//	title: An isolated leader commits nothing while the others continue
//	code: [protocols/zab/broadcast.go Node.commit] # optional: the functions that a lesson shows
//	protocol: zab                      # and its parameters: quorumlab list --json
//	cluster: {nodes: 3}                # n1, n2, n3
//	links: {delay: {uniform: [1ms, 5ms]}}
//	clients:                           # sessions, each located at a node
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
//	  - {at: 5s, say: "The leader is isolated for five seconds."}
//	  - {at: 5s, partition: {isolate: leader}, for: 5s}
//	until: 20s
//	runs:                              # each run overrides the keys above
//	  three: {title: the default cluster}
//	  five: {cluster: {nodes: 5}}
//	expect:                            # of each run, or of all
//	  all:
//	    linearizable: holds            # holds, violated or any
//	    happens:                       # guards against a vacuous pass
//	      - {fault: partition}
//	      - {operation: write, during: partition, outcome: ok}
//	  three:
//	    availability: {n3: "< 100%"}   # of the clients at n3
//
// The type [Run] documents all top-level keys. The same descriptions are in the JSON Schema for
// editors, scenarios/scenario.schema.json. The folder scenarios/library has examples.
//
// # Expectations
//
// The property linearizable and the protocol's invariants are always checked, and they are
// expected to hold unless `expect` says otherwise. A transaction appends to lists and reads them
// (`transaction: [{append: x, element: a}, {read: y}]`). If a run has transactions,
// strict-serializable is always checked as well.
//
// All other properties are checked only if `expect` lists them: sequential, causal, eventual,
// the session guarantees (read-your-writes, monotonic-reads, monotonic-writes and
// writes-follow-reads), the isolation levels, convergence, liveness, bounded-cost, availability, waits,
// in-doubt and happens.
//
// liveness asks that a healthy quorum serves its clients, and that no node gives up without a cause; checker/verified.md
// has the rule. The key `liveness.within` sets the time for recovery from a fault, and turns that check on, too. Without it the
// time is 120 failure timeouts. bounded-cost asks that no node's state or traffic grows steadily. It needs clients
// for about 80 failure timeouts, and parameters with which the nodes compact their logs in that time.
//
// # Faults
//
// A fault applies to a node, a list of nodes, or one of the roles leader, a-follower and any. A
// fault for the leader is delayed until there is a leader. The key `for` limits how long a fault
// lasts. Without `for`, the fault lasts until a `heal` or `restart`, or until the run ends.
// `{at: …, disk: n1, lost: true}` stops n1 and empties its disk, and a `restart` must follow.
//
// `hold` keeps the messages on some links in flight, and releases them after `for`, or earlier at
// a `heal` or at the event `until`. It selects links as `partition` does; see [Hold] for its other
// keys.
//
//   - {at: 2s, hold: {isolate: n1}, for: 3s}
//   - {at: 2s, hold: {cut: [n2 -> n1]}, only: Vote, copy: true, for: 9s, until: {note: leading, count: 2}}
//
// Gray failures leave a node running and reachable. After `{at: …, disk: n1, hung: true}` no
// fsync of n1 returns. After `{at: …, links: {mtu: 1500}, between: [n1 -> n2]}` the link loses
// only messages above 1500 bytes. With `swarm: {gray: [hung-disk, mtu]}` sweeps inject both, and
// liveness then requires the healthy nodes to serve writes during the failure.
//
// `cluster: {members: …}` sets the initial voters. `{at: …, reconfigure: …}` changes them: a
// simulated operator sends the request to one node after another until it gets a reply. With
// `{at: …, lead: n2}` the operator requests a leadership transfer to n2. `core` ends a period of
// faults by keeping a majority of the members healthy for the rest of the run.
//
// Sweeps add random faults only to a run with a `swarm` section, such as `swarm: {faults: [crash, partition]}`.
//
// `{at: …, edit: n2, parameters: {syncLimit: 3}}` changes one node's configuration from its next
// start on; see [Edit]. A node does not start if the edit changes a setting on which all must agree.
//
// `deliver`, `fire` and `fsync` override the seeded scheduler. They deliver a message, fire a
// timer or complete an fsync at the given time.
//
// # Regions, failures and targets
//
// `regions` and `round-trips` place nodes and clients, and a region's name stands for its nodes. `failures` repeats
// each run under several faults, and `quorumlab report` compares the results with `targets`:
//
//   - regions: {east: 2, west: 2, europe: 1}
//   - round-trips: {east <-> west: 64ms, east <-> europe: 80ms, west <-> europe: 140ms}
//   - failures: {east-down: {at: 10s, crash: east, for: 10s}}
//   - targets: {write-latency: 250ms, outage: 5s, lost-writes: 0}
//
// [ServiceTargets] has the targets for transfers, too. The folder reports/examples has complete files.
//
// # Events and claims
//
// In place of a time, an entry of the timeline can wait for an event:
//
//	timeline:
//	  - {at: 3s, say: "The client writes A."}
//	  - on: {receive: AppendEntries, node: n2, with: {Entries: A}}
//	    say: "n2 appends A to its log."
//	    shows: [{invoke: a}]               # happened since the previous narration
//	    never: [{return: a}]               # did not
//	    state: {n2: {log: [no-op, A]}}     # is true now
//	  - {crash: leader}                    # neither at nor on: right after the previous entry
//	  - ask: "Is A lost?"
//	    choices:
//	      - {text: "Yes", why: "n2 still has it."}
//	      - {text: "No", correct: true, why: "n2 has the longest log, and wins the election."}
//
// [Event] lists the events, and [NodeState] what `state` can say. `on` waits for the first such
// event after the previous entry of the list, or for the nth with `count`. Another message or note
// of the previous entry's step counts, so two entries can share a step. Together with `on`, `at`
// is the earliest time. A fault is injected right after the step of its event, before any other
// event of that instant. Only narration can wait for a `violation`.
//
// A timeline that uses these keys is called anchored. It is played in the order of its list, and
// its run has the verdict `timeline`. That verdict is violated if an event never comes, a claim is
// false, or an entry's time comes while an earlier entry still waits. Narration is shown only up to
// that entry. The verdict is waived if --set, --mutant, random faults or a user change the run.
// Real processes cannot wait for events, and list such faults as not played. The model checker
// injects them at any time.
//
// An entry with `within` is not anchored. It waits for its event from `at` on, whatever the other
// entries do, and is skipped if the event does not come in that time. Sweeps aim their faults so:
//
//   - {at: 2s, on: {note: leading}, within: 3s, crash: that-node, for: 1s}
//   - {at: 2s, on: {send: any, distinct: true, count: 4}, within: 3s, hold: {isolate: that-node}, only: that-type, for: 1s}
//
// # Model checking
//
// `check` sets the bounds within which `quorumlab check` explores the run. `{from: 7s,
// crashes: 1}` simulates the run up to 7s and then allows one crash of any node at any time. By
// default, exploration begins just before the first fault, and each fault of the timeline may
// occur at any time.
//
// # External programs
//
// With `protocol: {program: node.wasm, workload: broadcast}` the nodes run a program that speaks
// Maelstrom's protocol (see [Program]). Random operations then come from that workload, and the
// script may contain any request: `{at: 1s, client: a, request: {type: broadcast, message: 7}}`.
// A protocol with a protocols.Service takes only such requests, in which `type` names one of its Go types.
// `disk: true` gives the program files that disk faults affect, and `streams: true` connections.
// The goroutines of a program from `quorumlab build` can be preempted: `{at: 1s, preempt: n1, for: 2s}` (see [Preempt]).
//
// # How a document is parsed
//
// A document goes through these stages:
//
//	bytes → tree (tree.go) → overrides and one merged tree per run (override.go) → Run
//
// The tree keeps the position of every key and value, so that all stages can point into the
// file. The struct tags of the exported types define the keys (tags.go), and both the decoder
// and the encoder follow them. To add an action, declare a type with tagged fields, list it in
// entryForms, and run `go generate` to update the schema.
//
// # Guarantees
//
//   - No input makes the package panic. Time and memory are bounded in proportion to MaxFileSize.
//   - Equal documents give equal Scenarios on every machine.
//   - Parsing Scenario.Canonical gives the same Scenario, except for the field Text.
//   - Traces embed scenarios in this language, so its keys are a stable format. No key or value
//     is derived from a Go identifier.
//
// The package opens no file and has no list of protocols or properties. The caller passes their
// names in a [Vocabulary].
package spec
