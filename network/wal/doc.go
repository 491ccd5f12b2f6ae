// Package wal is the real disk of a node, the counterpart of sim.Disk in the
// simulated world. It keeps a protocols.Disk (a log, one metadata record, one snapshot)
// in a folder.
//
// # What holds
//
//   - A crash at any instant keeps a prefix of the requested writes, in order over all
//     Persists, including at least all those reported as Persisted. A write is kept as a
//     whole or not at all. The last redundant snapshot may be missing
//     (protocols.SaveSnapshot).
//   - Persist never waits for the disk. One goroutine takes everything queued and writes
//     it with one fsync (group commit), then reports the mark. Snapshots are written, and
//     files removed, in parallel.
//   - A Monitor knows how long the current fsync has been outstanding, and logs slow ones.
//   - Unreadable data is reported as damaged, and stays so until the node replaces it or
//     cuts it off: the protocol decides whether to refuse or to rejoin
//     (protocols.Disk.Damaged, MetaDamaged, SnapshotDamaged).
//   - After a disk error (EIO, no space left) nothing more is written, and only the
//     reason is reported, once. A failed fsync is never retried: nobody knows what it
//     left on the disk.
//   - One process at a time: a lock file guards the folder.
//
// # The folder
//
//	LOCK            locked by the process that has it open
//	log-NUMBER      segments of the log, each a sequence of frames (frame.go); the
//	                number is that of its first frame, in 16 hexadecimal digits
//	snapshot-NUMBER the canonical CBOR of a snapshot, to which a frame points
//	witness         how many frames were forced
//	founding        how the cluster began, as the driver has it; founding-copy is the same
//	location-of-log the folder of the segments, if they are not here (logfolder.go)
//	*.damaged       what nothing could be made of, for whoever wants to look into it
//
// A frame is one write: a record, metadata, a pointer to a snapshot, or new bounds of the
// log. Frames are never overwritten; after the last one come zeros. A segment that grows too
// large is followed by the next, and is removed when all its records have been cut off the log.
//
// The folder names the version of its format, and a program that does not know that version
// refuses it. Within one version of the format, records may have more or fewer fields than
// the program knows (package state, section Versions). A record of an unknown type is never
// skipped: the folder is refused.
//
// A storage engine would sort, compact and cache what is only ever appended, and read
// once at start.
//
// # What it cannot tell
//
// If a machine loses power, and the bytes of the last forced batch are damaged before the
// next start, that looks like a write torn by the crash: such damage is detected after a
// kill, but not right after a power failure. A log that has lost whole frames at its end, and its
// witness too, looks like an older copy of the disk, which only peers can notice.
//
// The package imports protocols and, for the bytes of records, protocols/codec. It knows
// no protocol by name.
package wal
