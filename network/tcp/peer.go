package tcp

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// Two nodes have at most one connection at a time, like the simulated stream link of package
// network. The first message to a peer dials it. If both nodes dial at once, the connection of the
// node with the higher ID wins, and the other node sends its queued messages over that one. A peer
// that dials although a connection exists has lost that connection, so the new one replaces it. The
// exception is a dialer in another process while the first process is still alive: it is refused,
// because two processes with one ID could each complete a quorum.

// connectionState is the state of the connection with a peer.
type connectionState uint8

// These are the states of this node's connection with a peer.
const (
	// stateIdle means that there is no connection and no attempt to make one.
	stateIdle connectionState = iota
	// stateBackoff means that this node will dial after a pause.
	stateBackoff
	// stateDialing means that this node is dialing the peer.
	stateDialing
	// stateAwaitingDial means that the peer has refused this node's dial because it is dialing too.
	stateAwaitingDial
	// stateAccepting means that this node is answering a handshake of the peer.
	stateAccepting
	// stateConnected means that messages can be exchanged.
	stateConnected
)

// The reasons for which a connection ends or an attempt to connect fails.
var (
	errReplaced = errors.New("the peer opened a new connection")
	errOverflow = errors.New("the queue of messages for the peer is full")
	errStopping = errors.New("this node is stopping")
	errNoDial   = errors.New("the peer announced that it would dial, but did not")
)

// peer manages a driver's connection with one other node, and the messages that are queued for it.
type peer struct {
	driver *Driver
	id     protocols.NodeID
	// acceptMu is held while a handshake of the peer is answered.
	acceptMu  sync.Mutex
	callbacks callbackQueue

	// mu guards the remaining fields.
	mu sync.Mutex
	// address is the peer's entry in Config.Peers, or "" if it has none.
	address string
	// lastHost is the IP address at the other end of the last established connection, or "".
	lastHost string
	state    connectionState
	// stream is the established connection, or nil.
	stream *stream
	out    outbox
	// pendingDisconnects counts the protocols.Disconnected events for this peer that the node has
	// not handled yet. While it is above 0, the node's messages to the peer are dropped, so the
	// peer never sees a gap in a stream.
	pendingDisconnects int
	// receivedSinceDisconnect is true if messages have arrived from the peer since the last notice
	// of a broken connection was queued for the consensus node.
	receivedSinceDisconnect bool
	// cancelDial cancels this node's latest dial.
	cancelDial context.CancelFunc
	// unconfirmed is an incoming connection from the peer whose handshake still lacks the peer's
	// final confirmation, or nil.
	unconfirmed net.Conn
	// backoff is the longest pause before the next dial. It is 0 if the last connection worked.
	backoff time.Duration
	// lastLoggedError is the text of the last dial error that was logged, so that it is logged only
	// once.
	lastLoggedError string
	closed          bool
	stats           PeerStats
}

// currentPeers returns the driver's peers by ID. The caller must not modify the map.
func (d *Driver) currentPeers() map[protocols.NodeID]*peer { return *d.peers.Load() }

// peerWithID returns the state that this node keeps for talking to another node. For a node that is
// new, it adds a peer without an address. Any goroutine may call it.
func (d *Driver) peerWithID(id protocols.NodeID) *peer {
	if p := d.currentPeers()[id]; p != nil {
		return p
	}
	d.peersMu.Lock()
	defer d.peersMu.Unlock()
	peers := maps.Clone(d.currentPeers())
	if peers[id] == nil {
		peers[id] = &peer{
			driver: d, id: id, closed: d.ctx.Err() != nil,
			out: outbox{maxFrameBytes: d.config.Limits.MaxFrameBytes, maxQueuedBytes: d.config.Limits.MaxQueueBytes},
		}
		d.peers.Store(&peers)
	}
	return peers[id]
}

// closePeers closes all peers, after the driver's context has ended.
func (d *Driver) closePeers() {
	d.peersMu.Lock()
	defer d.peersMu.Unlock()
	for _, p := range d.currentPeers() {
		p.close()
	}
}

// setAddresses gives the peers the addresses in a map like Config.Peers. The others lose theirs.
func (d *Driver) setAddresses(addresses map[protocols.NodeID]string) {
	for id := range addresses {
		d.peerWithID(id)
	}
	for id, p := range d.currentPeers() {
		p.setAddress(addresses[id])
	}
}

