package zkport

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// An unauthenticated client has yet to log in, at a port that requires a login. The node replicates
// nothing for it (zookeeper.ConnectRequest.NeedsLogin), and gets only pings in the place of its requests.
// Its connection counts as one without a session, and so is the first to make room.

const (
	// maxUnauthenticated limits the connections that lack a login or are in their TLS handshake, and thereby
	// their memory.
	maxUnauthenticated = 2048
	// maxPacketBytesBeforeLogin suffices for the longest token of DIGEST-MD5 and for most Kerberos tickets, and fits into a connection's buffer.
	maxPacketBytesBeforeLogin = 6 << 10
	// maxTotalHandshakeBytes limits the input of all unfinished TLS handshakes. Package tls keeps each
	// ClientHello, which can take 17 times as much memory as its bytes.
	maxTotalHandshakeBytes = maxUnauthenticated * (4 << 10)
	// maxRequestsBeforeLogin is how many requests may precede the login.
	maxRequestsBeforeLogin = 64
)

// isRequiredLogin reports whether one of the identities belongs to a scheme of Config.RequireAuth.
func (p *Port) isRequiredLogin(identities []tree.Identity) bool {
	return slices.ContainsFunc(identities, func(who tree.Identity) bool { return slices.Contains(p.config.RequireAuth, who.Scheme) })
}

// pendingLogin is the state of a connection until its login. Only the reading goroutine uses it.
type pendingLogin struct {
	// deadline closes the connection.
	deadline *time.Timer
	requests int
	// identities holds what the client has proved by other schemes than the required ones.
	identities []tree.Identity
}

// awaitLogin marks the client as unauthenticated.
func (c *connection) awaitLogin() {
	expire := func() {
		c.close(newDropError(reasonAuthRequired, "it did not log in within "+handshakeTimeout.String()))
	}
	c.pendingLogin = &pendingLogin{deadline: time.AfterFunc(handshakeTimeout-time.Since(c.acceptedAt), expire)}
}

// admitPacketBeforeLogin waits for the unauthenticated client's turn. It returns an error if the client may not
// send one more packet of the given length.
func (c *connection) admitPacketBeforeLogin(length int32) error {
	c.pendingLogin.requests++
	switch {
	case length > maxPacketBytesBeforeLogin:
		return newDropError(reasonAuthRequired, fmt.Sprintf("it sent a packet of %d bytes before its login", length))
	case c.pendingLogin.requests > maxRequestsBeforeLogin:
		return newDropError(reasonAuthRequired, fmt.Sprintf("it sent more than %d requests before its login", maxRequestsBeforeLogin))
	}
	return c.port.loginThrottle.Pass(c.address, c.closed)
}

// logIn takes the identities that a request has proved, which are none if it has failed. It returns the
// operation that the node gets in the place of that request, and the code for the client. The node learns
// an unauthenticated client's identities only together with one of a required scheme.
func (c *connection) logIn(proved []tree.Identity) (tree.Operation, tree.Code) {
	var earlier []tree.Identity
	if c.pendingLogin != nil {
		earlier = c.pendingLogin.identities
	}
	all, code := tree.AddIdentities(earlier, proved)
	if code != tree.OK {
		return tree.Operation{Op: zookeeper.Ping}, code
	}
	c.addAuditUsers(proved)
	if c.pendingLogin != nil {
		if !c.port.isRequiredLogin(proved) {
			c.pendingLogin.identities = all
			return tree.Operation{Op: zookeeper.Ping}, tree.OK
		}
		if err := c.port.promote(c); err != nil {
			c.close(err)
			return tree.Operation{Op: zookeeper.Ping}, tree.Throttled
		}
		c.pendingLogin.deadline.Stop()
		c.pendingLogin = nil
	}
	return tree.Operation{Op: tree.Authenticate, Identities: all}, tree.OK
}

// chooseVictim returns the connection without a session that must make room for one from the given
// address, or nil if there is room. The caller holds p.mu.
func (p *Port) chooseVictim(address string) (*connection, error) {
	limits := &p.config.Limits
	authenticates := len(p.config.RequireAuth) > 0 || p.config.TLS != nil
	if limits.PerAddress > 0 && p.connsByAddress[address] >= limits.PerAddress {
		// Unauthenticated clients may share an address with clients, behind a proxy for example.
		for e := p.sessionless.Front(); authenticates && e != nil; e = e.Next() {
			if c := e.Value.(*connection); c.address == address {
				return c, nil
			}
		}
		return nil, errAddressLimit
	}
	if len(p.conns) >= limits.Connections+SpareConnections || authenticates && p.sessionless.Len() >= maxUnauthenticated {
		return p.firstSessionless(), nil
	}
	return nil, nil
}

// firstSessionless returns the connection without a session that is the first to make room. There must be
// one, and the caller holds p.mu.
func (p *Port) firstSessionless() *connection {
	return tcp.FirstOfBusiestHost(&p.sessionless, func(c *connection) string { return c.address }).Value.(*connection)
}

// chargeHandshake counts input for the TLS handshake of c. It returns the connections that must make room,
// for the caller to close. c may be among them.
func (p *Port) chargeHandshake(c *connection, bytes int) (displaced []*connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.sessionless == nil { // It has been evicted.
		return nil
	}
	c.handshakeBytes += bytes
	p.handshakeBytes += bytes
	for p.handshakeBytes > maxTotalHandshakeBytes {
		victim := p.firstSessionless()
		p.unregister(victim)
		displaced = append(displaced, victim)
	}
	return displaced
}

// releaseHandshake stops counting the input for the TLS handshake of c. The caller holds p.mu.
func (p *Port) releaseHandshake(c *connection) {
	p.handshakeBytes -= c.handshakeBytes
	c.handshakeBytes = 0
}
