package clustercmd

import (
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/labcli"
)

func TestAProtocolWithItsOwnRequestsIsNotServed(t *testing.T) {
	ring := protocols.Protocol{Name: "ring", Lab: protocols.Lab{Service: &protocols.Service{}}}
	a := &app{Env: &labcli.Env{Lab: &scenarios.Lab{Runner: &runner.Runner{Kit: runner.Kit{Catalog: registry.Of(ring)}}}}}
	if _, err := a.configuredProtocol(&nodeconfig.Config{Protocol: "ring"}); err == nil || !strings.Contains(err.Error(), "requests of its own") {
		t.Errorf("the error is %v", err)
	}
}