// addresses returns the current addresses of the peers that have one.
func (d *Driver) addresses() map[protocols.NodeID]string {
	addresses := map[protocols.NodeID]string{}
	for id, p := range d.currentPeers() {
		if address := p.currentAddress(); address != "" {
			addresses[id] = address
		}
	}
	return addresses
}

// peerHosts returns the results of addressOf for the IP addresses at which peers are configured or were last
// connected. It does not wait for DNS.
func (d *Driver) peerHosts() map[netip.Addr]bool {
	hosts := map[netip.Addr]bool{}
	for _, p := range d.currentPeers() {
		p.mu.Lock()
		hosts[addressOf(p.lastHost)] = true
		p.mu.Unlock()
		for _, address := range SplitAddresses(p.currentAddress()) {
			host, _, _ := net.SplitHostPort(address)
			hosts[addressOf(host)] = true
		}
	}
	return hosts
}

// currentAddress returns p.address.
func (p *peer) currentAddress() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address
}

// setAddress changes where the peer is dialed from now on. An existing connection continues, unless its
// certificate is not for the new address.
func (p *peer) setAddress(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if address != p.address {
		p.address, p.backoff = address, 0
		p.verifyStream()
	}
}

// verifyStream breaks the connection with the peer if its certificate is not for the peer's address.
// Otherwise any host that had connected under an unused ID would get the vote of a new member with that
// ID. The check runs in the background, because it may query DNS. The caller holds p.mu.
func (p *peer) verifyStream() {
	d, s, address := p.driver, p.stream, p.address
	if d.config.TLS == nil || s == nil || address == "" || p.closed {
		return
	}
	d.goroutines.Go(func() {
		if err := d.config.TLS.verifyPeer(s.conn, p.id, d.config.Cluster, address); err != nil {
			s.fail(err)
		}
	})
}

// Send queues a message for the peer, and dials if there is no connection. It reports whether Flush
// must be called to have the message written.
func (p *peer) Send(message protocols.Message) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.pendingDisconnects > 0 {
		p.stats.Lost++
		return false
	}
	var err error
	if d := p.driver; p.state == stateConnected && d.config.Links == protocols.Stream {
		err = p.out.addToBurst(d.steps.Load(), d.config.Codec, message)
	} else {
		err = p.out.add(d.config.Codec, message)
	}
	if err != nil {
		if err != errOverflow { // The codec does not know the type, or the message exceeds a frame.
			p.driver.log.Error("a message cannot be sent", "peer", p.id, "error", err)
		}
		p.onUnqueuedMessage(message, err)
		return false
	}
	p.stats.Sent++
	switch p.state {
	case stateIdle:
		p.dial()
	case stateConnected:
		return true
	}
	return false
}

// onUnqueuedMessage handles a message that could not be queued for the given reason. A datagram is
// simply lost. A stream must not skip a message, so its connection is broken. The messages of
// package bootstrap need a stream even if the consensus protocol does not. The caller holds p.mu.
func (p *peer) onUnqueuedMessage(message protocols.Message, reason error) {
	p.stats.Lost++
	switch {
	case p.driver.config.Links == protocols.Datagram && !isBootstrapMessage(message):
	case p.state == stateConnected:
		p.stream.fail(reason)
	case p.state == stateAccepting:
		p.dropQueueAndDisconnect()
	default:
		p.abortConnecting()
		p.dropQueueAndDisconnect()
	}
}

// Flush writes the queued messages to the peer, or wakes the goroutine that does.
func (p *peer) Flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stream != nil && !p.stream.tryWrite() {
		Notify(p.stream.wake)
	}
}

// abortConnecting cancels any dial in flight, and records that there is no connection and no
// attempt to make one. The caller holds p.mu.
func (p *peer) abortConnecting() {
	if p.cancelDial != nil {
		p.cancelDial()
	}
	p.state = stateIdle
}

// dropQueueAndDisconnect discards the messages that are queued for the peer, and queues an event
// that tells the consensus node that the connection broke. It queues none if such an event is
// already pending and no message has arrived since. The caller holds p.mu.
func (p *peer) dropQueueAndDisconnect() {
	p.stats.Lost += uint64(p.out.messages)
	p.out.recycle(p.out.take(nil))
	if p.closed || p.pendingDisconnects > 0 && !p.receivedSinceDisconnect {
		return
	}
	if p.driver.mailbox.post(mailboxEntry{do: p.deliverDisconnect}) {
		p.pendingDisconnects++
		p.receivedSinceDisconnect = false
	}
}

