package paxos_test

import (
	"testing"

	"quorumlab/protocols/codec/codectest"
	"quorumlab/protocols/paxos"
)

func TestTypesArePlainData(t *testing.T) {
	codectest.Check(t, paxos.Protocol().Types)
}
