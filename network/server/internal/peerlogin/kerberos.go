package peerlogin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"quorumlab/network/server/internal/kerberos"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// kerberosMagic begins a login by Kerberos.
const kerberosMagic = "GSSA"

// accepted is the acceptor's answer to the last token of such a login.
const accepted = "ok"

// WithKerberos returns a Login with tickets for the given service. If its host is _HOST, that of the dialed address takes its place.
func WithKerberos(initiator *kerberos.Initiator, service kerberos.Principal) Login {
	return func(ctx context.Context, node protocols.NodeID, address string) (func(net.Conn) error, error) {
		peer := service
		if host, _, _ := net.SplitHostPort(address); peer.Host == "_HOST" {
			peer.Host = strings.ToLower(host)
		}
		attempt, err := initiator.Prepare(ctx, peer)
		return func(raw net.Conn) error { return logInByKerberos(raw, node, attempt) }, err
	}
}

func logInByKerberos(raw net.Conn, node protocols.NodeID, attempt *kerberos.Attempt) error {
	prefix := []byte(kerberosMagic)
	send := func(token string) (string, error) {
		_, err := raw.Write(append(prefix, encodeToken(token)...))
		if prefix = nil; err != nil {
			return "", err
		}
		return readToken(raw, kerberos.TokenBytesMax)
	}
	last, err := attempt.LogIn(fmt.Sprintf("%s%d", kerberos.PeerAuthorization, node), send)
	if err != nil {
		return fmt.Errorf("the login by Kerberos has failed, and the peer's log may say why: %w", err)
	}
	if verdict, err := send(last); verdict != accepted {
		return cmp.Or(err, errors.New("the peer has refused the login by Kerberos, and its log says why"))
	}
	return nil
}

// Principals says which Kerberos principals are servers of the ensemble. Any user of the realm can get a ticket.
type Principals struct {
	// Service is the principal for which they bring tickets.
	Service kerberos.Credentials
	// Self is the principal as which this node logs in. Its peers have the same, or differ only by a host among Hosts.
	Self kerberos.Principal
	// Hosts lists the hosts of the known servers.
	Hosts []string
}

func (p *Principals) admits(peer kerberos.Principal) bool {
	isPeersHost := func(host string) bool { return host != "" && strings.EqualFold(host, peer.Host) }
	return peer == p.Self || peer.Primary == p.Self.Primary && peer.Realm == p.Self.Realm && slices.ContainsFunc(p.Hosts, isPeersHost)
}

// verifyLogin is the acceptor's part of a login, after kerberosMagic. p may be nil.
func (p *Principals) verifyLogin(raw net.Conn, self protocols.NodeID) error {
	if p == nil {
		return fmt.Errorf("%w: it uses Kerberos, and the section QuorumServer here has no Krb5LoginModule", tcp.ErrLogin)
	}
	acceptor := kerberos.Acceptor{Credentials: p.Service, Address: raw.RemoteAddr().String()}
	for {
		token, err := readToken(raw, kerberos.TokenBytesMax)
		if err != nil {
			return err
		}
		reply, login, rejection := acceptor.Step(token)
		switch {
		case login == nil:
		case !p.admits(login.Client):
			rejection = fmt.Errorf("%s is not the principal of a server that this one knows", login.Client)
		case login.Authorization != fmt.Sprintf("%s%d", kerberos.PeerAuthorization, self):
			rejection = errors.New("its login is not for this node, so it has a wrong address or passes on the login of another")
		default:
			reply = accepted
		}
		if _, err = raw.Write(encodeToken(reply)); rejection != nil {
			return fmt.Errorf("%w by Kerberos: %w", tcp.ErrLogin, rejection)
		} else if err != nil || login != nil {
			return err
		}
	}
}
