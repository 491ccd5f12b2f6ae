package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// newKilledStore returns the file system of a store that was killed after it had written files of
// every kind, together with the model of its writes and its content.
func newKilledStore(t *testing.T) (*memoryFS, *diskModel, protocols.Disk) {
	memory := newMemoryFS()
	store, l, _ := recoverStore(t, "/node", wal.Options{Codec: recordCodec(t), Identity: "1", FS: memory, SegmentBytes: 64 << 10})
	m := &diskModel{}
	for n := range uint64(150) {
		m.mark++
		p := protocols.Persist{Mark: m.mark, Writes: []protocols.Write{
			protocols.Append{Record: Entry{Number: n, Text: pseudorandomText(600, n)}},
			protocols.SetMeta{Meta: Entry{Number: n, Text: "meta"}},
		}}
		switch n {
		case 30, 100:
			p.Writes = append(p.Writes, protocols.SaveSnapshot{Snapshot: Entry{Number: n, Text: pseudorandomText(300<<10, n)}})
		case 60:
			p.Writes = append(p.Writes, compactBefore(20))
		case 120:
			p.Writes = append(p.Writes, protocols.Truncate{From: 110})
		}
		m.writes = append(m.writes, p.Writes...)
		store.Persist(p)
		if err := l.await(p.Mark); err != nil {
			t.Fatal(err)
		}
	}
	killed := memory.crashKeeping(100, 0)
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	store, _, disk := recoverStore(t, "/node", wal.Options{Codec: recordCodec(t), Identity: "1", FS: killed.crash()})
	if m.prefix(disk, len(m.writes)) < 0 {
		t.Fatal("what is to rot is not what was written")
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	return killed, m, disk
}

// flipRandomBit flips one random bit in the store's files, and describes which.
func flipRandomBit(t *testing.T, fs *memoryFS, r *rand.Rand) string {
	names, err := fs.List("/node")
	if err != nil {
		t.Fatal(err)
	}
	for {
		name := "/node/" + names[r.IntN(len(names))]
		content := fs.content(t, name)
		if len(content) == 0 {
			continue
		}
		at, bit := r.IntN(len(content)), r.IntN(8)
		content[at] ^= 1 << bit
		fs.replace(name, content)
		return fmt.Sprintf("bit %d of byte %d of %d of %s", bit, at, len(content), name)
	}
}

// TestBitFlipsAreDetected flips one bit anywhere in the files of a killed store. The store must
// then be refused, report the damage, or hold exactly what was written.
func TestBitFlipsAreDetected(t *testing.T) {
	killed, _, disk := newKilledStore(t)
	options := wal.Options{Codec: recordCodec(t), Identity: "1"}
	r := rand.New(rand.NewPCG(1, 2))
	const flips = 300
	outcomes := map[string]int{}
	for range flips {
		fs := killed.crash()
		problem := flipRandomBit(t, fs, r)
		options.FS = fs
		reported := ""
		options.OnDamage = func(file, _ string) { reported += file + " " }
		store := wal.New("/node", options)
		got, err := store.Recover(func(uint64, error) {})
		switch {
		case err != nil:
			outcomes["refused"]++
			continue
		case reported != "" && !strings.HasSuffix(problem, " "+strings.TrimSpace(reported)):
			t.Fatalf("%s: reported is %q", problem, reported)
		case equalDisks(disk, got):
			outcomes["unharmed"]++
		case got.DescribeDamage() == "":
			t.Fatalf("%s: %s, and was taken for truth", problem, difference(disk, got))
		default:
			outcomes["damaged"]++
			checkDamage(t, problem, disk, got)
			if reported == "" {
				t.Fatalf("%s: the file is not reported", problem)
			}
		}
		if err := store.Close(); err != nil {
			t.Fatalf("%s: %v", problem, err)
		}
		// The damage is still known, and does not spread.
		store = wal.New("/node", options)
		again, err := store.Recover(func(uint64, error) {})
		if err != nil || !equalDisks(got, again) {
			t.Fatalf("%s: at the next start: %v, %s", problem, err, difference(got, again))
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
	t.Log(outcomes)
	for _, outcome := range []string{"unharmed", "damaged"} {
		if outcomes[outcome] == 0 {
			t.Errorf("no flip left the store %s", outcome)
		}
	}
}

// checkDamage checks that every part of got that is not reported as damaged equals that of want.
func checkDamage(t *testing.T, problem string, want, got protocols.Disk) {
	if got.MetaDamaged && got.SnapshotDamaged && len(got.Log) == 0 {
		return // The whole disk is reported as damaged.
	}
	// A compaction is lost together with its snapshot.
	if got.First > want.First || got.First < want.First && !got.SnapshotDamaged || got.NextIndex() != want.NextIndex() {
		t.Fatalf("%s: %s", problem, difference(want, got))
	}
	for i, record := range got.Log[want.First-got.First:] {
		if record != nil && record != want.Log[i] {
			t.Fatalf("%s: record %d is another", problem, want.First+uint64(i))
		}
	}
	if !got.MetaDamaged && got.Meta != want.Meta || !got.SnapshotDamaged && got.Snapshot != want.Snapshot {
		t.Fatalf("%s: %s", problem, difference(want, got))
	}
}

func difference(want, got protocols.Disk) string {
	return fmt.Sprintf("found a log from %d to before %d, damaged %v, meta %.40v (damaged %v), snapshot %.40v (damaged %v); "+
		"expected a log from %d to before %d, meta %.40v, snapshot %.40v", got.First, got.NextIndex(), got.Damaged,
		got.Meta, got.MetaDamaged, got.Snapshot, got.SnapshotDamaged, want.First, want.NextIndex(), want.Meta, want.Snapshot)
}

// TestDamageInTwoFiles checks that a damaged synced record is not taken for a torn write when the
// sync marker is lost too, and that damage to only the first frame does not cost the log.
func TestDamageInTwoFiles(t *testing.T) {
	const segment = "log-0000000000000001"
	rot := func(b []byte, at int) []byte { b[at] ^= 1; return b }
	intact, gone := func(b []byte) []byte { return b }, func([]byte) []byte { return nil }
	lastRecord := func(b []byte) []byte { return rot(b, bytes.Index(b, []byte("last"))) }
	for name, c := range map[string]struct {
		log, marker func([]byte) []byte
		damaged     bool
	}{
		"no sync marker":                  {intact, gone, false},
		"last record, no sync marker":     {lastRecord, gone, true},
		"last record, rotten sync marker": {lastRecord, func(b []byte) []byte { return rot(b, 3) }, true},
		"first record, no sync marker":    {func(b []byte) []byte { return rot(b, bytes.Index(b, []byte("first"))) }, gone, true},
		"cut short, no sync marker":       {func(b []byte) []byte { return b[:bytes.Index(b, []byte("last"))] }, gone, true},
		"header of the first frame":       {func(b []byte) []byte { return rot(b, wal.PreambleBytes+4) }, intact, false},
		"identity in the first frame":     {func(b []byte) []byte { return rot(b, wal.PreambleBytes+wal.HeaderBytes+5) }, intact, false},
		"the key":                         {func(b []byte) []byte { return rot(b, 10) }, intact, false},
		"the copy of the key":             {func(b []byte) []byte { return rot(b, wal.PageBytes+10) }, intact, false},
		"the first page, no sync marker":  {func(b []byte) []byte { clear(b[:wal.PageBytes]); return b }, gone, false},
	} {
		dir, options := t.TempDir(), wal.Options{Codec: recordCodec(t), Identity: "1"}
		store, l, _ := recoverStore(t, dir, options)
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{
			protocols.Append{Record: Entry{Text: "first"}}, protocols.Append{Record: Entry{Text: "last"}},
		}})
		if err := errors.Join(l.await(1), store.Close()); err != nil {
			t.Fatal(err)
		}
		for file, damage := range map[string]func([]byte) []byte{segment: c.log, "sync-marker": c.marker} {
			b, err := os.ReadFile(filepath.Join(dir, file))
			if err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), damage(b), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		for start := range 2 {
			store = wal.New(dir, options)
			disk, err := store.Recover(func(uint64, error) {})
			if err = errors.Join(err, store.Close()); err != nil || (disk.DescribeDamage() != "") != c.damaged || !c.damaged && len(disk.Log) != 2 {
				t.Errorf("%s, start %d: %+v, %v", name, start+1, disk, err)
			}
		}
	}
}
