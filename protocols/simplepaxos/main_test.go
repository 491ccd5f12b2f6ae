package simplepaxos_test

import (
	"testing"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }
