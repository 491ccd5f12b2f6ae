package quorumstore

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/ordered"
)

// A replica must report only versions that are on its disk, and never those of a write in flight.

// localVersions returns the merge of all versions of a key that this node stores, both as one of
// the key's replicas and in hints for other replicas.
func (n *Node) localVersions(key string) []Version {
	versions := n.Cells[key].Versions
	for i := range n.Hints {
		if n.Hints[i].Key == key {
			versions = mergeVersions(versions, n.Hints[i].Versions)
		}
	}
	return versions
}

// handle replies with the replica's versions of the key. A replica with a damaged disk does not
// reply.
func (fetch Fetch) handle(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if n.Damaged {
		return // The replica may have lost the newest version.
	}
	out.Send(from, FetchReply{Number: fetch.Number, Versions: n.localVersions(fetch.Key), DroppedTime: n.DroppedTime})
}

// handle writes the versions to disk and then acknowledges them.
func (m Store) handle(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.onStore(from, m, out)
}

// onStore handles a request to store versions of a key. It writes them to disk, unless they are
// there already. Once they are durable, it acknowledges them to the sender.
func (n *Node) onStore(from protocols.NodeID, store Store, out *protocols.Effects) {
	if store.HintFor == 0 && !n.OwnsKey(store.Key) || store.HintFor == n.Settings.Self {
		return // The sender has a different ring.
	}
	held, at := n.storedVersions(store.HintFor, store.Key)
	if coversAll(held, store.Versions) {
		n.acknowledge(from, store, at, out)
		return
	}
	isDuplicate := func(w DiskWrite) bool {
		return w.RecordIndex != 0 && w.Requester == from && w.Number == store.Number && w.Key == store.Key &&
			w.HintFor == store.HintFor && coversAll(w.Requested, store.Versions)
	}
	if slices.ContainsFunc(n.DiskWrites, isDuplicate) {
		return // The write in flight will be acknowledged.
	}
	n.writeVersions(DiskWrite{
		Key: store.Key, HintFor: store.HintFor, Versions: store.Versions, Requested: store.Versions,
		Requester: from, Number: store.Number,
	}, out)
}

// storedVersions returns the durable versions of key and the index of their log record. If hintFor
// is 0, it returns the node's own copy of key. Otherwise it returns the versions kept for delivery
// to the replica hintFor (hinted handoff).
func (n *Node) storedVersions(hintFor protocols.NodeID, key string) ([]Version, uint64) {
	if hintFor == 0 {
		cell := n.Cells[key]
		return cell.Versions, cell.RecordIndex
	}
	for _, h := range n.Hints {
		if h.Owner == hintFor && h.Key == key {
			return h.Versions, h.RecordIndex
		}
	}
	return nil, 0
}

// dropHint removes a hint from memory. A hint is a write that this node keeps on behalf of an
// unreachable replica (hinted handoff). owner is that replica, and key is the written key.
func (n *Node) dropHint(owner protocols.NodeID, key string) {
	n.Hints = slices.DeleteFunc(n.Hints, func(h Hint) bool { return h.Owner == owner && h.Key == key })
}

// writeVersions starts to append a record for w.Key to the log on disk. The record merges
// w.Versions with the key's versions that are on disk or being written.
func (n *Node) writeVersions(w DiskWrite, out *protocols.Effects) {
	held, _ := n.storedVersions(w.HintFor, w.Key)
	for i := range n.DiskWrites {
		if n.DiskWrites[i].Key == w.Key && n.DiskWrites[i].HintFor == w.HintFor && n.DiskWrites[i].RecordIndex != 0 {
			held = mergeVersions(held, n.DiskWrites[i].Versions)
		}
	}
	w.Versions = mergeVersions(held, w.Versions)
	w.RecordIndex = n.DiskNext
	n.persist(w, out, protocols.Append{Record: KeyRecord{Key: w.Key, HintFor: w.HintFor, Versions: w.Versions}})
}

