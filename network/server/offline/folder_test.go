package offline

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// history makes up what a server writes to its folder.
type history struct {
	t       *testing.T
	tree    *tree.Tree
	machine *kv.Sessions
	now     time.Time
	last    zab.Zxid
	records uint64
	writes  []protocols.Write
}

func newHistory(t *testing.T) *history {
	h := &history{t: t, tree: tree.New(), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), last: 1 << 32}
	h.machine = kv.NewSessions(h.tree)
	return h
}

func (h *history) apply(command protocols.Command) protocols.Result {
	h.last++
	h.records++
	h.writes = append(h.writes, protocols.Append{Record: zab.Transaction{Zxid: h.last, Command: command}})
	return h.tree.Apply(command)
}

// do executes operations as one batch, a millisecond after the previous one, and returns the outcome of the first.
func (h *history) do(session int64, operations ...tree.Operation) tree.Outcome {
	h.t.Helper()
	h.now = h.now.Add(time.Millisecond)
	batch, s := tree.Batch{Time: h.now.UnixMilli()}, h.tree.Sessions[session]
	for _, o := range operations {
		s.Number++
		batch.Entries = append(batch.Entries, tree.Entry{Session: session, Attachment: s.Attachment, Number: s.Number, Operation: o})
	}
	outcomes := h.apply(batch).(tree.Outcomes)
	if slices.ContainsFunc(outcomes, func(o tree.Outcome) bool { return o.Result.Failed() }) {
		h.t.Fatalf("%+v gives %+v", operations, outcomes)
	}
	return outcomes[0]
}

func (h *history) connect() int64 {
	return h.do(0, tree.Operation{Op: tree.CreateSession, Timeout: 1000}).Result.Session
}

func operations(op tree.Op, paths string) (all []tree.Operation) {
	for path := range strings.FieldsSeq(paths) {
		all = append(all, tree.Operation{Op: op, Path: path, Version: -1, ACL: tree.OpenACL()})
	}
	return all
}

func (h *history) create(session int64, paths string) int64 {
	return h.do(session, operations(tree.Create, paths)...).Zxid
}

func (h *history) delete(session int64, paths string) int64 {
	return h.do(session, operations(tree.Delete, paths)...).Zxid
}

func (h *history) snapshot() {
	h.writes = append(h.writes, protocols.SaveSnapshot{Snapshot: zab.Snapshot{Zxid: h.last, State: h.machine.Snapshot()}, Before: h.records + 1})
}

// miss lets the server catch up with the given events by a snapshot.
func (h *history) miss(events func()) {
	writes, records := len(h.writes), h.records
	events()
	h.writes, h.records = h.writes[:writes], records
	h.snapshot()
}

func (h *history) open() *Folder {
	h.t.Helper()
	folder, err := OpenFolder(h.write(), "")
	if err != nil {
		h.t.Fatal(err)
	}
	return folder
}

func (h *history) write() (dir string) {
	h.t.Helper()
	typeCodec, codecErr := codec.NewCodec(kv.Types().With(bootstrap.Types(), zookeeper.Protocol("zookeeper", zab.Protocol()).Types))
	dir, synced := h.t.TempDir(), make(chan error, 1)
	store := wal.New(dir, wal.Options{Codec: typeCodec, Identity: "test node 1, zookeeper", Retention: wal.Retention{Snapshots: math.MaxInt}})
	if _, err := store.Recover(func(_ uint64, err error) { synced <- err }); err != nil || codecErr != nil {
		h.t.Fatal(err, codecErr)
	}
	var storeErr error
	for i, writes := range slices.Collect(slices.Chunk(h.writes, 8)) { // A segment ends only between two batches.
		store.Persist(protocols.Persist{Mark: uint64(i + 1), Writes: writes})
		storeErr = errors.Join(storeErr, <-synced)
	}
	if err := errors.Join(storeErr, store.Close()); err != nil {
		h.t.Fatal(err)
	}
	return dir
}

