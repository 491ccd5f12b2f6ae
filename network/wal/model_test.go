package wal_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// Entry is the type of the records that the tests store.
type Entry struct {
	Number uint64
	Text   string
}

// otherCodec returns a codec that does not know Entry.
func otherCodec(t testing.TB) *codec.Codec {
	t.Helper()
	c, err := codec.NewCodec(sim.Types())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// recordCodec returns a codec that knows all types that the tests store.
func recordCodec(t testing.TB) *codec.Codec {
	t.Helper()
	c, err := codec.NewCodec(sim.Types(), codec.ByGoName(Entry{}))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// syncListener records the marks and the error that a store reports.
type syncListener struct {
	mu      sync.Mutex
	changed sync.Cond
	mark    uint64
	err     error
}

func newSyncListener() *syncListener {
	l := &syncListener{}
	l.changed.L = &l.mu
	return l
}

func (l *syncListener) report(mark uint64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.err != nil:
		panic(fmt.Sprintf("reported %d, %v after the failure %v", mark, err, l.err))
	case err == nil && mark <= l.mark:
		panic(fmt.Sprintf("reported %d after %d", mark, l.mark))
	case err == nil:
		l.mark = mark
	default:
		l.err = err
	}
	l.changed.Broadcast()
}

// await waits until the store has reported the given mark or has failed, and returns its error.
func (l *syncListener) await(mark uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.mark < mark && l.err == nil {
		l.changed.Wait()
	}
	return l.err
}

func (l *syncListener) reached() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mark
}

// failure waits until the store has failed, and returns its error.
func (l *syncListener) failure(t testing.TB) error {
	t.Helper()
	late := time.AfterFunc(time.Minute, func() { l.report(0, errors.New("nothing failed for a minute")) })
	defer late.Stop()
	return l.await(^uint64(0))
}

// diskModel tracks the writes that a store was given, and uses the simulator's disk to compute the
// contents that it may have.
type diskModel struct {
	start protocols.Disk
	disk  sim.Disk // It holds the result of all writes.
	// writes lists the writes since start, and upTo says how many of them each mark covers.
	writes []protocols.Write
	upTo   map[uint64]int
	mark   uint64
	number uint64
}

// persist draws the next Persist effect and adds it to the model.
func (m *diskModel) persist(t *rapid.T) protocols.Persist {
	m.mark++
	p := protocols.Persist{Mark: m.mark}
	for range rapid.IntRange(1, 6).Draw(t, "writes") {
		write := m.draw(t)
		p.Writes = append(p.Writes, write)
		m.disk.Pending = []protocols.Persist{{Writes: []protocols.Write{write}}}
		m.disk.Crash(1, true)
	}
	m.writes = append(m.writes, p.Writes...)
	if m.upTo == nil {
		m.upTo = map[uint64]int{}
	}
	m.upTo[m.mark] = len(m.writes)
	return p
}

func (m *diskModel) draw(t *rapid.T) protocols.Write {
	first, next := max(m.disk.Durable.First, 1), m.disk.Durable.NextIndex()
	m.number++
	entry := Entry{Number: m.number, Text: pseudorandomText(rapid.SampledFrom([]int{0, 3, 100, 3000}).Draw(t, "bytes"), m.number)}
	switch rapid.IntRange(0, 10).Draw(t, "kind") {
	case 0:
		return protocols.Truncate{From: rapid.Uint64Range(first, next).Draw(t, "from")}
	case 1, 2:
		entry.Text = pseudorandomText(rapid.SampledFrom([]int{0, 10, 100, 1000, 1000, 1000, 1000, 1000, 3000, 3000, 3000, 3000, 300 << 10, 1200 << 10}).Draw(t, "snapshot bytes"), m.number)
		return protocols.SaveSnapshot{
			Snapshot: entry, Before: rapid.Uint64Range(first, next).Draw(t, "before"), Redundant: rapid.Bool().Draw(t, "redundant"),
		}
	case 3:
		return protocols.SetMeta{Meta: entry}
	case 4:
		return protocols.SetLabel{Label: entry}
	}
	return protocols.Append{Record: entry}
}

// pseudorandomText returns a text of the given length that depends only on seed.
func pseudorandomText(length int, seed uint64) string {
	const lowBits, letters = 0x0f0f0f0f0f0f0f0f, 0x6161616161616161 // They give eight letters from a to p.
	random := rand.NewPCG(seed, 0)
	b := make([]byte, 0, length+8)
	for len(b) < length {
		b = binary.LittleEndian.AppendUint64(b, random.Uint64()&lowBits+letters)
	}
	return string(b[:length])
}

// prefix returns the length of the longest prefix of the writes that produces got and has at least
// least writes, or -1 if there is none. The last snapshots may be missing if they are redundant. The
// model then restarts from got.
func (m *diskModel) prefix(got protocols.Disk, least int) int {
	clone := func(d protocols.Disk) protocols.Disk {
		d.Log, d.Damaged = slices.Clone(d.Log), slices.Clone(d.Damaged)
		return d
	}
	possible := []protocols.Disk{clone(m.start)} // Each has one more snapshot than the one before it.
	state, last := sim.Disk{}, -1
	for n := 0; ; n++ {
		for _, disk := range possible {
			if left := (sim.Disk{Durable: clone(disk)}); n >= least && equalDisks(left.Durable, got) {
				state, last = sim.Disk{Durable: left.Image()}, n
			}
		}
		if n == len(m.writes) {
			break
		}
		first := 0
		if save, ok := m.writes[n].(protocols.SaveSnapshot); save.Redundant {
			first = len(possible)
			possible = append(possible, clone(possible[first-1]))
		} else if ok {
			possible = possible[len(possible)-1:]
		}
		for i := first; i < len(possible); i++ {
			possible[i].Apply(m.writes[n])
		}
	}
	m.start, m.disk, m.writes, m.upTo = state.Image(), state, nil, nil
	return last
}

// equalDisks reports whether two disks have the same log, metadata, snapshot, label and damage.
func equalDisks(a, b protocols.Disk) bool {
	a.First, b.First = max(a.First, 1), max(b.First, 1)
	return a.First == b.First && a.Meta == b.Meta && a.Snapshot == b.Snapshot && a.Label == b.Label && slices.Equal(a.Log, b.Log) &&
		slices.Equal(a.Damaged, b.Damaged) && a.MetaDamaged == b.MetaDamaged && a.SnapshotDamaged == b.SnapshotDamaged
}

// recoverStore opens a store, and fails the test if that is not possible.
func recoverStore(t testing.TB, dir string, options wal.Options) (*wal.Store, *syncListener, protocols.Disk) {
	t.Helper()
	store, l := wal.New(dir, options), newSyncListener()
	disk, err := store.Recover(l.report)
	if err != nil {
		t.Fatal(err)
	}
	return store, l, disk
}
