// Package soundness tests the reductions and checkpoints of package explore on the models of all protocols. Those import
// explore. Beside the tests of its unexported code, go test would compile them once more.
package soundness

import (
	"testing"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }
