// Package recipes has the applications that people build on a replicated service: locks,
// scheduled jobs, web sessions. Each is a node like any other, and is simulated, explored
// and run together with the nodes of the service.
//
// # How an application asks
//
// Around puts a Desk in front of each node of a service. An application sends it an Ask
// through its Caller, the desk forwards that as a client's request, and turns the reply
// into an Answer. So the service knows nothing of applications, and they need only its
// commands. With the coordination service they have ZooKeeper sessions
// (zookeeper.Session), and use the same znodes as Apache Curator. Some need no service.
//
// # Money without a transaction that spans all
//
// A Teller moves amounts between accounts of different banks (Bank): in two plain steps,
// by TCC, as a saga, or through an outbox and a Broker. An Auditor finds what was lost all
// the same. settled.go defines what is left of atomicity.
//
// # What is to be judged
//
// Applications note what they do with the common kinds for coordination
// (protocols.LockAcquired, …), whatever they are built on, so that one judge can check them
// all.
//
// # Invariants
//
//   - After every restart an application is a new client of the service: it never gets an
//     answer to an earlier request.
//   - What an application keeps in memory is gone when it crashes. What must survive is
//     in the service or on its disk.
package recipes
