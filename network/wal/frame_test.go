package wal

import (
	"bytes"
	"testing"
)

// FuzzParse checks that arbitrary bytes never cause a panic, and that whatever is accepted as a
// frame, a snapshot pointer or a sync marker encodes to the same bytes.
func FuzzParse(f *testing.F) {
	whole := frame{kind: record, sequence: 7, stable: 3, bounds: bounds{2, 5}, payload: []byte("payload")}
	f.Add(whole.append(nil, 4), uint64(4))
	f.Add(pointer{file: 1, bytes: 2, sum: 3}.encode(), uint64(0))
	f.Add(witness{12, 9, bounds{1, 4}}.encode(), uint64(0))
	f.Fuzz(func(t *testing.T, b []byte, segment uint64) {
		if got, size := parse(b, segment); size > 0 && !got.damaged && !bytes.Equal(got.append(nil, segment), b[:size]) {
			t.Errorf("%x is taken for %+v", b[:size], got)
		}
		if p, err := decodePointer(b); err == nil && !bytes.Equal(p.encode(), b) {
			t.Errorf("%x is taken for %+v", b, p)
		}
		if w, whole := decodeWitness(b); whole && !bytes.Equal(w.encode(), b) {
			t.Errorf("%x is taken for %+v", b, w)
		}
	})
}
