package tcp

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// Without TLS or a login, a peer is whoever listens at its configured address. Each hello holds a new secret. Before the
// acceptor answers, it calls back: it dials its own address for the caller's ID, and asks the node there for the hashes of
// the secrets that it has sent to the acceptor and that are still unanswered. XMPP has a similar dialback (XEP-0220).
//
// The source address plays no part, so this works behind NAT and proxies. A secret is worthless once its handshake has
// ended, and at any other node than its addressee. One callback serves all callers that claim an ID, so a flood of them
// neither multiplies the dials nor keeps the real peer waiting.

type (
	secret     [16]byte
	secretHash [sha256.Size]byte
)

func (s secret) hash() secretHash { return sha256.Sum256(s[:]) }

// openCalls holds the secrets of a node's unanswered hellos, as a map from secretHash to the addressee's ID.
type openCalls struct{ sync.Map }

// open returns the secret of a new call, which is valid until end is called.
func (c *openCalls) open(to protocols.NodeID) (s secret, end func()) {
	rand.Read(s[:])
	c.Store(s.hash(), to)
	return s, func() { c.Delete(s.hash()) }
}

// answerCallback returns the encoded answer to h. It is a refusal if this node is not calling, so that the asker goes on to
// its next address.
func (d *Driver) answerCallback(h hello) []byte {
	var reply callbackReply
	for hash, to := range d.config.calls.Range {
		if to == h.From {
			reply.Calls = append(reply.Calls, hash.(secretHash))
		}
	}
	if len(reply.Calls) == 0 {
		return (&refusal{Code: refuseNode, Text: errOtherCaller.Error()}).encode()
	}
	return reply.encode()
}

var (
	errOtherCaller = errors.New("the node there is not the caller")
	errNoAnswer    = errors.New("nothing answers there in time")
)

// LoginConn is a connection from Config.Listener on which the caller may log in.
type LoginConn interface {
	net.Conn
	// IsLoggedIn reports whether the caller has done so. It is called after the first read.
	IsLoggedIn() bool
}

// isAuthenticated reports whether the caller on conn, which has been read from, has shown a certificate or a login.
func isAuthenticated(conn net.Conn) bool {
	login, ok := findLayer[LoginConn](conn)
	return tlsLayer(conn) != nil || ok && login.IsLoggedIn()
}

// verifyCaller returns nil if the node that has sent h on conn listens at an address that this node has for its ID.
// If the error is a *refusal, the caller must send it.
func (d *Driver) verifyCaller(conn net.Conn, h hello) error {
	addresses := d.callerAddresses(h.From)
	if addresses == "" {
		Notify(d.acceptor.namesWanted)
		return &refusal{Code: refuseNode, Text: fmt.Sprintf("node %d has no address for node %d, and without TLS or SASL it needs one: "+
			"add the caller to its peers (server.N in a zoo.cfg), or by reconfig", d.config.Self, h.From)}
	}
	callback := d.peerWithID(h.From).nextCallback()
	gone := make(chan error, 1)
	go func() { // A caller sends nothing before the answer, so this notices one that gives up or is evicted.
		_, err := conn.Read(make([]byte, 1))
		gone <- cmp.Or(err, errNoHandshake)
	}()
	var cause error
	select {
	case err := <-gone:
		return err
	case <-time.After(d.callbackTimeout()):
		cause = errNoAnswer
	case <-callback.done:
		if !slices.Contains(callback.calls, h.Secret.hash()) {
			cause = cmp.Or(callback.err, errOtherCaller)
		}
	}
	conn.SetReadDeadline(time.Unix(1, 0))
	if err := <-gone; !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	conn.SetDeadline(time.Now().Add(d.config.Limits.HandshakeTimeout))
	if cause == nil {
		return nil
	}
	return d.refuseUnverified(h, addresses, cause)
}

