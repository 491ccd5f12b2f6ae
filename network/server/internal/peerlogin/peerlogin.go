// Package peerlogin makes servers log in to each other with DIGEST-MD5 or Kerberos, as ZooKeeper's settings
// quorum.auth.* ask. It wraps the connections that the driver dials and accepts.
//
//	dialer → acceptor   "SASL"
//	acceptor → dialer   challenge
//	dialer → acceptor   response
//	acceptor → dialer   rspauth, or an empty token if the login has failed
//
// A login by Kerberos begins with "GSSA", and goes on with the tokens of package kerberos. A token is preceded by its length in two bytes, big-endian. The login takes place with the first read
// or write, so the driver's limits and deadlines for a handshake cover it. It precedes TLS, and protects
// nothing that follows it.
//
// Whoever has the address of a stopped server could pass the logins that arrive there on to another
// server. So the dialer's nonce is NODE/RANDOM, and only that node accepts it.
package peerlogin

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// magic begins a login. Neither TLS nor the driver's handshake can begin with it.
const magic = "SASL"

// DialFunc opens a connection to an address.
type DialFunc = func(ctx context.Context, address string) (net.Conn, error)

// A Login prepares the dialer's part of a login to the given node at an address, and returns the function that carries it out.
type Login func(ctx context.Context, node protocols.NodeID, address string) (func(raw net.Conn) error, error)

// WithPassword returns the Login of a user. It fails unless the other end proves that it knows the password, too.
func WithPassword(user, password string) Login {
	return func(_ context.Context, node protocols.NodeID, _ string) (func(net.Conn) error, error) {
		return func(raw net.Conn) error { return logIn(raw, node, user, password) }, nil
	}
}

// Dialer returns a function that dials with dial, and whose connections log in.
func Dialer(dial DialFunc, login Login) DialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		carryOut, err := login(ctx, tcp.DialedNode(ctx), address)
		if err != nil {
			return nil, err
		}
		raw, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return newConn(raw, func() (io.Reader, error) { return raw, carryOut(raw) }), nil
	}
}

// Users says who may log in.
type Users struct {
	// Passwords holds the password of each user of DIGEST-MD5.
	Passwords map[string]string
	// Kerberos, if not nil, admits principals.
	Kerberos *Principals
}

// Listener returns a listener whose connections verify a login to the node self. Unless isRequired is true, it also
// accepts connections that attempt none.
func Listener(inner net.Listener, self protocols.NodeID, users Users, isRequired bool) net.Listener {
	return &listener{inner, self, users, isRequired}
}

type listener struct {
	net.Listener
	self       protocols.NodeID
	users      Users
	isRequired bool
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newConn(raw, func() (io.Reader, error) {
		start := make([]byte, len(magic))
		switch _, err := io.ReadFull(raw, start); {
		case err != nil:
			return nil, err
		case string(start) == magic:
			return raw, verifyLogin(raw, l.self, l.users.Passwords)
		case string(start) == kerberosMagic:
			return raw, l.users.Kerberos.verifyLogin(raw, l.self)
		case l.isRequired:
			return nil, fmt.Errorf("%w: it does not use SASL; set quorum.auth.learnerRequireSasl=true there", tcp.ErrLogin)
		}
		return io.MultiReader(bytes.NewReader(start), raw), nil
	}), nil
}

// conn is a connection that carries no data before a login has been settled.
type conn struct {
	net.Conn
	// settle carries the login out at its first call, and returns the source of the data after it. That is Conn itself only if there was a login.
	settle func() (io.Reader, error)
}

func newConn(raw net.Conn, settle func() (io.Reader, error)) net.Conn {
	return &conn{raw, sync.OnceValues(settle)}
}

// IsLoggedIn implements tcp.LoginConn.
func (c *conn) IsLoggedIn() bool {
	rest, err := c.settle()
	return err == nil && rest == io.Reader(c.Conn)
}

// NetConn returns the connection below, so that package tcp finds its throttle there.
func (c *conn) NetConn() net.Conn { return c.Conn }

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	rest, err := c.settle()
	if err != nil {
		return 0, err
	}
	return rest.Read(b)
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (int, error) {
	if _, err := c.settle(); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// logIn is the dialer's part of a login to the given node.
func logIn(raw net.Conn, node protocols.NodeID, user, password string) error {
	challenge, err := exchange(raw, []byte(magic))
	if err != nil {
		return fmt.Errorf("the peer does not offer a login by SASL; set quorum.auth.enableSasl=true there: %w", err)
	}
	response, want, err := digestmd5.Respond(challenge, user, password, digestmd5.PeerNonce(fmt.Sprintf("%d", node)))
	if err != nil {
		return err
	}
	rspauth, err := exchange(raw, encodeToken(response))
	if err == nil && subtle.ConstantTimeCompare([]byte(rspauth), []byte(want)) != 1 {
		return fmt.Errorf("the login by SASL has failed: the peer is not node %d, or does not have the user %s with this password", node, user)
	}
	return err
}

// verifyLogin is the acceptor's part of a login, after magic.
func verifyLogin(raw net.Conn, self protocols.NodeID, passwords map[string]string) error {
	nonce := rand.Text()
	response, err := exchange(raw, encodeToken(digestmd5.Challenge(nonce)))
	if err != nil {
		return err
	}
	_, rspauth, rejection := digestmd5.Verify(response, nonce, passwords)
	node := digestmd5.IntendedPeer(response)
	if rejection == nil && node != fmt.Sprintf("%d", self) {
		rspauth = ""
		rejection = fmt.Errorf("its login is for node %q, so it has a wrong address or passes on the login of another", node)
	}
	if _, err = raw.Write(encodeToken(rspauth)); rejection != nil {
		return fmt.Errorf("%w by SASL: %w", tcp.ErrLogin, rejection)
	}
	return err
}

// encodeToken returns the wire form of a token.
func encodeToken(token string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(token))), token...)
}

// exchange sends a message, and returns the token that answers it.
func exchange(raw net.Conn, message []byte) (string, error) {
	if _, err := raw.Write(message); err != nil {
		return "", err
	}
	return readToken(raw, digestmd5.MaxTokenBytes)
}

func readToken(raw net.Conn, bytesMax uint16) (string, error) {
	var length uint16
	if err := binary.Read(raw, binary.BigEndian, &length); err != nil {
		return "", err
	}
	if length > bytesMax {
		return "", fmt.Errorf("%w by SASL: its token has %d bytes", tcp.ErrLogin, length)
	}
	token := make([]byte, length)
	_, err := io.ReadFull(raw, token)
	return string(token), err
}
