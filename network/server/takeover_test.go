package server

import (
	"testing"

	"quorumlab/network/server/nodeconfig"
)

func TestStaleDynamicFileIsRefused(t *testing.T) {
	const published = "server.3=a:1:2:participant\nversion=100000004"
	for file, isStale := range map[string]bool{
		"": false, "zoo.cfg.dynamic": false, "zoo.cfg.dynamic.100000004": false, "zoo.cfg.dynamic.200000000": false, "zoo.cfg.dynamic.100000000": true,
	} {
		s := &server{config: &nodeconfig.Config{ZooCfg: &nodeconfig.ZooCfg{DynamicFile: file}}}
		if err := s.checkNotReconfigured(published); (err != nil) != isStale {
			t.Errorf("%q: %v", file, err)
		}
	}
}
