// Package datadir reads the snapshots and transaction logs that a ZooKeeper 3.5 to 3.9 server keeps
// in the version-2 directories of its dataDir and dataLogDir, so that its znodes can be imported.
// A [Preparation] does most of that while the server still runs. [WriteSnapshot] writes a snapshot for the way back.
//
// A snapshot is named after the last transaction before the server began to write it, and a log
// after its first transaction. [Read] takes the newest snapshot and replays the transactions after
// it. A snapshot is fuzzy: it also contains some changes made while it was being written.
// Transactions therefore record results rather than requests, and replaying one twice is harmless.
//
// The data of /zookeeper/config is left out. [Data.Load], for a backup, also leaves out sessions and their
// ephemeral znodes, which [Data.Takeover] keeps.
//
// # Invariants
//
//   - a corrupt file gives an error with file name and offset, never a panic or an incomplete tree;
//   - a length field that exceeds the file never causes an allocation, and a snapshot expands only
//     within a bound;
//   - a gap in the transactions gives an error if the folders show it: by zxids, by the names of files,
//     by what a snapshot includes, by a transaction that builds on a missing one, or by ZooKeeper's digests.
//     Otherwise, as at the very end of the logs, only a comparison with other copies can ([Data.Offer]).
//
// # Formats
//
// Records are encoded as in package jute. A snapshot holds a header, the sessions, the numbered
// ACLs, and the znodes, starting with the root, whose path is "", and ending with the marker "/".
// An Adler-32 checksum follows, and since 3.6 a digest of the tree. The file name's suffix
// says whether the snapshot is compressed.
//
// A log holds a header and then, for each transaction, its Adler-32 checksum, its length, its bytes
// and a 'B'. The file is preallocated, so zeros follow the last transaction.
package datadir
