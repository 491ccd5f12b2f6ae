package realnode

import (
	"context"
	"math"
	"strconv"
	"testing"
	"testing/synctest"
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
func openAlone(t *testing.T, dir string) *tcp.Driver {
	config := Config{Protocol: raft.Protocol(), Cluster: "test", ID: 1, Tick: time.Millisecond, Dir: dir, Voters: []protocols.NodeID{1}}
	config.Parameters, _ = protocols.ParameterValues(config.Protocol, nil)
	config.Disk, _ = config.DiskOptions()
	booted := time.Now()
	config.Driver.Clock = func() time.Duration { return time.Since(booted) }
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

// Each bubble's clock starts at the same time, so it is set back between the starts.
func TestRequestsAreExecutedAfterTheClockWasSetBack(t *testing.T) {
	dir := t.TempDir()
	for start := range 3 {
		synctest.Test(t, func(t *testing.T) {
			c := newPatientClient(openAlone(t, dir))
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if start == 0 { // An earlier version has numbered this request by a clock that was far ahead.
				session := Session{Client: math.MaxUint32 - SessionsPerNode, Request: uint64(time.Now().AddDate(200, 0, 0).UnixMicro())}
				c.Submit(ctx, session, kv.Command{Op: kv.Put, Key: "other"})
			}
			answer := c.SubmitWrite(ctx, kv.Command{Op: kv.CAS, Key: "start", Expect: strconv.Itoa(start), Absent: start == 0, Value: strconv.Itoa(start + 1)})
			if result, _ := answer.Result.(kv.Result); !result.Swapped || result.Found != (start > 0) {
				t.Errorf("after %d starts, the answer is %+v", start+1, answer)
			}
		})
	}
}

// An epoch may last for months, so a callback that each write left behind would fill the memory.
func TestAnsweredRequestsLeaveNoCallbacks(t *testing.T) {
	c := newPatientClient(openAlone(t, t.TempDir()))
	ctx := &countingContext{Context: context.Background(), done: make(chan struct{})}
	c.role.epochCtx = ctx
	if answer := c.SubmitWrite(ctx, kv.Command{Op: kv.Put}); answer != (tcp.Response{Result: kv.Result{}}) || ctx.callbacks != 0 {
		t.Errorf("the answer is %+v, and %d callbacks are left", answer, ctx.callbacks)
	}
}

func TestRequestsBeyondTheSessionsLearnOfTheLostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClient(1, ClientOptions{KnowsLeader: func() bool { return false }})
		c.SetDriver(openAlone(t, t.TempDir()))
		for range SessionsPerNode {
			go c.SubmitWrite(t.Context(), kv.Command{Op: kv.Put})
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if answer := c.SubmitWrite(ctx, kv.Command{Op: kv.Put}); answer != (tcp.Response{Refusal: protocols.NoQuorum}) {
			t.Errorf("the answer is %+v", answer)
		}
	})
}
