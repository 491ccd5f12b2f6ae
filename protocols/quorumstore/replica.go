package quorumstore

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
)

// A replica must report only what is on its disk: it holds exactly what it vouches for.
// Writes still in progress do not count.

// held returns what the node holds of a key, for any owner.
func (n *Node) held(key string) []Version {
	versions := n.Cells[key].Versions
	for i := range n.Hints {
		if n.Hints[i].Key == key {
			versions = merge(versions, n.Hints[i].Versions)
		}
	}
	return versions
}

func (fetch Fetch) arrive(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if n.Damaged {
		return // it cannot tell what it has lost
	}
	out.Send(from, FetchReply{Number: fetch.Number, Versions: n.held(fetch.Key)})
}

func (m Store) arrive(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.onStore(from, m, out)
}

// onStore stores versions and then acknowledges them. It keeps versions held for others
// apart from its own.
func (n *Node) onStore(from protocols.NodeID, store Store, out *protocols.Effects) {
	if store.HintFor == 0 && !n.OwnsKey(store.Key) || store.HintFor == n.Settings.Self {
		return // from a node with another ring
	}
	held, at := n.keptFor(store.HintFor, store.Key)
	if coversAll(held, store.Versions) {
		n.acknowledge(from, store, at, out)
		return
	}
	again := func(w Writing) bool {
		return w.At != 0 && w.To == from && w.Number == store.Number && w.Key == store.Key &&
			w.For == store.HintFor && coversAll(w.Asked, store.Versions)
	}
	if slices.ContainsFunc(n.Writing, again) {
		return // it will be told when that is on disk
	}
	n.keep(Writing{
		Key: store.Key, For: store.HintFor, Versions: store.Versions, Asked: store.Versions,
		To: from, Number: store.Number,
	}, out)
}

// keptFor returns what is on disk of a key for an owner, and where.
func (n *Node) keptFor(owner protocols.NodeID, key string) ([]Version, uint64) {
	if owner == 0 {
		cell := n.Cells[key]
		return cell.Versions, cell.At
	}
	for _, h := range n.Hints {
		if h.Owner == owner && h.Key == key {
			return h.Versions, h.RecordIndex
		}
	}
	return nil, 0
}

func (n *Node) dropHint(owner protocols.NodeID, key string) {
	n.Hints = slices.DeleteFunc(n.Hints, func(h Hint) bool { return h.Owner == owner && h.Key == key })
}

// keep writes a record with all that is then held of a key.
func (n *Node) keep(w Writing, out *protocols.Effects) {
	held, _ := n.keptFor(w.For, w.Key)
	for i := range n.Writing {
		if n.Writing[i].Key == w.Key && n.Writing[i].For == w.For && n.Writing[i].At != 0 {
			held = merge(held, n.Writing[i].Versions)
		}
	}
	w.Versions, w.At = merge(held, w.Versions), n.DiskNext
	n.persist(w, out, protocols.Append{Record: KeyRecord{Key: w.Key, HintFor: w.For, Versions: w.Versions}})
}

// persist writes to the disk; the write is applied once it is durable.
func (n *Node) persist(w Writing, out *protocols.Effects, writes ...protocols.Write) {
	n.Mark++
	w.Mark = n.Mark
	for _, write := range writes {
		if _, appends := write.(protocols.Append); appends {
			n.DiskNext++
		}
	}
	n.Writing = append(n.Writing, w)
	out.Persist(n.Mark, writes...)
}

func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	for len(n.Writing) > 0 && n.Writing[0].Mark <= mark {
		w := n.Writing[0]
		n.Writing = n.Writing[1:]
		if w.At != 0 {
			n.take(w, out)
		}
	}
	n.DiskApplied = n.DiskNext
	if at := slices.IndexFunc(n.Writing, func(w Writing) bool { return w.At != 0 }); at >= 0 {
		n.DiskApplied = n.Writing[at].At // the first record that is under way
	}
	if !n.Ready {
		n.begin(now, out)
	}
}

// take applies a record that is now on disk.
func (n *Node) take(w Writing, out *protocols.Effects) {
	if w.For == 0 {
		n.Cells[w.Key] = Cell{Versions: w.Versions, At: w.At}
	} else {
		n.takeHint(w.For, w.Key, w.Versions, w.At, out)
	}
	if w.To != 0 {
		n.acknowledge(w.To, Store{Number: w.Number, Key: w.Key, HintFor: w.For, Versions: w.Asked}, w.At, out)
	}
}

func (n *Node) acknowledge(to protocols.NodeID, store Store, at uint64, out *protocols.Effects) {
	if to == n.Settings.Self {
		n.stored(to, store.Number, store.HintFor, out)
		return
	}
	out.Send(to, StoreReply{Number: store.Number, Key: store.Key, Versions: store.Versions, HintFor: store.HintFor, RecordIndex: at})
}

// arrive: the node notes that another node has stored what it was asked to.
func (message StoreReply) arrive(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.handed(from, message, out)
	n.stored(from, message.Number, message.HintFor, out)
}

