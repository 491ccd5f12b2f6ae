// Package nodes turns worlds of real protocol nodes into models that the explorer can
// search: the code that is explored is the code that runs.
//
// A state has one word per node (its state, disk and timers), one per pair of nodes (what
// is in flight between them, and whether a stream connects them), one per client, and one
// each for what the clients saw, what the nodes noted and how much of the fault budgets
// is used. Each identifies an interned value. What an event does to a node is computed
// once, by the node's own Step on a copy, and then looked up; likewise what happens on a
// link, by the simulator's network.
//
// Packet and timer numbers and times are not part of a state: a packet in flight may
// arrive at any time, and a timer that is set may fire at any time, as often as the
// budget allows. Nodes read the clock as 0, unless time has a budget: then it passes at
// any time, tick by tick, and clocks may diverge (passage.go).
//
// # What is explored
//
// Every order of: deliveries (of a stream the first packet, of datagrams any), completed
// forces of a disk, requests and answers of clients; and within the budgets: timers that
// fire, crashes that keep any prefix of what was not yet forced and let any prefix of
// each stream arrive (power.go), lost and duplicated datagrams, streams that break and
// lose any suffix in either direction, partitions that isolate one node until they heal,
// lost disks, changes of the members, upgrades and edited configurations (operator.go). A
// node that is down may restart at any time. All nodes boot at once, before anything is delivered.
//
// Config.Limits say what is left out (limits.go): some limits hide nothing (prompt calls,
// effectless datagrams), others are bounds (the start, prompt disks, prompt hints).
// Timers have two budgets: one for any time, one for when nothing else can happen.
//
// A stream loses messages only through a break: then everything in flight from some point
// on is lost, in each direction, and both ends learn of it. So a lost message and all
// that follow it on its stream are one break; streams never lose a single message.
// Datagrams do (links=datagram, drops), for protocols that can handle it.
//
// Before exploration begins, acts (start.go) may lead to an interesting situation: to a
// leader that has lost contact with a node, or to a log whose end no other node has. They
// are a single run, and a bound; the states after it are explored like all others.
//
// Liveness is checked if Config.AtLast says so, on infinite runs, in which timers have no
// budget (liveness.go): that participants in doubt decide, or that clients are served. On
// runs that come to an end, where nothing more happens by itself, invariants that wait
// for something (protocols.LivenessWatcher) are always checked. What needs time, or the end of a run
// in which timers never stop, is judged on endings (ending.go).
//
// Not explored: other partitions (clients are never cut off), clocks that are set,
// pauses, torn writes (they count as not written), damaged records, full and hung disks, and
// links that lose large messages. Nodes detect these gray failures by their clocks, so without a
// budget of time they never step down or give way because of one.
//
// Of this module the package may import protocols, protocols/codec, network,
// sim, checker, checker/verdict, checker/history and checker/explore. It knows no protocol
// by name.
package nodes
