package tcp

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/protocols"
)

func TestTransportOutwaitsTheProtocol(t *testing.T) {
	for _, timeout := range []time.Duration{0, time.Second, 5 * time.Second, time.Minute} {
		l := Limits{}.WithTimeouts(timeout, 2*timeout)
		if l.Silence < max(5*time.Second, timeout+2*l.KeepAlive) || l.Handshake < max(2*time.Second, 2*timeout) {
			t.Errorf("with a timeout of %v: %+v", timeout, l)
		}
	}
}

func TestTimeoutsCountTheTimeWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pieces = 10
		near, far := net.Pipe()
		defer near.Close()
		conn, frame := progressConn{conn: near, timeout: 5 * time.Second}, make([]byte, pieces*writeBytesMax)
		go func() {
			for _, transfer := range []func([]byte) (int, error){far.Read, far.Write} {
				for range pieces {
					<-time.After(4 * time.Second)
					transfer(make([]byte, writeBytesMax))
				}
			}
		}()
		if _, err := conn.Write(frame); err != nil {
			t.Errorf("a slow write failed: %v", err)
		}
		if _, err := io.ReadFull(conn, frame); err != nil {
			t.Errorf("a slow read failed: %v", err)
		}
		if _, err := conn.Read(frame); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a read from a silent peer ended with %v", err)
		}
	})
}

// hungLabel is a Label whose writes wait until release is closed.
type hungLabel struct {
	paper
	release chan struct{}
}

func (l *hungLabel) SetLabel(text []byte) error {
	<-l.release
	return l.paper.SetLabel(text)
}

func TestHandshakesDoNotWaitForAHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		label := &hungLabel{release: make(chan struct{})}
		p := past{label: label, known: Founding{Disk: 1}}
		if err := errors.Join(p.meet(2, met{Life: 777, Disk: 2}), p.recall(memory{}, 0)); err != nil || p.now().Peers[2][0].Life != 777 {
			t.Errorf("while the disk hangs: %v, %+v", err, p.now())
		}
		close(label.release)
		p.background.Wait()
		if !strings.Contains(string(label.text), "777") {
			t.Errorf("afterwards the label is %s", label.text)
		}
	})
}

// A peer whose answer takes as long as two round trips of 350 ms still reveals an older copy of a disk.
func TestCensusWaitsForADistantPeer(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	peer := &Config{Cluster: "test", Self: 2, Peers: map[protocols.NodeID]string{1: ""}}
	go func() {
		for conn, err := listener.Accept(); err == nil && Rest(t.Context(), 700*time.Millisecond); conn, err = listener.Accept() {
			peer.identify(conn, func(hello) Founding { return Founding{Disk: 2, Begun: true, known: memory{{Life: 7, Disk: 1}}} })
			conn.Close()
		}
	}()
	config := Config{
		Cluster: "test", Self: 1, Peers: map[protocols.NodeID]string{2: listener.Addr().String()},
		Label: &paper{text: []byte(`{"disk": 1, "begun": true, "founders": {"1": 1, "2": 2}}`)},
	}
	if found, err := Found(t.Context(), config, []protocols.NodeID{1, 2}); err != nil || found.serial(1) == 0 {
		t.Errorf("the older copy went unnoticed: %+v, %v", found, err)
	}
}

// A node that starts while one peer is silent and the other is restarting waits only for the latter.
func TestCensusNoticesAPeerThatComesUp(t *testing.T) {
	t.Parallel()
	peers := map[protocols.NodeID]string{}
	var listeners []net.Listener
	for id := protocols.NodeID(2); id <= 3; id++ {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		peers[id], listeners = listener.Addr().String(), append(listeners, listener)
	}
	restarting := &Config{Cluster: "test", Self: 2, Peers: map[protocols.NodeID]string{1: ""}}
	go func() {
		for up := false; ; up = true {
			conn, err := listeners[0].Accept()
			if err != nil {
				return
			}
			if up {
				restarting.identify(conn, func(hello) Founding { return Founding{Disk: 2, Begun: true} })
			}
			conn.Close()
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	f := &founder{config: Config{Cluster: "test", Self: 1, Peers: peers, Limits: Limits{Handshake: time.Hour}}, members: []protocols.NodeID{1, 2, 3}}
	if answers, _ := f.askAll(ctx, time.Hour, true); len(answers) != 1 || ctx.Err() != nil {
		t.Errorf("%d peers answered, %v", len(answers), ctx.Err())
	}
}
