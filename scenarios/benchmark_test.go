package scenarios_test

import (
	"testing"

	"quorumlab/protocols/catalog"
	"quorumlab/scenarios"
)

// TestAnswers makes sure that the worlds that are measured work: their clients are
// answered again and again, whatever the protocol.
func TestAnswers(t *testing.T) {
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
		t.Error("a protocol that there is not answers")
	}
}
