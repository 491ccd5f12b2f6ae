package tcp

import (
	"encoding/binary"
	"fmt"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// A frame's payload is a sequence of messages, each preceded by its length, 32 bits, most
// significant byte first. They may be followed by a length of 0 and, in 64 bits, how many
// writes the sender's disk holds durably. A frame without messages is a sign of life.
const (
	lengthBytes = 4
	forcedBytes = lengthBytes + 8
)

// frameFull is the size in bytes at which a frame takes no more messages.
const frameFull = 64 << 10

// outbox holds the data queued for a peer, as frames whose header has yet to be filled in.
// The loop does the encoding, so that the queued size is known.
type outbox struct {
	frame    int // the most bytes of a payload
	most     int // the most bytes that may wait
	frames   [][]byte
	bytes    int
	messages int
	spare    [][]byte
}

// add queues a message. An error leaves everything as it was.
func (o *outbox) add(codec *codec.Codec, message protocols.Message) error {
	began := len(o.frames) == 0 || len(o.frames[len(o.frames)-1]) >= frameFull
	if began {
		o.frames = append(o.frames, o.fresh())
	}
	at := len(o.frames) - 1
	frame := o.frames[at]
	start := len(frame)
	frame = append(frame, 0, 0, 0, 0)
	frame, err := codec.AppendCanonical(frame, message)
	length := len(frame) - start - lengthBytes
	if err == nil && length+lengthBytes > o.frame {
		err = fmt.Errorf("the message has %d bytes, a frame holds %d", length, o.frame)
	} else if err == nil && o.bytes+length+lengthBytes > o.most {
		err = errOverflow
	}
	if err != nil {
		o.frames[at] = frame[:start]
		if began {
			o.frames = o.frames[:at]
		}
		return err
	}
	binary.BigEndian.PutUint32(frame[start:], uint32(length))
	if len(frame)-network.FrameHeader > o.frame { // together with those before it
		o.frames[at] = frame[:start]
		o.frames = append(o.frames, append(o.fresh(), frame[start:]...))
	} else {
		o.frames[at] = frame
	}
	o.bytes += length + lengthBytes
	o.messages++
	return nil
}

// fresh returns an empty frame.
func (o *outbox) fresh() []byte {
	if n := len(o.spare); n > 0 {
		frame := o.spare[n-1]
		o.spare = o.spare[:n-1]
		return frame
	}
	return make([]byte, network.FrameHeader, 4<<10)
}

// take hands over everything queued. The frames come back through recycle.
func (o *outbox) take(used [][]byte) [][]byte {
	taken := o.frames
	o.frames, o.bytes, o.messages = used[:0], 0, 0
	return taken
}

// recycle takes frames back whose memory can be used again.
func (o *outbox) recycle(frames [][]byte) {
	for _, frame := range frames {
		if len(o.spare) < 4 && cap(frame) <= 2*frameFull {
			o.spare = append(o.spare, frame[:network.FrameHeader])
		}
	}
}
