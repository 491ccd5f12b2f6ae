package tcp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// A pair of nodes has at most one connection at a time, as with the virtual stream link
// (package network). The first send dials it. If both dial at once, the higher node's
// connection wins: the lower node gives up its own, and its queued messages go over the
// other. A peer that dials although there is a connection has lost that one: the new one
// replaces it, unless a different process dials while the first can still be heard. Two
// nodes with one id could each be part of a quorum.

// phase is the state of the connection with a peer.
type phase uint8

const (
	idle    phase = iota
	resting       // a goroutine of this node will dial after a while
	dialing       // it does
	waiting       // the peer said that it is dialing itself
	taking        // a goroutine answers the peer's handshake
	connected
)

// Reasons for a break.
var (
	errReplaced = errors.New("the peer opened a new connection")
	errOverflow = errors.New("more waits for the peer than the queue may hold")
	errStopping = errors.New("this node stops")
	errNoDial   = errors.New("the peer wanted to dial itself, and did not")
)

// peer is another node, as the driver deals with it.
type peer struct {
	driver  *Driver
	id      protocols.NodeID
	address string
	// taken is held while answering a handshake of the peer, one at a time.
	taken sync.Mutex

	mu     sync.Mutex
	phase  phase
	stream *stream // if connected
	out    outbox
	// markers are the break notices that the node has yet to be given. Until then all that
	// it sends is lost (streams only). fresh: something arrived since the last of them was
	// posted, so the next break is reported.
	markers int
	fresh   bool
	// callOff ends this node's latest dial.
	callOff context.CancelFunc
	// heard is the life in which the peer was last connected, with how many writes it says
	// its disk holds durably.
	heard met
	// tried is a connection that the peer dialed and has yet to confirm.
	tried net.Conn
	// retry is how long to wait before the next dial, 0 if the last went well.
	retry   time.Duration
	refused string // what the peer said last, logged once
	closed  bool

	stats PeerStats
}

// lossy reports whether the protocol's links are datagrams: losses are not reported.
func (p *peer) lossy() bool { return p.driver.config.Links == protocols.Datagram }

// Send implements Client: it queues a message, and dials if there is no connection.
func (p *peer) Send(message protocols.Message) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.markers > 0 {
		p.stats.Lost++
		return false
	}
	if err := p.out.add(p.driver.config.Codec, message); err != nil {
		if err != errOverflow { // the codec does not know the type, or no frame can hold the message
			p.driver.log.Error("a message cannot be sent", "peer", p.id, "error", err)
		}
		p.overflow(err)
		return false
	}
	p.stats.Sent++
	switch p.phase {
	case idle:
		p.dial()
	case connected:
		return true
	}
	return false
}

// overflow handles a message that cannot be queued: a stream may not skip anything, so it
// breaks; a datagram is lost.
func (p *peer) overflow(why error) {
	p.stats.Lost++
	switch {
	case p.lossy():
	case p.phase == connected:
		p.stream.fail(why)
	case p.phase == taking:
		p.lose()
	default:
		p.reset()
		p.lose()
	}
}

// Ring implements Client: it wakes the writer.
func (p *peer) Ring() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stream != nil {
		ring(p.stream.wake)
	}
}

// reset calls off whatever is under way to connect.
func (p *peer) reset() {
	if p.callOff != nil {
		p.callOff()
	}
	p.phase = idle
}

// lose empties the queue, and posts a break notice to the mailbox, unless the node is about
// to get such a notice and has received nothing since.
func (p *peer) lose() {
	p.stats.Lost += uint64(p.out.messages)
	p.out.recycle(p.out.take(nil))
	if p.lossy() || p.closed || p.markers > 0 && !p.fresh {
		return
	}
	if p.driver.mailbox.post(letter{do: p.tellBreak}) {
		p.markers++
		p.fresh = false
	}
}

// tellBreak notifies the node of a break. From then on it can send again.
func (p *peer) tellBreak() {
	p.mu.Lock()
	p.markers--
	p.mu.Unlock()
	p.driver.step(protocols.Disconnected{Peer: p.id})
}

// arrived records that messages from the peer are in the mailbox, so it is reachable, and
// how many writes its disk holds.
func (p *peer) arrived(messages, bytes int, forced uint64) {
	p.mu.Lock()
	p.stats.Received += uint64(messages)
	p.stats.BytesIn += uint64(bytes)
	p.fresh = p.fresh || messages > 0
	p.retry, p.refused = 0, ""
	p.heard.Forced = max(p.heard.Forced, forced)
	p.mu.Unlock()
}

// told returns what the peer is told of this node's disk, and of its own.
func (p *peer) told() Founding {
	f := p.driver.past.now()
	f.count(p.id, p.last())
	return f.to(p.id)
}

// last returns what was last heard of the peer's disk.
func (p *peer) last() met {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.heard
}

// ErrTwin stops a driver when a peer is connected to another process with this node's id: if both
// went on, each could complete a quorum of its own. At the next start, Found waits for the other to end.
var ErrTwin = errors.New("another process has this node's id")

