// Package wal is the write-ahead log of a real node, the counterpart of sim.Disk. It keeps a
// protocols.Disk, which consists of a log, a metadata record, a snapshot and a label, in a folder.
//
// # Guarantees
//
//   - A crash at any instant keeps a prefix of the requested writes, including at least all that
//     were reported as durable. Each write is kept completely or not at all. The only exception is
//     that the last redundant snapshot may be missing (see protocols.SaveSnapshot).
//   - Persist never waits for the disk. One goroutine writes everything that is queued with a single
//     fsync (group commit) and then reports the mark. Other goroutines write snapshots and remove
//     obsolete files.
//   - Unreadable data is reported as damaged at every start until the node replaces or truncates it.
//     The protocol decides whether to halt or to repair it (see protocols.Disk.Damaged).
//   - After a disk error, such as EIO or a full disk, the store reports the error once and writes
//     nothing more. A failed fsync is never retried, because its effect on the disk is unknown.
//   - A lock file keeps a second process out of the folder.
//   - A [Monitor] knows how long the current fsync has been outstanding, and logs slow ones.
//
// # Files
//
//	LOCK            is locked by the process that has the store open.
//	log-NUMBER      is a segment of the log. NUMBER is the sequence number of its first frame,
//	                in 16 hexadecimal digits.
//	snapshot-NUMBER holds the canonical CBOR of a snapshot, to which a frame points.
//	sync-marker     says up to which frame the log was synced.
//	label           identifies the node and its cluster. label-copy has the same content.
//	location-of-log names the folder of the segments, if that is a different one.
//	*.spare         are obsolete files that new ones will overwrite: up to 128 MiB of segments,
//	                and one snapshot of up to that size. They may be deleted.
//	*.damaged       are files that could not be interpreted. They are kept for inspection.
//
// A segment is a sequence of frames. Zeros follow them in a new file, and an end mark in a reused one
// (spare.go). A frame holds one write: a record, the metadata, a pointer to a snapshot, or new bounds of
// the log. A full segment is followed by a new one, and is obsolete once all its records have been
// compacted away. Until then its frames are never overwritten.
//
// The folder states its [FormatVersion], and a program with another version refuses it. No part of
// the format depends on a Go identifier: frames have a fixed binary layout, and records carry the
// stable names from protocols.Types. Within one version, a record may have more or fewer fields than
// the program knows (see package codec). A record of an unknown type is never skipped; the store
// refuses the folder instead.
//
// The package does not use a general storage engine, which would sort, compact and cache data that
// is only appended and read once, and which could not say which record is damaged.
//
// # Limits
//
// If the machine loses power and the last synced batch is damaged before the next start, the damage
// looks like a write that the crash tore, and is not reported. After a mere kill of the process it
// is reported. A log that has lost complete frames at its end, together with its sync marker, looks
// like an older copy of the disk, which is left to package bootstrap.
//
// After a crash that has torn a write or the start of a segment, or after damage, recovery searches the
// rest of that file for frames. Checksums protect against accidents, not against a client that has
// stored an imitation of a frame as its data.
package wal
