package kv

import (
	"cmp"
	"fmt"
	"hash/fnv"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// A snapshot may be too large for one message. It is then sent as a series of chunks. Each
// names the whole by its digest, so the receiver can tell whether they belong together and
// are complete.

// Chunk is one record of the series that a snapshot is cut into.
type Chunk struct {
	// Series is the digest of the whole snapshot or, for a large one, of its sessions and
	// its last part.
	Series uint64
	// Position counts from 1 to Total.
	Position, Total uint32
	// Part is a SessionsSnapshot if it is the only one. Else each
	// SessionsPart comes first, and then the parts of the state machine's snapshot.
	Part protocols.Record
}

// ChunkCarrier is a message that carries a chunk of a snapshot. By it a real node recognizes
// snapshot transfers in any protocol, for its log and its metrics.
type ChunkCarrier interface {
	SnapshotChunk() Chunk
}

// EncodedSize returns the number of canonical bytes of the chunk's part.
func (c Chunk) EncodedSize() int {
	encoder := codec.Encoder{Anonymous: true}
	return len(encoder.Append(nil, c.Part))
}

// SessionsPart is a part of a SessionsSnapshot, without the machine. Forgotten
// is the same in all.
type SessionsPart struct {
	Open      []Kept
	Ended     []Ended
	Forgotten protocols.ClientID
}

// Divisible is a state machine whose snapshots can be split. Any other machine's snapshot
// makes one chunk, however large.
type Divisible interface {
	protocols.StateMachine
	// Divide cuts a snapshot into at least one part, always the same for equal
	// snapshots. The canonical bytes of a part are at most size, as far as
	// its smallest pieces allow. If snapshots are protocols.Sized, each part says
	// which revision of the state it belongs to.
	Divide(snapshot protocols.Record, size int) []protocols.Record
	// Unite reassembles a snapshot from its parts, given in order. The error says what is
	// wrong with them.
	Unite(parts []protocols.Record) (protocols.Record, error)
}

// Split cuts a snapshot of this Sessions into chunks, whose parts have at most
// size canonical bytes, as far as their smallest pieces allow: a session's
// result, and what a Divisible says. Equal snapshots give equal chunks.
func (s *Sessions) Split(snapshot protocols.Record, size int) []Chunk {
	whole := snapshot.(SessionsSnapshot)
	encoder := codec.Encoder{Anonymous: true}
	var series uint64
	length := SizeOf(whole)
	large := length > max(size, digestedMost)
	if !large {
		series, length = digest(&encoder, whole)
	}
	parts := []protocols.Record{whole}
	if length > size {
		parts = divideSessions(whole, size, &encoder)
		if machine, divisible := s.Machine.(Divisible); divisible {
			parts = append(parts, machine.Divide(whole.Machine, size)...)
		} else {
			parts = append(parts, whole.Machine)
		}
	}
	if large {
		whole.Machine = parts[len(parts)-1]
		series, _ = digest(&encoder, whole)
	}
	chunks := make([]Chunk, len(parts))
	for i, part := range parts {
		chunks[i] = Chunk{Series: series, Position: uint32(i + 1), Total: uint32(len(parts)), Part: part}
	}
	return chunks
}

// digestedMost is the size of the largest snapshot that is read whole to name its series. A
// snapshot of a million keys would stall the node for a quarter of a second.
const digestedMost = 1 << 20

// partHead is the most that a part takes beside its entries: the type, and the
// heads of the lists and numbers in it.
const partHead = 32

func divideSessions(whole SessionsSnapshot, size int, encoder *codec.Encoder) []protocols.Record {
	var parts []protocols.Record
	part := SessionsPart{Forgotten: whole.Forgotten}
	room := size - partHead
	var bytes []byte
	fit := func(entry any) {
		bytes = encoder.Append(bytes[:0], entry)
		if len(bytes) > room && len(part.Open)+len(part.Ended) > 0 {
			parts = append(parts, part)
			part = SessionsPart{Forgotten: whole.Forgotten}
			room = size - partHead
		}
		room -= len(bytes)
	}
	for _, kept := range whole.Open {
		fit(kept)
		part.Open = append(part.Open, kept)
	}
	for _, ended := range whole.Ended {
		fit(ended)
		part.Ended = append(part.Ended, ended)
	}
	return append(parts, part)
}

// digestPiece is how many bytes of a snapshot are made at once to take its digest.
const digestPiece = 64 << 10

// digest returns the digest of a snapshot's canonical bytes, and their number.
func digest(encoder *codec.Encoder, whole SessionsSnapshot) (sum uint64, length int) {
	hash := fnv.New64a()
	_ = encoder.Pieces(whole, digestPiece, func(piece []byte) error { // writing to a hash cannot fail
		length += len(piece)
		_, err := hash.Write(piece)
		return err
	})
	return hash.Sum64(), length
}

// Assembly collects the chunks of one series, in their order. The zero value is
// empty.
type Assembly struct {
	Series uint64
	// Total is 0 while the assembly is empty.
	Total uint32
	Parts []protocols.Record
}

// Next returns the position of the chunk that is wanted next; it is above Total
// when there is none.
func (a *Assembly) Next() uint32 { return uint32(len(a.Parts)) + 1 }

// Add takes a chunk, and reports whether the series is complete. A duplicate changes
// nothing. The first chunk of another series replaces the contents; any other that does not
// fit is an error, and changes nothing.
func (a *Assembly) Add(chunk Chunk) (complete bool, err error) {
	known := a.Total > 0 && chunk.Series == a.Series && chunk.Total == a.Total
	switch {
	case chunk.Position == 0 || chunk.Position > chunk.Total:
		return false, fmt.Errorf("machine: chunk %d of %d", chunk.Position, chunk.Total)
	case !known && chunk.Position > 1:
		return false, fmt.Errorf("machine: chunk %d is of a series whose beginning is missing", chunk.Position)
	case !known:
		*a = Assembly{Series: chunk.Series, Total: chunk.Total}
	case chunk.Position > a.Next():
		return false, fmt.Errorf("machine: chunk %d came, but chunk %d is missing", chunk.Position, a.Next())
	}
	if chunk.Position == a.Next() {
		a.Parts = append(a.Parts, chunk.Part)
	}
	return a.Next() > a.Total, nil
}

// Join returns the snapshot in a complete assembly. An error says that it is not a snapshot
// of a Sessions over such a state machine. Its digest is not checked against the one in the
// chunks: a peer of another version may know more fields or fewer.
func (s *Sessions) Join(a Assembly) (protocols.Record, error) {
	if a.Total == 0 || a.Next() <= a.Total {
		return nil, fmt.Errorf("machine: %d of %d chunks of a snapshot", len(a.Parts), a.Total)
	}
	if whole, ok := a.Parts[0].(SessionsSnapshot); ok && len(a.Parts) == 1 {
		return whole, nil
	}
	return s.unite(a.Parts)
}

func (s *Sessions) unite(parts []protocols.Record) (whole SessionsSnapshot, err error) {
	for len(parts) > 0 {
		part, ok := parts[0].(SessionsPart)
		if !ok {
			break
		}
		whole.Open = append(whole.Open, part.Open...)
		whole.Ended = append(whole.Ended, part.Ended...)
		whole.Forgotten = part.Forgotten
		parts = parts[1:]
	}
	if machine, divisible := s.Machine.(Divisible); divisible {
		whole.Machine, err = machine.Unite(parts)
		return whole, err
	}
	if len(parts) != 1 {
		return whole, fmt.Errorf("machine: %d parts of a snapshot that cannot be cut", len(parts))
	}
	whole.Machine = parts[0]
	return whole, nil
}

// Weight decides by size in bytes when a log is long enough for a snapshot: a log cut only
// by its number of commands could take any amount of memory if they are large. It counts
// what was executed since the last snapshot.
type Weight struct {
	// Bytes were executed since then; Room is how many may be, 0 for weightRoom.
	Bytes, Room int
	// State is the size of that snapshot, 0 if it has less than a megabyte.
	State int
}

const (
	// weightRoom is the minimum allowance of command bytes in a log.
	weightRoom = 32 << 20
	// WeightKept is the most bytes that a log keeps from before a snapshot, for lagging
	// nodes.
	WeightKept = 4 << 20
)

// SizeOf returns about how many bytes a command, or a snapshot, has; 0 if they are few.
func SizeOf(what any) int {
	if sized, ok := what.(protocols.Sized); ok {
		return sized.Size()
	}
	return 0
}

// Add counts a command that was executed.
func (w *Weight) Add(command protocols.Command) { w.Bytes += SizeOf(command) }

// Full reports whether it is time for a snapshot; where that has to wait, times multiplies
// the usual threshold.
func (w *Weight) Full(times uint64) bool {
	return w.Bytes >= weightRoom && uint64(w.Bytes) >= times*uint64(max(w.Room, weightRoom))
}

// Due reports whether it is time for a snapshot: the log has enough commands and is not
// small compared with the state to write, or it is Full.
func (w *Weight) Due(enough bool) bool { return enough && w.Bytes >= w.Room/4 || w.Full(1) }

// Begin starts over after a snapshot. A large one takes long to write, so the log may grow
// to the snapshot's size before the next.
func (w *Weight) Begin(snapshot protocols.Record) {
	*w = Weight{}
	size := SizeOf(snapshot)
	if size > weightRoom {
		w.Room = size
	}
	if size >= 1<<20 {
		w.State = size
	}
}

// Stagger starts each of several nodes that execute the same commands at its own distance
// from the next snapshot, so that they do not all write theirs at once.
func (w *Weight) Stagger(position, of int) { w.Bytes = cmp.Or(w.Room/4, weightRoom) / of * position }

// Size implements protocols.Sized, for the state machine's part.
func (s SessionsSnapshot) Size() int { return SizeOf(s.Machine) }

// Size implements protocols.Sized.
func (j JournalPages) Size() int { return j.Values.Size() }
