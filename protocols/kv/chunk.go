package kv

import (
	"fmt"
	"hash/fnv"
	"reflect"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/internal/ordered"
)

// Chunk is one piece of a snapshot that is too large for a single message. The chunks of one
// snapshot form a series.
type Chunk struct {
	// Series identifies the snapshot that the chunk belongs to. It is a hash of the whole snapshot
	// or, for a large one, of its client sessions and its last part.
	Series uint64
	// Position is the number of this chunk, from 1 to Total.
	Position uint32
	// Total is the number of chunks that the snapshot was cut into.
	Total uint32
	// Part is the chunk's data. It is the whole snapshot if Total is 1. Otherwise the first chunks
	// hold the client sessions, and the remaining ones hold the state machine's data.
	Part protocols.Record
}

// DeferredPart is a part of a snapshot that is built only when it is sent, so that a node with a large state does not stall at the
// start of a transfer. A transfer with such parts is identified by its sessions and its last part, however small the snapshot is.
type DeferredPart struct {
	// Build holds the function that returns the part.
	Build codec.Handle
}

// Defer returns the DeferredPart that stands for the result of build, which must be the same at each call.
func Defer(build func() protocols.Record) DeferredPart { return DeferredPart{codec.HandleOf(build)} }

// built returns the part itself, or what it stands for.
func built(part protocols.Record) protocols.Record {
	if deferred, ok := part.(DeferredPart); ok {
		return deferred.Build.Value().(func() protocols.Record)()
	}
	return part
}

// Built returns the chunk in the form in which it is sent, which holds no DeferredPart.
func (c Chunk) Built() Chunk {
	c.Part = built(c.Part)
	return c
}

// ChunkCarrier is a message that carries a chunk of a snapshot. The server uses it to log and count
// snapshot transfers without knowing the protocol.
type ChunkCarrier interface {
	// SnapshotChunk returns the chunk.
	SnapshotChunk() Chunk
}

// EncodedSize returns the length in bytes of the encoded snapshot data that the chunk carries.
func (c Chunk) EncodedSize() int {
	encoder := codec.Encoder{Anonymous: true}
	defer encoder.Release()
	return len(encoder.Append(nil, c.Part))
}

// sessionsPart is one chunk's share of the client sessions, when a snapshot is split into chunks
// for transfer. Open and Ended hold some of the snapshot's open and ended sessions. Forgotten is
// the same in every chunk: the highest client ID whose ended session is no longer stored.
type sessionsPart struct {
	Open      []Session
	Ended     []EndedSession
	Forgotten protocols.ClientID
}

// SnapshotSplitter is a state machine whose snapshots can be sent in several chunks. The snapshot
// of any other state machine is sent in one chunk, however large it is.
type SnapshotSplitter interface {
	protocols.StateMachine
	// SplitSnapshot cuts a snapshot into one or more parts, which are the same for equal snapshots.
	// Each part is at most size bytes when encoded, unless an indivisible item is larger. If the
	// snapshot implements protocols.Sized, a hash of its last part may be used to identify it. That
	// part must then differ between different snapshots, for example by holding a revision number.
	// If the parts are DeferredParts, they may differ for equal snapshots, and the last must differ in each call.
	SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record
	// JoinSnapshot rebuilds a snapshot from its parts, given in order. It returns an error if they
	// are not the output of SplitSnapshot.
	JoinSnapshot(parts []protocols.Record) (protocols.Record, error)
}