// persist sends the given writes to the disk as one batch. onDone says what to do once the batch is
// durable: which versions of a key to make visible, and whom to acknowledge. onDone is zero if the
// batch stores no versions.
func (n *Node) persist(onDone DiskWrite, out *protocols.Effects, writes ...protocols.Write) {
	n.Mark++
	onDone.Mark = n.Mark
	for _, write := range writes {
		if _, appends := write.(protocols.Append); appends {
			n.DiskNext++
		}
	}
	n.DiskWrites = append(n.DiskWrites, onDone)
	out.Persist(n.Mark, writes...)
}

// onPersisted handles the completion of all disk writes up to sequence number mark. It makes the
// written versions visible, and acknowledges them. The first write to complete after startup also
// lets the node begin to serve clients.
func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	for len(n.DiskWrites) > 0 && n.DiskWrites[0].Mark <= mark {
		w := n.DiskWrites[0]
		n.DiskWrites = n.DiskWrites[1:]
		if w.RecordIndex != 0 {
			n.applyWrite(w, out)
		}
	}
	n.DiskApplied = n.DiskNext
	if at := slices.IndexFunc(n.DiskWrites, func(w DiskWrite) bool { return w.RecordIndex != 0 }); at >= 0 {
		n.DiskApplied = n.DiskWrites[at].RecordIndex // the first record that is still in flight
	}
	if !n.Ready {
		n.startServing(now, out)
	}
}

// applyWrite is called when w, a disk write of new versions of a key, has completed. It makes those
// versions visible to reads, and acknowledges them to the node that asked to store them.
func (n *Node) applyWrite(w DiskWrite, out *protocols.Effects) {
	n.Compaction.Add(KeyRecord{Key: w.Key, Versions: w.Versions})
	if w.HintFor == 0 {
		n.Cells[w.Key] = Cell{Versions: w.Versions, RecordIndex: w.RecordIndex}
	} else {
		n.addHint(w.HintFor, w.Key, w.Versions, w.RecordIndex, out)
	}
	if w.Requester != 0 {
		n.acknowledge(w.Requester, Store{Number: w.Number, Key: w.Key, HintFor: w.HintFor, Versions: w.Requested}, w.RecordIndex, out)
	}
}

// acknowledge replies to a Store request: it tells requester, which may be this node, that the
// versions in store.Versions are on disk. index is the index of the log record that holds them.
func (n *Node) acknowledge(requester protocols.NodeID, store Store, index uint64, out *protocols.Effects) {
	if requester == n.Settings.Self {
		n.onStoreReply(requester, store.Number, store.HintFor, out)
		return
	}
	out.Send(requester, StoreReply{Number: store.Number, Key: store.Key, Versions: store.Versions, HintFor: store.HintFor, RecordIndex: index})
}

// handle processes a replica's confirmation that it has stored a write. This completes the delivery
// of a hint, or counts toward the write quorum of an operation.
func (m StoreReply) handle(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.onHintDelivered(from, m, out)
	n.onStoreReply(from, m.Number, m.HintFor, out)
}

// compact replaces the log records that are already reflected in memory with a snapshot, when
// one is due. The snapshot omits expired tombstones.
func (n *Node) compact(now time.Duration, out *protocols.Effects) {
	if every := n.Settings.SnapshotEvery; every == 0 || !n.Compaction.Due(n.DiskApplied-n.DiskFirst >= every) {
		return
	}
	n.DroppedTime = n.expiredTime(now)
	maps.DeleteFunc(n.Cells, func(_ string, c Cell) bool { return isExpired(c.Versions, now, n.Settings.TombstoneAge) })
	n.saveSnapshot(out, nil)
}

// expiredTime returns what DroppedTime would be if the node dropped its expired tombstones now.
func (n *Node) expiredTime(now time.Duration) int64 {
	highest := n.DroppedTime
	for _, key := range ordered.Keys(n.Cells) {
		if versions := n.Cells[key].Versions; isExpired(versions, now, n.Settings.TombstoneAge) {
			highest = max(highest, maxTimestamp(versions))
		}
	}
	return highest
}

