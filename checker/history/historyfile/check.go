package historyfile

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// CheckOptions configures [Check].
type CheckOptions struct {
	// Model is the data type, such as a register or a queue, that the history is checked against.
	Model history.Model
	// Initial gives the keys' initial values: either one value for all keys, or a list
	// KEY=VALUE,KEY=VALUE. If it is "", all keys start absent.
	Initial string
	// SessionOrder makes the check ignore real time and rely only on the order within each session.
	// Registers are then checked for sequential consistency instead of linearizability.
	SessionOrder bool
	// Level is the isolation level that transactions must satisfy. "" means the strictest.
	Level string
	// MaxSteps limits the steps of the search for a valid order of each key's operations. 0 means
	// history.DefaultMaxSteps.
	MaxSteps int
}

// FileResult is the outcome of reading a history file and checking its consistency.
type FileResult struct {
	// Result says whether the history passed the check, with a counterexample if it did not.
	history.Result
	// Report describes the file's format, its faults, and anything in it that was ignored or
	// adjusted.
	Report Report
	// History holds the operations in the file.
	History history.History
	// InitialWrites holds the artificial writes that were put before the history to set the keys'
	// initial values.
	InitialWrites history.History
	// Property names the property that was checked, such as "linearizable". It is "sequential" if
	// registers were checked without regard to real time.
	Property string
}

// Check reads a history of client operations from r, and checks its consistency against the data
// type options.Model. A history that proves nothing, because none of its responses could have been
// wrong, gets the status Unknown rather than Holds. Check passes on the errors of [Decode],
// [ParseInitial] and history.Check. Unless decoding failed, the result contains the history even
// after an error.
func Check(ctx context.Context, r io.Reader, options CheckOptions) (FileResult, error) {
	model := options.Model
	ops, report, err := Decode(r, DecodeOptions{Model: model, IgnoreTimes: options.SessionOrder})
	if err != nil {
		return FileResult{}, err
	}
	result := FileResult{Report: report, History: ops, Property: model.Property}
	var initial map[string]history.Value
	if options.Initial != "" {
		if initial, err = ParseInitial(options.Initial, model, ops); err != nil {
			return result, err
		}
	}
	search := history.Options{MaxSteps: options.MaxSteps, Clock: report.Clock, Level: options.Level, SessionOrder: options.SessionOrder}
	if options.SessionOrder && !model.ChecksIsolation() {
		result.Property = "sequential"
		result.Result, err = history.CheckSequential(ctx, ops, initial, search)
	} else {
		result.InitialWrites = history.InitialWrites(initial, ops)
		result.Result, err = history.Check(ctx, slices.Concat(result.InitialWrites, ops), model, search)
	}
	if model.ChecksIsolation() && result.Elements != nil && result.Levels == nil {
		result.Property = "complete"
	}
	if why := ops.WhyVacuous(model); !why.IsZero() && result.Status == verdict.Holds {
		result.Status, result.Explanation = verdict.Unknown, why
		for i := range result.Levels {
			result.Levels[i].Status = verdict.Unknown
		}
	}
	return result, err
}

// ParseInitial parses the initial values that a user gives for the keys in ops, a history of client
// operations. model is the data type that the history is checked against. The text is either one
// value for all keys or, if the data type has several keys, a list of the form KEY=VALUE,KEY=VALUE.
// It is an error if the data type has no write operation, the list is malformed, or a listed key is
// not in ops.
func ParseInitial(text string, model history.Model, ops history.History) (map[string]history.Value, error) {
	if !model.Supports(history.Write) {
		return nil, fmt.Errorf("the model %s has no initial value; only register, cas and kv do", model.Name)
	}
	values, keys := map[string]history.Value{}, ops.Keys()
	if !model.MultiKey || !strings.Contains(text, "=") {
		for _, key := range keys {
			values[key] = history.Some(text)
		}
		return values, nil
	}
	for pair := range strings.SplitSeq(text, ",") {
		key, value, found := strings.Cut(pair, "=")
		if _, duplicate := values[key]; !found || duplicate {
			return nil, fmt.Errorf("initial value %s, expected KEY=VALUE with each key once", quote(pair))
		}
		if !slices.Contains(keys, key) {
			return nil, fmt.Errorf("initial value of %s, which the history does not have; its keys are %s", quote(key), strings.Join(keys, ", "))
		}
		values[key] = history.Some(value)
	}
	return values, nil
}
