package builtin_test

import (
	"testing"

	"quorumlab/scenarios/builtin"
)

// NewLab leaves this to a test, so that commands start sooner.
func TestProtocolsAreValid(t *testing.T) {
	lab, err := builtin.NewLab()
	if err == nil {
		err = lab.Validate()
	}
	if err != nil {
		t.Fatal(err)
	}
}
