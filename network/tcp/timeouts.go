package tcp

import (
	"context"
	"iter"
	"net"
	"time"

	"quorumlab/protocols"
)

// WithTimeouts returns l with its timeouts raised where necessary, so that the transport never
// gives up on a peer before the consensus protocol does. failureTimeout is how long the protocol
// waits for a silent peer, and connectTimeout is how long it lets a peer take to join. No timeout
// is lowered.
func (l Limits) WithTimeouts(failureTimeout, connectTimeout time.Duration) Limits {
	l = l.withDefaults()
	// An idle peer may have been quiet for two keep-alive intervals before it was paused.
	l.SilenceTimeout = max(l.SilenceTimeout, failureTimeout+3*l.KeepAlive)
	l.HandshakeTimeout = max(l.HandshakeTimeout, connectTimeout)
	return l
}

// redialInterval is how often a further TCP dial is started while the first one is still
// unanswered.
const redialInterval = 2 * time.Second

// dialPeer opens a TCP connection to address before ctx ends. The kernel repeats a lost SYN at ever
// longer intervals, so one long attempt would be slow to notice that a partition has healed. Short
// attempts alone would never succeed over a very slow link or resolver. So dialPeer makes both
// kinds in parallel.
func (c *Config) dialPeer(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	redialed := make(chan net.Conn, 1)
	go func() {
		defer close(redialed)
		for next := redialInterval; Sleep(ctx, next); {
			start := time.Now()
			attempt, stop := context.WithTimeout(ctx, redialInterval)
			conn, err := c.Dial(attempt, address)
			if stop(); err == nil {
				redialed <- conn
				cancel()
				return
			}
			next = redialInterval - time.Since(start)
		}
	}()
	conn, err := c.Dial(ctx, address)
	cancel()
	if second := <-redialed; second != nil {
		if err != nil {
			return second, nil
		}
		second.Close()
	}
	return conn, err
}

// nextAddressDelay is how long a dial may stay unanswered before the peer's next address is dialed too.
// It is the delay that RFC 8305 recommends.
const nextAddressDelay = 250 * time.Millisecond

// dialResult is the outcome of dialing one address.
type dialResult struct {
	address string
	conn    net.Conn
	err     error
}

// dialInTurn dials the addresses in their order, and yields each outcome as it arrives. The next dial
// begins when the caller has rejected an outcome, or after nextAddressDelay. When the caller stops, the
// remaining dials are canceled and their connections closed.
func (c *Config) dialInTurn(ctx context.Context, addresses []string) iter.Seq[dialResult] {
	return func(yield func(dialResult) bool) {
		ctx, cancel := context.WithCancel(ctx)
		results, inFlight := make(chan dialResult, len(addresses)), 0
		defer func() {
			cancel()
			for range inFlight {
				if result := <-results; result.err == nil {
					result.conn.Close()
				}
			}
		}()
		for next := 0; next < len(addresses) || inFlight > 0; {
			if next < len(addresses) {
				address := addresses[next]
				next, inFlight = next+1, inFlight+1
				go func() {
					conn, err := c.dialPeer(ctx, address)
					results <- dialResult{address, conn, err}
				}()
			}
			var delay <-chan time.Time
			if next < len(addresses) {
				delay = time.After(nextAddressDelay)
			}
			select {
			case result := <-results:
				if inFlight--; !yield(result) {
					return
				}
			case <-delay:
			}
		}
	}
}

// withShareOfTime returns a context that ends after one of `shares` equal parts of the time that ctx has
// left.
func withShareOfTime(ctx context.Context, shares int) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok && shares > 1 {
		return context.WithTimeout(ctx, time.Until(deadline)/time.Duration(shares))
	}
	return context.WithCancel(ctx)
}

// dialTCP connects to address through the operating system.
func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return Dial(ctx, "tcp", address)
}

// progressReader reads from a peer's connection, and fails only if no bytes arrive for the silence timeout. A deadline
// for a complete frame would break a slow link whenever a message is large.
type progressReader struct {
	stream *stream
	// isInFrame is true while a frame has begun to arrive.
	isInFrame bool
	// heardAt is when the node was last given something of the peer. The first bytes of a frame may come long after that,
	// if the link delivers in bursts.
	heardAt time.Time
}

// Read implements io.Reader.
func (r *progressReader) Read(b []byte) (int, error) {
	s, now := r.stream, time.Now() // The previous call has just returned bytes.
	d := s.peer.driver
	s.lastBytesAge.Store(int64(now.Sub(s.startTime)))
	if interval := d.config.ReceivingInterval; r.isInFrame && interval > 0 && now.Sub(r.heardAt) >= interval {
		r.heardAt = now
		d.mailbox.post(mailboxEntry{event: protocols.Receiving{From: s.peer.id, Elapsed: interval}})
	}
	if err := s.conn.SetReadDeadline(now.Add(d.config.Limits.SilenceTimeout)); err != nil {
		return 0, err
	}
	return s.conn.Read(b)
}
