package wal_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// TestTornWriteIsNoDamage checks that a last write of which a power failure has kept only the first
// bytes ends the log, wherever it is torn, and that the log can be continued afterwards.
func TestTornWriteIsNoDamage(t *testing.T) {
	d := &storeDisk{t: t, dir: t.TempDir()}
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join(d.dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	const segment = "log-0000000000000001"
	d.restart()
	d.persist(appendRecord(1))
	start := len(bytes.TrimRight(read(segment), "\x00"))
	files := map[string][]byte{"label": read("label"), "sync-marker": read("sync-marker")}
	d.persist(appendRecord(2))
	whole := read(segment)
	d.store.Close()
	for end := len(bytes.TrimRight(whole, "\x00")) - 1; end > start; end -= 7 {
		torn := &storeDisk{t: t, dir: t.TempDir()}
		files[segment] = append(whole[:end:end], make([]byte, len(whole)-end)...)
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(torn.dir, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for records := 1; records <= 2; records++ {
			if disk := torn.restart(); len(disk.Log) != records || disk.DescribeDamage() != "" {
				t.Fatalf("torn at byte %d: expected %d intact records, found %+v", end, records, disk)
			}
			torn.persist(appendRecord(3))
		}
		torn.store.Close()
	}
}

// The first write of a segment repeats the metadata and the snapshot, after which older segments may be
// removed. Torn between two frames, it looks complete.
func TestTornFirstWriteOfASegmentLosesNothing(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.persist(protocols.SetMeta{Meta: Entry{Text: "meta"}}, appendRecord(1), protocols.SaveSnapshot{Snapshot: Entry{Text: "snapshot"}, Before: 2})
		f.close()
		first := f.segmentPaths()[0]
		before := f.readFiles().with(first, append(f.readFile(first), 1)) // The next start begins a segment.
		f.writeFiles(before)
		f.open()
		f.close()
		second := f.segmentPaths()[0]
		if second == first {
			t.Fatal("the first segment was not removed")
		}
		whole := bytes.TrimRight(f.readFile(second), "\x00")
		for end := max(0, len(whole)-1024); end <= len(whole); end++ {
			f.writeFiles(before.with(second, whole[:end]))
			for start := 1; start <= 2; start++ {
				disk := f.open()
				f.close()
				if disk.Meta == nil || disk.Snapshot == nil {
					t.Fatalf("torn at byte %d: start %d finds %+v", end, start, disk)
				}
			}
		}
	})
}

// A power failure keeps all of a write but its first page. The next segment, which has frames with the same
// numbers, is lost later.
func TestAbandonedFramesNeverCountAgain(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 0
		f.open()
		f.persist(protocols.SetMeta{Meta: Entry{Text: "old promise"}}, appendRecord(1))
		before, path := f.readFiles(), f.segmentPaths()[0]
		start := len(bytes.TrimRight(before[path], "\x00"))
		f.persist(slices.Repeat([]protocols.Write{recordOf(wal.PageBytes)}, 8)...)
		f.close()
		torn := f.readFile(path)
		clear(torn[start : (start/wal.PageBytes+1)*wal.PageBytes])
		f.writeFiles(before.with(path, torn))
		f.open()
		f.persist(protocols.SetMeta{Meta: Entry{Text: "new promise"}})
		f.close()
		files := f.readFiles()
		delete(files, slices.Max(f.segmentPaths()))
		f.writeFiles(files)
		if disk := f.open(); !disk.MetaDamaged || len(disk.Log) > 1 {
			f.t.Errorf("the disk has %d records and the metadata %v", len(disk.Log), disk.Meta)
		}
	})
}
