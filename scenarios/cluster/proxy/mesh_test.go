package proxy_test

import (
	"bufio"
	"io"
	"net"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
)

const waitTimeout = 20 * time.Second

// echoes starts listeners that send back what they get, and a mesh between them.
func echoes(t *testing.T, nodes int) *proxy.Mesh {
	t.Helper()
	targets := map[protocols.NodeID]string{}
	for i := range nodes {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { listener.Close() })
		targets[protocols.NodeID(i+1)] = listener.Addr().String()
		go func() {
			for {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				go func() {
					io.Copy(conn, conn)
					conn.Close()
				}()
			}
		}()
	}
	m, err := proxy.New(protocols.Stream, targets)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m
}

func dial(t *testing.T, m *proxy.Mesh, from, to protocols.NodeID) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", m.Address(from, to))
	if err != nil {
		t.Fatal(err)
	}
	conn.SetDeadline(time.Now().Add(waitTimeout))
	t.Cleanup(func() { conn.Close() })
	return conn
}

// echo sends a line and returns what comes back, within a time.
func echo(t *testing.T, conn net.Conn, within time.Duration) (string, error) {
	t.Helper()
	conn.SetDeadline(time.Now().Add(within))
	if _, err := conn.Write([]byte("hello\n")); err != nil {
		return "", err
	}
	return bufio.NewReader(conn).ReadString('\n')
}

func TestMeshCarriesAndCuts(t *testing.T) {
	m := echoes(t, 3)
	conn := dial(t, m, 1, 2)
	if said, err := echo(t, conn, waitTimeout); said != "hello\n" || err != nil {
		t.Fatalf("%q, %v", said, err)
	}
	// Either direction holds up an echo; what is held comes after all.
	for _, cut := range []network.Pair{{From: 1, To: 2}, {From: 2, To: 1}} {
		m.Cut(cut)
		if said, err := echo(t, conn, 50*time.Millisecond); err == nil {
			t.Fatalf("%v is cut, and yet %q comes back", cut, said)
		}
		if other, err := echo(t, dial(t, m, 1, 3), waitTimeout); err != nil {
			t.Fatalf("another pair is affected: %q, %v", other, err)
		}
		m.Heal(cut)
		conn.SetDeadline(time.Now().Add(waitTimeout))
		if said, err := bufio.NewReader(conn).ReadString('\n'); said != "hello\n" || err != nil {
			t.Fatalf("healed: %q, %v", said, err)
		}
	}
}

func TestMeshBreaksSlowsAndCorrupts(t *testing.T) {
	m := echoes(t, 2)
	there, back := dial(t, m, 1, 2), dial(t, m, 2, 1)
	for _, conn := range []net.Conn{there, back} {
		if _, err := echo(t, conn, waitTimeout); err != nil {
			t.Fatal(err)
		}
	}
	m.Set(network.Conditions{Delay: network.ConstantDelay(30 * time.Millisecond)}, network.Pair{From: 1, To: 2})
	begin := time.Now()
	if _, err := echo(t, there, waitTimeout); err != nil || time.Since(begin) < 30*time.Millisecond {
		t.Errorf("slow: %v after %v", err, time.Since(begin))
	}
	m.Set(network.Conditions{})
	m.Corrupt(network.Pair{From: 2, To: 1})
	if said, err := echo(t, there, waitTimeout); err != nil || said == "hello\n" || len(said) != len("hello\n") {
		t.Errorf("corrupted: %q, %v", said, err)
	}
	if said, err := echo(t, there, waitTimeout); err != nil || said != "hello\n" {
		t.Errorf("corrupted once more: %q, %v", said, err)
	}
	if broken := m.Break(2, 1); broken != 2 {
		t.Errorf("%d connections broke", broken)
	}
	for _, conn := range []net.Conn{there, back} {
		if said, err := echo(t, conn, waitTimeout); err == nil {
			t.Errorf("broken, it says %q", said)
		}
	}
	if _, err := echo(t, dial(t, m, 1, 2), waitTimeout); err != nil {
		t.Error(err)
	}
	if m.Address(1, 1) != "" || m.Address(1, 9) != "" {
		t.Error("there are addresses of nobody")
	}
	m.Close()
	if conn, err := net.Dial("tcp", m.Address(1, 2)); err == nil {
		conn.Close()
		t.Error("closed, it takes connections")
	}
}

// TestMeshDeliversDataBeforeClose: what a node said before it crashed arrives, however busily the
// other talks to it, and only then the news that it is gone. A cut holds both up.
func TestMeshDeliversDataBeforeClose(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	m, err := proxy.New(protocols.Stream, map[protocols.NodeID]string{1: "127.0.0.1:1", 2: listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	const delay = 50 * time.Millisecond
	back := network.Pair{From: 2, To: 1}
	m.Set(network.Conditions{Delay: network.ConstantDelay(delay)}, back)
	for _, cut := range []bool{false, true} {
		conn := dial(t, m, 1, 2)
		crashing, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if cut {
			m.Cut(back)
		}
		began := time.Now()
		for range 3 {
			io.WriteString(crashing, "last words\n")
		}
		crashing.Close()
		talk := make(chan error)
		go func() {
			for {
				if _, err := io.WriteString(conn, "still there?\n"); err != nil {
					talk <- err
					return
				}
			}
		}()
		if cut {
			select {
			case err := <-talk:
				t.Errorf("through a cut comes the news: %v", err)
			case <-time.After(2 * delay):
			}
			m.Heal(back)
		}
		said, _ := io.ReadAll(conn)
		if want := "last words\nlast words\nlast words\n"; string(said) != want || time.Since(began) < delay {
			t.Errorf("cut: %t: after %v it has heard %q", cut, time.Since(began), said)
		}
		<-talk
	}
}

func TestMeshBlocksLargePackets(t *testing.T) {
	m := echoes(t, 2)
	m.Set(network.Conditions{MTU: 1500}, network.Pair{From: 1, To: 2})
	conn := dial(t, m, 1, 2)
	if _, err := echo(t, conn, waitTimeout); err != nil {
		t.Fatalf("a small packet is lost: %v", err)
	}
	if _, err := conn.Write(make([]byte, 2000)); err != nil {
		t.Fatal(err)
	}
	if said, err := echo(t, conn, 100*time.Millisecond); err == nil || said != "" {
		t.Fatalf("%d bytes came back from behind a large packet", len(said))
	}
	if _, err := echo(t, dial(t, m, 1, 2), waitTimeout); err != nil {
		t.Fatalf("a new connection does not work: %v", err)
	}
	m.Set(network.Conditions{})
	conn.SetDeadline(time.Now().Add(waitTimeout))
	if said, err := bufio.NewReader(conn).ReadString('\n'); len(said) != 2000+len("hello\n") {
		t.Fatalf("without the MTU, %d bytes came back: %v", len(said), err)
	}
}
