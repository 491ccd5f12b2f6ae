package tracefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// Trace is a run of a model in words, to be kept in a file.
type Trace struct {
	// Version is the format version; it comes first so that it identifies the file.
	Version    int               `json:"check"`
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

// Version is the version that Write writes. Since version 2, steps are worded as in
// all other runs.
const Version = 2

// traceBegins is how a file written by Write begins, ignoring white space.
const traceBegins = `{"check":`

// HasHeader reports whether a file begins like the output of Write, possibly reformatted by a
// JSON tool.
func HasHeader(beginning string) bool {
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

// Read reads a trace. The error gives the line and column of the problem, if known.
func Read(r io.Reader) (*Trace, error) {
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	var t Trace
	err = decoder.Decode(&t)
	if err != nil && t.Version <= Version { // a later version may well have other fields
		return nil, fmt.Errorf("%sthe trace of a check is damaged: %w", whereIn(data, err), err)
	}
	if t.Version != Version {
		return nil, fmt.Errorf("the trace of a check has version %d, this program reads %d", t.Version, Version)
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

// New returns a run of a model as a Trace.
func New(name string, m explore.Model, values modeldef.Values, mutant, property string, path *explore.Path) *Trace {
	t := &Trace{
		Version: Version, Model: name, Parameters: values, Mutant: mutant, Property: property,
		Steps: []string{}, Loop: path.Loop,
	}
	for _, label := range path.Steps {
		t.Steps = append(t.Steps, m.DescribeStep(label).String())
	}
	return t
}

// Replay replays the run of a trace. The error names the first step that is not possible.
func Replay(m explore.Model, t *Trace) (*explore.Path, error) {
	s := explore.NewStepper(m)
	path := &explore.Path{States: s.Initial()[:1]}
	for i, words := range t.Steps {
		states, labels := s.Successors(path.States[i])
		at := slices.IndexFunc(labels, func(l explore.Label) bool { return m.DescribeStep(l).String() == words })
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