// saveSnapshot writes to disk a snapshot of the node's keys, and of the writes that it holds for
// other replicas (hinted handoff). precedingWrites holds other disk writes, if any, that go before
// the snapshot in the same batch.
func (n *Node) saveSnapshot(out *protocols.Effects, precedingWrites []protocols.Write) {
	snapshot := Snapshot{Cells: make(map[string][]Version, len(n.Cells)), Hints: slices.Clone(n.Hints), DroppedTime: n.DroppedTime}
	for _, key := range ordered.Keys(n.Cells) {
		snapshot.Cells[key] = n.Cells[key].Versions
	}
	n.DiskFirst = n.DiskApplied
	n.Compaction.Reset(snapshot)
	n.persist(DiskWrite{}, out, append(precedingWrites,
		protocols.SaveSnapshot{Snapshot: snapshot, Before: n.DiskApplied, Redundant: precedingWrites == nil})...)
}

// Hinted hand-off (DeCandia et al. 2007, section 4.6): if an owner does not acknowledge a
// write, a fallback node keeps it on disk until the owner has it. A hint must not be dropped
// before that, and a newer one for the same key must not be dropped along with an older
// one.

// These are the kinds of note (an event that a node reports for traces and checkers) that the
// quorum store emits.
const (
	// HintStored is the kind of trace note that a node emits when it has stored a write on behalf
	// of an unreachable replica.
	HintStored protocols.NoteKind = "hint-stored"
	// HintDelivered is the kind of trace note that a node emits when a replica has acknowledged a
	// write that was stored on its behalf.
	HintDelivered protocols.NoteKind = "hint-delivered"
	// ReadRepaired is the kind of trace note that a coordinator emits when it sends the result of a
	// read to an outdated replica.
	ReadRepaired protocols.NoteKind = "read-repaired"
	// SiblingsRead is the kind of trace note that a coordinator emits when a read finds concurrent
	// versions and returns all of them.
	SiblingsRead protocols.NoteKind = "siblings-read"
)

// sendHints asks fallback nodes to store the write of the operation with the given number, on
// behalf of each replica that has not acknowledged it (hinted handoff). Different fallback nodes
// are picked on each tick, so that an unavailable one is skipped.
func (n *Node) sendHints(number uint64, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil || o.Ticks < n.Settings.HandoffAfter || len(o.PreferenceList) == n.Settings.N || n.canHintsWait(o) {
		return
	}
	fallbacks := o.PreferenceList[n.Settings.N:]
	hints := o.Hinted
	if n.Settings.Sloppy && !o.Replied {
		fallbacks, hints = spreadHints(fallbacks, hints)
	}
	key := o.Command.Key
	versions := o.Versions
	turn := int(o.Ticks - n.Settings.HandoffAfter)
	var missing []protocols.NodeID
	for _, owner := range o.PreferenceList[:n.Settings.N] {
		kept := func(h HintLocation) bool { return h.Owner == owner }
		if !slices.Contains(o.Stored, owner) && !slices.ContainsFunc(hints, kept) {
			missing = append(missing, owner)
		}
	}
	for i, owner := range missing {
		n.sendStore(fallbacks[(i+turn)%len(fallbacks)], number, key, versions, owner, out)
	}
}

// spreadHints returns the fallback nodes that hold none of the hints, and the first hint of each other
// node. A node counts once towards a sloppy quorum, so a second hint on it must be stored elsewhere
// too. If every fallback node holds a hint, spreadHints returns its arguments.
func spreadHints(fallbacks []protocols.NodeID, hints []HintLocation) (unused []protocols.NodeID, first []HintLocation) {
	for _, node := range fallbacks {
		if i := slices.IndexFunc(hints, func(h HintLocation) bool { return h.Node == node }); i >= 0 {
			first = append(first, hints[i])
		} else {
			unused = append(unused, node)
		}
	}
	if len(unused) == 0 {
		return fallbacks, hints
	}
	return unused, first
}

