package scenarios_test

import (
	"testing"

	"quorumlab/protocols/catalog"
	"quorumlab/scenarios"
)

// The cluster that Benchmark measures must serve its clients with every protocol.
func TestBenchmarkServesClients(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, protocol := range catalog.All() {
		if _, _, err := lab.Benchmark(t.Context(), protocol.Name, 1000, nil); err != nil {
			t.Error(err)
		}
	}
	if _, _, err := lab.Benchmark(t.Context(), "none", 1000, nil); err == nil {
		t.Error("Benchmark accepted a protocol that does not exist")
	}
}
