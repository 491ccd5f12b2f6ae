package tcp

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
)

// meet is the accepter's part of the handshake.
func (d *Driver) meet(conn net.Conn, place *list.Element) {
	d.stats.accepted.Add(1)
	ctx, cancel := context.WithTimeout(d.ctx, d.config.Limits.Handshake)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	secured, h, err := d.config.identify(ctx, conn, func(h hello) Founding {
		if !h.Asks {
			return d.past.now()
		}
		told := d.peers[h.From].told() // what was known before
		d.recall(h.From, h.Known)      // if it fails the driver stops
		d.meets(h.From, met{Life: h.Life, Disk: h.Disk})
		return told
	})
	if err == nil && !stop() {
		err = context.Cause(ctx)
	}
	if err == nil {
		conn.SetDeadline(time.Now().Add(d.config.Limits.Handshake))
		if err = d.recall(h.From, h.Known); err == nil {
			err = d.peers[h.From].take(secured, h)
		}
	}
	d.strange.remove(place)
	if err == nil {
		return
	}
	level := slog.LevelDebug
	if refused, ok := errors.AsType[*refusal](err); ok {
		writeHandshake(secured, refused.encode()) // if it fails the other finds out by itself
		if refused.Code != refuseDialing && d.strange.isNews(refused.Text) {
			level = slog.LevelWarn
		}
	}
	stop()
	conn.Close()
	if !errors.Is(err, errAsked) {
		d.stats.rejected.Add(1)
		d.log.Log(context.Background(), level, "a connection was turned away", "address", conn.RemoteAddr().String(), "error", err)
	}
}

// meets notes which life of a peer this node deals with.
func (d *Driver) meets(id protocols.NodeID, now met) {
	if err := d.past.meet(id, now); err != nil {
		d.log.Error("the disk does not take which life of a peer this node knows", "peer", id, "error", err)
	}
}

// recall stops the driver if its disk has forgotten anything that a peer knows about. The node has
// then voted with that disk, and no running node could have known better: answers given to clients
// since then are still valid, but some of what they were told earlier may exist only on that peer.
func (d *Driver) recall(id protocols.NodeID, known memory) error {
	err := d.past.recall(known, d.forced())
	if errors.Is(err, ErrOlderCopy) {
		d.log.Error("this node has voted with an older copy of its disk: acknowledged writes may be lost, and a peer may have the only copy of them; "+
			"keep a copy of its data, and compare what the nodes have", "peer", id)
		d.fail(err)
	}
	return err
}

// errAsked ends a connection on which the peer only asked how the cluster began.
var errAsked = errors.New("the peer asked how the cluster began")

// identify learns who is connecting, and answers a census. An error that is a refusal must
// be sent back. founding returns the answer for the node that sent a hello.
func (c *Config) identify(ctx context.Context, conn net.Conn, founding func(hello) Founding) (net.Conn, hello, error) {
	if c.TLS != nil {
		secured := tls.Server(conn, c.TLS.Server())
		if err := secured.HandshakeContext(ctx); err != nil {
			return conn, hello{}, err
		}
		conn = secured
	}
	said, err := readHandshake(conn)
	if err != nil {
		return conn, hello{}, err
	}
	h, ok := said.(hello)
	if !ok {
		return conn, h, errNoHandshake
	}
	if refused := c.judge(h, conn, founding(hello{}).cluster()); refused != nil {
		return conn, h, refused
	}
	if h.Asks {
		answer := founding(h)
		for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
			if c.Peers[id] != "" {
				answer.told = append(answer.told, id)
			}
		}
		answer.told = append(answer.told, c.Self)
		return conn, h, errors.Join(errAsked, writeHandshake(conn, answer.encode()))
	}
	return conn, h, nil
}

// judge returns why a dialer is refused, or nil.
func (c *Config) judge(h hello, conn net.Conn, founding uint64) *refusal {
	_, known := c.Peers[h.From]
	switch {
	case h.VersionLow > ProtocolVersion || h.VersionHigh < ProtocolVersion:
		return &refusal{refuseVersion, fmt.Sprintf("node %d speaks version %d, not %d to %d as node %d does", c.Self, ProtocolVersion, h.VersionLow, h.VersionHigh, h.From)}
	case h.Cluster != c.Cluster:
		return &refusal{refuseCluster, fmt.Sprintf("this is cluster %q, not %q", c.Cluster, h.Cluster)}
	case h.Format != c.Format:
		return &refusal{refuseCluster, fmt.Sprintf("this cluster speaks %q, not %q", c.Format, h.Format)}
	case h.To != c.Self:
		return &refusal{refuseNode, fmt.Sprintf("this is node %d, not %d", c.Self, h.To)}
	case founding != 0 && h.Founding != 0 && founding != h.Founding:
		return &refusal{refuseCluster, fmt.Sprintf("this is another cluster, though its name is %q, too: one of the two nodes has a data folder from elsewhere", c.Cluster)}
	case !known:
		return &refusal{refuseNode, fmt.Sprintf("node %d is not of this cluster", h.From)}
	}
	if secured, ok := conn.(*tls.Conn); ok {
		name := PeerName(h.From, c.Cluster)
		if err := secured.ConnectionState().PeerCertificates[0].VerifyHostname(name); err != nil {
			return &refusal{refuseNode, fmt.Sprintf("the certificate is not that of %s", name)}
		}
	}
	return nil
}

// strangers are the connections that have yet to say who they are.
type strangers struct {
	mu     sync.Mutex
	most   int
	conns  list.List // of net.Conn, the oldest first
	closed bool
	// refused is the last refusal sent to one, and its time.
	refused   string
	refusedAt time.Time
}

// accept accepts connections from peers until the listener is closed or the context ends,
// and returns when all the work it started is done. A new connection has a short time to
// identify itself; until then it takes a slot among the strangers, the oldest of which is
// evicted to make room. So neither a flood nor a silent connection locks out a peer that is
// done before the flood can fill all slots.
func (s *strangers) accept(ctx context.Context, listener net.Listener, log *slog.Logger, meet func(net.Conn, *list.Element)) {
	var all sync.WaitGroup
	defer all.Wait()
	for pause := time.Duration(0); ; {
		conn, err := listener.Accept()
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			// Out of descriptors, for example. Open connections continue.
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			log.Warn("no connection can be accepted", "error", err)
			if !rest(ctx, pause) {
				return
			}
			continue
		}
		pause = 0
		place := s.add(conn)
		if place == nil {
			conn.Close()
			return
		}
		all.Go(func() { meet(conn, place) })
	}
}

// isNews reports whether a refusal is worth logging: a different one after a second, or the
// same one after a minute.
func (s *strangers) isNews(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := time.Since(s.refusedAt)
	if since < time.Second || since < time.Minute && text == s.refused {
		return false
	}
	s.refused, s.refusedAt = text, time.Now()
	return true
}

// add makes room and takes a slot. It returns nil if there are no slots any more.
func (s *strangers) add(conn net.Conn) *list.Element {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	for s.conns.Len() >= s.most {
		s.conns.Remove(s.conns.Front()).(net.Conn).Close()
	}
	return s.conns.PushBack(conn)
}

// remove frees a slot, unless it has already been given away.
func (s *strangers) remove(place *list.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns.Remove(place)
}

func (s *strangers) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for e := s.conns.Front(); e != nil; e = e.Next() {
		e.Value.(net.Conn).Close()
	}
}

// PeerName is the name that a node's certificate must bear, among its DNS names.
func PeerName(id protocols.NodeID, cluster string) string {
	return fmt.Sprintf("node-%d.%s", id, cluster)
}