// refuseUnverified returns the refusal for a caller that was not found at the given addresses.
func (d *Driver) refuseUnverified(h hello, addresses string, cause error) *refusal {
	Notify(d.acceptor.namesWanted)
	if refused, ok := errors.AsType[*refusal](cause); ok {
		cause = errors.New(refused.Text)
	}
	text := fmt.Sprintf("node %d cannot verify a caller as node %d at that node's address %s: %v", d.config.Self, h.From, addresses, cause)
	if d.peerWithID(h.From).isHeldByOtherProcess(h) { // A copy of a node must stop, because a shard can serve without its peers.
		return &refusal{Code: refuseDuplicateID, Text: duplicateIDText(h.From) + "; " + text}
	}
	return &refusal{Code: refuseUnverified, Text: text}
}

// callbackTimeout leaves the caller time to read the refusal.
func (d *Driver) callbackTimeout() time.Duration { return d.config.Limits.HandshakeTimeout * 3 / 4 }

// A peer is called back at most callbackBurst times in a row, and beyond that once in each callbackInterval.
const (
	callbackBurst    = 8
	callbackInterval = 100 * time.Millisecond
)

// callback is one query of a peer for its open calls.
type callback struct {
	// done is closed once calls and err are set.
	done  chan struct{}
	calls []secretHash
	err   error
}

// callbackQueue lets the callbacks of one peer take turns.
type callbackQueue struct {
	mu sync.Mutex
	// last is the latest callback, or nil. isWaiting is true until it dials.
	last      *callback
	isWaiting bool
	// dueAt is the earliest time for last.
	dueAt time.Time
}

// nextCallback returns a callback that has yet to dial. An earlier one could miss the secret of the present caller.
func (p *peer) nextCallback() *callback {
	d, q := p.driver, &p.callbacks
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.isWaiting {
		return q.last
	}
	previous, next := q.last, &callback{done: make(chan struct{})}
	pause := max(time.Until(q.dueAt), -callbackBurst*callbackInterval) + callbackInterval
	q.last, q.isWaiting, q.dueAt = next, true, time.Now().Add(pause)
	d.goroutines.Go(func() {
		defer close(next.done)
		if Sleep(d.ctx, pause); previous != nil {
			<-previous.done
		}
		q.mu.Lock()
		q.isWaiting = false
		q.mu.Unlock()
		next.calls, next.err = d.callBack(p.id)
	})
	return next
}

// callBack asks the node at the addresses of id for its open calls to this node.
func (d *Driver) callBack(id protocols.NodeID) ([]secretHash, error) {
	deadline := time.Now().Add(d.callbackTimeout())
	ctx, cancel := context.WithDeadline(d.ctx, deadline)
	defer cancel()
	reply, err := ask[callbackReply](ctx, &d.config, id, d.callerAddresses(id), hello{IsCallback: true, Identity: d.Identity()})
	if err != nil && !time.Now().Before(deadline) { // The first caller's wait ends at the same moment.
		return nil, errNoAnswer
	}
	return reply.Calls, err
}

// callerAddresses returns all addresses at which a caller with the given ID may listen, in the form of Config.Peers.
func (d *Driver) callerAddresses(id protocols.NodeID) string {
	all := []string{d.addresses()[id], d.config.NamedPeers()[id]}
	if named := d.acceptor.namedByPeers.Load(); named != nil {
		all = append(all, (*named)[id])
	}
	return JoinAddresses(all...)
}

// namesLifetime is how long a node relies on the Config.NamedPeers of its peers.
const namesLifetime = 10 * time.Second

// learnNamedPeers asks the peers for their Config.NamedPeers after a caller was refused, until the driver stops. Only
// the leader knows a node that is about to join, and a node that has been down may have missed a change. The caller
// is admitted when it tries again.
func (d *Driver) learnNamedPeers() {
	for Sleep(d.ctx, bootstrap.CallInterval/2) {
		select {
		case <-d.ctx.Done():
		case <-time.After(namesLifetime):
			d.acceptor.namedByPeers.Store(nil)
		case <-d.acceptor.namesWanted:
			named, replies := map[protocols.NodeID]string{}, d.probePeers(d.ctx, d.addresses())
			for _, peer := range slices.Sorted(maps.Keys(replies)) {
				if identity := d.Identity(); identity != bootstrap.Unformed && replies[peer].Identity == identity {
					for id, addresses := range replies[peer].Named {
						named[id] = JoinAddresses(named[id], addresses)
					}
				}
			}
			d.acceptor.namedByPeers.Store(&named)
		}
	}
}
