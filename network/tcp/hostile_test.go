package tcp_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// expectReachable checks that node 1 can reach node 2 over three successive connections. A message
// may be lost, but only if node 1 is told of a disconnection.
func (l *testCluster) expectReachable(what string) {
	l.t.Helper()
	for range 3 {
		for arrived := false; !arrived; {
			one, two := len(l.nodes[1].recordedEvents()), len(l.nodes[2].recordedEvents())
			l.send(1, 2, what)
			l.waitUntil(what, func() bool {
				arrived = slices.Contains(l.nodes[2].recordedEvents()[two:], "1:"+what)
				return arrived || len(l.nodes[1].recordedEvents()) > one
			})
		}
		before := len(l.nodes[1].recordedEvents())
		l.mesh.Break(1, 2)
		l.waitUntil("the break", func() bool { return len(l.nodes[1].recordedEvents()) > before })
	}
}

func (l *testCluster) dial(id protocols.NodeID) net.Conn {
	l.t.Helper()
	conn, err := net.DialTimeout("tcp", l.listen[id], testTimeout)
	if err != nil {
		l.t.Fatal(err)
	}
	conn.SetDeadline(time.Now().Add(testTimeout))
	l.t.Cleanup(func() { conn.Close() })
	return conn
}

// readUntilClosed returns all bytes that arrive on conn, and fails the test if the other end does
// not close it.
func readUntilClosed(t *testing.T, conn net.Conn) string {
	t.Helper()
	said, err := io.ReadAll(conn)
	if timeout, ok := err.(net.Error); ok && timeout.Timeout() {
		t.Error("the connection is not closed")
	}
	return string(said)
}

// encodeText returns a text as a handshake frame holds it.
func encodeText(s string) string { return string(rune(len(s))) + s }

// encodeUint16 returns a number as a handshake frame holds it.
func encodeUint16(n uint16) string { return string(binary.BigEndian.AppendUint16(nil, n)) }

// welcomePrefix is the beginning of the payload of a welcome.
var welcomePrefix = "QLAB\x02" + encodeUint16(tcp.ProtocolVersion)

// helloFrame builds the first frame of a dialer independently of the package's own encoder.
func helloFrame(low, high, from, to uint16, cluster, format string) []byte {
	return network.AppendFrame(nil, []byte("QLAB\x01"+
		encodeUint16(low)+encodeUint16(high)+encodeUint16(from)+encodeUint16(to)+encodeText(cluster)+encodeText(format)+strings.Repeat("\x00", 8+8+4+16)))
}

// loginListener stands for a listener at which every caller logs in, so that a test can play a peer that does not listen.
type loginListener struct{ net.Listener }

type loginConn struct{ net.Conn }

func (loginConn) IsLoggedIn() bool { return true }

func (l loginListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return loginConn{conn}, err
}

func withLogins(c *tcp.Config) { c.Listener = loginListener{c.Listener} }

func TestInvalidHandshakesAreRejected(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	oversized := binary.BigEndian.AppendUint32(nil, 1<<31)
	oversized = binary.BigEndian.AppendUint32(oversized, 0)
	oversized = binary.BigEndian.AppendUint32(oversized, network.Checksum(oversized))
	for name, test := range map[string]struct {
		says []byte
		want string
	}{
		"a browser":          {[]byte("GET / HTTP/1.1\r\nHost: n1\r\n\r\n"), ""},
		"an oversized frame": {oversized, ""},
		"another magic":      {network.AppendFrame(nil, []byte("RAFT\x01")), ""},
		"a short hello":      {network.AppendFrame(nil, []byte("QLAB\x01\x00")), ""},
		"a welcome":          {network.AppendFrame(nil, []byte("QLAB\x02\x00\x02")), ""},
		"another version":    {helloFrame(98, 99, 1, 2, "test", "words"), "not 98 to 99"},
		"another cluster":    {helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "other", "words"), `cluster "test", not "other"`},
		"another format":     {helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "zab"), `speaks "words", not "zab"`},
		"another addressee":  {helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 3, "test", "words"), "node 2, not 3"},
		"an unknown node":    {helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 9, 2, "test", "words"), "node 9 is not of this cluster"},
		"the node itself":    {helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 2, 2, "test", "words"), "node 2 is not of this cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			conn := l.dial(2)
			if _, err := conn.Write(test.says); err != nil {
				t.Fatal(err)
			}
			if said := readUntilClosed(t, conn); !strings.Contains(said, test.want) || test.want == "" && said != "" {
				t.Errorf("it says %q, want %q", said, test.want)
			}
		})
	}
	l.expectReachable("still")
	if rejected := l.drivers[2].Stats().Rejected; rejected != 11 {
		t.Errorf("%d connections were rejected", rejected)
	}
}

// A newer node may append fields to its hello, and offer later versions.
func TestNewerHelloIsUnderstood(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, withLogins)
	conn := l.dial(2)
	frame := helloFrame(1, tcp.ProtocolVersion+1, 1, 2, "test", "words")
	conn.Write(network.AppendFrame(nil, slices.Concat(frame[network.FrameHeader:], make([]byte, 8+96), []byte("more"))))
	answer, err := network.ReadFrame(conn, nil, 1000)
	if err != nil || !strings.HasPrefix(string(answer), welcomePrefix) {
		t.Errorf("answer %q, %v", answer, err)
	}
}

