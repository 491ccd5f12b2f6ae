package trace

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/cespare/xxhash/v2"

	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// Version is the version of the trace format.
const Version = 2

// Header is the first line of a run's record in a trace file. It holds everything that is needed to
// repeat the run.
type Header struct {
	// Trace is the version of the trace format.
	Trace int `json:"trace"`
	// Scenario is the name of the scenario.
	Scenario string `json:"scenario"`
	// Run is the name of the run within the scenario.
	Run string `json:"run"`
	// Seed is the seed of the run.
	Seed uint64 `json:"seed"`
	// Mutant is the name of the bug that was planted for mutation testing, or "".
	Mutant string `json:"mutant,omitempty"`
	// Refine is true if the run is also checked for refinement of its protocol's specification.
	// That changes no step, so it is not part of the trace's hash.
	Refine bool `json:"refine,omitempty"`
	// Interventions holds what the user did during the run in the interactive debugger, in order.
	Interventions []Intervention `json:"interventions,omitempty"`
	// Nodes holds the names of the nodes. Node i is at index i-1.
	Nodes []string `json:"nodes"`
	// Clients holds the names of the clients. Client i is at index i-1.
	Clients []string `json:"clients"`
	// Document is the scenario of a simulated run, or the configuration of a real node, as JSON.
	// This package does not interpret a scenario.
	Document json.RawMessage `json:"document"`
	// Code is the version of the program. It is not part of the hash.
	Code string `json:"code,omitempty"`
}

// initialHash returns the hash of a trace's header. It is the starting value of the rolling hash,
// which each later line of the trace extends.
func (h Header) initialHash() (uint64, error) {
	h.Code, h.Refine = "", false
	line, err := json.Marshal(h)
	if err != nil {
		return 0, fmt.Errorf("trace: header: %w", err)
	}
	return xxhash.Sum64(line), nil
}

// End is the last line of a run's record in a trace file. It holds the number of steps and the
// final hash.
type End struct {
	// Steps is the number of steps in the run.
	Steps uint64 `json:"steps"`
	// Time is the time of the last step.
	Time time.Duration `json:"time"`
	// Hash is the rolling hash after the last step.
	Hash string `json:"hash"`
}

// Recorder observes a simulation and writes its steps to a trace file, one JSON line each. After an
// error of the writer it writes nothing more, and Close returns the error.
type Recorder struct {
	codec *codec.Codec
	w     io.Writer
	// buf is reused to build each line.
	buf []byte
	// raw is reused for the binary encoding of a real node's events.
	raw   []byte
	hash  uint64
	steps uint64
	time  time.Duration
	err   error
}

// NewRecorder writes header to w and returns a Recorder for the steps of the run. If w is nil, the
// Recorder writes nothing and only computes the trace's hash.
func NewRecorder(w io.Writer, codec *codec.Codec, header Header) (*Recorder, error) {
	header.Trace = Version
	line, err := json.Marshal(header)
	if err != nil {
		return nil, fmt.Errorf("trace: header: %w", err)
	}
	r := &Recorder{codec: codec, w: w}
	if r.hash, err = header.initialHash(); err != nil {
		return nil, err
	}
	r.write(append(line, '\n'))
	return r, r.err
}

// Observe writes a step of the simulation to the trace, and updates the rolling hash.
func (r *Recorder) Observe(_ *sim.World, step *sim.Step) { r.observe(step, nil) }

// observe writes the trace line of one step (an event and a node's response), and adds it to the
// trace's rolling hash. encodedEvent is the binary encoding of the event for a real server's node,
// and nil in a simulation.
func (r *Recorder) observe(step *sim.Step, encodedEvent []byte) {
	r.buf = binary.LittleEndian.AppendUint64(r.buf[:0], r.hash)
	r.buf = appendStep(r.buf, r.codec, step)
	if encodedEvent != nil {
		r.buf = append(r.buf, `,"bytes":"`...)
		r.buf = base64.StdEncoding.AppendEncode(r.buf, encodedEvent)
		r.buf = append(r.buf, '"')
	}
	r.hash = xxhash.Sum64(r.buf)
	r.steps, r.time = step.Number, step.Time
	if r.w == nil {
		return
	}
	r.buf = append(r.buf, `,"hash":"`...)
	r.buf = appendHash(r.buf, r.hash)
	r.buf = append(r.buf, '"', '}', '\n')
	r.write(r.buf[hashBytes:])
}

// Verdict writes a checker's verdict on the run to the trace, after the steps. The value must be
// encodable as a JSON object, whose fields "property" and "subject" identify the check.
func (r *Recorder) Verdict(v any) { r.writeJSON(map[string]any{"verdict": v}) }

// Close writes the last line of the run's trace, with the number of steps and the final hash. It
// returns the first error of the underlying writer.
func (r *Recorder) Close() error {
	r.writeJSON(map[string]any{"end": End{Steps: r.steps, Time: r.time, Hash: r.Hash()}})
	return r.err
}

// writeJSON writes content to the trace as one line of JSON. It panics if content cannot be
// encoded.
func (r *Recorder) writeJSON(content any) {
	line, err := json.Marshal(content)
	if err != nil {
		panic(err) // Verdicts and End are always encodable.
	}
	r.write(append(line, '\n'))
}

// Hash returns the running hash of everything recorded so far, in the form in which it is written
// to the trace file.
func (r *Recorder) Hash() string { return string(appendHash(nil, r.hash)) }

// write writes one line to the trace and records any error. It does nothing if there is no writer
// or an earlier write has failed.
func (r *Recorder) write(line []byte) {
	if r.w == nil || r.err != nil {
		return
	}
	if _, err := r.w.Write(line); err != nil {
		r.err = fmt.Errorf("trace: %w", err)
	}
}

// hashBytes is the length in bytes of a trace's rolling hash. The hash of each line is computed
// over the previous hash followed by the line's content.
const hashBytes = 8

// appendHash appends a hash as 16 hexadecimal digits.
func appendHash(b []byte, hash uint64) []byte {
	return hex.AppendEncode(b, binary.BigEndian.AppendUint64(make([]byte, 0, hashBytes), hash))
}

// Extension is the suffix of the names of trace files, which record the events of a run.
const Extension = ".trace.jsonl"
