package tcp

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"quorumlab/network/internal/socketio"

	"quorumlab/protocols"
)

// acceptor accepts the TCP connections that other nodes open to this one, and answers their
// handshakes.
type acceptor struct {
	driver *Driver
	// unauthenticated holds the connections that have not completed their handshake.
	unauthenticated connectionList
	// accepted counts all incoming connections, and rejected those whose handshake failed.
	accepted, rejected atomic.Uint64
	// failedLogins logs the connections that have failed to prove who they are, by TLS or SASL.
	failedLogins *LimitedLog
	// namesWanted wakes Driver.learnNamedPeers, and namedByPeers holds its result, or nil.
	namesWanted  chan struct{}
	namedByPeers atomic.Pointer[map[protocols.NodeID]string]

	// mu guards the remaining fields.
	mu sync.Mutex
	// lastRefusal is the reason that was given in the last warning about a refused connection. The
	// warning was logged at lastRefusalTime.
	lastRefusal     string
	lastRefusalTime time.Time
}

// run accepts connections until ctx ends or the listener is closed, and returns when all its
// handshakes have ended. A new connection has a short time to complete its handshake. If too many
// are doing so, the oldest of the host with the most is closed, and the hosts of peers are spared. So neither a
// flood of connections nor a silent one locks out a peer.
func (a *acceptor) run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	config := &a.driver.config
	acceptErrors := NewLimitedLog(config.Log, slog.LevelWarn, "no connection can be accepted", 1)
	defer acceptErrors.Flush()
	a.failedLogins = NewLimitedLog(a.driver.log, slog.LevelWarn, "a peer's login failed", 5)
	defer a.failedLogins.Flush()
	a.unauthenticated.knownHosts = a.driver.peerHosts
	if config.AdmitsUnknown {
		all.Go(a.driver.learnNamedPeers)
	}
	throttle := NewThrottle()
	for pause := time.Duration(0); config.Listener != nil && Sleep(ctx, pause); {
		switch conn, err := config.Listener.Accept(); {
		case err == nil:
			pause = 0
			conn = socketio.Wrap(conn)
			if _, isThrottled := findLayer[*throttledConn](conn); config.TLS != nil && !isThrottled {
				conn = throttle.wrap(conn)
			}
			element := a.unauthenticated.add(conn, config.Limits.MaxUnauthenticated)
			all.Go(func() { a.handleConnection(ctx, conn, element) })
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default: // The process may be out of descriptors. Open connections are not affected.
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			acceptErrors.Log("error", err)
		}
	}
}

// handleConnection answers the handshake of an incoming connection. It closes conn unless conn
// becomes the connection with a peer. element is conn's entry in the list of unauthenticated
// connections, which handleConnection removes.
func (a *acceptor) handleConnection(ctx context.Context, conn net.Conn, element *list.Element) {
	d := a.driver
	a.accepted.Add(1)
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.SetDeadline(time.Now().Add(d.config.Limits.HandshakeTimeout))
	addresses := d.addresses()
	secured, h, err := d.readHello(conn, addresses)
	switch {
	case err != nil:
	case h.IsCallback:
		writeHandshake(secured, d.answerCallback(h)) // If this fails, the call is refused.
		conn.Close()
	case h.IsProbe:
		writeHandshake(secured, d.answerProbe(h).encode()) // If this fails, the prober times out.
		conn.Close()
	default:
		Protect(conn)
		err = d.acceptPeer(secured, h, addresses[h.From])
	}
	if a.unauthenticated.remove(element); err == nil {
		return
	}
	level := slog.LevelDebug
	if refused, ok := errors.AsType[*refusal](err); ok {
		refused.Identity = d.Identity()
		writeHandshake(secured, refused.encode()) // If this fails, the dialer sees the connection close.
		if refused.Code != refuseDialing && a.shouldWarn(refused.Text) {
			level = slog.LevelWarn
		}
	} else if isFailedLogin(secured, err) {
		a.failedLogins.Log("address", conn.RemoteAddr().String(), "error", err)
	}
	conn.Close()
	a.rejected.Add(1)
	d.log.Log(context.Background(), level, "a connection was rejected", "address", conn.RemoteAddr().String(), "error", err)
}

// ErrLogin is wrapped by the error of a connection from Config.Listener whose peer has failed to log in.
var ErrLogin = errors.New("the peer has not logged in")

// isFailedLogin reports whether err, which has ended the handshake on conn, means that the dialer has not
// proved who it is. One that only connects and goes away, as a health check does, has not tried.
func isFailedLogin(conn net.Conn, err error) bool {
	secured := tlsLayer(conn)
	isGone := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, net.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded)
	return errors.Is(err, ErrLogin) || secured != nil && !isGone && !secured.ConnectionState().HandshakeComplete
}

