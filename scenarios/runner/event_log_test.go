package runner

import (
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/verdict"
)

func TestPausesOfTheViolatingNodeComeFirst(t *testing.T) {
	const violationStep = 100
	pauses := []Pause{{Node: 2, Step: 1, At: time.Millisecond}, {Node: 2, Step: violationStep + 1, At: time.Hour}}
	for step := range uint64(2 * listedPausesMax) {
		pauses = append(pauses, Pause{Node: 1, Step: 2 + step, At: time.Second})
	}
	var r Result
	r.Verdicts = []verdict.Verdict{{Status: verdict.Violated, Expected: expect.Holds, Step: violationStep}}
	listed := r.listedPauses(pauses, stepNodes{violationStep: 2})
	if len(listed) != listedPausesMax || listed[0].Step != 1 || listed[1].Node != 1 {
		t.Errorf("these pauses are listed: %+v", listed)
	}
}
