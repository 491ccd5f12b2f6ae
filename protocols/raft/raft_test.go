package raft_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols/codec/codectest"
	"quorumlab/protocols/raft"
	"quorumlab/sim/simtest"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }

func TestScripts(t *testing.T) { simtest.Run(t, raft.Protocol(), "testdata") }

func TestTypesArePlainData(t *testing.T) { codectest.Check(t, raft.Protocol().Types) }