// shouldWarn reports whether to log a warning about a connection that was refused for reason. It
// allows one warning per second, or one per minute if reason is the same as in the last warning.
func (a *acceptor) shouldWarn(reason string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	since := time.Since(a.lastRefusalTime)
	if since < time.Second || since < time.Minute && reason == a.lastRefusal {
		return false
	}
	a.lastRefusal, a.lastRefusalTime = reason, time.Now()
	return true
}

// acceptPeer completes the handshake of an incoming connection from a peer. h is the first frame
// that the peer sent, and verified is the address with which that frame was checked.
//
// If this node is still starting, acceptPeer waits rather than refuses. A starting peer asks the
// other nodes whether its disk has lost writes, as after a restore from a backup. If it were
// refused, the peer would take this node for down and would not ask it.
func (d *Driver) acceptPeer(conn net.Conn, h hello, verified string) error {
	select {
	case <-d.idIsUnique:
	case <-d.ctx.Done():
		return errStopping
	case <-time.After(d.config.Limits.HandshakeTimeout):
		return errors.New("this node has not started yet")
	}
	conn.SetDeadline(time.Now().Add(d.config.Limits.HandshakeTimeout))
	return d.peerWithID(h.From).accept(conn, h, verified)
}

// readHello reads and checks the first handshake frame of an incoming connection. It returns the
// connection, wrapped in TLS if that is configured. If the error is a *refusal, the caller must
// send it to the dialer. addresses holds the peers' addresses.
func (d *Driver) readHello(conn net.Conn, addresses map[protocols.NodeID]string) (net.Conn, hello, error) {
	if d.config.TLS != nil {
		conn = d.config.TLS.server(conn)
	}
	frame, err := readHandshake(conn, d.config.Types != "")
	if err != nil {
		return conn, hello{}, err
	}
	h, ok := frame.(hello)
	if !ok {
		return conn, h, errNoHandshake
	}
	if refused := d.checkHello(h, conn, addresses[h.From]); refused != nil {
		return conn, h, refused
	}
	if h.IsCallback {
		return conn, h, nil
	}
	if !isAuthenticated(conn) {
		if err := d.verifyCaller(conn, h); err != nil {
			return conn, h, err
		}
	}
	if _, err := d.config.codecFor(h.From, h.Types); err != nil {
		return conn, h, &refusal{Code: refuseCluster, Text: err.Error()}
	}
	return conn, h, nil
}

// checkHello checks h, the first handshake frame of an incoming connection. It returns the refusal
// to send if the dialer does not belong to this cluster, and otherwise nil. address is that of the
// node that the dialer claims to be, or "".
func (d *Driver) checkHello(h hello, conn net.Conn, address string) *refusal {
	c, identity := &d.config, d.Identity()
	mayJoin := c.AdmitsUnknown && h.From != 0 && h.From != c.Self && h.From <= protocols.MaxNodeID
	switch {
	case !h.sharesVersion():
		return &refusal{Code: refuseVersion, Text: fmt.Sprintf("node %d speaks versions %d to %d, not %d to %d as node %d does",
			c.Self, OldestProtocolVersion, ProtocolVersion, h.VersionLow, h.VersionHigh, h.From)}
	case h.Cluster != c.Cluster:
		return &refusal{Code: refuseCluster, Text: fmt.Sprintf("this is cluster %q, not %q", c.Cluster, h.Cluster)}
	case h.Format != c.Format:
		return &refusal{Code: refuseCluster, Text: fmt.Sprintf("this cluster speaks %q, not %q", c.Format, h.Format)}
	case identity.IsForeign(h.Identity):
		return &refusal{Code: refuseCluster, Text: fmt.Sprintf("node %d belongs to the cluster with the identity %v, and node %d to another cluster, %v: %s",
			c.Self, identity, h.From, h.Identity, otherClusterHint)}
	case h.To != c.Self:
		return &refusal{Code: refuseNode, Text: fmt.Sprintf("this is node %d, not %d", c.Self, h.To)}
	case h.IsCallback: // Its answer is of use to nobody but the node that this one calls.
		return nil
	case d.currentPeers()[h.From] == nil && !mayJoin:
		return &refusal{Code: refuseNode, Text: fmt.Sprintf("node %d is not of this cluster", h.From)}
	}
	if c.TLS != nil {
		note := ""
		if address == "" && mayJoin {
			address, note = conn.RemoteAddr().String(), " (a node that is no member is taken to be at the address from which it connects)"
		}
		if err := c.TLS.verifyPeer(conn, h.From, c.Cluster, address); err != nil {
			return &refusal{Code: refuseNode, Text: err.Error() + note}
		}
	}
	if !identity.Admits(h.Identity) {
		d.reportCall(h.From)
		return &refusal{Code: refuseCluster, Text: fmt.Sprintf("node %d has no data, and joins only a cluster that it finds at the addresses in its own configuration", c.Self)}
	}
	return nil
}

// PeerName returns the DNS name that the certificate of a node must contain.
func PeerName(id protocols.NodeID, cluster string) string {
	return fmt.Sprintf("node-%d.%s", id, cluster)
}
