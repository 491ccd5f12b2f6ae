package nodetrace

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Recording writes a real node's trace file: each event that the node handles, with its outputs. It
// covers one lifetime of the node's process. Only the goroutine that drives the node may use it.
type Recording struct {
	self     protocols.NodeID
	started  time.Time
	file     *os.File
	recorder *trace.Recorder
	// err is the first write error. Nothing is recorded after it.
	err error
}

// StartRecording opens or creates the named trace file, and begins a new section for a node that is
// starting now. config is the node's configuration; StartRecording fills in its start time and host
// name. mutant names a deliberately injected bug, or is "". An incomplete last line, which a killed
// process can leave in the file, is removed first.
func StartRecording(name string, codec *codec.Codec, config trace.Live, mutant string) (*Recording, error) {
	config.Started = time.Now()
	config.Host, _ = os.Hostname() // Nodes without a host name count as running on one machine.
	header, err := config.Header(mutant, "")
	if err != nil {
		return nil, err
	}
	file, err := openAfterLastLine(name)
	if err != nil {
		return nil, err
	}
	recorder, err := trace.NewRecorder(file, codec, header)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Recording{self: config.Self, started: config.Started, file: file, recorder: recorder}, nil
}

// Observe appends a step to the trace: the event that the node handled, and its outputs (effects).
// Call it before executing those outputs: once it returns, the step is in the file even if the
// process is killed. arrivedAt is the wall-clock time by which the event had arrived, and nodeClock
// is the node's clock at or just after that time. Close reports any write error.
func (r *Recording) Observe(arrivedAt time.Time, nodeClock time.Duration, event protocols.Event, effects protocols.Effects) {
	if r.err == nil {
		r.err = r.recorder.Record(&sim.Step{
			Time: arrivedAt.Sub(r.started), Node: r.self, Clock: nodeClock, Event: event, Effects: effects, Done: true,
		})
	}
}

// Close writes the marker that shows that the node stopped cleanly, and closes the trace file. It
// returns the first write error, if there was one.
func (r *Recording) Close() error {
	if r.err == nil {
		r.err = r.recorder.Close()
	}
	return errors.Join(r.err, r.file.Close())
}

// openAfterLastLine opens or creates a file, truncates it after its last complete line, and seeks
// to the end.
func openAfterLastLine(name string) (*os.File, error) {
	file, err := privatefile.Open(name, os.O_RDWR|os.O_CREATE) // A trace holds all that clients send.
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		file.Chmod(0o600) // Earlier builds let all users read. This fails if another user owns the file.
	}
	end, err := endOfLastLine(file)
	if err == nil {
		err = privatefile.Unshare(file)
	}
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

// endOfLastLine returns the offset just after the last newline in a file, or 0 if there is none.
func endOfLastLine(file *os.File) (int64, error) {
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