// deliverDisconnect passes protocols.Disconnected to the node, which may then send to the peer
// again. It runs in the event loop.
func (p *peer) deliverDisconnect() {
	p.mu.Lock()
	p.pendingDisconnects--
	p.mu.Unlock()
	p.driver.step(protocols.Disconnected{Peer: p.id})
}

// onFrameReceived counts a frame from the peer, with messageCount messages and a size of
// frameBytes, after it has been queued for the event loop. It also resets the backoff for dialing.
func (p *peer) onFrameReceived(messageCount, frameBytes int) {
	p.mu.Lock()
	p.stats.Received += uint64(messageCount)
	p.stats.BytesIn += uint64(frameBytes)
	p.receivedSinceDisconnect = p.receivedSinceDisconnect || messageCount > 0
	p.backoff, p.lastLoggedError = 0, ""
	p.mu.Unlock()
}

// ErrDuplicateID is the error with which a node stops when a peer is connected to another process
// with the same node ID. If both processes continued, each could complete a quorum of its own. When
// the node is started again, it waits until the other process has ended.
var ErrDuplicateID = errors.New("another process has this node's id")

// dial starts a goroutine that connects to the peer after the current backoff. The caller holds
// p.mu.
func (p *peer) dial() {
	ctx, cancel := context.WithCancel(p.driver.ctx)
	p.state, p.cancelDial = stateBackoff, cancel
	delay := jitter(p.backoff)
	p.driver.goroutines.Go(func() {
		defer cancel()
		if !Sleep(ctx, delay) || !p.unlessCanceled(ctx, func() { p.state = stateDialing }) {
			return
		}
		conn, answer, err := p.connect(ctx)
		refused, _ := errors.AsType[*refusal](err)
		if refused != nil && refused.Code == refuseDuplicateID && p.driver.hasStarted() {
			err = p.onDuplicateID(refused)
		} else if refused != nil && refused.Code == refuseDialing {
			p.unlessCanceled(ctx, func() { p.state = stateAwaitingDial })
			Sleep(ctx, p.driver.config.Limits.HandshakeTimeout) // The peer's dial cancels ctx.
			err = errNoDial
		}
		if err != nil {
			p.unlessCanceled(ctx, func() { p.onDialFailed(err) })
		} else if !p.unlessCanceled(ctx, func() { p.startStream(conn, answer, bootstrap.Unstated, true) }) {
			conn.Close()
		}
	})
}

// unlessCanceled lets the goroutine that dials a peer change the connection's state safely. ctx is
// the context of that dial, which is canceled as soon as anything else changes the state. If ctx is
// still active, unlessCanceled calls update with p.mu held and reports true. Otherwise it reports
// false.
func (p *peer) unlessCanceled(ctx context.Context, update func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() != nil {
		return false
	}
	update()
	return true
}

// onDialFailed logs a failed attempt to connect, doubles the backoff, and drops the queued
// messages. The caller holds p.mu.
func (p *peer) onDialFailed(reason error) {
	limits := p.driver.config.Limits
	p.backoff = min(max(2*p.backoff, limits.MinBackoff), limits.MaxBackoff)
	if text := reason.Error(); text != p.lastLoggedError {
		p.lastLoggedError = text
		attributes := shorten([]any{"peer", p.id, "address", p.address, "error", reason}) // A foreign node may have the address.
		p.driver.log.Log(context.Background(), dialErrorLevel(reason), "the peer cannot be reached", attributes...)
	}
	p.abortConnecting()
	p.dropQueueAndDisconnect()
}

