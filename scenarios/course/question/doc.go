// Package question answers a student's "can this happen?" by searching the runs of the real protocol code.
//
// A [Question] has three optional parts, each on lines of its own: the state of the nodes at the start, a rule
// that is changed, and a goal (package checker/predicate).
//
//	protocol: raft
//	rule: vote for the longest log
//	n1: 5 6 7
//	n2: 5 8
//	n3: 5 8
//	goal: a committed entry is lost
//
// Further lines may set parameters, such as "w: 2", and give a partition, such as "partition: n1 n2 | n3 n4 n5".
//
// # The start
//
// Logs that a question gives are assumed, not reached. If the run that reaches the goal ends in a state that the
// unchanged protocol forbids, that refutes the start. A question about clients that gives no logs starts from a cluster
// in service, on which the partition and the crashes then fall.
//
// # Clients
//
// Each request comes from a client of its own in the model. No node remembers what a client has seen, so two requests
// of which one precedes the other may as well be one client's, and the story tells them so if the goal is about one.
// ZooKeeper's rule for sessions is in package zookeeper and not in Zab, so it enters as an argument and not by a search.
//
// # The search
//
// The nodes are those of the model checker (checker/explore/nodes), but the order of events is a blackboard's:
// something happens, such as a timeout or a request; the messages that follow arrive or are lost, one after the
// other in a fixed order; and only then does the next thing happen. A node of Raft or Paxos ignores messages of
// earlier terms, so this reaches the same logs as most other orders do (Elrad and Francez, "Decomposition of
// distributed programs into communication-closed layers", 1982), with far fewer states.
//
// The search first tries all runs with one event, then all with two, and so on. If it reaches its limit on states
// before the goal, a second search prefers runs with few lost messages that come nearer to the goal. The limit counts
// states and not time, so a question has the same answer on every machine and in the browser.
//
// A plain "no" rests on a rule of the protocol or on the sizes of its quorums. "No within bounds" is said only if the
// first search was complete for as many events as the goal plausibly needs. Otherwise the
// answer is undecided. Every run that is offered as an answer has been repeated by the simulator.
package question
