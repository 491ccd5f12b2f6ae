package historyfile

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// CheckOptions configures [Check].
type CheckOptions struct {
	// Options is passed on to package history, except that Check sets Clock, Locate and CountsAnomalies.
	// With SessionOrder, registers are checked for sequential consistency instead of linearizability.
	// Level may list several levels, separated by commas, all of which must hold. The first phase of
	// Progress is "read", which counts kilobytes.
	history.Options
	// Model is the data type, such as a register or a queue, that the history is checked against.
	// If it is the zero Model, Check guesses it from the file.
	Model history.Model
	// Initial gives the keys' initial values: either one value for all keys, or a list
	// KEY=VALUE,KEY=VALUE. If it is "", all keys start absent.
	Initial string
	// Size is the length of the file in bytes, or 0 if it is not known.
	Size int64
	// AcceptModel, if not nil, is called with a guessed model. If it returns an error, Check returns
	// that error and does not check the history.
	AcceptModel func(history.Model) error
}

// FileResult is the outcome of reading a history file and checking its consistency.
type FileResult struct {
	// Result says whether the history passed the check, with a counterexample if it did not.
	history.Result
	// Report describes the file's format, its faults, and anything in it that was ignored or
	// adjusted.
	Report Report
	// Model is the model that the history was checked against, whether it was given or guessed.
	Model history.Model
	// History holds the operations in the file.
	History history.History
	// InitialWrites holds the artificial writes that were put before the history to set the keys'
	// initial values.
	InitialWrites history.History
	// Property names the property that was checked, such as "linearizable". It is "sequential" if
	// registers were checked without regard to real time.
	Property string
	// Initial holds the keys' initial values.
	Initial map[string]history.Value
	// Classification is set for a short history of registers that was checked for linearizability.
	Classification *history.Classification
}

// maxClassifiedOps is the length up to which a recorded history is classified. A longer one would not fit a picture.
const maxClassifiedOps = 30

// Check reads a history of client operations from r, and checks its consistency against the data
// type options.Model. A history that proves nothing, because nothing was read or no write
// succeeded, gets the status Unknown rather than Holds. Check passes on the errors of [Decode],
// [ParseInitial] and history.Check. Unless decoding failed, the result contains the history even
// after an error.
func Check(ctx context.Context, r io.Reader, options CheckOptions) (FileResult, error) {
	result, err := readFile(ctx, r, options)
	if err != nil || result.Status == verdict.Unknown {
		return result, err
	}
	model, ops, report := result.Model, result.History, result.Report
	if options.Initial != "" {
		if result.Initial, err = ParseInitial(options.Initial, model, ops); err != nil {
			return result, err
		}
	}
	initial := result.Initial
	maps.DeleteFunc(initial, func(_ string, value history.Value) bool { return !value.Present })
	search := options.Options
	search.Clock, search.Locate, search.CountsAnomalies = report.Clock, report.Places.Describe, true
	if search.Progress != nil {
		search.Progress("check", 0, 0)
	}
	if options.SessionOrder && !model.ChecksIsolation() {
		result.Property = "sequential"
		result.Result, err = history.CheckSequential(ctx, ops, initial, search)
	} else {
		result.InitialWrites = history.InitialWrites(initial, ops)
		result.Result, err = checkLevels(ctx, result.CheckedHistory(), model, search)
	}
	if model.ChecksIsolation() && result.Elements != nil && result.Levels == nil {
		result.Property = "complete"
	}
	if why := whyVacuous(ops, model, &options); !why.IsZero() && result.Status == verdict.Holds && report.Format != Notation {
		result.Status, result.Explanation = verdict.Unknown, why
		for i := range result.Levels {
			result.Levels[i].Status = verdict.Unknown
		}
	}
	if err == nil && result.isClassifiable() {
		search.Progress = nil
		if c, err := history.Classify(ctx, ops, initial, search); err == nil { // Otherwise ctx has ended.
			result.Classification = &c
		}
	}
	return result, err
}

// isClassifiable reports whether the history is drawn or a short one of registers, whose linearizability has been decided.
func (r *FileResult) isClassifiable() bool {
	isShort := len(r.History) <= maxClassifiedOps && r.Model.Supports(history.Write) &&
		!slices.ContainsFunc(r.History, func(op history.Operation) bool { return op.Kind == history.Transfer })
	return (isShort || r.Report.Format == Notation) && r.Property == "linearizable" && r.Status != verdict.Unknown
}

// readNotation reads a history that is drawn as on a blackboard.
func readNotation(text string, options *CheckOptions) (result FileResult, err error) {
	result = FileResult{Model: options.Model, Report: Report{Format: Notation, Clock: history.Columns}}
	if result.History, result.Initial, err = ParseNotation(text); err != nil {
		return FileResult{}, err
	}
	if result.Model.Name == "" {
		if result.Model = history.KV(); isQueueKind(result.History[0].Kind) {
			result.Model, _ = ModelNamed("queue")
		}
		if options.AcceptModel != nil {
			err = options.AcceptModel(result.Model)
		}
	} else if !slices.Contains([]string{"kv", "register", "cas", "queue"}, result.Model.Name) {
		// The other models would pass over the operations that they do not know.
		return FileResult{}, fmt.Errorf("a drawn history is one of registers or queues, and cannot be checked with the model %s; leave the model out", result.Model.Name)
	}
	result.Property = result.Model.Property
	return result, err
}

