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
	"sync/atomic"
	"time"

	"quorumlab/protocols"
)

// reception answers the connections at the listener, both while a node finds out how its
// cluster began and while it runs.
type reception struct {
	config *Config
	// census returns what the disk says to the node that sent a hello; take takes a peer's
	// connection, or says why not.
	census func(hello) Founding
	take   func(net.Conn, hello) error

	strangers          crowd // have yet to say who they are
	accepted, rejected atomic.Uint64

	mu sync.Mutex
	// refused is the last refusal that was logged, and its time.
	refused   string
	refusedAt time.Time
}

// run accepts connections until the listener fails after the context has ended, or is closed,
// and returns when all the work it started is done. A new connection has a short time to
// identify itself; until then it takes a place among the strangers, the oldest of which is
// evicted to make room. So neither a flood nor a silent connection locks out a peer that is
// done before the flood can fill all places.
func (r *reception) run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	acceptErrors := NewLimitedLog(r.config.Log, slog.LevelWarn, "no connection can be accepted", 1)
	defer acceptErrors.Flush()
	for pause := time.Duration(0); r.config.Listener != nil && Rest(ctx, pause); {
		switch conn, err := r.config.Listener.Accept(); {
		case err == nil:
			pause = 0
			place := r.strangers.add(conn, r.config.Limits.Strangers)
			all.Go(func() { r.meet(ctx, conn, place) })
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default: // out of descriptors, for example; open connections continue
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			acceptErrors.Log("error", err)
		}
	}
}

// meet is the accepter's part of the handshake.
func (r *reception) meet(ctx context.Context, conn net.Conn, place *list.Element) {
	r.accepted.Add(1)
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.SetDeadline(time.Now().Add(r.config.Limits.Handshake))
	secured, h, err := r.config.identify(conn, r.census)
	if err == nil {
		conn.SetDeadline(time.Now().Add(r.config.Limits.Handshake))
		err = r.take(secured, h)
	}
	if r.strangers.remove(place); err == nil {
		return
	}
	level := slog.LevelDebug
	if refused, ok := errors.AsType[*refusal](err); ok {
		writeHandshake(secured, refused.encode()) // if it fails the other finds out by itself
		if refused.Code != refuseDialing && refused.Code != refuseOther && r.isNews(refused.Text) {
			level = slog.LevelWarn
		}
	}
	conn.Close()
	if !errors.Is(err, errAsked) {
		r.rejected.Add(1)
		r.config.Log.Log(context.Background(), level, "a connection was turned away", "address", conn.RemoteAddr().String(), "error", err)
	}
}

// isNews reports whether a refusal is worth logging: a different one after a second, or the
// same one after a minute.
func (r *reception) isNews(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	since := time.Since(r.refusedAt)
	if since < time.Second || since < time.Minute && text == r.refused {
		return false
	}
	r.refused, r.refusedAt = text, time.Now()
	return true
}

// census returns what the disk of a running node says to a peer.
func (d *Driver) census(h hello) Founding {
	if !h.Asks {
		return d.past.now()
	}
	told := d.peers[h.From].told() // what was known before
	// The life of a twin, once noted, would make the real node's disk look like an older copy.
	if told.twin = d.peers[h.From].hasTwin(h.Life); !told.twin && !h.Probe {
		d.recall(h.From, h.Known) // if it fails the driver stops
		d.meets(h.From, met{Life: h.Life, Disk: h.Disk})
	}
	return told
}

// take takes a peer's connection, unless that peer knows more than this node's disk.
func (d *Driver) take(conn net.Conn, h hello) error {
	if err := d.recall(h.From, h.Known); err != nil {
		return err
	}
	return d.peers[h.From].take(conn, h)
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
func (c *Config) identify(conn net.Conn, founding func(hello) Founding) (net.Conn, hello, error) {
	if c.TLS != nil {
		conn = tls.Server(conn, c.TLS.Server()) // its handshake comes with the first read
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

// PeerName is the name that a node's certificate must bear, among its DNS names.
func PeerName(id protocols.NodeID, cluster string) string {
	return fmt.Sprintf("node-%d.%s", id, cluster)
}
