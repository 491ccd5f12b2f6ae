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

// A datagram protocol does not rely on connections, although its real nodes use TCP. So
// each frame counts as a packet here: the links' packet conditions, and cuts, affect the
// frame and leave the connection alone. Its handshake (the first frame from either side)
// and its keepalives (empty frames) always get through.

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
	for first := true; ; first = false {
		payload, err := network.ReadFrame(reader, nil, math.MaxUint32)
		if err != nil {
			return
		}
		frame := network.AppendFrame(nil, payload)
		if first || len(payload) == 0 {
			to.Write(frame) // If the receiver is gone, the frame is discarded.
			continue
		}
		transit := m.drawTransit(direction, len(frame))
		if transit.Lost || transit.Corrupted || m.currentCut(direction) != nil || m.exceedsMTU(direction, len(frame)) != nil {
			continue
		}
		delays := []time.Duration{transit.Delay}
		if transit.Duplicated {
			delays = append(delays, transit.DuplicateDelay)
		}
		for _, delay := range delays {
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
