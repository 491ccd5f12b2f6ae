package server

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/support/restore"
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

// The server has no node, so the test panics if it submits the part.
func TestCopyThatIsNoLongerChosenIsNotLoaded(t *testing.T) {
	var log strings.Builder
	s := &server{log: slog.New(slog.NewTextHandler(&log, nil))}
	err := s.loadParts(t.Context(), &takeover{parts: slices.Values([]restore.Part{{}})})
	if err != nil || !strings.Contains(log.String(), "level=WARN") {
		t.Errorf("the error is %v, and the log has %q", err, log.String())
	}
}
