package offline

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/zookeeper/tree"
)

const (
	keys    = "/app/config/a /app/config/b /app/config/c "
	parents = "/app/config /app/queue /app"
)

// trim lets one session fill the queue and another empty it, a dozen times.
func (h *history) trim(producer, consumer int64) {
	const entries = "/app/queue/1 /app/queue/2 /app/queue/3 /app/queue/4 /app/queue/5 /app/queue/6 /app/queue/7"
	for range 12 {
		h.create(producer, entries)
		h.delete(consumer, entries)
	}
}

// mistakes holds histories of /app. Each returns the zxid of the mistake, whose place among the candidates must be rank.
// A rank of 0 demands certainty.
var mistakes = map[string]struct {
	rank int
	run  func(h *history, app, operator int64) int64
}{
	"after the work on a queue": {0, func(h *history, app, operator int64) int64 {
		h.trim(app, app)
		return h.delete(operator, keys+parents)
	}},
	"interleaved with it, and with a retry": {0, func(h *history, app, operator int64) int64 {
		first := h.delete(operator, keys)
		h.trim(app, h.connect())
		h.create(app, "/app/queue/late")
		h.delete(operator, "/app/queue/late "+parents)
		return first
	}},
	"a multi": {0, func(h *history, _, operator int64) int64 {
		return h.do(operator, tree.Operation{Op: tree.Multi, Parts: operations(tree.Delete, keys+parents)}).Zxid
	}},
	"deleted long ago too": {0, func(h *history, app, operator int64) int64 {
		h.delete(operator, keys+parents)
		h.create(app, "/app /app/x")
		h.now = h.now.Add(2 * time.Hour)
		return h.delete(operator, "/app/x /app")
	}},
	"interleaved in the same session": {1, func(h *history, app, _ int64) int64 {
		h.trim(app, app)
		first := h.delete(app, "/app/config/a")
		h.trim(app, app)
		h.delete(app, "/app/config/b /app/config/c "+parents)
		return first
	}},
	"stopped by a queue that jobs trim": {1, func(h *history, app, operator int64) int64 {
		jobs := func() {
			for range 12 {
				h.create(app, "/app/queue/1 /app/queue/2 /app/queue/3 /app/queue/4")
				h.delete(h.connect(), "/app/queue/1 /app/queue/2 /app/queue/3 /app/queue/4")
			}
		}
		jobs()
		defer jobs()
		return h.delete(operator, keys)
	}},
	"finished by a second attempt": {2, func(h *history, app, operator int64) int64 {
		first := h.delete(operator, keys)
		h.trim(app, app)
		h.delete(h.connect(), parents)
		return first
	}},
	"a first attempt that has chased the queue": {2, func(h *history, app, operator int64) int64 {
		first := h.delete(operator, keys)
		h.trim(app, operator)
		h.delete(h.connect(), parents)
		return first
	}},
	"recreated and deleted again": {2, func(h *history, app, operator int64) int64 {
		first := h.delete(operator, keys+parents)
		h.create(app, "/app")
		h.delete(operator, "/app")
		return first
	}},
	"outrun by the queue": {0, func(h *history, app, operator int64) int64 {
		first := h.delete(operator, keys)
		h.trim(app, operator)
		h.delete(operator, parents)
		return first
	}},
	"begun in a gap": {1, func(h *history, _, operator int64) int64 {
		h.miss(func() { h.delete(operator, keys) })
		return h.delete(operator, parents)
	}},
	"before a gap": {1, func(h *history, app, operator int64) int64 {
		defer h.miss(func() { h.create(app, "/app") })
		return h.delete(operator, keys+parents)
	}},
}

func TestDeletionIsFound(t *testing.T) {
	for name, mistake := range mistakes {
		t.Run(name, func(t *testing.T) {
			h := newHistory(t)
			app, operator := h.connect(), h.connect()
			h.create(app, "/app /app/config /app/queue "+keys)
			h.snapshot()
			zxid := mistake.run(h, app, operator)
			candidates, isCertain, err := h.open().FindDeletion(t.Context(), "/app")
			at := max(mistake.rank-1, 0)
			if err != nil || isCertain != (mistake.rank == 0) || len(candidates) <= at || candidates[at].First.Zxid != zxid {
				t.Errorf("the mistake began at %#x; certain: %v, %v", zxid, isCertain, err)
				for _, d := range candidates {
					t.Logf("%+v", *d)
				}
			}
		})
	}
}

func TestStateBeforeHasWhatTheDeletionFound(t *testing.T) {
	h := newHistory(t)
	app, operator := h.connect(), h.connect()
	write := func(path, data string) {
		h.do(app, tree.Operation{Op: tree.SetData, Path: path, Data: data, Version: -1})
	}
	h.create(app, "/app /app/config /app/queue /app/queue/done /app/queue/open /app/queue/x /app/queue/y /app/queue/z "+keys)
	write("/app/config/a", "original")
	h.snapshot()
	h.delete(operator, "/app/config/a /app/config/c /app/queue/open /app/queue/x /app/queue/y /app/queue/z")
	write("/app/config/b", "latest")
	h.create(app, "/app/config/a /app/queue/new /app/queue/group /app/queue/group/new /app/queue/short-lived")
	h.delete(app, "/app/queue/done /app/queue/short-lived")
	h.delete(operator, "/app/queue/group/new")
	h.delete(app, "/app/queue/group")
	h.do(operator, slices.Concat(operations(tree.Create, "/app/config/c /app/config/d"), operations(tree.Delete, "/app/config/c /app/config/d"))...)
	h.delete(operator, "/app/config/b /app/config/a /app/queue/new "+parents)

	folder := h.open()
	candidates, _, err := folder.FindDeletion(t.Context(), "/app")
	if err != nil {
		t.Fatal(err)
	}
	state, err := folder.StateBefore(t.Context(), candidates[0], "/app")
	if err != nil {
		t.Fatal(err)
	}
	var backup bytes.Buffer
	if err = state.WriteBackup(&backup); err == nil {
		state, err = ReadBackup(&backup)
	}
	got := ""
	for z := range state.Tree.Znodes() {
		if tree.IsInSubtree(z.Path, "/app") {
			got += strings.TrimSuffix(z.Path[4:]+"="+z.Data, "=") + " "
		}
	}
	words := strings.Fields(got)
	slices.Sort(words)
	const want = "/config /config/a=original /config/b=latest /config/c /config/d /queue /queue/group /queue/group/new /queue/new /queue/open /queue/x /queue/y /queue/z"
	if queue, _ := state.Tree.Znode("/app/queue"); strings.Join(words, " ") != want || queue.Creates != 8 || err != nil {
		t.Errorf("got %q, with %d creates in the queue; %v", words, queue.Creates, err)
	}
}
