package tcp

import (
	"encoding/binary"
	"fmt"
	"math"

	"quorumlab/network"
	"quorumlab/network/internal/bufferpool"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// lengthBytes is the size of the big-endian length that precedes each message in a frame. A frame
// without messages is a keep-alive.
const lengthBytes = 4

// fullFrameBytes is the size at which a frame takes no more messages.
const fullFrameBytes = 64 << 10

// outbox holds the messages that are queued for a peer, as frames whose headers are not filled in
// yet. Messages are encoded when they are added, so the size of the queue is always known.
type outbox struct {
	// maxFrameBytes is the largest payload of a frame.
	maxFrameBytes int
	// maxQueuedBytes limits the total size of the queued messages.
	maxQueuedBytes int
	frames         [][]byte
	// bytes and messages are the total size and the number of the queued messages.
	bytes    int
	messages int
	// burstBytes is the size of the queued messages of the node's step burstStep, and maxBurstBytes the largest
	// such size of any step. They count only the messages of addToBurst.
	burstStep                 uint64
	burstBytes, maxBurstBytes int
	// spare holds the memory of frames that have been written.
	spare bufferpool.Pool
}

// add encodes a message and queues it. If it returns an error, the outbox is unchanged.
func (o *outbox) add(codec *codec.Codec, message protocols.Message) error {
	return o.addWithin(o.maxQueuedBytes, codec, message)
}

// addToBurst is like add for a message of the given step of the node, but the largest step in the queue does not
// count against the limit. No peer can read within a step, so a Zab leader could never send a follower a part of its
// log that exceeds the limit, however often they tried.
func (o *outbox) addToBurst(step uint64, codec *codec.Codec, message protocols.Message) error {
	if step != o.burstStep {
		o.burstStep, o.burstBytes = step, 0
	}
	before, limit := o.bytes, o.maxQueuedBytes+o.maxBurstBytes
	if o.bytes-o.burstBytes <= o.maxQueuedBytes { // The other steps fit, so this one may become the largest.
		limit = math.MaxInt
	}
	err := o.addWithin(limit, codec, message)
	o.burstBytes += o.bytes - before
	o.maxBurstBytes = max(o.maxBurstBytes, o.burstBytes)
	return err
}

// addWithin is like add, with the given limit on the size of the queue.
func (o *outbox) addWithin(limit int, codec *codec.Codec, message protocols.Message) error {
	isNewFrame := len(o.frames) == 0 || len(o.frames[len(o.frames)-1]) >= fullFrameBytes
	if isNewFrame {
		o.frames = append(o.frames, o.newFrame())
	}
	at := len(o.frames) - 1
	frame := o.frames[at]
	start := len(frame)
	frame = append(frame, 0, 0, 0, 0)
	frame, err := codec.AppendCanonical(frame, message)
	length := len(frame) - start - lengthBytes
	if err == nil && length+lengthBytes > o.maxFrameBytes {
		err = fmt.Errorf("the message has %d bytes, a frame holds %d", length, o.maxFrameBytes)
	} else if err == nil && o.bytes+length+lengthBytes > limit {
		err = errOverflow
	}
	if err != nil {
		o.frames[at] = frame[:start]
		if isNewFrame {
			o.frames = o.frames[:at]
		}
		return err
	}
	binary.BigEndian.PutUint32(frame[start:], uint32(length))
	if len(frame)-network.FrameHeader > o.maxFrameBytes { // The message fits only into a frame of its own.
		o.frames[at] = frame[:start]
		o.frames = append(o.frames, append(o.newFrame(), frame[start:]...))
	} else {
		o.frames[at] = frame
	}
	o.bytes += length + lengthBytes
	o.messages++
	return nil
}

// newFrame returns a buffer in which to encode one message for the peer. Its first bytes are
// reserved for the frame's header. The buffer of an earlier frame is reused if there is one.
func (o *outbox) newFrame() []byte {
	if frame := o.spare.Get(); frame != nil {
		return frame[:network.FrameHeader]
	}
	return make([]byte, network.FrameHeader, 4<<10)
}

// take removes and returns all frames that are queued for the peer. It reuses the memory of
// previous, the slice that the last call returned, which may be nil.
func (o *outbox) take(previous [][]byte) [][]byte {
	taken := o.frames
	o.frames, o.bytes, o.messages = previous[:0], 0, 0
	o.burstBytes, o.maxBurstBytes = 0, 0
	return taken
}

// recycle keeps the given frames, which have been written or dropped, for reuse.
func (o *outbox) recycle(frames [][]byte) {
	for _, frame := range frames {
		o.spare.Put(frame)
	}
	clear(frames)
}
