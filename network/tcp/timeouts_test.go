package tcp

import (
	"context"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

func TestTransportOutwaitsTheProtocol(t *testing.T) {
	for _, timeout := range []time.Duration{0, time.Second, 5 * time.Second, time.Minute} {
		l := Limits{}.WithTimeouts(timeout, 2*timeout)
		if l.SilenceTimeout < max(5*time.Second, timeout+2*l.KeepAlive) || l.HandshakeTimeout < max(2*time.Second, 2*timeout) {
			t.Errorf("with a timeout of %v: %+v", timeout, l)
		}
	}
}

// The bytes of a frame hold the connection, and the node hears of them. It hears of no keep-alive, which a
// peer sends even if its event loop hangs.
func TestSilenceIsMeasuredOnBytes(t *testing.T) {
	for _, interval := range []time.Duration{0, time.Second} {
		withFixture(t, func(f *fixture) {
			f.config.ReceivingInterval = interval
			f.start()
			p := f.connect(1)
			pause := f.config.Limits.SilenceTimeout - 1
			frame := network.AppendFrame(nil, f.encode("a"))
			for i := 0; i < len(frame); i++ {
				advance(pause)
				p.Write(frame[i : i+1])
				if i == len(frame)-1 {
					f.expectEvents("1:a")
				} else if interval > 0 {
					f.expectEvents("1:...")
				}
			}
			advance(pause)
			p.send()
			p.expectClosedAfter(f.config.Limits.SilenceTimeout)
			f.expectEvents("1:-")
		})
	}
}

// TestDialOutlastsLostPacketsAndSlowLinks checks that a dial connects soon after a partition has
// healed, that it also connects over a very slow link, and that it leaves no second connection open.
func TestDialOutlastsLostPacketsAndSlowLinks(t *testing.T) {
	for name, c := range map[string]struct{ healsAt, roundTrip, want time.Duration }{
		"a partition": {healsAt: 5 * redialInterval / 2, want: 3 * redialInterval},
		"a slow link": {roundTrip: 5 * redialInterval / 2, want: 5 * redialInterval / 2},
		"a fast link": {},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, connections := time.Now(), 0
			config := Config{Dial: func(ctx context.Context, _ string) (net.Conn, error) {
				if time.Since(start) < c.healsAt {
					<-ctx.Done()
				}
				if ctx.Err() != nil || !Sleep(ctx, c.roundTrip) {
					return nil, ctx.Err()
				}
				connections++
				conn, _ := net.Pipe()
				return conn, nil
			}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if conn, err := config.dialPeer(ctx, "peer"); err != nil || conn == nil || time.Since(start) != c.want || connections != 1 {
				t.Errorf("%s: %d connections after %v, with the error %v", name, connections, time.Since(start), err)
			}
		})
	}
}

// A node that probes while one peer is silent and the other is restarting waits only for the
// latter.
func TestProbeNoticesAPeerThatComesUp(t *testing.T) {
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
	go func() {
		for up := false; ; up = true {
			conn, err := listeners[0].Accept()
			if err != nil {
				return
			}
			if up {
				readHandshake(conn, false)
				writeHandshake(conn, probeReply{}.encode())
			}
			conn.Close()
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	config := Config{Cluster: "test", Self: 1, Peers: peers, Limits: Limits{HandshakeTimeout: time.Hour}}.withDefaults()
	d := &Driver{config: config, ctx: ctx}
	d.peers.Store(&map[protocols.NodeID]*peer{})
	if replies := d.probePeers(ctx, config.Peers); len(replies) != 1 || ctx.Err() != nil {
		t.Errorf("%d peers answered, %v", len(replies), ctx.Err())
	}
}

// A node finds out that its configuration lacks a peer that other nodes have.
func TestUnconfiguredNodes(t *testing.T) {
	config := Config{Self: 2, Peers: map[protocols.NodeID]string{1: "here"}}
	replies := map[protocols.NodeID]probeReply{1: {Nodes: []protocols.NodeID{1, 2, 3}}}
	if nodes := config.unconfiguredNodes(replies); !slices.Equal(nodes, []protocols.NodeID{3}) {
		t.Errorf("the unconfigured nodes are %v, want node 3", nodes)
	}
	config.Peers[3] = "there"
	if nodes := config.unconfiguredNodes(replies); len(nodes) > 0 {
		t.Errorf("the unconfigured nodes are %v, want none", nodes)
	}
}
