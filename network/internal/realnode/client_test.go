package realnode

import (
	"context"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/raft"
)

// countingContext never ends, and counts the callbacks that are registered with it.
type countingContext struct {
	context.Context
	done      chan struct{}
	callbacks int
}

func (c *countingContext) Done() <-chan struct{} { return c.done }

func (c *countingContext) AfterFunc(func()) (stop func() bool) {
	c.callbacks++
	return func() bool { c.callbacks--; return true }
}

// openAlone returns a cluster of one node.
func openAlone(t *testing.T) *tcp.Driver {
	config := Config{Identity: Identity{Protocol: raft.Protocol(), Cluster: "test", ID: 1, Tick: time.Millisecond}, Dir: t.TempDir(), Voters: []protocols.NodeID{1}}
	config.Parameters, _ = protocols.ParameterValues(config.Protocol, nil)
	config.Disk, _ = config.DiskOptions()
	config.NewNode = func(members, nodes []protocols.NodeID) (protocols.Node, error) {
		return config.Protocol.New(protocols.Config{Self: 1, Nodes: nodes, Members: members, Machine: kv.NewKV(), Tick: config.Tick, Parameters: config.Parameters})
	}
	driver, err := Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { driver.Close() })
	return driver
}

func newPatientClient(driver *tcp.Driver) *Client {
	c := NewClient(1, ClientOptions{KnowsLeader: func() bool { return true }})
	c.SetDriver(driver)
	return c
}

func TestRequestsAreAnsweredAfterTheClockWasSetBack(t *testing.T) {
	driver := openAlone(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	earlier, later := newPatientClient(driver), newPatientClient(driver)
	earlier.floor.Add(uint64(time.Hour.Microseconds()))
	earlier.SubmitWrite(ctx, kv.Command{Op: kv.Put, Value: "1"})
	driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) { later.SkipUsedNumbers(node) })
	if answer := later.SubmitWrite(ctx, kv.Command{Op: kv.Delete}); answer.Result != (kv.Result{Found: true}) {
		t.Errorf("the answer is %+v", answer)
	}
}

// An epoch may last for months, so a callback that each write left behind would fill the memory.
func TestAnsweredRequestsLeaveNoCallbacks(t *testing.T) {
	c := newPatientClient(openAlone(t))
	ctx := &countingContext{Context: context.Background(), done: make(chan struct{})}
	c.role.epochCtx = ctx
	if answer := c.SubmitWrite(ctx, kv.Command{Op: kv.Put}); answer != (tcp.Response{Result: kv.Result{}}) || ctx.callbacks != 0 {
		t.Errorf("the answer is %+v, and %d callbacks are left", answer, ctx.callbacks)
	}
}
