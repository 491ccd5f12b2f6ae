package proxy

import (
	"bufio"
	"context"
	"math"
	"net"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
)

// A datagram protocol does not rely on connections, although its real nodes use TCP. So each frame
// counts as a packet here: the links' packet conditions, and cuts, affect the frame and leave the
// connection alone. The connection's handshake (the first frame from either side) and its
// keepalives (empty frames) always get through.
//
// The messages of package bootstrap share the connection and do rely on it: after a lost Hello two
// nodes would never exchange a message again. They are taken out of their frame and forwarded in
// order. During a cut they wait, as TCP would make them, and follow with the first frame after it.

// maxDelayedPackets is how many packets may be delayed at once in one direction of a connection.
// Further packets are lost, as from a full queue.
const maxDelayedPackets = 4096

// copyPackets forwards one direction of a proxied connection so that it behaves like a datagram
// link: each length-prefixed frame is a packet that may be delayed, lost or duplicated on its own.
// It returns when the sender has closed the connection and its last frame has been delivered.
func (m *Mesh) copyPackets(ctx context.Context, direction network.Pair, from, to net.Conn) {
	var delayed sync.WaitGroup
	defer delayed.Wait()
	slots := make(chan struct{}, maxDelayedPackets)
	reader := bufio.NewReaderSize(from, 64<<10)
	writer := &frameWriter{conn: to}
	var waiting []byte // The frames of bootstrap messages that a cut holds back.
	for first := true; ; first = false {
		payload, err := network.ReadFrame(reader, nil, math.MaxUint32)
		if err != nil {
			return
		}
		isPacket := !first && len(payload) > 0
		if isPacket {
			var bootstrapMessages []byte
			if bootstrapMessages, payload = tcp.SplitPayload(payload); len(bootstrapMessages) > 0 {
				waiting = network.AppendFrame(waiting, bootstrapMessages)
			}
		}
		isCut := m.currentCut(direction) != nil
		if len(waiting) > 0 && !isCut {
			writer.write(waiting) // If the receiver is gone, this frame and those below are discarded.
			waiting = waiting[:0]
		}
		frame := network.AppendFrame(nil, payload)
		if !isPacket {
			writer.write(frame)
			continue
		}
		if len(payload) == 0 || isCut {
			continue
		}
		for _, delay := range m.drawDelays(direction, len(frame)) {
			if delay == 0 {
				writer.write(frame)
				continue
			}
			select {
			case slots <- struct{}{}:
				delayed.Go(func() {
					m.deliverPacket(ctx, direction, writer, frame, delay)
					<-slots
				})
			default:
			}
		}
	}
}

// frameWriter keeps the frames of several goroutines from being mixed.
type frameWriter struct {
	mu   sync.Mutex
	conn net.Conn
}

func (w *frameWriter) write(frames []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conn.Write(frames)
}

// deliverPacket writes a frame so that it is complete after the given delay. On a thin link a long frame arrives in
// pieces, because nodes measure silence on bytes. A cut that comes after its first piece only holds up the rest.
func (m *Mesh) deliverPacket(ctx context.Context, direction network.Pair, w *frameWriter, frame []byte, delay time.Duration) {
	m.mu.Lock()
	conditions := m.links[direction].conditions
	m.mu.Unlock()
	end, size := time.Now().Add(delay), m.chunkBytes(direction, len(frame))
	due := func(rest int) time.Time { return end.Add(-conditions.Transmission(uint64(max(rest, 0)))) }
	if !tcp.Sleep(ctx, time.Until(due(len(frame)-size))) || m.currentCut(direction) != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(frame) > 0 {
		count := min(size, len(frame))
		w.conn.Write(frame[:count])
		if frame = frame[count:]; len(frame) > 0 && !m.awaitDelivery(ctx, direction, due(len(frame)-size)) {
			return
		}
	}
}

// drawDelays decides at random what happens to a packet of the given size on the given one-way
// link. It returns one delay for each copy that arrives: normally one, none if the packet is lost,
// and two if it is duplicated.
func (m *Mesh) drawDelays(direction network.Pair, bytes int) []time.Duration {
	transit := m.drawTransit(direction, bytes)
	switch {
	case transit.Lost || transit.Corrupted || m.exceedsMTU(direction, bytes) != nil:
		return nil
	case transit.Duplicated:
		return []time.Duration{transit.Delay, transit.DuplicateDelay}
	}
	return []time.Duration{transit.Delay}
}
