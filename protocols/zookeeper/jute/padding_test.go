package jute

import (
	"runtime"
	"testing"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// TestPaddingIsNotKept checks that a request does not keep the bytes that follow it in its packet. No limit
// on a queue or on the log counts those.
func TestPaddingIsNotKept(t *testing.T) {
	const count, padding = 20, 1 << 20
	packet := AppendRequest(nil, &zookeeper.Request{Operation: tree.Operation{Op: tree.Sync, Path: "/path"}})[4:]
	packet = append(packet, make([]byte, padding)...)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	var requests []zookeeper.Request
	for range count {
		request, err := DecodeRequest(packet)
		if err != nil || request.Operation.Path != "/path" {
			t.Fatalf("got %+v and %v", request, err)
		}
		requests = append(requests, request)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if kept := int64(after.HeapAlloc - before.HeapAlloc); kept > count*padding/2 {
		t.Errorf("%d requests keep %d bytes", count, kept)
	}
	runtime.KeepAlive(requests)
}
