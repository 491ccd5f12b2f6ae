package recorded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Recording writes down one life of a real node. It belongs to the goroutine that
// drives the node.
type Recording struct {
	self     protocols.NodeID
	started  time.Time
	file     *os.File
	recorder *trace.Recorder
	err      error
}

// StartRecording appends a section for a life that begins now to a file, which need not exist. A
// partial last line left by a kill is cut off. Live's Started and Host are filled in.
func StartRecording(name string, codec *codec.Codec, l trace.Live, mutant string) (*Recording, error) {
	l.Started = time.Now()
	l.Host, _ = os.Hostname() // without a name it is taken for the others' machine
	header, err := l.Header(mutant, "")
	if err != nil {
		return nil, err
	}
	file, err := openWhole(name)
	if err != nil {
		return nil, err
	}
	recorder, err := trace.NewRecorder(file, codec, header)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Recording{self: l.Self, started: l.Started, file: file, recorder: recorder}, nil
}

// Observe writes a step: once it returns, the step is in the file even if the process is
// killed. So call it before carrying out any of the effects. The node's clock read clock at
// the instant at, or right after it; everything the step handles had arrived by then.
func (r *Recording) Observe(at time.Time, clock time.Duration, event protocols.Event, effects protocols.Effects) {
	if r.err == nil {
		r.err = r.recorder.Record(&sim.Step{
			Time: at.Sub(r.started), Node: r.self, Clock: clock, Event: event, Effects: effects, Done: true,
		})
	}
}

// Close ends the life; nothing more is observed. It returns the first write error.
func (r *Recording) Close() error {
	if r.err == nil {
		r.err = r.recorder.Close()
	}
	return errors.Join(r.err, r.file.Close())
}

// openWhole opens a file, positioned after its last complete line.
func openWhole(name string) (*os.File, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return nil, err
	}
	end, err := wholeLines(file)
	if err == nil {
		err = file.Truncate(end)
	}
	if err == nil {
		_, err = file.Seek(end, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), file.Close())
	}
	return file, nil
}

// wholeLines returns where the last whole line of a file ends.
func wholeLines(file *os.File) (int64, error) {
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	part := make([]byte, 1<<16)
	for end > 0 {
		from := max(0, end-int64(len(part)))
		n, err := file.ReadAt(part[:end-from], from)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if at := bytes.LastIndexByte(part[:n], '\n'); at >= 0 {
			return from + int64(at) + 1, nil
		}
		end = from
	}
	return 0, nil
}