// addHint schedules a hinted handoff. This node has durably stored the given versions of a key on
// behalf of an unreachable replica, `owner`, and will deliver them to it later. recordIndex is the
// index of the record in this node's log that holds the versions.
func (n *Node) addHint(owner protocols.NodeID, key string, versions []Version, recordIndex uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: HintStored, Slot: uint64(owner), Text: "a write is stored for an unreachable owner"})
	n.dropHint(owner, key) // An acknowledgement of the older hint no longer counts.
	n.Hints = append(n.Hints, Hint{Number: n.nextNumber(), Owner: owner, Key: key, Versions: versions, RecordIndex: recordIndex})
	if len(n.Hints) == 1 {
		n.scheduleHandoff(0, out)
	}
}

// scheduleHandoff sets the timer for the next attempt to deliver the writes that this node keeps
// for unreachable replicas (hinted handoff). The sentBytes of the last attempt get time to leave the links.
func (n *Node) scheduleHandoff(sentBytes int, out *protocols.Effects) {
	transmission := min(flow.MaxTransmission(sentBytes), 2*n.Settings.duration(n.Settings.Timeout))
	pause := max(n.Settings.HandoffEvery, transmission)
	out.SetTimer(protocols.Timer{Name: timerHandoff}, pause, pause*3/2)
}

// maxHandoffBatch is the maximum number of hinted writes that a node sends to their intended
// replicas in one attempt at hinted handoff.
const maxHandoffBatch = 64

// onHandoffTimer sends up to maxHandoffBatch hinted writes to the replicas for which they were
// kept, oldest first.
func (n *Node) onHandoffTimer(out *protocols.Effects) {
	if len(n.Hints) == 0 {
		return
	}
	sentBytes := 0
	for _, hint := range n.Hints[:min(len(n.Hints), maxHandoffBatch)] {
		sentBytes += valueBytes(hint.Versions)
		out.Send(hint.Owner, Store{Number: hint.Number, Key: hint.Key, Versions: hint.Versions})
	}
	// Hints whose owner is away must not hold up the others.
	if len(n.Hints) > maxHandoffBatch {
		n.Hints = slices.Concat(n.Hints[maxHandoffBatch:], n.Hints[:maxHandoffBatch])
	}
	n.scheduleHandoff(sentBytes, out)
}

// onHintDelivered deletes a hinted write once the replica for which it was kept has acknowledged it
// with reply. It does nothing if reply acknowledges some other write.
func (n *Node) onHintDelivered(from protocols.NodeID, reply StoreReply, out *protocols.Effects) {
	at := slices.IndexFunc(n.Hints, func(h Hint) bool { return h.Number == reply.Number && h.Owner == from })
	if at < 0 || reply.HintFor != 0 {
		return
	}
	hint := n.Hints[at]
	newer := func(w DiskWrite) bool { return w.RecordIndex != 0 && w.HintFor == hint.Owner && w.Key == hint.Key }
	if slices.ContainsFunc(n.DiskWrites, newer) {
		return // On replay, the deletion would also remove the newer hint that is being written.
	}
	n.Hints = slices.Delete(n.Hints, at, at+1)
	out.Note(protocols.Note{Kind: HintDelivered, Slot: uint64(from), Text: "an owner has received its write"})
	n.persist(DiskWrite{}, out, protocols.Append{Record: HintDeletion{Owner: hint.Owner, Key: hint.Key}})
}

// resumeHandoff runs after a restart. It assigns IDs to the undelivered hinted writes that were
// found on disk, and schedules their delivery to the intended replicas.
func (n *Node) resumeHandoff(out *protocols.Effects) {
	for i := range n.Hints {
		n.Hints[i].Number = n.nextNumber()
	}
	if len(n.Hints) > 0 {
		n.scheduleHandoff(0, out)
	}
}
