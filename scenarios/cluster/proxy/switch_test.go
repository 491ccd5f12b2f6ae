package proxy_test

import (
	"io"
	"net"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
)

// A cut drops the frames of one direction, and does not affect the host's.
func TestSwitchCutsOneDirection(t *testing.T) {
	const host = 9
	ports, ends := map[protocols.NodeID]io.ReadWriteCloser{}, map[protocols.NodeID]net.Conn{}
	for _, id := range []protocols.NodeID{1, 2, host} {
		ports[id], ends[id] = net.Pipe()
		ends[id].SetDeadline(time.Now().Add(waitTimeout))
	}
	m := proxy.NewSwitch(ports, host)
	defer m.Close()
	// The switch has handled a frame when it reads the next, for which send uses one that is too short.
	send := func(from, to protocols.NodeID, content byte) {
		frame := make([]byte, 25)
		frame[15], frame[22], frame[24] = byte(to), 8, content
		if ends[from].Write(frame); from != host {
			ends[from].Write([]byte{0})
		}
	}
	expect := func(at protocols.NodeID, want byte) {
		t.Helper()
		frame := make([]byte, 100)
		if n, err := ends[at].Read(frame); n != 25 || frame[24] != want {
			t.Fatalf("node %d gets %q, %v; want %c", at, frame[:n], err, want)
		}
	}
	m.Cut(network.Pair{From: 1, To: 2})
	send(1, 2, 'a')
	send(2, 1, 'b')
	expect(1, 'b')
	send(host, 2, 'c')
	expect(2, 'c')
	m.Heal()
	send(1, 2, 'd')
	expect(2, 'd')
}
