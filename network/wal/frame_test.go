package wal

import (
	"bytes"
	"testing"
)

// FuzzParse checks that arbitrary bytes never cause a panic, and that whatever is accepted as a
// frame, a snapshot pointer or a sync marker encodes to the same bytes.
func FuzzParse(f *testing.F) {
	key, err := newKey([secretBytes]byte{1})
	if err != nil {
		f.Fatal(err)
	}
	intact := frame{kind: kindRecord, sequence: 7, syncedSequence: 3, bounds: bounds{2, 5}, payload: []byte("payload")}
	f.Add(encodeFrame(intact, key), uint64(4))
	f.Add(snapshotPointer{file: 1, bytes: 2, sum: 3}.encode(), uint64(0))
	f.Add(syncMarker{12, 9, bounds{1, 4}}.encode(), uint64(0))
	f.Fuzz(func(t *testing.T, b []byte, segment uint64) {
		if got, size := parseFrame(b, segment, key); size > 0 && !got.damaged && !bytes.Equal(encodeFrame(got, key), b[:size]) {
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
