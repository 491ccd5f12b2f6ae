package labtest_test

import (
	"fmt"
	"testing"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios/labtest"
)

// A protocol's test calls these functions with its *testing.T. An example has none, so it borrows
// the *testing.B of a benchmark.
func Example() {
	mine := skeleton.Protocol()
	testing.Benchmark(func(t *testing.B) {
		defer t.SkipNow() // Run only once.
		labtest.Check(t, labtest.Space{Protocol: mine})
		labtest.Sweep(t, mine, labtest.SweepOptions{Seeds: 3, Overrides: []string{"cluster.nodes=3"}})
		labtest.Explore(t, mine, "crashes=1")
		fmt.Println("failed:", t.Failed())
	})
	// Output: failed: false
}
