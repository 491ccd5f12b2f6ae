// Package wal is the write-ahead log of a real node, the counterpart of sim.Disk. It keeps a
// protocols.Disk, which consists of a log, a metadata record, a snapshot and a label, in a folder.
//
// # Guarantees
//
//   - A crash at any instant keeps a prefix of the requested writes, including at least all that
//     were reported as durable. Each write is kept completely or not at all. The only exception is
//     that the last redundant snapshots may be missing (see protocols.SaveSnapshot).
//   - Persist never waits for the disk. One goroutine writes everything that is queued with a single
//     fsync (group commit) and then reports the mark. Other goroutines write snapshots and the label
//     files, and remove obsolete files. So a batch takes the time of one fsync, unless it has a snapshot that is not redundant.
//   - Unreadable data is reported as damaged at every start until the node replaces or truncates it.
//     The protocol decides whether to halt or to repair it (see protocols.Disk.Damaged).
//   - Intact frames are kept whatever follows them, and no value of a client can pass for a frame.
//   - After a disk error, such as EIO or a disk that is full even without old files, the store reports the error
//     once and writes nothing more. A failed fsync is never retried, because its effect on the disk is unknown.
//   - A file that has another hard link keeps its content. If the store must change it, it goes on with a copy,
//     within 5 ms if the file is open.
//   - No write is reported as durable once a folder or the open segment has been deleted, moved, replaced or
//     unmounted; unless it is the only copy, that may take 5 ms. It is a disk error too, which an idle store
//     reports within seconds ([ErrVanished]).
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
//	token-of-data   shows, with token-of-log in that folder, that the two were last opened together.
//	*.spare         are up to 128 MiB of obsolete segments that new ones will overwrite. They may
//	                be deleted. A running store removes them, and the stale rest of reused files,
//	                within two minutes.
//	*.old           are obsolete segments and snapshots, as far as [Retention] keeps them. Only
//	                [ReadHistory] reads them, and they may be deleted.
//	*.damaged       are files that could not be interpreted, and snapshots to which a lost part of
//	                the log may have pointed. [Store.Salvage] reads them.
//
// A segment holds two copies of its key, a page apart, and then a sequence of frames, which zeros
// follow. A frame holds one write: a record, the metadata, a label, a pointer to a snapshot, or new bounds of
// the log. A full segment is followed by a new one, and is obsolete once all its records have been
// compacted away. Until then its frames are never overwritten. Only those of a torn write are cut off.
//
// # Clients' data is never structure
//
// Recovery searches a segment for frames, also within a torn write and in the rest of a reused file.
// Both hold bytes that clients have chosen. Every segment therefore has a key of 128 random bits, which
// is drawn anew when a file is reused and never leaves that file. The header and the payload of a
// frame each have a tag of 128 bits under that key (key.go). Without the key, nobody can make a frame,
// or a value whose torn form passes for the whole. The key is read only from fixed offsets, at which
// no client's data can be.
//
// A snapshot needs no key. It is never searched, and it is complete and synced before a frame gives
// its size and checksum.
//
// # Versions
//
// The folder states its [FormatVersion], and a program that cannot read it refuses it. A folder of
// format 7 is read too. Recover gives both its label files the present version before it writes a frame, so
// after a crash an earlier program either finds nothing new, or refuses the folder. No part of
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
// The sync marker is itself synced only at a start and after each new snapshot. If the disk loses synced frames
// in a power failure, those since then may go unnoticed in the same way.
//
// If the sync marker is lost, and the log ends with unreadable bytes or before the newest snapshot, a promise
// may be lost too. The records and the snapshots are kept, and the metadata is reported as damaged.
package wal
