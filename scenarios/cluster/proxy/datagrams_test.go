package proxy_test

import (
	"net"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
)

// TestMeshTreatsFramesAsPackets: what is lost, doubled, late or cut is a frame, and the
// connection stays, with its handshake and its keepalives.
func TestMeshTreatsFramesAsPackets(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	m, err := proxy.New(protocols.Datagram, map[protocols.NodeID]string{1: "127.0.0.1:1", 2: listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	there := network.Pair{From: 1, To: 2}
	m.Cut(there)
	conn := dial(t, m, 1, 2)
	receiver, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	receiver.SetDeadline(time.Now().Add(waitTimeout))
	send := func(words ...string) {
		for _, word := range words {
			if _, err := conn.Write(network.AppendFrame(nil, []byte(word))); err != nil {
				t.Fatal(err)
			}
		}
	}
	gets := func(words ...string) {
		t.Helper()
		for _, want := range words {
			if got, err := network.ReadFrame(receiver, nil, 100); string(got) != want || err != nil {
				t.Fatalf("got %q (%v), want %q", got, err, want)
			}
		}
	}
	const sign = "" // An empty frame is a keepalive.
	send("handshake", "cut", sign)
	gets("handshake", sign)
	m.Heal(there)
	send("healed")
	gets("healed")
	for _, c := range []struct {
		conditions network.Conditions
		want       []string
	}{
		{network.Conditions{Loss: network.Certain}, []string{sign}},
		{network.Conditions{Corrupt: network.Certain}, []string{sign}},
		{network.Conditions{Duplicate: network.Certain}, []string{"word", "word", sign}},
		{network.Conditions{Delay: network.ConstantDelay(50 * time.Millisecond)}, []string{sign, "word"}},
	} {
		m.Set(c.conditions, there)
		send("word", sign)
		gets(c.want...)
	}
	send("last word") // is late, too
	conn.Close()
	gets("last word")
}
