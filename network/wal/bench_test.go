package wal_test

import (
	"math"
	"slices"
	"strconv"
	"strings"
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

// BenchmarkLargeRecord measures the writing of a record of 1 MiB, to a file system that discards it.
func BenchmarkLargeRecord(b *testing.B) {
	store, l, _ := recoverStore(b, b.TempDir(), wal.Options{Codec: recordCodec(b), FS: discardingFS{}, SegmentBytes: math.MaxInt})
	defer store.Close()
	writes := []protocols.Write{protocols.Append{Record: Entry{Text: strings.Repeat("x", 1<<20)}}}
	for mark := uint64(1); b.Loop(); mark++ {
		store.Persist(protocols.Persist{Mark: mark, Writes: writes})
		if err := l.await(mark); err != nil {
			b.Fatal(err)
		}
	}
}

// discardingFS creates files that ignore writes and fsyncs.
type discardingFS struct{ wal.OS }

func (d discardingFS) Create(name string) (wal.File, error) {
	file, err := d.OS.Create(name)
	return discardingFile{file}, err
}

type discardingFile struct{ wal.File }

func (discardingFile) WriteAt(b []byte, _ int64) (int, error) { return len(b), nil }

func (discardingFile) Sync() error { return nil }

// BenchmarkCompactedLog measures batches of 32 records of 32 kB on the machine's own disk, in a log that
// is compacted after every 64 batches.
func BenchmarkCompactedLog(b *testing.B) {
	const batch = 32
	store, l, _ := recoverStore(b, b.TempDir(), wal.Options{Codec: recordCodec(b)})
	defer store.Close()
	records := slices.Repeat([]protocols.Write{recordOf(32 << 10)}, batch)
	for mark := uint64(1); b.Loop(); mark++ {
		writes := records
		if mark%64 == 0 {
			writes = append(slices.Clip(records), compactBefore(mark*batch))
		}
		store.Persist(protocols.Persist{Mark: mark, Writes: writes})
		if err := l.await(mark); err != nil {
			b.Fatal(err)
		}
	}
}
