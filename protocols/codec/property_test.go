package codec_test

import (
	"testing"

	"quorumlab/protocols/codec/codectest"
)

func TestPromisesHoldForRandomValues(t *testing.T) {
	codectest.Check(t, samples...)
}
