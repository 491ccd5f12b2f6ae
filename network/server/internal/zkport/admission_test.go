package zkport

import (
	"strings"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// estimatingNode finds only the path "/big" expensive.
type estimatingNode struct{ protocols.Node }

func (estimatingNode) IsExpensive(_ tree.Op, path string) bool { return path == "/big" }

func TestPriority(t *testing.T) {
	for _, test := range []struct {
		op    tree.Op
		path  string
		bytes int
		want  tcp.Priority
	}{
		{zookeeper.Ping, "", 0, tcp.Urgent},
		{tree.CreateSession, "", 0, tcp.Urgent},
		{zookeeper.Ping, "", maxSmallRequestBytes + 1, tcp.Bulk},
		{tree.SetData, "/big", maxSmallRequestBytes, tcp.Normal},
		{tree.SetData, "/a", maxSmallRequestBytes + 1, tcp.Bulk},
		{tree.GetChildren, "/a", 0, tcp.Normal},
		{tree.GetChildren, "/big", 0, tcp.Bulk},
		{tree.Exists, "/big", 0, tcp.Bulk},
		{zookeeper.SetWatches, "", maxCheapWatchesBytes, tcp.Normal},
		{zookeeper.SetWatches2, "", maxCheapWatchesBytes + 1, tcp.Bulk},
	} {
		c := connection{pending: []pendingRequest{{}, {op: test.op, bytes: test.bytes}}, admitted: 1}
		if got := c.Priority(estimatingNode{}, zookeeper.Request{Operation: tree.Operation{Op: test.op, Path: test.path}}); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestAdmitAtEachLimit(t *testing.T) {
	const limit, large = 10, maxSmallRequestBytes + 1
	const maxPipelinedBytes = maxLargeInFlightBytes - reservedLargeBytes
	for name, test := range map[string]struct {
		op                           tree.Op
		priority                     tcp.Priority
		bytes, admitted, unsent      int
		inFlight, largeBytes, output int64
		want                         bool
	}{
		"within all limits":            {bytes: large, admitted: 1, unsent: limit, inFlight: limit - 1, largeBytes: maxPipelinedBytes - large, output: limit - 1, want: true},
		"first large request":          {bytes: large, largeBytes: maxLargeInFlightBytes - 1, want: true},
		"too much in a pipeline":       {bytes: large, admitted: 1, largeBytes: maxPipelinedBytes - large + 1},
		"only request at all limits":   {inFlight: limit, largeBytes: maxLargeInFlightBytes, output: limit, want: true},
		"too much unsent":              {unsent: limit + 1},
		"too many requests":            {admitted: 1, inFlight: limit},
		"too many large requests":      {bytes: large, largeBytes: maxLargeInFlightBytes},
		"setWatches behind a request":  {op: zookeeper.SetWatches, admitted: 1},
		"setWatches2 behind a request": {op: zookeeper.SetWatches2, admitted: 1},
		"no memory, second request":    {admitted: 1, output: limit},
		"no memory, second answer":     {unsent: 1, output: limit},
		"no memory, long list":         {op: tree.GetChildren, priority: tcp.Bulk, output: limit},
		"no memory, short list":        {op: tree.GetChildren, priority: tcp.Normal, output: limit, want: true},
		"no memory, large write":       {op: tree.SetData, bytes: large, priority: tcp.Bulk, output: limit, want: true},
	} {
		p := New(Config{Limits: Limits{Unsent: limit, Requests: limit, Queue: limit}})
		p.inFlight.Store(test.inFlight)
		p.largeInFlight.used.Store(test.largeBytes)
		p.output.used.Store(test.output)
		c := connection{port: p, admitted: test.admitted, unsentBytes: test.unsent}
		c.pending = append(make([]pendingRequest, test.admitted), pendingRequest{op: test.op, bytes: test.bytes})
		if got := c.Admit(test.priority); got != test.want {
			t.Errorf("%s: Admit returns %v", name, got)
		} else if !got && (c.Admit(test.priority) || p.Usage().Waiters > 1) {
			t.Errorf("%s: a retry is admitted or queued twice", name)
		}
		p.Close(t.Context())
	}
}

func TestDefaultLimits(t *testing.T) {
	want := Limits{
		Packet: 1<<20 - 1, Connections: 65535, PerAddress: 60, Requests: 1000, RequestBytes: tcp.DefaultMaxRequestBytes,
		Unsent: 256 << 10, Queue: 128 << 20, StallTimeout: 2 * time.Second,
	}
	if got := (Limits{}).withDefaults(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestQueuedMessagesCountTheirContent(t *testing.T) {
	for _, test := range []struct {
		message    protocols.Message
		total, own int
	}{
		{zookeeper.WatchEvent{Change: tree.Change{Path: "/abc"}}, eventBytes + 4, eventBytes + 4},
		{zookeeper.Response{Result: tree.Result{Data: "abc"}}, 603, 600},
	} {
		if total, own := messageSizes(test.message); total != test.total || own != test.own {
			t.Errorf("%+v: got %d and %d", test, total, own)
		}
	}
}

// An evicted connection may have read its handshake already. It must neither count nor get a session.
func TestEvictionTakesEffectAtOnce(t *testing.T) {
	p := New(Config{Limits: Limits{Connections: 1}})
	defer p.Close(t.Context())
	var all []*connection
	for i := range SpareConnections + 3 {
		all = append(all, &connection{})
		defer p.running.Done() // The connection is registered, but never runs.
		defer p.remove(all[i])
		evicted, _ := p.register(all[i])
		if oldest := i - SpareConnections - 1; oldest >= 0 && (evicted != all[oldest] || p.promote(evicted) == nil) {
			t.Errorf("connection %d does not evict connection %d", i, oldest)
		}
	}
}

// TestResponsesCountWhatTheyKeep checks the memory that is counted for a client that reads nothing.
func TestResponsesCountWhatTheyKeep(t *testing.T) {
	const count, size = 10, 1 << 20
	data := strings.Repeat("x", size)
	for name, test := range map[string]struct {
		result       func(i int64) tree.Result
		requestBytes int
		isCounted    bool
	}{
		"a path from a large request": {func(int64) tree.Result { return tree.Result{Path: "/a"} }, size, true},
		"paths from a large multi":    {func(int64) tree.Result { return tree.Result{Parts: []tree.Result{{Path: "/a"}}} }, size, true},
		"versions of a znode":         {func(i int64) tree.Result { return tree.Result{Data: strings.Clone(data), Stat: tree.Stat{Pzxid: i}} }, 0, true},
		"copies with equal Stats":     {func(int64) tree.Result { return tree.Result{Data: strings.Clone(data)} }, 0, true},
		"one version of a znode":      {func(int64) tree.Result { return tree.Result{Data: data, Stat: tree.Stat{Pzxid: 1}} }, 0, false},
	} {
		c := connection{port: New(Config{})}
		for i := range int64(count) {
			c.enqueue(outgoingMessage{zookeeper.Response{Result: test.result(i)}, &pendingRequest{bytes: test.requestBytes}})
		}
		if isCounted := c.ownBytes >= (count-1)*size; isCounted != test.isCounted {
			t.Errorf("%s: %d bytes are counted", name, c.ownBytes)
		}
		c.port.Close(t.Context())
	}
}
