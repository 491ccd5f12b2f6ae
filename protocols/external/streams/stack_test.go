package streams

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"quorumlab/protocols/external/errno"
)

// pair holds the stacks of the nodes a and b. b listens at port 80.
type pair struct {
	a, b     *Stack
	listener *Listener
}

func newPair() *pair {
	names, random := []string{"a", "b"}, rand.New(rand.NewPCG(1, 1)).IntN
	p := &pair{a: NewStack(1, names, random), b: NewStack(2, names, random)}
	p.listener, _ = p.b.Listen(":80")
	return p
}

// exchange delivers segments until there are none.
func (p *pair) exchange() {
	for len(p.a.outbox)+len(p.b.outbox) > 0 {
		for _, s := range p.a.TakeOutbox() {
			p.b.Receive(1, s.Segment)
		}
		for _, s := range p.b.TakeOutbox() {
			p.a.Receive(2, s.Segment)
		}
	}
}

func (p *pair) connect(from *Stack) (client, server *Conn) {
	client, _ = from.Dial("b:80")
	p.exchange()
	server, _ = p.listener.Accept()
	return client, server
}

// expectRead reads until the connection has no more bytes, and checks the bytes and the last result.
func expectRead(t *testing.T, c *Conn, want string, wantCode errno.Code) {
	t.Helper()
	got, buffer := "", make([]byte, 100)
	n, code := c.Read(buffer)
	for ; n > 0; n, code = c.Read(buffer) {
		got += string(buffer[:n])
	}
	if got != want || code != wantCode {
		t.Errorf("read %q and then %d, want %q and then %d", got, code, want, wantCode)
	}
}

func expectWrite(t *testing.T, c *Conn, text string, want errno.Code) {
	t.Helper()
	if _, code := c.Write([]byte(text)); code != want {
		t.Errorf("writing %q gives %d, want %d", text, code, want)
	}
}

func TestBytesArriveInOrderUnderBackPressure(t *testing.T) {
	sent := make([]byte, 10*BufferSize)
	rand.NewChaCha8([32]byte{}).Read(sent)
	p, r := newPair(), rand.New(rand.NewPCG(2, 2))
	for _, from := range []*Stack{p.a, p.b} {
		client, server := p.connect(from)
		var got []byte
		written, stalls, shortReads := 0, 0, 0
		for len(got) < len(sent) {
			n, code := client.Write(sent[written:min(len(sent), written+r.IntN(9000))])
			if written += n; code == errno.Again {
				stalls++
			}
			if written-len(got) > BufferSize {
				t.Fatalf("%d bytes are buffered", written-len(got))
			}
			if r.IntN(3) == 0 {
				p.exchange()
			}
			buffer := make([]byte, r.IntN(5000))
			if n, _ = server.Read(buffer); n < len(buffer) && len(server.received) > 0 {
				shortReads++
			}
			got = append(got, buffer[:n]...)
		}
		if !bytes.Equal(got, sent) || stalls == 0 || shortReads == 0 {
			t.Errorf("from node %d: equal bytes: %v, %d stalls, %d short reads", from.self, bytes.Equal(got, sent), stalls, shortReads)
		}
	}
}

func TestWritesAreJoinedAndSplit(t *testing.T) {
	p := newPair()
	client, _ := p.connect(p.a)
	lengths := map[int]bool{}
	for range 500 {
		client.Write([]byte("ab"))
		client.Write([]byte("cd"))
		lengths[len(p.a.TakeOutbox()[0].Segment.Bytes)] = true
	}
	if len(lengths) != 4 {
		t.Errorf("the first segments have the lengths %v, want 1 to 4", lengths)
	}
}

func TestHalfClose(t *testing.T) {
	p := newPair()
	client, server := p.connect(p.a)
	expectWrite(t, client, "question", errno.Success)
	client.CloseWrite()
	expectWrite(t, client, "more", errno.BrokenPipe)
	expectRead(t, server, "", errno.Again)
	p.exchange()
	expectRead(t, server, "question", errno.Success)
	expectWrite(t, server, "answer", errno.Success)
	server.Close()
	p.exchange()
	expectRead(t, client, "answer", errno.Success)
}

func TestResets(t *testing.T) {
	for name, disturb := range map[string]func(p *pair, server *Conn){
		"a broken link":           func(p *pair, _ *Conn) { p.a.Disconnect(2) },
		"closing with data ready": func(_ *pair, server *Conn) { server.Close() },
		"a restart": func(p *pair, _ *Conn) {
			p.b = newPair().b
			p.a.conns[0].Write([]byte("x"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair()
			client, server := p.connect(p.a)
			client.Write([]byte("unread"))
			server.Write([]byte("earlier"))
			p.exchange()
			disturb(p, server)
			p.exchange()
			expectRead(t, client, "earlier", errno.ConnectionReset)
			expectWrite(t, client, "x", errno.ConnectionReset)
		})
	}
}

func TestDialing(t *testing.T) {
	p := newPair()
	closedPort, _ := p.a.Dial("10.0.0.2:81")
	expectWrite(t, closedPort, "", errno.Again)
	p.exchange()
	expectWrite(t, closedPort, "", errno.ConnectionRefused)

	for breaks, want := range []errno.Code{errno.Success, errno.Success, errno.ConnectionRefused} {
		c, _ := p.a.Dial("b:80")
		for range breaks {
			p.a.TakeOutbox()
			p.a.Disconnect(2)
		}
		p.exchange()
		expectWrite(t, c, "", want)
	}

	unaccepted, _ := p.a.Dial("b:80")
	p.exchange()
	p.listener.Close()
	p.exchange()
	expectRead(t, unaccepted, "", errno.ConnectionReset)
}

func TestBadAddresses(t *testing.T) {
	p := newPair()
	for address, want := range map[string]errno.Code{"localhost:80": errno.AddressInUse, "a:81": errno.AddressUnavailable, "b": errno.Invalid} {
		if _, code := p.b.Listen(address); code != want {
			t.Errorf("listening at %s gives %d, want %d", address, code, want)
		}
	}
	if _, code := p.a.Dial("c:80"); code != errno.HostUnreachable {
		t.Errorf("dialing an unknown node gives %d", code)
	}
}
