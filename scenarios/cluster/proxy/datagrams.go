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

// A protocol for datagrams relies on no connection, but its nodes have one all the same. So
// each frame counts as a packet here: the links' packet conditions, and cuts, affect the
// frame and leave the connection alone. Its handshake (the first frame from either side)
// and its signs of life (empty frames) get through.

// lateMost is how many packets may be late at once in one direction of a wire. Others are
// lost then, as from a queue that is full.
const lateMost = 4096

// carryPackets copies one direction, frame by frame, until the sender is gone and its last
// frame has arrived.
func (m *Mesh) carryPackets(ctx context.Context, direction network.Pair, from, to net.Conn) {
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
		fate := m.fate(direction, len(frame))
		if fate.Lost || fate.Corrupted || m.cut(direction) != nil || m.exceedsMTU(direction, len(frame)) != nil {
			continue
		}
		delays := []time.Duration{fate.Delay}
		if fate.Duplicated {
			delays = append(delays, fate.DuplicateDelay)
		}
		for _, delay := range delays {
			if delay == 0 {
				to.Write(frame)
				continue
			}
			select {
			case room <- struct{}{}:
				late.Go(func() {
					if tcp.Rest(ctx, delay) && m.cut(direction) == nil {
						to.Write(frame)
					}
					<-room
				})
			default:
			}
		}
	}
}