// Split cuts a snapshot of the state machine and its client sessions into chunks for transfer. The
// data of each chunk fits into the given size in bytes when encoded, unless an indivisible item,
// such as one client's cached result, is larger. Chunks with the same Series and Position are equal.
// The caller sends what Chunk.Built returns.
func (s *Sessions) Split(snapshot protocols.Record, size int) []Chunk {
	whole := snapshot.(sessionsSnapshot)
	encoder := codec.Encoder{Anonymous: true}
	defer encoder.Release()
	var series uint64
	length := SizeOf(whole)
	_, isUnversioned := whole.Machine.(kvSnapshot) // Its last part does not identify it.
	large := length > max(size, maxDigestedBytes) && !isUnversioned
	if !large {
		series, length = digest(&encoder, whole)
	}
	parts := []protocols.Record{whole}
	if length > size {
		parts = splitSessions(whole, size, &encoder)
		if machine, divisible := s.Machine.(SnapshotSplitter); divisible {
			parts = append(parts, machine.SplitSnapshot(whole.Machine, size)...)
		} else {
			parts = append(parts, whole.Machine)
		}
	}
	last := parts[len(parts)-1]
	if _, isDeferred := last.(DeferredPart); large || isDeferred {
		whole.Machine = built(last)
		series, _ = digest(&encoder, whole)
	}
	chunks := make([]Chunk, len(parts))
	for i, part := range parts {
		chunks[i] = Chunk{Series: series, Position: uint32(i + 1), Total: uint32(len(parts)), Part: part}
	}
	return chunks
}

// SnapshotValidator is a state machine whose snapshots have several types, or can be malformed although they have the right one.
type SnapshotValidator interface {
	// ValidateSnapshot returns an error if the snapshot is of another state machine, or if this one could fail after restoring it.
	ValidateSnapshot(snapshot protocols.Record) error
}

// maxDigestedBytes is the size of the largest snapshot whose whole content is hashed to identify it
// during a transfer. Hashing a million keys would stall the node for a quarter of a second.
const maxDigestedBytes = 1 << 20

// partOverhead is the maximum number of bytes that one encoded chunk of a snapshot needs besides
// its entries.
const partOverhead = 32

// splitSessions divides the client sessions of a snapshot into one or more parts, each within the
// given size in bytes. A single session that is larger gets a part of its own.
func splitSessions(whole sessionsSnapshot, size int, encoder *codec.Encoder) []protocols.Record {
	var parts []protocols.Record
	part := sessionsPart{Forgotten: whole.Forgotten}
	room := size - partOverhead
	var bytes []byte
	fit := func(entry any) {
		bytes = encoder.Append(bytes[:0], entry)
		if len(bytes) > room && len(part.Open)+len(part.Ended) > 0 {
			parts = append(parts, part)
			part = sessionsPart{Forgotten: whole.Forgotten}
			room = size - partOverhead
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

// digestBufferSize is the number of bytes of a snapshot that are encoded at a time to compute its
// digest.
const digestBufferSize = 64 << 10

// digest returns the FNV-1a hash and the length of a snapshot's binary encoding.
func digest(encoder *codec.Encoder, whole sessionsSnapshot) (sum uint64, length int) {
	hash := fnv.New64a()
	_ = encoder.Pieces(whole, digestBufferSize, func(piece []byte) error { // Writing to a hash cannot fail.
		length += len(piece)
		_, err := hash.Write(piece)
		return err
	})
	return hash.Sum64(), length
}

// Assembly collects, in order, the chunks of a snapshot that is being received. The zero value is
// empty.
type Assembly struct {
	// Series identifies the snapshot that is being received.
	Series uint64
	// Total is the number of chunks in the snapshot, or 0 if none has arrived.
	Total uint32
	// Parts holds the data of the chunks that have been received, in order.
	Parts []protocols.Record `cost:"data"`
}

// Next returns the number, from 1, of the snapshot chunk that is needed next. It exceeds Total when
// all chunks have arrived.
func (a *Assembly) Next() uint32 { return uint32(len(a.Parts)) + 1 }

// Add stores a received chunk, and reports whether the snapshot is now complete. A duplicate is
// ignored, and the first chunk of another snapshot discards the chunks collected so far. Any other
// chunk that is out of order is an error and changes nothing.
func (a *Assembly) Add(chunk Chunk) (complete bool, err error) {
	known := a.Total > 0 && chunk.Series == a.Series && chunk.Total == a.Total
	switch {
	case chunk.Position == 0 || chunk.Position > chunk.Total:
		return false, fmt.Errorf("kv: chunk %d of %d", chunk.Position, chunk.Total)
	case !known && chunk.Position > 1:
		return false, fmt.Errorf("kv: chunk %d is of a series whose beginning is missing", chunk.Position)
	case !known:
		*a = Assembly{Series: chunk.Series, Total: chunk.Total}
	case chunk.Position > a.Next():
		return false, fmt.Errorf("kv: chunk %d came, but chunk %d is missing", chunk.Position, a.Next())
	}
	if chunk.Position == a.Next() {
		a.Parts = append(a.Parts, chunk.Part)
	}
	return a.Next() > a.Total, nil
}

// Join rebuilds a snapshot from the chunks that have been received. It returns an error if chunks
// are missing, or if they are not a snapshot of this kind of state machine. Join does not verify
// the snapshot's hash, because a peer with another version of the program may have hashed other
// fields.
func (s *Sessions) Join(a Assembly) (protocols.Record, error) {
	if a.Total == 0 || a.Next() <= a.Total {
		return nil, fmt.Errorf("kv: %d of %d chunks of a snapshot", len(a.Parts), a.Total)
	}
	if whole, ok := a.Parts[0].(sessionsSnapshot); ok && len(a.Parts) == 1 {
		return whole, s.checkMachine(whole.Machine)
	}
	return s.joinParts(a.Parts)
}

// checkMachine returns an error unless snapshot, which a peer has sent, is a valid one of this kind of
// state machine.
func (s *Sessions) checkMachine(snapshot protocols.Record) error {
	if machine, ok := s.Machine.(SnapshotValidator); ok {
		return machine.ValidateSnapshot(snapshot)
	}
	if reflect.TypeOf(snapshot) != reflect.TypeOf(s.Initial) {
		return fmt.Errorf("kv: the snapshot of the state machine is a %T, not a %T", snapshot, s.Initial)
	}
	return nil
}

// joinParts rebuilds a snapshot from the contents of its chunks: first those with client sessions,
// and then those with the state machine's data.
func (s *Sessions) joinParts(parts []protocols.Record) (whole sessionsSnapshot, err error) {
	for len(parts) > 0 {
		part, ok := parts[0].(sessionsPart)
		if !ok {
			break
		}
		whole.Open = append(whole.Open, part.Open...)
		whole.Ended = append(whole.Ended, part.Ended...)
		whole.Forgotten = part.Forgotten
		parts = parts[1:]
	}
	if machine, divisible := s.Machine.(SnapshotSplitter); divisible {
		if whole.Machine, err = machine.JoinSnapshot(parts); err != nil {
			return whole, err
		}
	} else if len(parts) == 1 {
		whole.Machine = parts[0]
	} else {
		return whole, fmt.Errorf("kv: %d parts of a snapshot that cannot be cut", len(parts))
	}
	return whole, s.checkMachine(whole.Machine)
}

// SizeOf returns the approximate size in bytes of a command, result or snapshot. It returns 0 for a
// value that is not protocols.Sized.
func SizeOf(value any) int {
	if sized, ok := value.(protocols.Sized); ok {
		return sized.Size()
	}
	return 0
}

// Size returns the approximate size in bytes of the state machine's snapshot. The client sessions,
// which are stored with it to detect retried requests, are not counted.
func (s sessionsSnapshot) Size() int { return SizeOf(s.Machine) }

// Size returns the approximate size in bytes of the snapshot's keys and values.
func (j journalSnapshot) Size() int { return j.Values.Size() + j.Restoring.Staged.Size() }

// Size returns the approximate size in bytes of the snapshot's keys and values.
func (s kvSnapshot) Size() int { return ordered.Bytes(s.Values) }
