package quorumstore

import (
	"testing"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func newCluster(t testing.TB, given map[string]string) *clustertest.Instant[*Node] {
	t.Helper()
	c := &clustertest.Instant[*Node]{}
	c.Boot(t, Protocol(), configOf(3, given))
	c.Drain()
	return c
}

func benchmark(b *testing.B, given map[string]string, command protocols.Command) {
	c := newCluster(b, given)
	c.Benchmark(b, func(request uint64) {
		c.Step(1, protocols.Requested{Client: 1, Request: request, Command: command})
	})
}

// The writes and reads of one client, every step from the request to the last
// answer of an owner.

func BenchmarkWriteABD(b *testing.B) {
	benchmark(b, nil, kv.Command{Op: kv.Put, Key: "x", Value: "1"})
}

func BenchmarkWriteLWW(b *testing.B) {
	benchmark(b, map[string]string{"conflicts": "lww"}, kv.Command{Op: kv.Put, Key: "x", Value: "1"})
}

func BenchmarkWriteSiblings(b *testing.B) {
	benchmark(b, map[string]string{"conflicts": "siblings"}, kv.Command{Op: kv.Put, Key: "x", Value: "1"})
}

func BenchmarkRead(b *testing.B) {
	benchmark(b, nil, kv.Command{Op: kv.Get, Key: "x"})
}
