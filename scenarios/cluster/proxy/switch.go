package proxy

import (
	"context"
	"io"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// A server that tells its peers where to reach it bypasses any TCP proxy. This file therefore applies the same links to
// Ethernet frames.

// These are the offsets within what a port of a switch reads and writes: a struct virtio_net_hdr, in which the kernel
// keeps what it needs for checksums and segmentation, and then an Ethernet frame.
const (
	destinationOffset = 10
	etherTypeOffset   = destinationOffset + 12
)

// These are the values of EtherType that a switch forwards.
const (
	etherTypeIPv4 = "\x08\x00"
	etherTypeARP  = "\x08\x06"
)

// frameBytesMax is the size of the largest frame, which the kernel has not yet split into segments.
const frameBytesMax = 1 << 17

// framesInFlightMax limits the frames that wait on one link. Further ones are lost.
const framesInFlightMax = 8192

// NewSwitch returns a Mesh that forwards Ethernet frames between ports, and closes those when it is closed. The
// hardware address of a node must end with its ID. A cut link drops its frames, as a firewall does. The port with the ID
// host has no faults. The methods Add, Address and Break do not apply.
func NewSwitch(ports map[protocols.NodeID]io.ReadWriteCloser, host protocols.NodeID) *Mesh {
	m, _ := New(protocols.Stream, nil) // Without targets it cannot fail.
	queues := map[network.Pair]chan chunk{}
	for from := range ports {
		for to := range ports {
			if pair := (network.Pair{From: from, To: to}); from != to && from != host && to != host {
				m.links[pair], queues[pair] = &link{}, make(chan chunk, framesInFlightMax)
			}
		}
	}
	for pair, queue := range queues {
		m.goroutines.Go(func() { m.deliverFrames(pair, queue, ports[pair.To]) })
	}
	for id, port := range ports {
		context.AfterFunc(m.ctx, func() { port.Close() })
		m.goroutines.Go(func() { m.readFrames(id, ports, queues) })
	}
	return m
}

// readFrames forwards what a node sends, until the mesh is closed. A port that refuses a frame has lost it.
func (m *Mesh) readFrames(from protocols.NodeID, ports map[protocols.NodeID]io.ReadWriteCloser, queues map[network.Pair]chan chunk) {
	buffer := make([]byte, frameBytesMax)
	for m.ctx.Err() == nil {
		n, _ := ports[from].Read(buffer)
		if n < etherTypeOffset+2 {
			continue
		}
		frame := buffer[:n]
		etherType, isMulticast := string(frame[etherTypeOffset:][:2]), frame[destinationOffset]&1 != 0
		for to, port := range ports {
			switch pair := (network.Pair{From: from, To: to}); {
			case to == from, !isMulticast && to != protocols.NodeID(frame[destinationOffset+5]):
			case etherType == etherTypeARP: // If a cut affected it, it would show as an error and not as silence.
				port.Write(frame)
			case etherType != etherTypeIPv4:
			case queues[pair] == nil:
				port.Write(frame)
			default:
				m.sendFrame(pair, frame, queues[pair])
			}
		}
	}
}

// sendFrame puts a copy of a frame on its link, unless it is lost. A frame with a flipped bit would fail its checksum.
func (m *Mesh) sendFrame(pair network.Pair, frame []byte, queue chan<- chunk) {
	const headerBytes = etherTypeOffset + 2 + packetOverhead
	transit := m.drawTransit(pair, len(frame))
	if transit.Corrupted || m.currentCut(pair) != nil || m.exceedsMTU(pair, max(0, len(frame)-headerBytes)) != nil {
		return
	}
	select {
	case queue <- chunk{slices.Clone(frame), time.Now().Add(transit.Delay)}:
	default:
	}
}

// deliverFrames writes the frames of one link to the receiver's port, in order and each at its time.
func (m *Mesh) deliverFrames(pair network.Pair, queue <-chan chunk, port io.Writer) {
	for {
		select {
		case frame := <-queue:
			if tcp.Sleep(m.ctx, time.Until(frame.due)) && m.currentCut(pair) == nil {
				port.Write(frame.content)
			}
		case <-m.ctx.Done():
			return
		}
	}
}
