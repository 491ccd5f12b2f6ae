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
	"quorumlab/network/internal/bufferpool"
	"quorumlab/network/internal/socketio"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

// stream is an established connection with a peer. One goroutine reads from it. The event loop writes
// small frames itself, if that needs no waiting, and another goroutine writes everything else.
type stream struct {
	peer *peer
	conn net.Conn
	// peerProcessID is the random number that identifies the peer's process, as sent in its
	// handshake.
	peerProcessID uint64
	// peerTypes is the peer's Config.Types.
	peerTypes longText
	// peerIdentity holds the result of the method identity.
	peerIdentity atomic.Uint64
	// startTime is when the handshake was completed.
	startTime time.Time
	// lastBytesAge is the time from startTime to the arrival of the last bytes, in nanoseconds.
	lastBytesAge atomic.Int64
	// dialed is true if this node opened the connection, and so must end the handshake by sending
	// an empty frame.
	dialed bool

	// The peer's mutex guards the next three fields.

	// isWriting is true while the writing goroutine uses the socket.
	isWriting bool
	// unwritten is the rest of a frame of which the event loop could write only a part.
	unwritten []byte
	// hasWritten is true if a frame was written in the current keep-alive interval.
	hasWritten bool

	// wake holds a token when there may be queued frames to write to the peer.
	wake chan struct{}
	// done is closed when the connection has ended and the driver's state of the peer reflects
	// that.
	done chan struct{}
	// ctx ends with the stream's first error, which is its cause.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// newStream wraps an established connection with the peer p. peerProcessID identifies the peer's
// current process. dialed is true if this node opened the connection. Nothing is read or written
// until stream.run is called.
func newStream(p *peer, conn net.Conn, peerProcessID uint64, dialed bool) *stream {
	s := &stream{
		peer: p, conn: conn, peerProcessID: peerProcessID, startTime: time.Now(), dialed: dialed,
		isWriting: true, hasWritten: true, wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	return s
}

// isAlive reports whether the peer has sent bytes recently. An idle peer sends a frame at least every
// two keep-alive intervals.
func (s *stream) isAlive() bool {
	quiet := time.Since(s.startTime) - time.Duration(s.lastBytesAge.Load())
	return quiet < 3*s.peer.driver.config.Limits.KeepAlive
}

// fail closes the connection. The first error that is passed to it becomes the reason for the
// stream's end.
func (s *stream) fail(reason error) {
	s.cancel(reason)
	s.conn.Close()
}

// run reads and writes until the connection ends, and then marks the peer as disconnected.
func (s *stream) run() {
	var writer sync.WaitGroup
	writer.Go(func() { s.fail(s.writeLoop()) })
	s.fail(s.readLoop())
	writer.Wait()
	s.peer.onStreamEnded(s, context.Cause(s.ctx))
}

// tryWrite writes the queued messages itself if they form one small frame and the socket takes it at once,
// which saves waking the writing goroutine. It reports whether nothing is left for that goroutine. The
// caller holds the peer's mutex.
func (s *stream) tryWrite() bool {
	out := &s.peer.out
	if len(out.frames) == 0 {
		return true
	}
	conn, ok := s.conn.(socketio.TryWriter)
	if !ok || s.isWriting || len(s.unwritten) > 0 || len(out.frames) > 1 || len(out.frames[0]) > fullFrameBytes {
		return false
	}
	frames := out.take(out.frames)
	network.SealFrame(frames[0])
	s.unwritten = append(s.unwritten, frames[0][conn.TryWrite(frames[0]):]...)
	s.recordWritten(frames)
	return len(s.unwritten) == 0
}

// recordWritten counts the given frames as sent, and reuses their memory. The caller holds the peer's mutex.
func (s *stream) recordWritten(frames [][]byte) {
	for _, frame := range frames {
		s.peer.stats.BytesOut += uint64(len(frame))
		s.hasWritten = true
	}
	s.peer.out.recycle(frames)
}

// writeLoop writes the queued frames until the stream ends. While nothing is queued it writes an
// empty frame as a keep-alive. A write has no deadline: the kernel takes further bytes only when much of its buffer is
// free, which is late on a thin link. A dead peer is silent, and one that does not read fills its bounded queue.
func (s *stream) writeLoop() error {
	limits := s.peer.driver.config.Limits
	idle := time.NewTicker(limits.KeepAlive)
	defer idle.Stop()
	conn := s.conn
	if err := conn.SetWriteDeadline(time.Time{}); err != nil { // The handshake has set one.
		return err
	}
	if s.dialed {
		if err := writeHandshake(conn, nil); err != nil { // This confirms the handshake.
			return err
		}
	}
	var unwritten []byte
	var frames [][]byte
	for {
		s.endWriting(frames)
		select {
		case <-s.ctx.Done():
			return nil
		case <-s.wake:
			unwritten, frames = s.beginWriting(frames, false)
		case <-idle.C:
			unwritten, frames = s.beginWriting(frames, true)
		}
		if len(unwritten) > 0 {
			if _, err := conn.Write(unwritten); err != nil {
				return err
			}
		}
		for _, frame := range frames {
			network.SealFrame(frame)
			if _, err := conn.Write(frame); err != nil {
				return err
			}
		}
	}
}

// beginWriting reserves the socket for the writing goroutine. It removes and returns the rest of a frame
// that the event loop could not finish, and the queued frames, for which it reuses the slice previous. If
// a keep-alive interval has ended without any frame, it returns an empty one.
func (s *stream) beginWriting(previous [][]byte, intervalEnded bool) (unwritten []byte, frames [][]byte) {
	s.peer.mu.Lock()
	defer s.peer.mu.Unlock()
	unwritten, frames = s.unwritten, s.peer.out.take(previous)
	s.unwritten, s.isWriting = nil, true
	if intervalEnded {
		if len(frames) == 0 && !s.hasWritten {
			frames = append(frames, make([]byte, network.FrameHeader))
		}
		s.hasWritten = false
	}
	return unwritten, frames
}

// endWriting records that the writing goroutine has written the given frames, and releases the socket.
func (s *stream) endWriting(frames [][]byte) {
	s.peer.mu.Lock()
	defer s.peer.mu.Unlock()
	s.recordWritten(frames)
	s.isWriting = false
}

// readLoop queues the peer's messages for the event loop until the connection ends, and returns the
// reason why it ended.
func (s *stream) readLoop() error {
	config := &s.peer.driver.config
	peerCodec, err := config.codecFor(s.peer.id, s.peerTypes)
	if err != nil {
		return err
	}
	limits := config.Limits
	source := &progressReader{stream: s, heardAt: s.startTime}
	reader := bufio.NewReaderSize(source, fullFrameBytes)
	var buffers bufferpool.Pool
	var messages []protocols.Message
	for {
		frame, err := readFrame(reader, &buffers, limits.MaxFrameBytes, func() { source.isInFrame = true })
		source.isInFrame = false
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("the peer is silent: %w", err)
		} else if err != nil {
			return err
		}
		var size int
		if messages, size, err = s.decodeFrame(peerCodec, frame, messages[:0]); err != nil {
			return err
		}
		if len(messages) > 0 && !s.peer.driver.mailbox.deliver(s.ctx, s.peer.id, messages, size) {
			return errStopping
		}
		if len(messages) > 0 {
			source.heardAt = time.Now()
		}
		s.peer.onFrameReceived(len(messages), network.FrameHeader+len(frame))
		clear(messages)
		buffers.Put(frame)
	}
}

// readFrame returns the payload of the next frame, in a buffer from the pool. It takes the buffer
// only when the frame has begun to arrive, so that a connection holds none while it waits. It then calls onBegin.
func readFrame(reader *bufio.Reader, buffers *bufferpool.Pool, maxBytes int, onBegin func()) ([]byte, error) {
	if _, err := reader.Peek(1); err != nil {
		return nil, err
	}
	onBegin()
	return network.ReadFrame(reader, buffers.Get(), uint32(maxBytes))
}

// decodeFrame decodes the payload of a frame, and returns messages with the decoded messages
// appended, and the memory that those take. It skips messages whose type only a newer version knows.
func (s *stream) decodeFrame(peerCodec *codec.Codec, frame []byte, messages []protocols.Message) ([]protocols.Message, int, error) {
	total := 0
	for len(frame) > 0 {
		if len(frame) < lengthBytes {
			return nil, 0, fmt.Errorf("the peer's frame ends within a length")
		}
		length := int(binary.BigEndian.Uint32(frame))
		frame = frame[lengthBytes:]
		if length > len(frame) {
			return nil, 0, fmt.Errorf("the peer's frame ends within a message of %d bytes", length)
		}
		message, size, err := peerCodec.DecodeWithSize(frame[:length])
		frame = frame[length:]
		if hello, ok := message.(bootstrap.Hello); ok {
			s.peerIdentity.Store(uint64(hello.Identity()))
		}
		if err == nil {
			messages = append(messages, message)
			total += lengthBytes + size
		} else if err = s.onDecodeError(err); err != nil {
			return nil, 0, err
		}
	}
	return messages, total, nil
}

// onDecodeError handles a peer's message that could not be decoded for the given reason. If only a
// newer version knows the message's type, the message is skipped and the result is nil. Otherwise
// the result is the error that ends the connection. If a known message contains a value of an
// unknown type or a guarded field, the whole node stops too: the value may be a command, and skipping it would make
// this replica diverge.
func (s *stream) onDecodeError(reason error) error {
	d, from := s.peer.driver, s.peer.id
	unknown, ok := errors.AsType[*codec.UnknownTypeError](reason)
	lost, isLost := errors.AsType[*codec.LostFieldError](reason)
	switch {
	case isLost:
		reason = lost
	case !ok:
		return fmt.Errorf("the peer sent bytes that are not a message: %w", reason)
	case !unknown.Inside:
		d.logUnknownMessage(from, unknown.Tag)
		return nil
	}
	// The unknown part may be a command, without which this node's state would diverge.
	reason = fmt.Errorf("node %d sent a message with a part that this version of the program does not know: %w\n"+
		"  hint: node %d runs a newer version: run that here, too", from, reason, from)
	d.fail(reason)
	return reason
}
