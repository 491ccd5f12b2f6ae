// Package recipes implements typical applications of a replicated service: locks, leader election,
// scheduled jobs, configuration, service discovery and web sessions. Each application is a node,
// and is simulated, model-checked and run together with the nodes of the service.
//
// # Using the service
//
// [WithApplications] puts a [Gateway] in front of each node of a service. An application's
// [ServiceClient] sends a ServiceRequest, which the gateway passes to its node as a client request,
// and the reply comes back as a ServiceResponse. The service thus knows nothing of applications.
// With the coordination service, applications use a zookeeper.Session instead, and the lock uses
// the same znodes as Apache Curator. Some applications need no service.
//
// # Transfers without a distributed transaction
//
// A [Teller] moves money between accounts at different [Bank] nodes: in two plain steps, with TCC
// (try, confirm, cancel), as a saga, or through an outbox and a [Broker]. An [Auditor] repairs
// transfers that were left half done. settled.go defines the invariants that replace atomicity.
// A [Database] is a bank and a teller in one node, so that they can take the place of a commit protocol.
//
// # Operators
//
// An [Operator] restores backups and subtrees of the coordination service, exports it, and often gives up halfway. Each
// server then has a [Host], which does what the process of a real server does for those procedures.
//
// # Notes
//
// Applications report what they do with standard kinds of note, such as protocols.LockAcquired,
// so the same invariants check them on any service.
//
// # Invariants
//
//   - After every restart an application is a new client of the service, and never gets the
//     response to a request from before the restart.
//   - A crash erases an application's memory. Durable state is in the service or on its disk.
package recipes
