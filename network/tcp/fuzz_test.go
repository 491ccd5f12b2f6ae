package tcp

import (
	"bytes"
	"log/slog"
	"reflect"
	"testing"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// FuzzHandshake checks that any bytes are either rejected or parsed into a frame that encodes to
// the same bytes, and that no more than one handshake frame is read.
func FuzzHandshake(f *testing.F) {
	f.Add(network.AppendFrame(nil, hello{1, 99, 1, 2, "test", "zab", 7, false, 9, "", secret{1}, false}.encode()))
	f.Add(network.AppendFrame(nil, welcome{1, 7, ""}.encode()))
	f.Add(network.AppendFrame(nil, (&refusal{refuseCluster, "another one", 9}).encode()))
	f.Add(network.AppendFrame(nil, append(hello{1, 99, 7, 8, "", "", 0, true, 0, "", secret{}, false}.encode(), "more"...)))
	f.Add(network.AppendFrame(nil, probeReply{true, []protocols.NodeID{1, 3}, 9, []protocols.NodeID{2}, map[protocols.NodeID]string{4: "d:1"}}.encode()))
	f.Add(network.AppendFrame(nil, callbackReply{[]secretHash{{1}}}.encode()))
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"))
	f.Fuzz(func(t *testing.T, said []byte) {
		reader := bytes.NewReader(said)
		parsed, err := readHandshake(reader, false)
		read := len(said) - reader.Len()
		if read > network.FrameHeader+maxHandshakeBytes {
			t.Fatalf("%d bytes were read", read)
		}
		if err != nil {
			if parsed != nil {
				t.Fatalf("%v, and yet %+v", err, parsed)
			}
			return
		}
		var encoded []byte
		switch p := parsed.(type) {
		case hello:
			if p.sharesVersion() { // Otherwise it may be incomplete.
				encoded = p.encode()
			}
		case callbackReply:
			encoded = p.encode()
		case welcome:
			encoded = p.encode()
		case *refusal:
			encoded = p.encode()
		case probeReply:
			encoded = p.encode()
		}
		if payload := said[network.FrameHeader:read]; !bytes.HasPrefix(payload, encoded) {
			t.Fatalf("%+v encodes to %q, it was %q", parsed, encoded, payload)
		}
	})
}

// FuzzFrames checks that a frame is either rejected or decoded into messages that survive being
// encoded and decoded again.
func FuzzFrames(f *testing.F) {
	c, err := codec.NewCodec()
	if err != nil {
		f.Fatal(err)
	}
	d := &Driver{config: Config{Codec: c}, log: slog.New(slog.DiscardHandler), mailbox: newMailbox(0)}
	s := &stream{peer: &peer{driver: d}}
	out := outbox{maxFrameBytes: 1 << 10, maxQueuedBytes: 1 << 20}
	for _, message := range []protocols.Message{"a", 7, nil, []byte("bytes")} {
		if err := out.add(c, message); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(out.frames[0][network.FrameHeader:])
	f.Add([]byte{0, 0, 0, 9, 1})
	type novelty struct{}
	newer, err := codec.NewCodec(codec.ByGoName(novelty{}))
	if err != nil {
		f.Fatal(err)
	}
	for _, message := range []protocols.Message{novelty{}, protocols.Requested{Command: novelty{}}, protocols.Requested{Command: "a"}} {
		out := outbox{maxFrameBytes: 1 << 10, maxQueuedBytes: 1 << 20}
		if err := out.add(newer, message); err != nil {
			f.Fatal(err)
		}
		f.Add(out.frames[0][network.FrameHeader:])
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		d.unknownTypes = nil
		messages, _, err := s.decodeFrame(s.peer.driver.config.Codec, frame, nil)
		if len(d.mailbox.take(nil)) > 0 && err == nil {
			t.Fatalf("%q stops the node, and yet became %v", frame, messages)
		}
		if err != nil {
			return
		}
		again := outbox{maxFrameBytes: 1 << 20, maxQueuedBytes: 1 << 30}
		var payload []byte
		for _, message := range messages {
			if err := again.add(c, message); err != nil {
				t.Fatal(err)
			}
		}
		for _, part := range again.frames {
			payload = append(payload, part[network.FrameHeader:]...)
		}
		// A message of another version is decoded as this version would have written it.
		if same, _, err := s.decodeFrame(s.peer.driver.config.Codec, payload, nil); err != nil || !reflect.DeepEqual(same, messages) {
			t.Fatalf("%q became %v, and that %v, %v", frame, messages, same, err)
		}
	})
}

// An outbox yields exactly the messages that it accepted, in frames within the size limit.
func TestOutbox(t *testing.T) {
	codec, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	s := &stream{peer: &peer{driver: &Driver{config: Config{Codec: codec}}}}
	const frameLeast = 1 << 10
	o := outbox{maxFrameBytes: frameLeast}
	var used [][]byte
	for round := range 20 {
		var want, got []protocols.Message
		for i := range 50 {
			message := string(bytes.Repeat([]byte{'x'}, (i*37+round)%1500))
			if o.maxQueuedBytes = 1 << 20; i%5 == 0 {
				if o.maxQueuedBytes = o.bytes; o.add(codec, message) == nil {
					t.Fatal("a full queue takes a message")
				}
				continue
			}
			if err := o.add(codec, message); (err != nil) != (len(message)+3+lengthBytes > frameLeast) && len(message) > 255 {
				t.Fatalf("%d bytes: %v", len(message), err)
			} else if err != nil {
				continue
			}
			want = append(want, message)
		}
		bytesWaiting, count := o.bytes, o.messages
		used = o.take(used)
		for _, frame := range used {
			if len(frame)-network.FrameHeader > frameLeast {
				t.Fatalf("a frame of %d bytes", len(frame))
			}
			bytesWaiting -= len(frame) - network.FrameHeader
			messages, _, err := s.decodeFrame(s.peer.driver.config.Codec, frame[network.FrameHeader:], nil)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, messages...)
		}
		if bytesWaiting != 0 || count != len(want) || len(got) != len(want) {
			t.Fatalf("%d bytes too many were counted, %d messages of %d and %d", bytesWaiting, count, len(got), len(want))
		}
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("message %d is %v, want %v", i, got[i], want[i])
			}
		}
		o.recycle(used)
	}
}

// BenchmarkDecodeFrame measures the decoding of a frame with 100 messages.
func BenchmarkDecodeFrame(b *testing.B) {
	codec, err := codec.NewCodec()
	if err != nil {
		b.Fatal(err)
	}
	s := &stream{peer: &peer{driver: &Driver{config: Config{Codec: codec}}}}
	out := outbox{maxFrameBytes: 1 << 20, maxQueuedBytes: 1 << 30}
	for request := range uint64(100) {
		if err := out.add(codec, protocols.Requested{Client: 7, Request: request, Command: "a command"}); err != nil {
			b.Fatal(err)
		}
	}
	var messages []protocols.Message
	b.ReportAllocs()
	for b.Loop() {
		if messages, _, err = s.decodeFrame(s.peer.driver.config.Codec, out.frames[0][network.FrameHeader:], messages[:0]); err != nil || len(messages) != 100 {
			b.Fatal(len(messages), err)
		}
	}
}
