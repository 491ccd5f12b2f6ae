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
			to.Write(waiting) // If the receiver is gone, this frame and those below are discarded.
			waiting = waiting[:0]
		}
		frame := network.AppendFrame(nil, payload)
		if !isPacket {
			to.Write(frame)
			continue
		}
		if len(payload) == 0 || isCut {
			continue
		}
		for _, delay := range m.drawDelays(direction, len(frame)) {
			if delay == 0 {
				to.Write(frame)
				continue
			}
			select {
			case slots <- struct{}{}:
				delayed.Go(func() {
					if tcp.Sleep(ctx, delay) && m.currentCut(direction) == nil {
						to.Write(frame)
					}
					<-slots
				})
			default:
			}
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
