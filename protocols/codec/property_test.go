package codec_test

import (
	"testing"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/codec/codectest"
)

func TestPromisesHoldForRandomValues(t *testing.T) {
	codectest.Check(t, codec.ByGoName(samples...))
}
