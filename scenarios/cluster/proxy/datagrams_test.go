package proxy_test

import (
	"encoding/binary"
	"net"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/scenarios/cluster/proxy"
)

// keepalive is the payload of a frame that only shows that the sender is alive.
const keepalive = ""

// oneToTwo is the direction in which a packetLink carries frames.
var oneToTwo = network.Pair{From: 1, To: 2}

// packetLink is a connection from node 1 to node 2 through the proxy of a datagram protocol.
type packetLink struct {
	t                *testing.T
	mesh             *proxy.Mesh
	sender, receiver net.Conn
}

// newCutPacketLink returns a connection whose direction oneToTwo is cut from the beginning.
func newCutPacketLink(t *testing.T) *packetLink {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	mesh, err := proxy.New(protocols.Datagram, map[protocols.NodeID]string{1: "127.0.0.1:1", 2: listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { mesh.Close() })
	mesh.Cut(oneToTwo)
	sender := dial(t, mesh, 1, 2)
	receiver, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { receiver.Close() })
	receiver.SetDeadline(time.Now().Add(waitTimeout))
	return &packetLink{t, mesh, sender, receiver}
}

// send writes one frame for each payload.
func (l *packetLink) send(payloads ...string) {
	l.t.Helper()
	for _, payload := range payloads {
		if _, err := l.sender.Write(network.AppendFrame(nil, []byte(payload))); err != nil {
			l.t.Fatal(err)
		}
	}
}

// expect fails the test unless the next frames that arrive have the given payloads.
func (l *packetLink) expect(payloads ...string) {
	l.t.Helper()
	for _, want := range payloads {
		if got, err := network.ReadFrame(l.receiver, nil, 1000); string(got) != want || err != nil {
			l.t.Fatalf("got %q (%v), want %q", got, err, want)
		}
	}
}

// Single frames are lost, duplicated, delayed or cut off, while the connection stays up with its
// handshake and its keepalives.
func TestMeshTreatsFramesAsPackets(t *testing.T) {
	l := newCutPacketLink(t)
	l.send("handshake", "cut", keepalive)
	l.expect("handshake", keepalive)
	l.mesh.Heal(oneToTwo)
	l.send("healed")
	l.expect("healed")
	for _, c := range []struct {
		conditions network.Conditions
		want       []string
	}{
		{network.Conditions{Loss: network.Certain}, []string{keepalive}},
		{network.Conditions{Corrupt: network.Certain}, []string{keepalive}},
		{network.Conditions{Duplicate: network.Certain}, []string{"word", "word", keepalive}},
		{network.Conditions{Delay: network.ConstantDelay(50 * time.Millisecond)}, []string{keepalive, "word"}},
	} {
		l.mesh.Set(c.conditions, oneToTwo)
		l.send("word", keepalive)
		l.expect(c.want...)
	}
	l.send("last word") // This frame is still delayed when the connection ends.
	l.sender.Close()
	l.expect("last word")
}

// Two nodes whose Hello was lost would never exchange a message again. So the messages of package
// bootstrap arrive exactly once, while the consensus messages in the same frame are packets.
func TestBootstrapMessagesAreNotPackets(t *testing.T) {
	type consensusMessage struct{ Ballot uint64 }
	c, err := codec.NewCodec(bootstrap.Types(), protocols.Types{"test.Message": consensusMessage{}})
	if err != nil {
		t.Fatal(err)
	}
	encode := func(message protocols.Message) string {
		encoded := c.Canonical(message)
		return string(binary.BigEndian.AppendUint32(nil, uint32(len(encoded)))) + string(encoded)
	}
	hello, progress, packet := encode(bootstrap.Hello{Round: 1}), encode(bootstrap.Progress{Writes: 7}), encode(consensusMessage{3})

	l := newCutPacketLink(t)
	l.send("handshake", hello+packet, keepalive)
	l.expect("handshake", keepalive)
	l.mesh.Heal(oneToTwo)
	l.send(keepalive)
	l.expect(hello, keepalive)

	l.mesh.Set(network.Conditions{Loss: network.Certain}, oneToTwo)
	l.send(packet+progress+packet, keepalive)
	l.expect(progress, keepalive)

	l.mesh.Set(network.Conditions{Duplicate: network.Certain}, oneToTwo)
	l.send(progress+packet, keepalive)
	l.expect(progress, packet, packet, keepalive)
}
