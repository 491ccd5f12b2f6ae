package main

import (
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// The gateway needs /zookeeper for every write, so the fuzzer may restrict only other znodes.
func TestFuzzerKeepsTheGatewaysZnodeOpen(t *testing.T) {
	private := []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "digest", ID: "ann:hash"}}}
	for path, want := range map[string][]tree.ACL{"/zookeeper": tree.OpenACL(), "/a": private} {
		var out protocols.Effects
		out.Send(1, zookeeper.Request{Operation: tree.Operation{Op: tree.SetACL, Path: path, ACL: private}})
		new(wireFuzzer).adaptRequests(out)
		if got := out[0].(protocols.Send).Message.(zookeeper.Request).Operation.ACL; !slices.Equal(got, want) {
			t.Errorf("%s gets the ACL %v, want %v", path, got, want)
		}
	}
}