// compact replaces the applied records by a snapshot, if there are enough. Old tombstones
// are then gone for good.
func (n *Node) compact(now time.Duration, out *protocols.Effects) {
	if every := n.Settings.SnapshotEvery; every == 0 || n.DiskApplied-n.DiskFirst < every {
		return
	}
	for _, key := range sortedKeys(n.Cells) {
		if expired(n.Cells[key].Versions, now, n.Settings.TombstoneAge) {
			delete(n.Cells, key)
		}
	}
	n.saveSnapshot(out, nil)
}

// saveSnapshot writes a snapshot of the applied state, after other writes.
func (n *Node) saveSnapshot(out *protocols.Effects, before []protocols.Write) {
	snapshot := Snapshot{Cells: make(map[string][]Version, len(n.Cells)), Hints: slices.Clone(n.Hints)}
	for _, key := range sortedKeys(n.Cells) {
		snapshot.Cells[key] = n.Cells[key].Versions
	}
	n.DiskFirst = n.DiskApplied
	n.persist(Writing{}, out, append(before,
		protocols.SaveSnapshot{Snapshot: snapshot, Before: n.DiskApplied, Redundant: before == nil})...)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Hinted hand-off (DeCandia et al. 2007, section 4.6): if an owner does not acknowledge a
// write, a stand-in keeps it on disk until the owner has it. A hint must not be dropped
// before that, and a newer one for the same key must not be dropped along with an older
// one.

// The kinds of Notes for people.
const (
	// HintStored: the node keeps a write for an owner that did not answer.
	HintStored protocols.NoteKind = "hint-stored"
	// HintDelivered: an owner has received its write.
	HintDelivered protocols.NoteKind = "hint-delivered"
	// ReadRepaired: a replica is sent what a read found it to lack.
	ReadRepaired protocols.NoteKind = "read-repaired"
	// SiblingsRead: a read found concurrent versions and returned all of them.
	SiblingsRead protocols.NoteKind = "siblings-read"
)

// hint has stand-ins store what owners have not acknowledged. Each tick it asks a different
// stand-in, so that an unavailable one is skipped.
func (n *Node) hint(number uint64, out *protocols.Effects) {
	o := n.operation(number)
	if o == nil || o.Ticks < n.Settings.HandoffAfter || len(o.Order) == n.Settings.N {
		return
	}
	standIns := o.Order[n.Settings.N:]
	key, versions, turn := o.Command.Key, o.Versions, int(o.Ticks-n.Settings.HandoffAfter)
	var missing []protocols.NodeID
	for _, owner := range o.Order[:n.Settings.N] {
		kept := func(h HintedAt) bool { return h.Owner == owner }
		if !slices.Contains(o.Stored, owner) && !slices.ContainsFunc(o.Hinted, kept) {
			missing = append(missing, owner)
		}
	}
	for i, owner := range missing {
		n.store(standIns[(i+turn)%len(standIns)], number, key, versions, owner, out)
	}
}

// takeHint applies a hint that is now on disk.
func (n *Node) takeHint(owner protocols.NodeID, key string, versions []Version, record uint64, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: HintStored, Slot: uint64(owner), Text: "a write is stored for an unreachable owner"})
	n.dropHint(owner, key) // what is under way of it no longer counts
	n.Hints = append(n.Hints, Hint{Number: n.next(), Owner: owner, Key: key, Versions: versions, RecordIndex: record})
	if len(n.Hints) == 1 {
		n.handoffLater(out)
	}
}

func (n *Node) handoffLater(out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: timerHandoff}, n.Settings.HandoffEvery, n.Settings.HandoffEvery*3/2)
}

// handoffMax bounds the hints that are offered at a time.
const handoffMax = 64

// onHandoffDue offers hints to their owners, the oldest first.
func (n *Node) onHandoffDue(out *protocols.Effects) {
	if len(n.Hints) == 0 {
		return
	}
	for _, hint := range n.Hints[:min(len(n.Hints), handoffMax)] {
		out.Send(hint.Owner, Store{Number: hint.Number, Key: hint.Key, Versions: hint.Versions})
	}
	// Hints whose owner is away must not hold up the others.
	if len(n.Hints) > handoffMax {
		n.Hints = slices.Concat(n.Hints[handoffMax:], n.Hints[:handoffMax])
	}
	n.handoffLater(out)
}

// handed forgets the hint that an owner now has.
func (n *Node) handed(from protocols.NodeID, message StoreReply, out *protocols.Effects) {
	at := slices.IndexFunc(n.Hints, func(h Hint) bool { return h.Number == message.Number && h.Owner == from })
	if at < 0 || message.HintFor != 0 {
		return
	}
	hint := n.Hints[at]
	newer := func(w Writing) bool { return w.At != 0 && w.For == hint.Owner && w.Key == hint.Key }
	if slices.ContainsFunc(n.Writing, newer) {
		return // the record under way would come before the one that gives it up
	}
	n.Hints = slices.Delete(n.Hints, at, at+1)
	out.Note(protocols.Note{Kind: HintDelivered, Slot: uint64(from), Text: "an owner has received its write"})
	n.persist(Writing{}, out, protocols.Append{Record: HintDeletion{Owner: hint.Owner, Key: hint.Key}})
}

// offerHints resumes, at boot, the hints that the disk kept.
func (n *Node) offerHints(out *protocols.Effects) {
	for i := range n.Hints {
		n.Hints[i].Number = n.next()
	}
	if len(n.Hints) > 0 {
		n.handoffLater(out)
	}
}