// dial begins to connect.
func (p *peer) dial() {
	ctx, callOff := context.WithCancel(p.driver.ctx)
	p.phase, p.callOff = resting, callOff
	delay := jitter(p.retry)
	p.driver.all.Go(func() {
		defer callOff()
		if !Rest(ctx, delay) || !p.proceed(ctx, func() { p.phase = dialing }) {
			return
		}
		conn, now, err := p.connect(ctx)
		refused, _ := errors.AsType[*refusal](err)
		if refused != nil && refused.Code == refuseTwin {
			p.driver.fail(fmt.Errorf("%w: node %d says so", ErrTwin, p.id))
		} else if refused != nil && refused.Code == refuseDialing {
			p.proceed(ctx, func() { p.phase = waiting })
			Rest(ctx, p.driver.config.Limits.Handshake) // the peer's dial calls this one off
			err = errNoDial
		}
		if err != nil {
			p.proceed(ctx, func() { p.unreachable(err) })
		} else if !p.proceed(ctx, func() { p.begin(conn, now, true) }) {
			conn.Close()
		}
	})
}

// proceed takes the next step of a dial, and reports false if that has been called off. Whatever
// else changes the phase meanwhile calls it off: see reset.
func (p *peer) proceed(ctx context.Context, step func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() != nil {
		return false
	}
	step()
	return true
}

// unreachable ends an attempt to connect that failed. What waited for it is lost.
func (p *peer) unreachable(why error) {
	limits := p.driver.config.Limits
	p.retry = min(max(2*p.retry, limits.RetryMin), limits.RetryMax)
	if text := why.Error(); text != p.refused {
		p.refused = text
		p.driver.log.Log(context.Background(), levelOf(why), "the peer cannot be reached", "peer", p.id, "address", p.address, "error", why)
	}
	p.reset()
	p.lose()
}

// levelOf returns the log level for a failed connection attempt.
func levelOf(why error) slog.Level {
	if refusal, refused := errors.AsType[*refusal](why); refused && refusal.Code != refuseOther {
		return slog.LevelWarn // somebody has to see to it
	}
	return slog.LevelInfo
}

// begin makes an agreed connection the current one with the peer. The dialer confirms it.
func (p *peer) begin(conn net.Conn, now met, dialed bool) {
	p.phase = connected
	p.stats.Connects++
	p.driver.log.Info("a peer has connected", "peer", p.id, "address", conn.RemoteAddr().String())
	p.stream = newStream(p, conn, now.Life, dialed)
	if p.heard.Disk == now.Disk {
		now.Forced = p.heard.Forced
	}
	p.heard = now
	p.driver.all.Go(p.stream.run)
	ring(p.stream.wake)
}

// broken takes note that the connection is over: all that it brought is in the
// mailbox, and nothing more will be.
func (p *peer) broken(s *stream, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stream, p.phase = nil, idle
	p.stats.Breaks++
	p.driver.log.Info("the connection broke", "peer", p.id, "error", why)
	p.lose()
	close(s.done)
}

// shut ends all dealings with the peer. Dials end with the driver's context.
func (p *peer) shut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if p.stream != nil {
		p.stream.fail(errStopping)
	}
}

// take answers a handshake of the peer: it accepts or refuses the connection.
func (p *peer) take(conn net.Conn, h hello) error {
	p.supersede(conn)
	p.taken.Lock()
	defer p.taken.Unlock()
	if p.hasTwin(h.Life) {
		return &refusal{Code: refuseTwin, Text: twinText(p.id)}
	}
	if err := p.admit(conn); err != nil {
		return err
	}
	founding := p.told()
	err := writeHandshake(conn, welcome{ProtocolVersion, p.driver.life, founding.Disk, founding.known}.encode())
	if err == nil {
		_, err = network.ReadFrame(conn, nil, 0) // the confirmation
	}
	now := met{Life: h.Life, Disk: h.Disk}
	if err == nil {
		p.driver.meets(p.id, now)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tried = nil
	if err != nil {
		if p.phase == taking {
			if p.phase = idle; p.out.messages > 0 {
				p.dial()
			}
		}
		return err
	}
	for p.phase == connected {
		// Its end is in the mailbox before the new one begins.
		old := p.stream
		old.fail(errReplaced)
		p.mu.Unlock()
		<-old.done
		p.mu.Lock()
	}
	if p.closed {
		return errStopping
	}
	p.reset()
	p.retry = 0
	p.begin(conn, now, false)
	return nil
}

// hasTwin reports whether a process other than the given life's is connected as this peer.
// It waits a moment, so that a process that has ended is noticed.
func (p *peer) hasTwin(life uint64) bool {
	p.mu.Lock()
	s := p.stream
	p.mu.Unlock()
	if s == nil || life == 0 || s.life == 0 || s.life == life {
		return false
	}
	select {
	case <-s.done:
		return false
	case <-time.After(p.driver.config.Limits.KeepAlive / 4):
		return s.isAlive()
	}
}

// supersede closes an earlier connection that the peer has not confirmed and now never
// will.
func (p *peer) supersede(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tried != nil {
		p.tried.Close()
	}
	p.tried = conn
}

// admit decides on a handshake.
func (p *peer) admit(conn net.Conn) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return errStopping
	case p.phase == dialing && p.id < p.driver.config.Self:
		return &refusal{Code: refuseDialing, Text: "this node is dialing"}
	case p.phase != connected:
		p.reset()
		p.phase = taking
	}
	p.tried = conn
	return nil
}
