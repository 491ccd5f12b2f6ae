// Package simulation tests the protocols in whole simulated runs. These tests import the scenario
// runner, which imports the protocols. Beside a protocol's tests of unexported code, they would make
// go test compile the runner and its dependencies once more.
package simulation

import (
	"testing"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) { effort.Main(m, 30) }

// These are the transactions whose cost the tests of the commit protocols measure.
const (
	commits = "transfer: {from: ann, to: kim, amount: 1}"
	aborts  = "transfer: {from: ann, to: kim, amount: 5000}" // n1 votes NO
)
