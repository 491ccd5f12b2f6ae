package wal

import "runtime"

// These sizes let tests find their way in a segment.
const (
	PageBytes     = pageBytes
	PreambleBytes = preambleBytes
	HeaderBytes   = headerBytes
	PurgeInterval = purgeInterval
)

// AwaitClosing returns once another goroutine has called Close.
func (s *Store) AwaitClosing() {
	for closing := false; !closing; runtime.Gosched() {
		s.mu.Lock()
		closing = s.closing
		s.mu.Unlock()
	}
}

func encodeFrame(f frame, key *segmentKey) []byte {
	header := make([]byte, headerBytes)
	f.putHeader(header, key)
	return append(header, f.payload...)
}

// recordFrame returns the frame that appends a record at the given index of a log that begins at first.
func recordFrame(sequence, synced, first, index uint64, record []byte) frame {
	return frame{kind: kindRecord, sequence: sequence, syncedSequence: synced, bounds: bounds{first, index + 1}, payload: record}
}

// Imitations returns frames for a segment of which a client knows all but the secret. They have the given
// number, and append record at index, or claim that a billion frames were synced. Each comes
// with the key of zeros, and with the key of the segment whose file holds other.
func Imitations(sequence, first, index uint64, record, other []byte) (b []byte) {
	next := recordFrame(sequence, sequence-1, first, index, record)
	farAhead := frame{kind: kindTruncate, sequence: sequence + 1, syncedSequence: 1e9, bounds: bounds{1, 1}}
	zeros, _ := newKey([secretBytes]byte{})
	stolen, _ := newKey([secretBytes]byte(other[8:]))
	for _, f := range []frame{next, farAhead} {
		b = append(b, encodeFrame(f, zeros)...)
		b = append(b, encodeFrame(f, stolen)...)
	}
	return b
}

// SyncMarker returns the marker of a log that begins at index 1.
func SyncMarker(sequence, next uint64) []byte {
	return syncMarker{sequence: sequence, bounds: bounds{1, next}}.encode()
}

// Synchronize makes all that the caller has done happen before the store's next purge, which a timer starts.
func (s *Store) Synchronize() {
	s.mu.Lock()
	defer s.mu.Unlock()
}