// CheckedHistory returns the initial writes followed by the operations in the file.
func (r *FileResult) CheckedHistory() history.History {
	if len(r.InitialWrites) == 0 {
		return r.History // A copy of a large history would take hundreds of megabytes.
	}
	return slices.Concat(r.InitialWrites, r.History)
}

// IsDecisive reports whether an isolation level was requested and gave the file its verdict. A set can
// lose an element although the requested level holds.
func (r *FileResult) IsDecisive(level *history.LevelResult) bool {
	return level.Requested && level.Status == r.Status
}

// CounterexampleLines returns the sorted numbers of the file's lines that hold the counterexample.
func (r *FileResult) CounterexampleLines() []int {
	var lines []int
	for _, id := range r.Counterexample.IDs() {
		if place, isKnown := r.Report.Places.Of(id); isKnown {
			lines = append(lines, int(place.Line))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(lines)))
}

// checkLevels checks ops for each of the comma-separated levels in options.Level. It returns the
// first violation, or else the first undecided result. If all hold, the result marks them all as requested.
func checkLevels(ctx context.Context, ops history.History, model history.Model, options history.Options) (history.Result, error) {
	var worst history.Result
	for i, level := range strings.Split(options.Level, ",") {
		known, _ := history.LevelByName(level) // history.Check reports a wrong name.
		holds := func(r history.LevelResult) bool { return r.Level == known.Name && r.Status == verdict.Holds }
		if at := slices.IndexFunc(worst.Levels, holds); len(options.Forbid) == 0 && at >= 0 {
			worst.Levels[at].Requested = true
			continue // An earlier check has settled this level too.
		}
		options.Level = level
		result, err := history.Check(ctx, ops, model, options)
		if err != nil || result.Status == verdict.Violated {
			return result, err
		}
		if i == 0 || worst.Status == verdict.Holds && result.Status != verdict.Holds {
			worst = result
		} else {
			worst.Levels = withRequested(worst.Levels, result.Levels)
		}
	}
	return worst, nil
}

// withRequested returns levels with the result of the level that was requested in another check.
func withRequested(levels, others []history.LevelResult) []history.LevelResult {
	for _, other := range others {
		if !other.Requested {
			continue
		}
		if at := slices.IndexFunc(levels, func(r history.LevelResult) bool { return r.Level == other.Level }); at >= 0 {
			levels[at] = other
		} else {
			levels = append(levels, other)
		}
	}
	return levels
}

// readFile decodes a history and settles its model. If ctx is done before the end of the file, the
// status of the result is Unknown.
func readFile(ctx context.Context, r io.Reader, options CheckOptions) (FileResult, error) {
	r, isCompressed, err := decompress(r)
	if err != nil {
		return FileResult{}, err
	} else if isCompressed {
		options.Size = 0
	}
	buffered := bufio.NewReaderSize(r, maxNotationBytes+1)
	head, _ := buffered.Peek(maxNotationBytes + 1) // Decode meets any error again.
	if IsNotation(string(head)) {
		return readNotation(string(head), &options)
	}
	in := &watchedReader{reader: buffered, ctx: ctx, options: &options}
	result := FileResult{Model: options.Model, Property: options.Model.Property}
	ops, report, err := Decode(in, DecodeOptions{
		Model: options.Model, GuessModel: options.Model.Name == "", IgnoreTimes: options.SessionOrder, Size: options.Size,
	})
	if err != nil && ctx.Err() != nil {
		result.Status = verdict.Unknown
		result.Explanation = i18n.New("history.unknown.reading-stopped", "Error", context.Cause(ctx).Error())
		return result, nil
	} else if err != nil {
		return FileResult{}, err
	}
	if report.GuessedModel != "" {
		report.GuessedModel = narrowModel(report.GuessedModel, ops)
		if result.Model, err = ModelNamed(report.GuessedModel); err == nil && options.AcceptModel != nil {
			err = options.AcceptModel(result.Model)
		}
	}
	if result.Model.Name == mutex {
		mergeSessions(ops)
	}
	result.Report, result.History, result.Property = report, ops, result.Model.Property
	return result, err
}

// watchedReader reports how much has been read, and fails once its context is done.
type watchedReader struct {
	countingReader
	ctx     context.Context
	options *CheckOptions
}

// Read reads from the underlying reader, unless the context is done.
func (w *watchedReader) Read(p []byte) (int, error) {
	if w.options.Progress != nil {
		w.options.Progress("read", int(w.count/1000), int(w.options.Size/1000))
	}
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.countingReader.Read(p)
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
			values[key] = initialValue(text)
		}
		return values, nil
	}
	for pair := range strings.SplitSeq(text, ",") {
		key, value, found := strings.Cut(pair, "=")
		if _, duplicate := values[key]; !found || duplicate {
			return nil, fmt.Errorf("initial value %s, expected KEY=VALUE with each key once", quote(pair))
		}
		if !slices.Contains(keys, key) {
			return nil, fmt.Errorf("initial value of %s, which the history does not have; its keys are %s", quote(key), listKeys(keys))
		}
		values[key] = initialValue(value)
	}
	return values, nil
}

// initialValue returns the value that a user means by text. As in a file, nil and null mean that the
// key is absent.
func initialValue(text string) history.Value {
	if text == "nil" || text == "null" {
		return history.Value{}
	}
	return history.Some(text)
}

// listKeys lists the first few keys for an error message.
func listKeys(keys []string) string {
	const listedMax = 20
	if len(keys) > listedMax {
		return strings.Join(keys[:listedMax], ", ") + ", …"
	}
	return strings.Join(keys, ", ")
}
