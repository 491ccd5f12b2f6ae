package zkport_test

import (
	"io"
	"runtime"
	"testing"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// liveBytes returns the memory that is reachable.
func liveBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// TestAnsweredRequestsAreFreed checks that neither the port nor the node keeps the requests of idle
// connections. No limit counts them any more, and a decoded multi may take 20 MB.
func TestAnsweredRequestsAreFreed(t *testing.T) {
	const clients, parts, decodedBytes = 30, 10_000, 2 << 20
	multi := tree.Operation{Op: tree.Multi, Parts: make([]tree.Operation, parts)}
	for i := range multi.Parts {
		multi.Parts[i].Op = tree.Check
	}
	packet := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: multi})
	s := newService(t, zkport.Config{Words: []string{"*"}, Audit: io.Discard})
	s.awaitService()
	before := liveBytes()
	for range clients {
		c, _ := s.connect(service.ConnectRequest{Timeout: 60_000})
		c.write(packet)
		c.read()
	}
	// The log keeps the latest few.
	if kept := liveBytes() - before; kept > clients*decodedBytes/2 {
		t.Errorf("%d idle connections keep %d MiB", clients, kept>>20)
	}
}
