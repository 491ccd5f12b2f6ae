package plan

import (
	"testing"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) { effort.Main(m, 100) }
