package tcp_test

import (
	"strings"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

func TestInvalidConfigurationsAreRejected(t *testing.T) {
	codec, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(c *tcp.Config){
		"has no id":           func(c *tcp.Config) { c.Self = 0 },
		"a codec and a disk":  func(c *tcp.Config) { c.Disk = nil },
		"name of the cluster": func(c *tcp.Config) { c.Cluster = "" },
		"format at most 255":  func(c *tcp.Config) { c.Format = strings.Repeat("x", 256) },
		`kind "carrier"`:      func(c *tcp.Config) { c.Links = "carrier" },
	} {
		config := tcp.Config{
			Cluster: "test", Self: 1, Links: protocols.Stream, Node: newScriptedNode(), Codec: codec,
			Disk: &disk{},
		}
		change(&config)
		if d, err := tcp.Start(config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
			if d != nil {
				d.Close()
			}
		}
	}
}
