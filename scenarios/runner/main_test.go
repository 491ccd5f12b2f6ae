package runner_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
)

func TestMain(m *testing.M) {
	runner.BuiltinKits = builtin.Kits
	effort.Main(m, 30)
}