func TestPreviousReleaseIsWelcomedInItsVersion(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, withLogins)
	conn := l.dial(2)
	conn.Write(helloFrame(tcp.OldestProtocolVersion, tcp.OldestProtocolVersion, 1, 2, "test", "words"))
	answer, err := network.ReadFrame(conn, nil, 1000)
	if err != nil || !strings.HasPrefix(string(answer), "QLAB\x02"+encodeUint16(tcp.OldestProtocolVersion)) {
		t.Errorf("answer %q, %v", answer, err)
	}
}

// An older node, whose hello lacks the last fields, is refused because of its version.
func TestOlderHelloIsUnderstood(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	conn := l.dial(2)
	frame := helloFrame(1, 1, 1, 2, "test", "words")
	conn.Write(network.AppendFrame(nil, frame[network.FrameHeader:len(frame)-4-16]))
	answer, err := network.ReadFrame(conn, nil, 1000)
	if err != nil || !strings.Contains(string(answer), "version") {
		t.Errorf("answer %q, %v", answer, err)
	}
}

// Connections that never complete their handshake are closed, and neither they nor a flood keep a
// peer out.
func TestSlowLorisAndFlood(t *testing.T) {
	t.Parallel()
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) { c.Limits.MaxUnauthenticated = 8 })
	slow := l.dial(2)
	slow.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words")[:5])
	l.expectReachable("beside the slow")
	var flood []net.Conn
	for range 200 {
		flood = append(flood, l.dial(2))
	}
	l.expectReachable("beside the flood")
	readUntilClosed(t, slow)
	for _, conn := range flood {
		readUntilClosed(t, conn)
	}
}

// A peer that sends invalid bytes after its handshake loses only that connection.
func TestRubbishBreaksTheStream(t *testing.T) {
	for name, rubbish := range map[string][]byte{
		"no frame":            []byte(strings.Repeat("x", 100)),
		"an oversized frame":  network.AppendFrame(nil, make([]byte, 1<<13)),
		"half a length":       network.AppendFrame(nil, []byte{0, 0}),
		"a length too long":   network.AppendFrame(nil, []byte{0, 0, 0, 9, 'x'}),
		"no canonical bytes":  network.AppendFrame(nil, []byte{0, 0, 0, 1, 0xff}),
		"an unknown type":     network.AppendFrame(nil, []byte{0, 0, 0, 3, 0xd9, 0x12, 0x34}),
		"a frame cut in half": network.AppendFrame(nil, []byte{0, 0, 0, 2, 0x61, 'a'})[:15],
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
				withLogins(c)
				c.Limits.MaxFrameBytes = 1 << 12
			})
			conn := l.dial(2)
			conn.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
			if answer, err := network.ReadFrame(conn, nil, 1000); err != nil || !strings.HasPrefix(string(answer), welcomePrefix) {
				t.Fatalf("answer %q, %v", answer, err)
			}
			conn.Write(network.AppendFrame(nil, nil))
			conn.Write(network.AppendFrame(nil, []byte{0, 0, 0, 2, 0x61, 'a'}))
			l.expectEvents(2, "1:a")
			conn.Write(rubbish)
			conn.(*net.TCPConn).CloseWrite()
			l.expectEvents(2, "1:a", "1:-")
			readUntilClosed(t, conn)
			l.expectReachable("after it")
		})
	}
}

// The late hello of an abandoned dial does not break the current connection.
func TestUnconfirmedDialBreaksNothing(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, withLogins)
	l.send(1, 2, "a")
	l.expectEvents(2, "1:a")
	conn := l.dial(2)
	conn.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
	if _, err := network.ReadFrame(conn, nil, 1000); err != nil {
		t.Fatal(err)
	}
	l.send(1, 2, "b")
	l.expectEvents(2, "1:a", "1:b")
	conn.Close()
	l.send(1, 2, "c")
	l.expectEvents(2, "1:a", "1:b", "1:c")
}

// A message that is queued while a peer's handshake is answered arrives even if that handshake fails.
func TestUnconfirmedDialLosesNoMessage(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, withLogins)
	conn := l.dial(2)
	conn.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
	if _, err := network.ReadFrame(conn, nil, 1000); err != nil {
		t.Fatal(err)
	}
	l.send(2, 1, "a")
	conn.Close()
	l.expectEvents(1, "2:a")
}

// A second process with the ID of a running node is refused and stops, while the first continues.
func TestNoTwoProcessesAreOneNode(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) { c.Limits.KeepAlive = time.Second })
	l.send(1, 2, "a")
	l.expectEvents(2, "1:a")
	d, err := tcp.Start(tcp.Config{
		Cluster: "test", Format: "words", Self: 1, Peers: map[protocols.NodeID]string{2: l.listen[2]},
		Links: protocols.Stream, Node: newScriptedNode(), Codec: l.codec, Disk: &disk{},
		Listener: l.listener("127.0.0.1:0"), Limits: l.limits,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	d.Request(ctx, 1, 1, effectsCommand{protocols.Effects{protocols.Send{To: 2, Message: "b"}}})
	select {
	case <-d.Done():
	case <-ctx.Done():
	}
	if err := d.Close(); !errors.Is(err, tcp.ErrDuplicateID) {
		t.Errorf("the second process ends with %v", err)
	}
	l.send(1, 2, "c")
	l.expectEvents(2, "1:a", "1:c")
}
