// Package nodes turns a cluster of real protocol nodes into a model for package explore, so that
// the code that is model-checked is the code that runs.
//
// A state is a vector of words: one for each node (its memory, disk and timers), one for each pair
// of nodes (the packets in flight), one for each client, and one each for the client history, the
// invariants and the used budgets. Each word refers to an interned value. The result of an event is
// computed once, by the node's own Step method or by the simulator's network, and then cached.
//
// States have no time. A packet in flight may arrive at any moment, and a timer that is set may fire
// at any moment, as often as its budget allows. Clocks stand still unless [Budgets].Ticks is positive.
//
// # What is explored
//
// The search covers every order of deliveries, fsyncs, requests and replies. Within the [Budgets] it
// also covers timers, client timeouts, crashes that lose any suffix of the unsynced writes, lost and
// duplicated datagrams, broken streams, partitions that isolate one node, lost disks, damaged
// log records, membership changes and upgrades. A crashed node may restart, and a partition may
// heal, at any time. A stream never loses a single message: when it breaks, it loses a suffix in each
// direction, and both ends are notified. [Limits] leave out some orders to make the search smaller.
//
// The search starts at boot, after a fault-free warm-up ([Start]), or in the state that the simulator
// has reached in a scenario ([Prefix]).
//
// Invariants and the client history are checked in every state, and with [Config].CheckStepRules the
// rules of package steprule in every step. Liveness is checked on infinite
// runs if [Config].CheckLiveness is set. Properties that need real time are checked by simulating
// the rest of a scenario from the explored states ([Suffixes]).
//
// # What is not explored
//
// The model has no other partitions, and never cuts off a client. It has no clock jumps, torn writes
// (they count as not written), damaged metadata or snapshots, full or hung disks, or links that
// lose large messages. A pause needs no step of its own, since any delay is explored anyway. Nor
// does a failed fsync, which stops the node as a crash during the fsync does.
// [Model.Unexplored] lists what a particular search never encountered.
package nodes
