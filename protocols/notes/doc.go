// Package notes defines the kinds of protocols.Note that belong to one family of protocols: Paxos,
// atomic commit, leases, locks, jobs and published configurations. The standard invariants of
// those families read them. The kinds that all replicated logs share are in package protocols.
package notes
