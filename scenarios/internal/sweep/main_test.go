package sweep_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/internal/sweep"
)

func TestMain(m *testing.M) {
	sweep.BuiltinKits = builtin.Kits
	effort.Main(m, 30)
}
