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

// Version is the version of the format.
const Version = 1

// Header is the first line of a section: all that is needed to run it again.
type Header struct {
	Trace    int    `json:"trace"` // Version
	Scenario string `json:"scenario"`
	Run      string `json:"run"`
	Seed     uint64 `json:"seed"`
	Mutant   string `json:"mutant,omitempty"`
	// Refine: the run is also checked against its protocol's specification. That changes no
	// step, and is not part of the hash.
	Refine bool `json:"refine,omitempty"`
	// Interventions are the manual actions in the run, in order.
	Interventions []Intervention `json:"interventions,omitempty"`
	// Nodes and Clients are names: number i+1 has the i'th.
	Nodes   []string `json:"nodes"`
	Clients []string `json:"clients"`
	// Document is the compiled scenario. Its form is up to the code that runs scenarios.
	Document json.RawMessage `json:"document"`
	// Code is the version of the program. It does not enter the hash.
	Code string `json:"code,omitempty"`
}

// identity returns the hash before the first step: it covers everything the header says
// about the run.
func (h Header) identity() (uint64, error) {
	h.Code, h.Refine = "", false
	line, err := json.Marshal(h)
	if err != nil {
		return 0, fmt.Errorf("trace: header: %w", err)
	}
	return xxhash.Sum64(line), nil
}

// End is the last line of a section.
type End struct {
	Steps uint64        `json:"steps"`
	Time  time.Duration `json:"time"`
	Hash  string        `json:"hash"`
}

// Recorder is an observer that writes a section. An error of the writer stops
// it from writing more; Close returns it.
type Recorder struct {
	codec *codec.Codec
	w     io.Writer
	buf   []byte
	raw   []byte
	hash  uint64
	steps uint64
	time  time.Duration
	err   error
}

// NewRecorder writes the header and returns a recorder for the steps. With a
// nil writer it only computes the hash.
func NewRecorder(w io.Writer, codec *codec.Codec, header Header) (*Recorder, error) {
	header.Trace = Version
	line, err := json.Marshal(header)
	if err != nil {
		return nil, fmt.Errorf("trace: header: %w", err)
	}
	r := &Recorder{codec: codec, w: w}
	if r.hash, err = header.identity(); err != nil {
		return nil, err
	}
	r.write(append(line, '\n'))
	return r, r.err
}

// Observe writes a step.
func (r *Recorder) Observe(_ *sim.World, step *sim.Step) { r.observe(step, nil) }

func (r *Recorder) observe(step *sim.Step, event []byte) {
	r.buf = binary.LittleEndian.AppendUint64(r.buf[:0], r.hash)
	r.buf = appendStep(r.buf, r.codec, step)
	if event != nil {
		r.buf = append(r.buf, `,"bytes":"`...)
		r.buf = base64.StdEncoding.AppendEncode(r.buf, event)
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

// Verdict writes a verdict after the steps it is about. Its form, a struct of plain data,
// is up to the code that judges runs.
func (r *Recorder) Verdict(v any) { r.writeJSON(map[string]any{"verdict": v}) }

// Close writes the end of the section, and returns the first error there was.
func (r *Recorder) Close() error {
	r.writeJSON(map[string]any{"end": End{Steps: r.steps, Time: r.time, Hash: r.Hash()}})
	return r.err
}

func (r *Recorder) writeJSON(content any) {
	line, err := json.Marshal(content)
	if err != nil {
		panic(err) // plain data always marshals
	}
	r.write(append(line, '\n'))
}

// Hash returns the rolling hash so far, as it appears in the trace.
func (r *Recorder) Hash() string { return string(appendHash(nil, r.hash)) }

func (r *Recorder) write(line []byte) {
	if r.w == nil || r.err != nil {
		return
	}
	if _, err := r.w.Write(line); err != nil {
		r.err = fmt.Errorf("trace: %w", err)
	}
}

// hashBytes is how many bytes of the previous hash are prepended to a record to compute its
// own hash.
const hashBytes = 8

// appendHash appends a hash as 16 hexadecimal digits.
func appendHash(b []byte, hash uint64) []byte {
	return hex.AppendEncode(b, binary.BigEndian.AppendUint64(make([]byte, 0, hashBytes), hash))
}
