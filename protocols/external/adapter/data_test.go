package adapter

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestDescribeRequest(t *testing.T) {
	for want, request := range map[string][]byte{
		"put k1 5":   storeCodec.Canonical(protocols.Requested{Command: kv.Command{Op: kv.Put, Key: "k1", Value: "5"}}),
		"get k1":     storeCodec.Canonical(protocols.Requested{Command: kv.Command{Op: kv.Get, Key: "k1"}}),
		"no request": []byte("no\nrequest"),
		"(2 bytes)":  {0xff, 0},
	} {
		if got := DescribeRequest(request); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
