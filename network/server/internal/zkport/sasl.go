package zkport

import (
	"crypto/rand"
	"errors"
	"slices"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// The port verifies SASL logins itself, so neither a password nor a token reaches the node. To keep the
// responses in order, the node gets another request in the place of each step: an Authenticate with the
// proved identities, and otherwise a ping.

// SASL configures logins by SASL with the mechanism DIGEST-MD5.
type SASL struct {
	// Passwords holds the password of each user. If it is empty, every login fails.
	Passwords map[string]string
	// SuperUsers lists the users who pass all ACLs (superUser).
	SuperUsers []string
	// AllowFailedClients keeps a connection open after its login has failed, unless Config.RequireAuth
	// has the scheme sasl (allowSaslFailedClients).
	AllowFailedClients bool
}

// saslLogin is the state of a connection's SASL login. Only the reading goroutine uses it.
type saslLogin struct {
	// nonce is the nonce of the challenge, or "" if none has been sent.
	nonce string
	// isOver is true once the login has succeeded or failed. As in ZooKeeper, a connection has one
	// attempt.
	isOver bool
}

// step takes a client's token and returns the server's. user is "" unless the token completes the login.
func (l *saslLogin) step(token string, passwords map[string]string) (reply, user string, err error) {
	switch {
	case len(passwords) == 0:
		err = errors.New("the server has no users; name a JAAS file with java.security.auth.login.config")
	case l.isOver:
		err = errors.New("the connection has already tried to log in")
	case digestmd5.IntendedPeer(token) != "":
		err = errors.New("the client passes on a login that a server has made at a quorum port")
	case l.nonce != "":
		user, reply, err = digestmd5.Verify(token, l.nonce, passwords)
	case token != "":
		err = errors.New("the client does not use DIGEST-MD5; Kerberos (GSSAPI) is not supported")
	default:
		l.nonce = rand.Text()
		return digestmd5.Challenge(l.nonce), "", nil
	}
	l.isOver = true
	return reply, user, err
}

// stepSASL handles a client's token. It returns the request that the node gets instead, and the result
// that the client is to get. If that result is an error, the port closes the connection.
func (c *connection) stepSASL(token string) (zookeeper.Request, *tree.Result) {
	config := &c.port.config
	reply, user, err := c.sasl.step(token, config.SASL.Passwords)
	result := &tree.Result{Op: jute.SASL, Data: reply, NoData: err != nil}
	// The client's xid is not passed on, because a ping with HeartbeatXid may be answered early.
	call := zookeeper.Request{Operation: tree.Operation{Op: zookeeper.Ping}}
	if err != nil {
		c.port.saslFailures.Log("address", c.socket.RemoteAddr().String(), "error", err)
	}
	switch {
	case user != "":
		who := []tree.Identity{{Scheme: "sasl", ID: user}}
		if slices.Contains(config.SASL.SuperUsers, user) {
			who = append(who, tree.Identity{Scheme: "super"})
		}
		call.Operation, result.Code = c.logIn(who)
	case err != nil && slices.Contains(config.RequireAuth, "sasl"):
		result.Code = tree.AuthRequired
	case err != nil && !config.SASL.AllowFailedClients:
		result.Code = tree.AuthFailed
	}
	return call, result
}
