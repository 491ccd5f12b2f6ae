package zkport

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/network/server/internal/kerberos"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// The port verifies SASL logins itself, so neither a password nor a token reaches the node. To keep the
// responses in order, the node gets another request in the place of each step: an Authenticate with the
// proved identities, and otherwise a ping.

// SASL configures logins by SASL with the mechanisms DIGEST-MD5 and GSSAPI.
type SASL struct {
	// Passwords holds the password of each user. If it is empty, every login by DIGEST-MD5 fails.
	Passwords map[string]string
	// Service, if not nil, is the principal for which clients bring Kerberos tickets.
	Service *kerberos.Credentials
	// AllowPlaintextKerberos lets clients on other machines bring those tickets without TLS.
	AllowPlaintextKerberos bool
	// RecordLogin submits a one-sided login to the ensemble's replay cache. It must be set if Service is.
	RecordLogin func(context.Context, tree.RecordLogin) (tree.LoginVerdict, error)
	// Naming gives those clients their names.
	Naming kerberos.Naming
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
	// acceptor is set if the client has begun a login by Kerberos.
	acceptor *kerberos.Acceptor
	// isOver is true once the login has succeeded or failed. As in ZooKeeper, a connection has one
	// attempt.
	isOver bool
}

// step takes a client's token and returns the server's. user is "" unless the token completes the login.
func (l *saslLogin) step(token string, c *connection) (reply, user string, err error) {
	config := &c.port.config.SASL
	if config.Service != nil && l.acceptor == nil && l.nonce == "" && kerberos.IsFirstToken(token) {
		l.acceptor = &kerberos.Acceptor{Credentials: *config.Service, Address: c.socket.RemoteAddr().String(), CheckReplay: c.checkReplay}
	}
	passwords := config.Passwords
	switch {
	case l.isOver:
		err = errors.New("the connection has already tried to log in")
	case l.acceptor != nil && !config.AllowPlaintextKerberos && c.canBeOverheard():
		// Without an answer the client sends no second token, which a replay needs. The login fails, because
		// a client that was only disconnected would keep its session and its locks alive by trying again.
		err = errors.New("a client on another machine needs TLS to log in by Kerberos, unless the server is started with the setting allowPlaintextKerberos")
	case l.acceptor != nil:
		return l.stepKerberos(token, config)
	case len(passwords) == 0 && config.Service != nil:
		err = errors.New("the client does not use Kerberos, and the server has no users with passwords")
	case len(passwords) == 0:
		err = errors.New("the server has no users; name a JAAS file with java.security.auth.login.config")
	case digestmd5.IntendedPeer(token) != "":
		err = errPeerLogin
	case l.nonce != "":
		user, reply, err = digestmd5.Verify(token, l.nonce, passwords)
	case token != "":
		err = errors.New("the client does not use DIGEST-MD5, and the JAAS file has no Krb5LoginModule")
	default:
		l.nonce = rand.Text()
		return digestmd5.Challenge(l.nonce), "", nil
	}
	l.isOver = true
	return reply, user, err
}

// canBeOverheard reports whether the connection crosses a network without TLS.
func (c *connection) canBeOverheard() bool {
	if _, isTLS := c.conn.(*tls.Conn); isTLS {
		return false
	}
	client, _ := c.socket.RemoteAddr().(*net.TCPAddr)
	server, _ := c.socket.LocalAddr().(*net.TCPAddr)
	if client == nil || server == nil {
		return true
	}
	// A client that dials an address of its own machine comes from that address.
	return !client.IP.IsLoopback() && !client.IP.Equal(server.IP)
}

// stepKerberos is step for a login by GSSAPI.
func (l *saslLogin) stepKerberos(token string, config *SASL) (reply, user string, err error) {
	reply, login, err := l.acceptor.Step(token)
	if login == nil && err == nil {
		return reply, "", nil
	}
	if l.isOver, l.acceptor = true, nil; err != nil {
		return "", "", err
	}
	user = config.Naming.Name(login.Client)
	if _, hasPassword := config.Passwords[user]; hasPassword { // ZooKeeper never has both kinds of user.
		return "", "", fmt.Errorf("the principal %s would have the name of a user with a password", login.Client)
	} else if strings.HasPrefix(login.Authorization, kerberos.PeerAuthorization) {
		return "", "", errPeerLogin
	}
	return "", user, nil
}

