package wal_test

import (
	"strconv"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// BenchmarkPersist measures one fsync of 1 and of 64 records on the machine's own disk.
func BenchmarkPersist(b *testing.B) {
	for _, batch := range []int{1, 64} {
		b.Run(strconv.Itoa(batch), func(b *testing.B) {
			store, l, _ := recoverStore(b, b.TempDir(), wal.Options{Codec: recordCodec(b), Identity: "1"})
			mark := uint64(0)
			for b.Loop() {
				mark++
				p := protocols.Persist{Mark: mark}
				for n := range uint64(batch) {
					p.Writes = append(p.Writes, protocols.Append{Record: Entry{Number: n, Text: "100 bytes"}})
				}
				store.Persist(p)
				if err := l.await(mark); err != nil {
					b.Fatal(err)
				}
			}
			if err := store.Close(); err != nil {
				b.Fatal(err)
			}
		})
	}
}
