package wal

import (
	"bytes"
	"encoding/binary"
	"testing"
)

// FuzzParse checks that arbitrary bytes never cause a panic, and that whatever is accepted as a
// frame, a snapshot pointer or a sync marker encodes to the same bytes.
func FuzzParse(f *testing.F) {
	intact := frame{kind: kindRecord, sequence: 7, syncedSequence: 3, bounds: bounds{2, 5}, payload: []byte("payload")}
	f.Add(encodeFrame(intact, 4), uint64(4))
	f.Add(snapshotPointer{file: 1, bytes: 2, sum: 3}.encode(), uint64(0))
	f.Add(syncMarker{12, 9, bounds{1, 4}}.encode(), uint64(0))
	f.Fuzz(func(t *testing.T, b []byte, segment uint64) {
		if got, size := parseFrame(b, segment); size > 0 && !got.damaged && !bytes.Equal(encodeFrame(got, segment), b[:size]) {
			t.Errorf("%x is taken for %+v", b[:size], got)
		}
		if p, err := decodePointer(b); err == nil && !bytes.Equal(p.encode(), b) {
			t.Errorf("%x is taken for %+v", b, p)
		}
		if w, intact := decodeSyncMarker(b); intact && !bytes.Equal(w.encode(), b) {
			t.Errorf("%x is taken for %+v", b, w)
		}
	})
}

// encodeFrame returns the bytes of a frame in the given segment.
func encodeFrame(f frame, segment uint64) []byte {
	header := make([]byte, headerBytes)
	f.putHeader(header, segment)
	return append(header, f.payload...)
}

// A version that knows no end marks would apply one that it took for a frame.
func TestEndMarkIsNoFrame(t *testing.T) {
	const segment = 4
	mark := endMark{secret: 99, sequence: 7, syncedSequence: 6}
	b := append(mark.encode(segment), make([]byte, pageBytes)...)
	if got, ok := parseEndMark(b, segment); !ok || got != mark {
		t.Errorf("%+v is read as %+v", mark, got)
	}
	if _, ok := parseEndMark(b, segment+1); ok {
		t.Error("the mark is valid in another segment")
	}
	if binary.BigEndian.Uint32(b) == headerChecksum(b, segment) {
		t.Error("the mark has the checksum of a frame")
	}
}
