package kv

import (
	"testing"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/codec/codectest"
)

func TestTypesArePlainData(t *testing.T) {
	codectest.Check(t, Types(), codec.ByGoName((*Sessions)(nil)))
}
