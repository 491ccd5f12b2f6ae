package wal_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// persistAll makes each of the writes durable in turn.
func persistAll(t *testing.T, store *wal.Store, l *syncListener, writes []protocols.Write) {
	for i, write := range writes {
		store.Persist(protocols.Persist{Mark: uint64(i + 1), Writes: []protocols.Write{write}})
		if err := l.await(uint64(i + 1)); err != nil {
			t.Fatal(err)
		}
	}
}

// drawWrites returns random writes of all kinds for an empty log.
func drawWrites(r *rand.Rand) (writes []protocols.Write) {
	first, next := uint64(1), uint64(1)
	for n := range uint64(10 + r.IntN(30)) {
		entry := Entry{Number: n, Text: pseudorandomText(r.IntN(300), n)}
		switch kind := r.IntN(12); kind {
		case 0, 1:
			writes = append(writes, protocols.SetMeta{Meta: entry})
		case 2:
			next = max(first, next-min(next, uint64(r.IntN(4))))
			writes = append(writes, protocols.Truncate{From: next})
		case 3:
			first += r.Uint64N(1 + (next-first)/2)
			writes = append(writes, protocols.SaveSnapshot{Snapshot: entry, Before: first})
		default:
			next++
			writes = append(writes, protocols.Append{Record: entry})
		}
	}
	return writes
}

// loseData removes a random file of a store, cuts it short, or fills a part of it with zeros. It
// describes what it has done.
func loseData(t *testing.T, fs *memoryFS, r *rand.Rand) string {
	names, err := fs.List("/node")
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	name := "/node/" + names[r.IntN(len(names))]
	content := fs.content(t, name)
	at, problem := r.IntN(1+len(content)), ""
	if strings.HasPrefix(name, "/node/log-") && at < wal.PageBytes && r.IntN(8) > 0 { // The first page is almost empty.
		at = wal.PageBytes + r.IntN(1+len(content)-wal.PageBytes)
	}
	switch r.IntN(4) {
	case 0:
		fs.Remove(name)
		return name + " is removed"
	case 1:
		content, problem = content[:at], fmt.Sprintf("%s ends at byte %d", name, at)
	default:
		end := min(len(content), at+r.IntN(600))
		clear(content[at:end])
		problem = fmt.Sprintf("bytes %d to %d of %s are zero", at, end, name)
	}
	fs.replace(name, content)
	return problem
}

// TestMissingDataIsReported checks that the loss of any part of one file is reported at every start,
// unless the store still has all its data, and that the node's repairs end the damage for good.
func TestMissingDataIsReported(t *testing.T) {
	options, damaged := wal.Options{Codec: recordCodec(t), Identity: "1", SegmentBytes: 1500}, 0
	reopen := func(store *wal.Store) (*wal.Store, *syncListener, protocols.Disk) {
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		return recoverStore(t, "/node", options)
	}
	for seed := range uint64(250) {
		r, fs := rand.New(rand.NewPCG(seed, 0)), newMemoryFS()
		options.FS = fs
		store, l, _ := recoverStore(t, "/node", options)
		persistAll(t, store, l, drawWrites(r))
		store, _, want := reopen(store)
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		problem := fmt.Sprintf("seed %d: %s", seed, loseData(t, fs, r))
		store, _, got := reopen(store)
		checkDamage(t, problem, want, got)
		if got.DescribeDamage() == "" && !equalDisks(want, got) {
			t.Fatalf("%s: no damage is reported; %s", problem, difference(want, got))
		}
		store, l, again := reopen(store)
		if !equalDisks(got, again) {
			t.Fatalf("%s: at the next start: %s", problem, difference(got, again))
		}
		if got.DescribeDamage() != "" {
			damaged++
			long := protocols.Append{Record: Entry{Text: pseudorandomText(options.SegmentBytes, 0)}} // The next write begins a new segment.
			persistAll(t, store, l, []protocols.Write{
				protocols.Truncate{From: got.First}, protocols.SetMeta{Meta: Entry{}}, protocols.SaveSnapshot{Snapshot: Entry{}}, long, long,
			})
			if store, _, again = reopen(store); again.DescribeDamage() != "" || len(again.Log) != 2 {
				t.Fatalf("%s: after the repair: %s", problem, difference(got, again))
			}
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if damaged < 30 {
		t.Errorf("only %d losses were reported as damage", damaged)
	}
}
