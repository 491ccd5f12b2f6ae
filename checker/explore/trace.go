package explore

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Trace is a counterexample or example from the model checker, in a form that can be saved as JSON
// and replayed on a newly built model.
type Trace struct {
	// Version is the format version; it comes first so that it identifies the file.
	Version int `json:"check"`
	// Model is the name of the model.
	Model string `json:"model"`
	// Parameters holds the values with which the model was built.
	Parameters map[string]string `json:"parameters"`
	// Mutant names the deliberate bug that was switched on in the nodes, if any.
	Mutant string `json:"mutant,omitempty"`
	// Property names the property for which the path is a counterexample or an example.
	Property string `json:"property"`
	// Steps lists the steps of the path, each as the text Model.DescribeStep(label).String(). That
	// text is the same in every language and in every search, unlike the numbers that the model
	// assigns internally.
	Steps []string `json:"steps"`
	// Loop is nonzero if the path ends in a cycle, which then begins at the state with index
	// Loop-1.
	Loop int `json:"loop,omitempty"`
}

// TraceVersion is the version of the JSON format in which this package saves the paths that the model
// checker finds.
const TraceVersion = 2

// traceHeader is the text with which every JSON file that holds a path found by the model checker
// begins, ignoring white space.
const traceHeader = `{"check":`

// HasTraceHeader reports whether a file that starts with the given text looks like a saved path of the
// model checker, even if a JSON tool has reformatted it.
func HasTraceHeader(beginning string) bool {
	beginning = beginning[:min(len(beginning), 100)]
	return strings.HasPrefix(strings.Join(strings.Fields(beginning), ""), traceHeader)
}

// Write writes the trace to w as indented JSON.
func (t *Trace) Write(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(t)
}

// ReadTrace parses a trace that Trace.Write has written. An error gives the line and column of the
// problem, if they are known.
func ReadTrace(r io.Reader) (*Trace, error) {
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	var t Trace
	err = decoder.Decode(&t)
	if err != nil && t.Version <= TraceVersion { // a later version may well have other fields
		return nil, fmt.Errorf("%sthe counterexample file is damaged: %w", errorPosition(data, err), err)
	}
	if t.Version != TraceVersion {
		return nil, fmt.Errorf("the counterexample file has version %d, this program reads %d", t.Version, TraceVersion)
	}
	if rest := bytes.TrimLeft(data[decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("%sthe counterexample file is damaged: unexpected data follows its end", formatPosition(data, len(data)-len(rest)))
	}
	return &t, nil
}

// errorPosition returns the position of a JSON error in data as a prefix for a message, or "" if
// the error has no position.
func errorPosition(data []byte, err error) string {
	at := len(data)
	if wrong, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = int(wrong.Offset) - 1
	} else if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		at = int(wrong.Offset) - 1
	} else if !errors.Is(err, io.ErrUnexpectedEOF) {
		return ""
	}
	return formatPosition(data, at)
}

// formatPosition returns "line L, column C: " for a byte offset in data.
func formatPosition(data []byte, at int) string {
	before := data[:min(max(at, 0), len(data))]
	return fmt.Sprintf("line %d, column %d: ", bytes.Count(before, []byte("\n"))+1, len(before)-bytes.LastIndexByte(before, '\n'))
}

// NewTrace converts a counterexample or example of the named property into a form that can be saved as
// JSON. It also records how to build m again: the model's name, its parameter values, and the
// deliberate bug (mutant) that was switched on, if any.
func NewTrace(name string, m Model, values Values, mutant, property string, path *Path) *Trace {
	t := &Trace{
		Version: TraceVersion, Model: name, Parameters: values, Mutant: mutant, Property: property,
		Steps: []string{}, Loop: path.Loop,
	}
	for _, label := range path.Steps {
		t.Steps = append(t.Steps, m.DescribeStep(label).String())
	}
	return t
}

// ReplayTrace takes the saved steps of a trace from the model's first initial state, and returns the
// path. It returns an error if a step is not enabled, or if a path that should end in a cycle does
// not return to the cycle's first state.
func ReplayTrace(m Model, t *Trace) (*Path, error) {
	s := NewStepper(m)
	path := &Path{States: s.Initial()[:1]}
	for i, words := range t.Steps {
		states, labels := s.Successors(path.States[i])
		at := slices.IndexFunc(labels, func(l Label) bool { return m.DescribeStep(l).String() == words })
		if at < 0 {
			return nil, fmt.Errorf("step %d is not possible: %s", i+1, words)
		}
		path.Extend(labels[at], states[at])
	}
	if path.Loop = t.Loop; path.Loop == 0 {
		return path, nil
	}
	if last := len(path.Steps); path.Loop < 1 || path.Loop > last || !slices.Equal(path.States[last], path.States[path.Loop-1]) {
		return nil, fmt.Errorf("the loop does not return to the state before step %d", path.Loop)
	}
	return path, nil
}
