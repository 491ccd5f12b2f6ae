package wal_test

import (
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/network/wal"
)

// powerFailure simulates a loss of power before one chosen file operation, by cloning the file
// system as the crash would leave it. The store continues on the original, which the test then
// discards.
type powerFailure struct {
	memory      *memoryFS
	before      int64 // This is the number of the operation.
	keptPercent int
	seed        uint64
	durableMark func() uint64

	operations  atomic.Int64
	clone       *memoryFS
	markAtCrash uint64
}

func (c *powerFailure) hook(fileCall) error {
	if c.operations.Add(1) == c.before {
		c.markAtCrash = c.durableMark()
		c.clone = c.memory.crashKeeping(c.keptPercent, c.seed)
	}
	return nil
}

// TestCrashesKeepAPrefix checks that after a power failure at any point, with any part of the
// unsynced data lost, the store recovers a prefix of its writes that includes all that were
// reported as durable.
func TestCrashesKeepAPrefix(t *testing.T) {
	c := recordCodec(t)
	crashes, losses, recoveries := 0, 0, 0
	rapid.Check(t, func(r *rapid.T) {
		m := &diskModel{}
		memory := newMemoryFS()
		logDir := rapid.SampledFrom([]string{"", "/log/node"}).Draw(r, "folder of the log")
		for range rapid.IntRange(10, 30).Draw(r, "incarnations") {
			var l *syncListener
			power := &powerFailure{
				memory:      memory,
				before:      rapid.Int64Range(1, 250).Draw(r, "operation"),
				keptPercent: rapid.SampledFrom([]int{0, 30, 70, 100}).Draw(r, "kept"),
				seed:        rapid.Uint64().Draw(r, "random"),
				durableMark: func() uint64 { return l.reached() },
			}
			l = newSyncListener()
			options := wal.Options{Codec: c, Identity: "1", FS: &hookedFS{FS: memory, hook: power.hook}, SegmentBytes: 16 << 10, LogDir: logDir}
			store := wal.New("/data/node", options)
			disk, err := store.Recover(l.report)
			if err != nil {
				r.Fatalf("after a crash: %v", err)
			}
			recoveries++
			if n := m.prefix(disk, 0); n < 0 {
				r.Fatal("what a clean end left is no prefix")
			}
			m.mark = 0
			for range rapid.IntRange(1, 12).Draw(r, "persists") {
				p := m.persist(r)
				store.Persist(p)
				if rapid.Bool().Draw(r, "waits") {
					if err := l.await(p.Mark); err != nil {
						r.Fatal(err)
					}
				}
			}
			if err := l.await(m.mark); err != nil {
				r.Fatal(err)
			}
			if err := store.Close(); err != nil {
				r.Fatal(err)
			}
			if power.clone == nil {
				continue // The store was closed before the chosen operation.
			}
			crashes++
			memory = power.clone
			probe := wal.New("/data/node", wal.Options{Codec: c, Identity: "1", FS: memory, LogDir: logDir})
			if disk, err = probe.Recover(newSyncListener().report); err != nil {
				r.Fatalf("after a crash: %v", err)
			}
			if n := m.prefix(disk, m.upTo[power.markAtCrash]); n < 0 {
				r.Fatalf("a crash after mark %d of %d left no prefix of what was written", power.markAtCrash, m.mark)
			} else if n > 0 {
				losses++
			}
			if err := probe.Close(); err != nil {
				r.Fatal(err)
			}
		}
	})
	t.Logf("%d crashes, of which %d lost a part of the writes; %d recoveries", crashes, losses, recoveries)
	if crashes == 0 {
		t.Error("nothing crashed")
	}
}

// TestEmptyFileSurvivesACrash checks that CreateEmptyFile syncs every folder that it changes.
func TestEmptyFileSurvivesACrash(t *testing.T) {
	const name = "/var/data/node/file"
	memory := newMemoryFS()
	if err := wal.CreateEmptyFile(memory, name); err != nil {
		t.Fatal(err)
	}
	if _, err := memory.crash().Open(name); err != nil {
		t.Errorf("after a crash: %v", err)
	}
}
