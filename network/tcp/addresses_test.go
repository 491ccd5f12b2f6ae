package tcp_test

import (
	"context"
	"log/slog"
	"net"
	"testing"

	"quorumlab/network/keystore"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// membersChanged is the note after which a driver asks for its peers' addresses.
var membersChanged = protocols.Note{Kind: protocols.MembershipChanged, Value: protocols.Reconfigure{}}

func TestPeerIsReachedAtItsLastAddress(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	for _, name := range []string{"refused", "unanswered", "silent", "another node"} {
		l := newTestCluster(t, 3, protocols.Stream, func(c *tcp.Config) {
			if c.Self != 1 {
				return
			}
			first := map[string]string{"refused": "127.0.0.1:1", "unanswered": "lost:1", "silent": silent.Addr().String(), "another node": c.Peers[3]}
			c.Peers[2] = first[name] + "|" + c.Peers[2]
			c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if address == "lost:1" {
					<-ctx.Done()
				}
				return new(net.Dialer).DialContext(ctx, "tcp", address)
			}
			c.Limits.HandshakeTimeout = tcp.Limits{}.WithTimeouts(0, 0).HandshakeTimeout
		})
		l.send(1, 2, name)
		l.expectEvents(2, "1:"+name)
	}
}

func TestAddressesFollowTheMembers(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		if peers := c.Peers; c.Self == 1 {
			c.Peers, c.PeersAfter = nil, func(protocols.Reconfigure) map[protocols.NodeID]string { return peers }
		}
	})
	l.send(1, 2, "too early")
	l.expectEvents(1, "2:-")
	l.emit(1, membersChanged)
	l.send(1, 2, "in time")
	l.expectEvents(2, "1:in time")
}

func TestUnknownNodeConnectsOnlyIfAdmitted(t *testing.T) {
	for _, admits := range []bool{false, true} {
		l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
			if c.Self == 2 {
				withLogins(c)
				c.Peers, c.AdmitsUnknown = nil, admits
			}
		})
		if l.send(1, 2, "hello"); !admits {
			l.expectEvents(1, "2:-")
			continue
		}
		l.expectEvents(2, "1:hello")
		l.send(2, 1, "welcome")
		l.expectEvents(1, "2:welcome")
	}
}

// newHostCheckingCluster starts two nodes. Node 2 admits unknown nodes and verifies host names. It takes
// node 1 to be at the address `before` until the members change, and at `after` from then on.
func newHostCheckingCluster(t *testing.T, before, after string) *testCluster {
	ours := authority(t, "test")
	return newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		files := newTLSFiles(t)
		files.write(t, ours, c.Self)
		stores, err := keystore.NewReloader(keystore.Files{Certificate: files.certificate, Key: files.key, Authority: files.authority}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if c.TLS = (&tcp.TLSIdentity{Stores: stores}); c.Self == 2 {
			c.TLS.Name, c.AdmitsUnknown, c.Peers[1] = tcp.HostName, true, before
			c.PeersAfter = func(protocols.Reconfigure) map[protocols.NodeID]string { return map[protocols.NodeID]string{1: after} }
		}
	})
}

func TestUnknownNodeNeedsACertificateForItsHost(t *testing.T) {
	l := newHostCheckingCluster(t, "", "node-1.test:1")
	l.send(1, 2, "from another host")
	l.expectEvents(1, "2:-")
	l.emit(2, membersChanged)
	l.waitUntil("node 2 has the address", func() bool { return len(l.drivers[2].Stats().Peers) == 1 })
	l.send(1, 2, "from its own")
	l.expectEvents(2, "1:from its own")
}

func TestConnectionBreaksIfTheNodeMovesToAnotherHost(t *testing.T) {
	l := newHostCheckingCluster(t, "node-9.test:1|node-1.test:1", "node-9.test:1")
	l.send(1, 2, "hello")
	l.expectEvents(2, "1:hello")
	l.emit(2, membersChanged)
	l.expectEvents(1, "2:-")
}
