package scenarios_test

import (
	"testing"

	"quorumlab/protocols/catalog"
	"quorumlab/scenarios"
)

// TestAnswers makes sure that the worlds that are measured work: their clients are
// answered again and again, whatever the protocol.
func TestAnswers(t *testing.T) {
	lab, err := scenarios.NewLab(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	for _, protocol := range catalog.All() {
		if err := lab.Answers(protocol.Name); err != nil {
			t.Error(err)
		}
	}
	if err := lab.Answers("none"); err == nil {
		t.Error("a protocol that there is not answers")
	}
}
