package history

import (
	"testing"

	"quorumlab/checker/verdict"
)

// writeThenCompare returns a history in which a client writes A, and then fails to replace B.
func writeThenCompare(found string) History {
	return History{
		{ID: 1, Session: 1, Kind: Write, In: Some("A"), Invoke: 0, Return: 1, Outcome: OK},
		{ID: 2, Session: 1, Kind: CAS, Expected: Some("B"), In: Some("C"), Found: Some(found), Invoke: 2, Return: 3, Outcome: OK},
	}
}

func TestWeakerModelsTakeAFoundValueForARead(t *testing.T) {
	initial := map[string]Value{"": Some("old")}
	for model, check := range map[string]func(History) (Result, error){
		"sequential":       func(h History) (Result, error) { return CheckSequential(t.Context(), h, initial, Options{}) },
		"causal":           func(h History) (Result, error) { return CheckCausal(h, initial, StepNumbers) },
		"read-your-writes": func(h History) (Result, error) { return CheckSessions(h, ReadYourWrites, initial, StepNumbers) },
	} {
		for found, want := range map[string]verdict.Status{"A": verdict.Holds, "old": verdict.Violated, "invented": verdict.Violated} {
			if result, err := check(writeThenCompare(found)); err != nil || result.Status != want {
				t.Errorf("%s with %s: %s; error: %v", model, found, result.Status, err)
			}
		}
	}
}

func TestLateComparisonMustFindAWrittenValue(t *testing.T) {
	for found, want := range map[string]verdict.Status{"A": verdict.Holds, "invented": verdict.Violated} {
		if result, err := CheckEventual(writeThenCompare(found), EventualOptions{}); err != nil || result.Status != want {
			t.Errorf("with %s: %s; error: %v", found, result.Status, err)
		}
	}
}

func TestOnlyAFailedComparisonFindsAValue(t *testing.T) {
	h := writeThenCompare("A")
	if h[1].Swapped = true; h.Validate() == nil {
		t.Error("the history is valid")
	}
}

func TestComparisonThatFindsTheExpectedValueCannotFail(t *testing.T) {
	if err := writeThenCompare("B").Validate(); err == nil {
		t.Error("the history is valid")
	}
}
