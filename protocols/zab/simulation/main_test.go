// Package simulation tests package zab in whole simulated runs. These tests import the scenario
// runner, which imports zab. Beside the tests of unexported code, they would make go test compile
// the runner and its dependencies once more.
package simulation

import (
	"testing"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }
