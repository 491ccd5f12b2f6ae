package kv

import (
	"testing"

	"quorumlab/protocols/codec/codectest"
)

func TestTypesArePlainData(t *testing.T) {
	codectest.Check(t, append(Types(), (*Sessions)(nil))...)
}
