// Package zkmodel checks the servers of the coordination service, in a simulated run, against a
// sequential model of ZooKeeper. The model follows ZooKeeper's Programmer's Guide, the
// request processors and the DataTree of ZooKeeper 3.9.6, and the differences that packages
// zookeeper and tree document. It uses those packages' types, and none of their logic except the
// count of work and the size of a znode.
//
// The model executes the log in the order in which it is committed, and keeps the state after each
// zxid. No search is needed, and no outcome is unknown: a request whose client has gone either
// appears in the log or does not. A [Checker] watches the messages at the servers' ends of the
// connections, so it can check any client. Package fuzzer has one that uses the whole API.
//
//   - state.go, read.go, write.go, acl.go and quota.go are the model.
//   - log.go executes the log. Each entry must be the next unanswered request of its connection.
//   - connection.go checks that responses come in order, show no older state than the client has
//     seen, and equal the model's result at their zxid. A write, and so a sync, must be answered
//     from the log, which makes a read after it fresh.
//     The model applies the ACLs to each connection's own logins, so this is also the oracle for access.
//   - cost.go checks that no request or log entry exceeds the budget, and that no other is refused.
//   - session.go checks that connections begin and end exactly when they must.
//   - unauthenticated.go checks that nothing is logged for a client before its login, that it gets no data, and
//     that a promised session is opened with its ID, and only once.
//   - watches.go checks that each watch fires exactly when it must, before any later response.
//   - reconfig.go checks changes of the members.
//   - timing.go checks that sessions do not expire early, and that sessions, containers, TTL znodes
//     and requests do not stay for ever.
//   - replica.go compares each server's tree, its snapshots and its backups with the model.
//   - library.go checks the applications that use the client library, zookeeper.Session.
//
// [CheckTranscripts] checks a real cluster, which may be Apache ZooKeeper, by what its clients have seen. It has no log, and
// searches for the operations that they have not seen: see transcript.go, search.go, schedule.go and wire.go.
//
// If servers deliver different logs, there is no order to check against, and the verdict is unknown. The
// invariants of the replicating protocol report that.
package zkmodel
