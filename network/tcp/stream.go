package tcp

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// stream is a connection with a peer on which both have agreed: a goroutine reads,
// another one writes.
type stream struct {
	peer *peer
	conn net.Conn
	// life is the life of the peer's process, began is when the connection was agreed upon,
	// heard how long after that the last frame came.
	life  uint64
	began time.Time
	heard atomic.Int64
	// dialed: this node dialed, and so has to confirm.
	dialed bool
	// said and learnt are how many writes this node's disk and the peer's hold durably, as
	// each last told the other.
	said, learnt uint64

	wake chan struct{}
	done chan struct{} // closed when the peer knows
	// ctx ends with the first failure, which is its cause.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

func newStream(p *peer, conn net.Conn, life uint64, dialed bool) *stream {
	s := &stream{peer: p, conn: conn, life: life, began: time.Now(), dialed: dialed, wake: make(chan struct{}, 1), done: make(chan struct{})}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	return s
}

// isAlive reports whether the peer still sends signs of life: an idle peer sends one at
// least every other KeepAlive.
func (s *stream) isAlive() bool {
	quiet := time.Since(s.began) - time.Duration(s.heard.Load())
	return quiet < 3*s.peer.driver.config.Limits.KeepAlive
}

// fail ends the stream, if nothing has yet.
func (s *stream) fail(why error) {
	s.cancel(why)
	s.conn.Close()
}

// run reads until the stream ends, and then notifies the peer, after the messages read.
func (s *stream) run() {
	var writer sync.WaitGroup
	writer.Go(func() { s.fail(s.write()) })
	s.fail(s.read())
	writer.Wait()
	s.peer.broken(s, context.Cause(s.ctx))
}

// write sends what waits for the peer, and a sign of life when nothing does.
func (s *stream) write() error {
	limits := s.peer.driver.config.Limits
	idle := time.NewTicker(limits.KeepAlive)
	defer idle.Stop()
	conn := progressConn{conn: s.conn, timeout: limits.Silence}
	var frames [][]byte
	if s.dialed {
		if err := writeHandshake(conn, nil); err != nil { // the confirmation
			return err
		}
	}
	for wrote := true; ; {
		for i := range frames {
			frames[i] = s.count(frames[i])
			network.SealFrame(frames[i])
			if _, err := conn.Write(frames[i]); err != nil {
				return err
			}
			wrote = true
		}
		select {
		case <-s.ctx.Done():
			return nil
		case <-s.wake:
			frames = s.next(frames)
		case <-idle.C:
			if frames = s.next(frames); len(frames) == 0 && !wrote {
				frames = append(frames, make([]byte, network.FrameHeader))
			}
			wrote = false
		}
	}
}

// count adds to a frame how many writes the disk holds, if the peer does not know yet. The
// frame's content may depend on them.
func (s *stream) count(frame []byte) []byte {
	forced := s.peer.driver.forced()
	if forced == notCounted || forced == s.said {
		return frame
	}
	s.said = forced
	return binary.BigEndian.AppendUint64(append(frame, 0, 0, 0, 0), forced)
}

// next returns the frames queued for the peer, and recycles the ones it returned before.
func (s *stream) next(used [][]byte) [][]byte {
	s.peer.mu.Lock()
	defer s.peer.mu.Unlock()
	for _, frame := range used {
		s.peer.stats.BytesOut += uint64(len(frame))
	}
	s.peer.out.recycle(used)
	return s.peer.out.take(used)
}

// read brings what the peer sends to the mailbox.
func (s *stream) read() error {
	config := &s.peer.driver.config
	limits := config.Limits
	reader := bufio.NewReaderSize(progressConn{conn: s.conn, timeout: limits.Silence}, frameFull)
	var buffer []byte
	var messages []protocols.Message
	for {
		s.heard.Store(int64(time.Since(s.began)))
		frame, err := network.ReadFrame(reader, buffer, uint32(limits.Frame+forcedBytes))
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("the peer is silent: %w", err)
		} else if err != nil {
			return err
		}
		if messages, err = s.decode(frame, messages[:0]); err != nil {
			return err
		}
		if len(messages) > 0 && !s.peer.driver.mailbox.deliver(s.peer.id, messages, len(frame)) {
			return errStopping
		}
		s.peer.arrived(len(messages), network.FrameHeader+len(frame), s.learnt)
		clear(messages)
		buffer = frame
		if cap(buffer) > 4*frameFull { // a large one is rare
			buffer = nil
		}
	}
}

// decode takes the messages out of a frame.
func (s *stream) decode(frame []byte, messages []protocols.Message) ([]protocols.Message, error) {
	for len(frame) > 0 {
		if len(frame) < lengthBytes {
			return nil, fmt.Errorf("the peer's frame ends within a length")
		}
		length := int(binary.BigEndian.Uint32(frame))
		frame = frame[lengthBytes:]
		if length == 0 && len(frame) == 8 {
			s.learnt = binary.BigEndian.Uint64(frame)
			return messages, nil
		}
		if length > len(frame) {
			return nil, fmt.Errorf("the peer's frame ends within a message of %d bytes", length)
		}
		message, err := s.peer.driver.config.Codec.DecodeCompatible(frame[:length])
		frame = frame[length:]
		if err == nil {
			messages = append(messages, message)
		} else if err = s.undecoded(err); err != nil {
			return nil, err
		}
	}
	return messages, nil
}

// undecoded deals with a message that cannot be decoded. It returns why the stream has to
// end, or nil if the message is a new one of a newer version, and dropped.
func (s *stream) undecoded(why error) error {
	d, from := s.peer.driver, s.peer.id
	unknown, ok := errors.AsType[*codec.UnknownTypeError](why)
	switch {
	case !ok:
		return fmt.Errorf("the peer sent no message of this format: %w", why)
	case !unknown.Inside:
		d.dropped(from, unknown.Tag)
		return nil
	}
	// Without that part, a command perhaps, this node would come to another state.
	why = fmt.Errorf("node %d sent a message with a part that this version of quorumlab does not know: %w\n"+
		"  hint: node %d runs a newer version: run that here, too", from, why, from)
	d.fail(why)
	return why
}