func TestPointGivesItsStateOrAnError(t *testing.T) {
	h := newHistory(t)
	zxids := map[string]int64{} // 0 stands for an error.
	at := func(offset time.Duration) string { return h.now.Add(offset).Format(time.RFC3339Nano) }
	zxids[at(0)] = 0
	session := h.connect()
	h.do(session, tree.Operation{Op: tree.Sync, Path: "/"})
	zxids[at(time.Second)] = 0 // The next operation may have come before the restore, or after it.
	h.now = h.now.Add(time.Minute)
	h.apply(tree.Restore{Part: 1, Last: true, Floor: 100})
	h.snapshot()
	zxids["50"], zxids["100"] = 0, 100
	session = h.connect()
	first := h.create(session, "/a /b /c")
	zxids[fmt.Sprintf("%#x", first+1)], zxids[fmt.Sprintf("before:%#x", first)] = first+1, first-1
	zxids[at(0)], zxids["before:"+at(0)], zxids["before:"+at(time.Microsecond)] = first+2, first-1, first+2
	zxids[h.now.Add(time.Second).In(time.FixedZone("", -7200)).Format(time.RFC3339)] = first + 2
	h.now = h.now.Add(time.Hour)
	for i, step := range []time.Duration{time.Second, time.Hour / 2} {
		h.create(session, fmt.Sprint("/early", i))
		zxids[at(-step/2)] = 0
		h.now = h.now.Add(-step)
		h.create(session, fmt.Sprint("/late", i))
		h.snapshot()
		h.now = h.now.Add(time.Hour)
	}
	h.create(session, "/d")
	h.miss(func() {
		zxids[fmt.Sprint(h.create(session, "/e /f"))] = 0
		zxids[at(0)] = 0
	})
	last := h.create(session, "/g")
	zxids[at(0)], zxids[fmt.Sprint(last)], zxids[at(time.Millisecond)], zxids[fmt.Sprint(last+1)] = last, last, 0, 0
	for _, text := range []string{"", "0", "0x0", "before:0x1", "before:", "-1", "0145", "0b1", "1_01", "0x8000000000000000", "2026-01-01T00:30:00", "0001-01-01T00:00:00Z"} {
		zxids[text] = 0
	}

	folder := h.open()
	for text, want := range zxids {
		var state State
		point, err := ParsePoint(text)
		if err == nil {
			state, err = folder.StateAt(point)
		}
		if (err != nil) != (want == 0) || int64(state.Header.Revision) != want || state.IsBeforeGap {
			t.Errorf("@%s gives %+v and %v, expected zxid %d", text, state.Header, err, want)
		}
	}
	if spans, err := folder.Replay(t.Context(), nil); len(spans) != 2 || err != nil || folder.Damage != nil {
		t.Error(spans, err, folder.Damage)
	}
}

// The zxids of a deposed leader's last writes are given to other writes.
func TestUncommittedMomentIsNotTakenForAnother(t *testing.T) {
	h := newHistory(t)
	session := h.connect()
	h.create(session, "/app")
	committed := h.tree.Snapshot()
	h.create(session, "/x /y")
	at := h.now
	h.delete(session, "/app")
	h.miss(func() {
		h.tree.Restore(committed)
		h.last = 2 << 32
		h.create(session, "/z")
	})
	h.create(session, "/a /b /c")
	folder := h.open()
	if state, err := folder.StateAt(Point{Time: at}); err == nil {
		t.Error(state.Header)
	}
	if _, isCertain, err := folder.FindDeletion(t.Context(), "/app"); isCertain || err != nil {
		t.Error(isCertain, err)
	}
}

func TestLogThatSkipsTransactionsIsDamaged(t *testing.T) {
	h := newHistory(t)
	session := h.connect()
	h.miss(func() { h.create(session, "/a") })
	h.writes = h.writes[:len(h.writes)-1]
	h.create(session, "/b")
	if _, err := h.open().StateAt(Point{}); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}

func TestReplayHoldsOneTreeAndNoLog(t *testing.T) {
	const znodes, dataBytes = 128, 200_000
	h, data := newHistory(t), strings.Repeat("x", dataBytes)
	session := h.connect()
	for _, op := range []tree.Op{tree.Create, tree.SetData, tree.SetData} {
		h.snapshot()
		for i := range znodes {
			h.do(session, tree.Operation{Op: op, Path: fmt.Sprint("/", i), Data: data, Version: -1, ACL: tree.OpenACL()})
		}
	}
	live := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	folder := h.open()
	before, peak := live(), 0
	_, err := folder.Replay(t.Context(), func(c Change) {
		if c.Zxid%16 == 0 {
			peak = max(peak, live())
		}
	})
	if trees := float64(peak-before) / (znodes * dataBytes); err != nil || trees < 1 || trees > 1.7 {
		t.Errorf("the replay takes as much memory as %.1f trees: %v", trees, err)
	}
	runtime.KeepAlive(h)
}

func TestListAndComparison(t *testing.T) {
	h := newHistory(t)
	session := h.connect()
	h.create(session, "/a /a/b /a-b /gone /same")
	if got, want := slices.Collect(State{Tree: h.tree}.Subtrees("/", 1)), []string{"/ 9", "/a 2", "/a-b 1", "/gone 1", "/same 1", "/zookeeper 3"}; !slices.EqualFunc(
		got, want, func(s Subtree, text string) bool { return fmt.Sprint(s.Path, " ", s.Znodes) == text }) {
		t.Error(got)
	}
	backup := State{Tree: h.tree, IsBackup: true}.Fingerprints("/")
	h.delete(session, "/gone /a-b")
	h.create(session, "/a-b /z")
	h.do(session, tree.Operation{Op: tree.SetData, Path: "/a/b", Data: "x", Version: -1},
		tree.Operation{Op: tree.SetACL, Path: "/a", ACL: []tree.ACL{{Permissions: tree.Read, Identity: tree.OpenACL()[0].Identity}}, Version: -1},
		tree.Operation{Op: tree.Create, Path: "/lock", Flags: tree.Ephemeral, ACL: tree.OpenACL()})
	const want = "[{/a changed [acl version]} {/a-b changed [czxid]} {/a/b changed [data version]} {/gone removed []} {/z added []}]"
	if got := fmt.Sprint(slices.Collect(Compare(backup, State{Tree: h.tree}.Fingerprints("/")))); got != want {
		t.Error(got)
	}
}
