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

// Trace is a run of a model in words, to be kept in a file.
type Trace struct {
	// Check is the format version; it comes first so that it identifies the file.
	Check      int               `json:"check"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"`
	Mutant     string            `json:"mutant,omitempty"`
	// Property is the one the last state hits or, for a liveness property, the one that is
	// never reached.
	Property string   `json:"property"`
	Steps    []string `json:"steps"`
	// Loop is that of the Path.
	Loop int `json:"loop,omitempty"`
}

// TraceVersion is the version that Write writes. Since version 2, steps are worded as in
// all other runs.
const TraceVersion = 2

// traceBegins is how a file written by Write begins, ignoring white space.
const traceBegins = `{"check":`

// IsTrace reports whether a file begins like the output of Write, possibly reformatted by a
// JSON tool.
func IsTrace(beginning string) bool {
	beginning = beginning[:min(len(beginning), 100)]
	return strings.HasPrefix(strings.Join(strings.Fields(beginning), ""), traceBegins)
}

// Write writes the trace.
func (t *Trace) Write(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(t)
}

// ReadTrace reads a trace. The error gives the line and column of the problem, if known.
func ReadTrace(r io.Reader) (*Trace, error) {
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	var t Trace
	err = decoder.Decode(&t)
	if err != nil && t.Check <= TraceVersion { // a later version may well have other fields
		return nil, fmt.Errorf("%sthe trace of a check is damaged: %w", whereIn(data, err), err)
	}
	if t.Check != TraceVersion {
		return nil, fmt.Errorf("the trace of a check has version %d, this program reads %d", t.Check, TraceVersion)
	}
	if rest := bytes.TrimLeft(data[decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("%sthe trace of a check is damaged: there is something behind its end", lineOf(data, len(data)-len(rest)))
	}
	return &t, nil
}

// whereIn returns the position of an error in JSON, or "" if unknown.
func whereIn(data []byte, err error) string {
	at := len(data)
	if wrong, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = int(wrong.Offset) - 1
	} else if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		at = int(wrong.Offset) - 1
	} else if !errors.Is(err, io.ErrUnexpectedEOF) {
		return ""
	}
	return lineOf(data, at)
}

// lineOf returns the line and column of a byte.
func lineOf(data []byte, at int) string {
	before := data[:min(max(at, 0), len(data))]
	return fmt.Sprintf("line %d, column %d: ", bytes.Count(before, []byte("\n"))+1, len(before)-bytes.LastIndexByte(before, '\n'))
}

// NewTrace returns a run of a model as a Trace.
func NewTrace(name string, m Model, values Values, mutant, property string, path *Path) *Trace {
	t := &Trace{
		Check: TraceVersion, Model: name, Parameters: values, Mutant: mutant, Property: property,
		Steps: []string{}, Loop: path.Loop,
	}
	for _, label := range path.Steps {
		t.Steps = append(t.Steps, m.Explain(label))
	}
	return t
}

// Retrace replays the run of a trace. The error names the first step that is not possible.
func Retrace(m Model, t *Trace) (*Path, error) {
	s := NewStepper(m)
	path := &Path{States: s.Initial()[:1]}
	for i, words := range t.Steps {
		states, labels := s.Next(path.States[i])
		at := slices.IndexFunc(labels, func(l Label) bool { return m.Explain(l) == words })
		if at < 0 {
			return nil, fmt.Errorf("step %d is not possible: %s", i+1, words)
		}
		path.States, path.Steps = append(path.States, states[at]), append(path.Steps, labels[at])
	}
	if path.Loop = t.Loop; path.Loop == 0 {
		return path, nil
	}
	if last := len(path.Steps); path.Loop < 1 || path.Loop > last || !slices.Equal(path.States[last], path.States[path.Loop-1]) {
		return nil, fmt.Errorf("the run does not come back to where step %d begins", path.Loop)
	}
	return path, nil
}

// Breaks reports whether a run violates the property with this index: its last state or its
// ending hits a forbidden property, or a liveness property is never reached and nothing else can happen.
// For a reachability property, it reports whether the last state reaches it.
func Breaks(m Model, path *Path, property int) bool {
	expander := m.Expander()
	hits := func(state []uint32) bool { return expander.Hits(state)>>property&1 != 0 }
	last := path.States[len(path.States)-1]
	if p := m.Properties()[property]; p.Expectation != Again {
		return hits(last) || Ended(m, path, p.Name) != ""
	}
	if path.Loop > 0 {
		return !slices.ContainsFunc(path.States[path.Loop-1:], hits)
	}
	next, _ := NewStepper(m).Next(last)
	return !hits(last) && len(next) == 0
}

// PropertyNamed returns the number of a property of a model, -1 if it has none of
// that name.
func PropertyNamed(m Model, name string) int {
	return slices.IndexFunc(m.Properties(), func(p Property) bool { return p.Name == name })
}