// dialErrorLevel returns the log level for a failed attempt to connect to a peer. A refused
// handshake is a warning, because it recurs until an administrator corrects a node's configuration.
// Other failures are only informational.
func dialErrorLevel(reason error) slog.Level {
	if _, refused := errors.AsType[*refusal](reason); refused {
		return slog.LevelWarn
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](reason); untrusted {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// startStream makes conn, whose handshake has succeeded, the connection with the peer, and starts
// to read and write. agreed holds the version and the peer's process ID and types, and identity
// is what it has said of its cluster. dialed is true if this node opened the connection. The caller
// holds p.mu.
func (p *peer) startStream(conn net.Conn, agreed welcome, identity bootstrap.Identity, dialed bool) {
	p.state = stateConnected
	p.lastHost = remoteHost(conn)
	p.stats.Connects++
	p.stats.Version = agreed.Version
	p.driver.log.Info("a peer has connected", "peer", p.id, "address", conn.RemoteAddr().String(), "wire", agreed.Version)
	p.stream = newStream(p, conn, agreed.ProcessID, dialed)
	p.stream.peerIdentity.Store(uint64(identity))
	p.stream.peerTypes = agreed.Types
	p.driver.goroutines.Go(p.stream.run)
	Notify(p.stream.wake)
}

// onStreamEnded records that a connection has ended for the given reason. All messages that it
// carried are already queued for the event loop, so the node gets protocols.Disconnected after
// them.
func (p *peer) onStreamEnded(s *stream, reason error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stream, p.state = nil, stateIdle
	p.stats.Breaks++
	if reason == errOtherCluster { // The next dial is likely to reach the same foreign node.
		p.backoff = p.driver.config.Limits.MaxBackoff
	}
	p.driver.log.Info("the connection broke", "peer", p.id, "error", reason)
	p.dropQueueAndDisconnect()
	close(s.done)
}

// close breaks the connection with the peer and prevents new ones. A dial in flight ends with the
// driver's context.
func (p *peer) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if p.stream != nil {
		p.stream.fail(errStopping)
	}
}

// accept answers h, the first handshake frame of an incoming connection, and makes conn the
// connection with the peer once the peer has confirmed it. If the error is a *refusal, the caller
// must send it. verified is the address of the peer at the time when its certificate was checked.
func (p *peer) accept(conn net.Conn, h hello, verified string) error {
	p.replaceUnconfirmed(conn)
	p.acceptMu.Lock()
	defer p.acceptMu.Unlock()
	if p.isHeldByOtherProcess(h) {
		return &refusal{Code: refuseDuplicateID, Text: duplicateIDText(p.id)}
	}
	if err := p.beginAccepting(conn); err != nil {
		return err
	}
	version := min(h.VersionHigh, ProtocolVersion)
	err := writeHandshake(conn, welcome{version, p.driver.processID, longText(p.driver.config.Types)}.encode())
	if err == nil {
		_, err = network.ReadFrame(conn, nil, 0) // The dialer confirms with an empty frame.
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unconfirmed = nil
	if err != nil {
		if p.state == stateAccepting {
			if p.state = stateIdle; p.out.messages > 0 {
				p.dial()
			}
		}
		return err
	}
	for p.state == stateConnected {
		// The end of the old connection must be in the mailbox before any message of the new one.
		old := p.stream
		old.fail(errReplaced)
		p.mu.Unlock()
		<-old.done
		p.mu.Lock()
	}
	if p.closed {
		return errStopping
	}
	p.abortConnecting()
	p.backoff = 0
	p.startStream(conn, welcome{version, h.ProcessID, h.Types}, h.Identity, false)
	if p.address != verified {
		p.verifyStream()
	}
	return nil
}

// isHeldByOtherProcess detects two processes that use the same node ID. One has just introduced itself
// as this peer with h. The result is true if the existing connection with the peer belongs to a
// different process that is still alive, and is to be kept. The method waits briefly, so that a
// process that has just ended is not taken to be alive.
func (p *peer) isHeldByOtherProcess(h hello) bool {
	p.mu.Lock()
	s := p.stream
	p.mu.Unlock()
	if s == nil || s.peerProcessID == 0 || s.peerProcessID == h.ProcessID || !p.driver.Identity().Keeps(s.identity(), h.Identity) {
		return false
	}
	select {
	case <-s.done:
		return false
	case <-time.After(p.driver.config.Limits.KeepAlive / 4):
		return s.isAlive()
	}
}

// replaceUnconfirmed records conn as the peer's latest incoming connection. It closes an earlier
// one whose handshake is incomplete, because the peer has given that one up.
func (p *peer) replaceUnconfirmed(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unconfirmed != nil {
		p.unconfirmed.Close()
	}
	p.unconfirmed = conn
}

// beginAccepting decides whether to accept a connection that the peer has dialed. It returns a
// *refusal if both nodes are dialing and this node's dial wins because it has the higher ID.
func (p *peer) beginAccepting(conn net.Conn) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return errStopping
	case p.state == stateDialing && p.id < p.driver.config.Self:
		return &refusal{Code: refuseDialing, Text: "this node is dialing"}
	case p.state != stateConnected:
		p.abortConnecting()
		p.state = stateAccepting
	}
	p.unconfirmed = conn
	return nil
}
