package proxy

import (
	"bufio"
	"math"
	"net"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// A protocol for datagrams relies on no connection, but its nodes have one all the same. So
// each frame counts as a packet here: the links' packet conditions, and cuts, affect the
// frame and leave the connection alone. Its handshake (the first frame from either side)
// and its signs of life (empty frames) get through.

// lateMost is how many packets may be late at once in one direction of a wire. Others are
// lost then, as from a queue that is full.
const lateMost = 4096

// carryPackets copies one direction, frame by frame. When the sender is gone, the receiver
// learns of it after all earlier frames arrive.
func (m *Mesh) carryPackets(w *wire, direction network.Pair, from, to net.Conn) {
	defer m.end(w)
	defer to.Close()
	var late sync.WaitGroup
	defer late.Wait()
	room := make(chan struct{}, lateMost)
	reader := bufio.NewReaderSize(from, 64<<10)
	for first := true; ; first = false {
		payload, err := network.ReadFrame(reader, nil, math.MaxUint32)
		if err != nil {
			return
		}
		frame := network.AppendFrame(nil, payload)
		if first || len(payload) == 0 {
			to.Write(frame) // to nobody, if it fails
			continue
		}
		for _, delay := range m.packet(direction, len(frame)) {
			if delay == 0 {
				to.Write(frame)
				continue
			}
			select {
			case room <- struct{}{}:
				late.Go(func() {
					if m.wait(delay) && !m.isCut(direction) {
						to.Write(frame)
					}
					<-room
				})
			default:
			}
		}
	}
}

// packet draws the fate of a packet in one direction: it returns its delays, since it may
// arrive once, never, or twice.
func (m *Mesh) packet(direction network.Pair, bytes int) []time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	way := m.ways[direction]
	fate := way.conditions.Fate(chance{}, protocols.Datagram)
	damaged := fate.Corrupted || way.flip
	way.flip = false
	busy := way.transmitted(bytes)
	switch {
	case way.cut || fate.Lost || damaged:
		return nil
	case fate.Duplicated:
		return []time.Duration{fate.Delay + busy, fate.DuplicateDelay + busy}
	}
	return []time.Duration{fate.Delay + busy}
}

func (m *Mesh) isCut(direction network.Pair) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ways[direction].cut
}
