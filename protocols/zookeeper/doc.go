// Package zookeeper implements a coordination service with ZooKeeper's znodes, sessions and
// watches, on top of any protocol that replicates a state machine.
//
// A [Server] is a node that wraps the replicating node, called the replicator. Clients connect to
// a server over streams. A [ConnectRequest] opens a connection, each [Request] gets a [Response],
// in order, and a [WatchEvent] reports a change to a watched znode. Servers replicate the clients'
// write requests unchanged, in batches (tree.Batch) that the leader stamps with the time. Every
// replica executes them on its own tree, and the server that received a request responds to it.
// A server answers reads from its own tree. No server holds state that another server needs, so a
// client whose server crashes continues its session at another server.
//
//   - connection.go is the request processor, which keeps each client's requests in order;
//   - refusal.go keeps large requests that change nothing out of the log;
//   - watches.go sends watch events, before any response that shows the change;
//   - sessions.go expires sessions, and disconnects clients in time if the leader is lost;
//   - unauthenticated.go replicates nothing for a client that has yet to log in;
//   - queue.go lets cheap requests pass expensive ones, and bounds the requests that wait;
//   - reconfig.go and configuration.go implement dynamic reconfiguration;
//   - resize.go changes the voters when the servers' configuration files agree on others;
//   - takeover.go chooses the copy of Apache ZooKeeper's data with which a new ensemble begins, and
//     copies.go compares the copies;
//   - password.go replaces the predictable passwords of that data's sessions;
//   - readonly.go serves read-only clients while there is no leader;
//   - session.go is the client library for nodes that use the service, and client.go is an
//     application that stores keys. Package recipes has other applications, such as locks.
//
// Package fuzzer has a client that sends random requests from the whole API, and package
// checker/zkmodel compares the servers with a sequential model.
//
// # Invariants
//
//   - single-system-image: no response shows a client an older state than an earlier response;
//   - watch-first: a client receives a watch event before any response shows the change;
//   - watch-once: a one-time watch is triggered exactly once;
//   - watch-all: a client with a persistent watch receives an event for each change before it
//     reads the changed data;
//   - sequence: of two sequential znodes with one parent, the later has the higher number;
//   - ephemeral: no ephemeral znode outlives its session.
//
// The invariants of package tree and of the replicating protocol hold as well.
//
// # Differences from ZooKeeper 3.9.6
//
// Package tree lists further differences.
//
//   - A client that names a session with a wrong password is refused, and nothing else
//     happens. ZooKeeper also closes the session's own connection, so anybody who knows
//     its number can disconnect a client.
//   - A watch that has ended without an event, for lack of permission, can still be checked and removed.
//   - A write on a connection whose session has moved fails with SessionMoved. ZooKeeper closes the
//     connection instead, and may still send the responses to later requests.
//   - A Multi after CloseSession has SessionExpired in its header. ZooKeeper has it only in the parts.
//   - A ping that waits for earlier requests of its client is answered ahead of them at the next
//     tick (100 ms), so that a slow commit does not cost the client its connection.
//   - A server disconnects a client if the leader has not answered for a third of the session
//     timeout. That timeout must therefore exceed six round trips between servers plus 600 ms.
//   - A reconfig request rewrites no configuration file, and a server keeps listening at the
//     addresses in its own file until that is edited and the server restarted.
//   - Editing the server.N lines and restarting in turn changes the voters only once enough of the
//     files agree (resize.go). In ZooKeeper each server counts votes by its own file.
//   - A reconfig request without permission gets NoAuth even if the new members have no quorum.
//     ZooKeeper reports NewConfigNoQuorum first. The same goes for an invalid one of more than about 700 bytes.
//   - A reconfig request waits for up to 10 s for new voters that its quorum needs.
//   - A new ensemble begins only when all its servers have been up, so that none with an
//     empty disk can be mistaken for one that has voted. ZooKeeper needs only a majority.
//     Until then no server serves read-only clients either.
//   - At a server without a JAAS file, SASL logins fail
//     as with a wrong password. ZooKeeper answers with no token instead, and kazoo then asks
//     again forever.
//   - In an x509 identity, a T61String or BMPString of the subject is decoded by its character set.
//     ZooKeeper on Java 17 reads it as UTF-8, and so loses all accented letters.
//   - requireClientAuthScheme=sasl requires a login. ZooKeeper ignores that setting.
//   - skipACL applies to the clients of the server that has it. In ZooKeeper the leader's setting
//     decides about all writes.
//   - With sslQuorum, a server that dials must always show a certificate. It is compared with the
//     host of that server's server.N line, not with the address from which it connects.
//   - Servers are numbered up to 999. Inside, 0 stands for no node, so the log and the admin API
//     call server.0 node 1000.
//   - A quorum is a majority of the voters. Groups, weights and oracles are not supported: Zab
//     is verified here for majorities only.
//   - A quorum confirms each Sync, so a read after it is up to date. In ZooKeeper a deposed leader
//     may still answer a Sync, and the read may be stale (ZOOKEEPER-1675).
//   - There are no local sessions: with localSessionsEnabled, too, every session is replicated
//     and can move to another server. It gives a client all that a local one does.
//   - A read-only server takes every session without ephemeral nodes, because it could have been
//     a local one. ZooKeeper's takes only local sessions, and none if they are not enabled.
//   - A restarted server serves read-only clients only if its log was sealed (readonly.go), or once it
//     has had a leader. ZooKeeper's serves its whole log, whose end may never have been committed.
//   - Empty containers and expired nodes are looked for at ticks (100 ms), so they may remain for
//     two ticks even if znode.container.checkIntervalMs is less.
//   - A connection has 10 s to send its first packet, whatever nio.sessionlessCnxnTimeout says:
//     that setting belongs to one of ZooKeeper's two socket layers.
//   - A required login must follow within the same 10 s. A new session exists only from then on, so a
//     client that loses its connection earlier is told that the session has expired.
//   - The times in a Stat do not go back when a new leader's clock is up to a minute behind.
//   - If all watches at a server take more than 512 MiB, the clients that have the most are
//     disconnected. So are those that have the most if waiting requests take more than 128 MiB.
//   - Large writes that fail may share a zxid with the write before them.
//   - Under load, a cheap write may pass an expensive one of another session that arrived earlier.
//   - If one write causes more than about 250,000 watch events at a server, or those that are applied
//     together eight times as many, the clients that would get the rest are disconnected. So is a client
//     that restores watches on changed znodes whose ACLs have about a million entries together.
//   - Classes in Java cannot be plugged in, such as authentication providers (also
//     ZooKeeper's own for the scheme ensemble), and the digest scheme cannot be switched off.
//   - Nodes with a time to live can always be created. ZooKeeper requires
//     extendedTypesEnabled.
//   - An ACL with null for a scheme is invalid, and so is null for the path of a Sync. In
//     ZooKeeper the first depends on the other entries of the ACL, and the second is
//     answered with null.
package zookeeper