// observeStart sets servingSince. The start of the process would be too early: a server may wait for its peers or for
// a backup while its predecessor still serves.
func (p *Port) observeStart(step *tcp.Step) {
	if accepts := p.config.AcceptsClients; p.servingSince.Load() != nil || accepts != nil && !accepts() {
		return
	}
	if server, ok := protocols.As[inspectableServer](step.Node); ok && server.Role() != "" && server.Role() != zookeeper.ReadOnlyRole {
		p.servingSince.Store(new(step.At))
	}
}

// ObserveRestore must be called when a backup has been loaded. The server then begins to serve anew, even if it has served an empty tree.
func (p *Port) ObserveRestore() { p.servingSince.Store(nil) }

// isBeforeStart reports whether a client's time is before servingSince. It compares their ages, because the monotonic
// clock gives that of servingSince even if the wall clock has been set meanwhile.
func (p *Port) isBeforeStart(at time.Time) bool {
	since := p.servingSince.Load()
	now := time.Now()
	return since == nil || now.Sub(at) > now.Sub(*since)
}

// checkReplay is kerberos.Acceptor.CheckReplay. Its errors only drop the connection. The Java client gives up for good after
// a failed login, and the one that seems to replay may be the honest client, whom an eavesdropper has overtaken.
func (c *connection) checkReplay(a kerberos.Authenticator) error {
	// An ensemble that was restored or migrated lacks its predecessor's replay cache (RFC 4120, section 3.2.3).
	if c.port.isBeforeStart(a.Time) {
		return newDropError(reasonLoginNotRecorded, fmt.Sprintf("the login of %s is from before this server served; it is a replay, or the client's clock is behind the server's", a.Client))
	}
	c.warnIfAhead(a)
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	defer cancel()
	go func() {
		select {
		case <-c.closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	verdict, err := c.port.config.SASL.RecordLogin(ctx, tree.RecordLogin{
		Client: a.Client.String(), Time: uint64(a.Time.Unix()), Hash: a.Hash, Nonce: rand.Text()[:loginNonceBytes],
		ValidFrom: uint64(max(time.Now().Add(-kerberos.ClockSkewMax).Unix(), 0)),
	})
	switch {
	case err != nil:
		return newDropError(reasonLoginNotRecorded, err.Error())
	case verdict == tree.LoginAccepted:
		return nil
	case verdict == tree.LoginReplayed:
		return newDropError(reasonLoginNotRecorded, fmt.Sprintf("the login of %s is a replay", a.Client))
	}
	return newDropError(reasonLoginNotRecorded, fmt.Sprintf("later logins of %s have been forgotten; compare the clocks of its hosts", a.Client))
}

// clockLeadMax is how far a client's clock may be ahead without a warning. Replacing an ensemble takes longer.
const clockLeadMax = time.Second

// warnIfAhead reports a login that an eavesdropper may have seen, and that a successor would not know to be from before its start.
func (c *connection) warnIfAhead(a kerberos.Authenticator) {
	if lead := time.Until(a.Time); lead > clockLeadMax && c.canBeOverheard() {
		c.port.earlyLogins.Log("client", a.Client.String(), "address", c.socket.RemoteAddr().String(), "ahead", lead.Round(time.Second),
			"hint", "synchronize the clocks, or let the client use TLS")
	}
}

// loginNonceBytes gives a nonce 80 random bits.
const loginNonceBytes = 16

var errPeerLogin = errors.New("the client passes on a login that a server has made at a quorum port")

// stepSASL handles a client's token. It returns the request that the node gets instead, and the result
// that the client is to get. If that result is an error, the port closes the connection.
func (c *connection) stepSASL(token string) (zookeeper.Request, *tree.Result) {
	config := &c.port.config
	reply, user, err := c.sasl.step(token, c)
	// The Java client waits for a null token after its last one by GSSAPI.
	result := &tree.Result{Op: jute.SASL, Data: reply, NoData: err != nil || reply == ""}
	// The client's xid is not passed on, because a ping with HeartbeatXid may be answered early.
	call := zookeeper.Request{Operation: tree.Operation{Op: zookeeper.Ping}}
	if _, isDrop := errors.AsType[*dropError](err); isDrop {
		c.close(err)
		result.Code = tree.Throttled
		return call, result
	} else if err != nil {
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
