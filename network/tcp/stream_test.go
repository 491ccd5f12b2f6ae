package tcp

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"math"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"

	"quorumlab/network"
	"quorumlab/network/internal/bufferpool"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// largeMessageBytes is the size of a full batch of ZooKeeper's writes.
const largeMessageBytes = 1 << 20

// largeMessageTransfer returns a function that queues a large message, and reads it as a peer does.
func largeMessageTransfer(tb testing.TB) func() {
	codec, err := codec.NewCodec()
	if err != nil {
		tb.Fatal(err)
	}
	s := &stream{peer: &peer{driver: &Driver{config: Config{Codec: codec}}}}
	out := &outbox{maxFrameBytes: 2 * largeMessageBytes, maxQueuedBytes: 2 * largeMessageBytes}
	var message protocols.Message = protocols.Requested{Command: strings.Repeat("x", largeMessageBytes)}
	var wire bytes.Buffer
	var buffers bufferpool.Pool
	reader := bufio.NewReader(&wire)
	return func() {
		if err := out.add(codec, message); err != nil {
			tb.Fatal(err)
		}
		frames := out.take(nil)
		network.SealFrame(frames[0])
		wire.Write(frames[0])
		out.recycle(frames)
		frame, err := readFrame(reader, &buffers, out.maxFrameBytes, func() {})
		if err != nil {
			tb.Fatal(err)
		}
		if _, _, err := s.decodeFrame(s.peer.driver.config.Codec, frame, nil); err != nil {
			tb.Fatal(err)
		}
		buffers.Put(frame)
	}
}

// Only the decoded message needs new memory. The best run counts, because a pool may drop buffers.
func TestLargeMessageIsAllocatedOnce(t *testing.T) {
	transfer, least := largeMessageTransfer(t), uint64(math.MaxUint64)
	for range 30 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		transfer()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	if least > largeMessageBytes*3/2 {
		t.Errorf("a message of %d bytes allocates %d", largeMessageBytes, least)
	}
}

// BenchmarkLargeMessage measures the encoding, framing and decoding of a large message.
func BenchmarkLargeMessage(b *testing.B) {
	transfer := largeMessageTransfer(b)
	b.ReportAllocs()
	for b.Loop() {
		transfer()
	}
}

// limitedSocket is a connection that takes only a given number of bytes at once.
type limitedSocket struct {
	net.Conn
	room int
	// taken holds those bytes, which precede what is then written to the pipe.
	taken bytes.Buffer
}

// TryWrite implements socketio.TryWriter.
func (s *limitedSocket) TryWrite(b []byte) int {
	n, _ := s.taken.Write(b[:min(len(b), s.room)])
	return n
}

// The event loop writes as much of a frame as the socket takes. The writing goroutine sends the rest,
// and no later frame overtakes that.
func TestEventLoopWritesWhatTheSocketTakes(t *testing.T) {
	for _, room := range []int{0, 5, network.FrameHeader + 2, 1000} {
		withFixture(t, func(f *fixture) {
			socket := &limitedSocket{room: room}
			f.config.Dial = func(ctx context.Context, address string) (_ net.Conn, err error) {
				socket.Conn, err = f.dial(ctx, address)
				return socket, err
			}
			f.start()
			f.send(1, "first")
			p := f.nextDial().accept()
			p.expectFrame("first")
			f.send(1, "a")
			f.send(1, "b")
			want := slices.Concat(network.AppendFrame(nil, f.encode("a")), network.AppendFrame(nil, f.encode("b")))
			expect(f, "the bytes that the event loop has written", socket.taken.Len(), min(room, len(want)))
			rest := make([]byte, len(want)-socket.taken.Len())
			io.ReadFull(p, rest)
			expect(f, "the stream", socket.taken.String()+string(rest), string(want))
		})
	}
}
