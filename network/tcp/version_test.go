package tcp_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"log/slog"
	"maps"
	"net"
	"strings"
	"testing"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// textMessage is a message as the older of two versions defines it.
type textMessage struct {
	Text    string
	Content any
}

func (l textMessage) String() string { return l.Text }

// newMixedVersionCluster starts two nodes of which node 1 has a newer version: its textMessage has
// one more field, and it has one more type of message. It returns a constructor for the newer
// textMessage, a message of the new type, and the log of node 2.
func newMixedVersionCluster(t *testing.T) (l *testCluster, newMessage func(text string, content any) protocols.Message, novelty protocols.Message, said *bytes.Buffer) {
	known := textMessage{}
	type note struct{ Text string }
	type textMessage struct { // It has the same stable name as the outer type.
		Text    string
		Content any
		Added   any
	}
	said = new(bytes.Buffer)
	l = newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		types := codec.ByGoName(textMessage{}, note{})
		if c.Self == 2 {
			types = codec.ByGoName(known)
			c.Log = slog.New(slog.NewTextHandler(said, nil))
		}
		var err error
		if c.Codec, err = codec.NewCodec(types); err != nil {
			t.Fatal(err)
		}
	})
	return l, func(text string, content any) protocols.Message {
		return textMessage{text, content, note{"for later versions"}}
	}, note{"new"}, said
}

// A message of a newer version is read without its new fields. A message of a new type is dropped,
// which is logged once, and the connection continues.
func TestMessagesOfALaterVersion(t *testing.T) {
	l, newMessage, novelty, said := newMixedVersionCluster(t)
	l.send(1, 2, novelty, newMessage("a", 7), novelty, "b", novelty)
	l.send(1, 2, novelty, newMessage("c", nil))
	l.expectEvents(2, "1:a", "1:b", "1:c")
	l.crash(2)
	if lines := strings.Count(said.String(), "messages of a newer version of quorumlab are dropped"); lines != 1 {
		t.Errorf("it is logged %d times: %s", lines, said)
	}
	if breaks := strings.Count(said.String(), "the connection broke"); breaks != 1 { // Stopping the node breaks it once.
		t.Errorf("the connection broke %d times: %s", breaks, said)
	}
}

// An unknown value inside a known message must not be skipped, so the node stops with an
// explanation.
func TestCommandOfALaterVersionStopsTheNode(t *testing.T) {
	l, newMessage, novelty, _ := newMixedVersionCluster(t)
	l.send(1, 2, newMessage("a", novelty))
	<-l.drivers[2].Done()
	err := l.drivers[2].Close()
	if err == nil || !strings.Contains(err.Error(), "node 1 runs a newer version: run that here, too") {
		t.Errorf("it stopped because of %v", err)
	}
	if got := l.nodes[2].recordedEvents(); len(got) > 0 {
		t.Errorf("the node got %v", got)
	}
}

// Nodes without a version in common refuse each other, and the logs of both say why.
func TestRefusedVersionIsLoggedOnBothSides(t *testing.T) {
	var logs [2]bytes.Buffer
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		c.Log = slog.New(slog.NewTextHandler(&logs[c.Self-1], &slog.HandlerOptions{Level: slog.LevelWarn}))
		if c.Self == 1 {
			c.Peers = map[protocols.NodeID]string{2: withVersions(t, c.Peers[2], 98, 99)}
		}
	})
	l.send(1, 2, "a")
	l.expectEvents(1, "2:-")
	l.crash(1)
	l.crash(2)
	for i := range logs {
		if !strings.Contains(logs[i].String(), ", not 98 to 99 as node 1 does") {
			t.Errorf("node %d says %q", i+1, &logs[i])
		}
	}
}

// withVersions returns the address of a proxy for the given address, which rewrites every hello to
// offer the versions from low to high.
func withVersions(t *testing.T, address string, low, high uint16) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			dialer, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer dialer.Close()
				hello, err := network.ReadFrame(dialer, nil, 1<<10)
				if err != nil {
					return
				}
				binary.BigEndian.PutUint16(hello[5:], low)
				binary.BigEndian.PutUint16(hello[7:], high)
				conn, err := net.Dial("tcp", address)
				if err != nil {
					return
				}
				defer conn.Close()
				conn.Write(network.AppendFrame(nil, hello))
				io.Copy(dialer, conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// A node that lacks the address of a future member is found before that member is added.
func TestFindMissingAddress(t *testing.T) {
	l := newTestCluster(t, 3, protocols.Stream, func(c *tcp.Config) {
		c.Peers = maps.Clone(c.Peers)
		if c.Self == 2 {
			delete(c.Peers, 3)
		}
	})
	for _, c := range []struct{ nodes, want []protocols.NodeID }{
		{[]protocols.NodeID{1, 2}, []protocols.NodeID{0, 0}},
		{[]protocols.NodeID{1, 3}, []protocols.NodeID{0, 0}},
		{[]protocols.NodeID{1, 2, 3}, []protocols.NodeID{2, 3}},
	} {
		if who, of := l.drivers[1].FindMissingAddress(t.Context(), c.nodes); who != c.want[0] || of != c.want[1] {
			t.Errorf("of %v node %d does not know %d, want %v", c.nodes, who, of, c.want)
		}
	}
	if who, of := l.drivers[2].FindMissingAddress(t.Context(), []protocols.NodeID{1, 2, 3}); who != 2 || of != 3 {
		t.Errorf("node 2 lacks the address of node 3, but finds that node %d lacks that of %d", who, of)
	}
}
