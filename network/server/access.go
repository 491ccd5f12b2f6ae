package server

import (
	"context"
	"fmt"
	"net"

	"quorumlab/network/server/internal/peerlogin"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper/tree"
)

// configureAccess fills in how the port for ZooKeeper's clients verifies logins by SASL, and to whom
// ACLs apply. It logs a warning for each such setting that may surprise the operator.
func (s *server) configureAccess(config *zkport.Config) {
	z := &s.config.ZooKeeper
	config.SASL = zkport.SASL{Passwords: z.SASL.Passwords(), SuperUsers: z.SASL.SuperUsers, AllowFailedClients: z.SASL.AllowFailedClients}
	config.SASL.Service, config.SASL.Naming = s.kerberos.clients, s.kerberos.naming
	config.SASL.AllowPlaintextKerberos = allowsPlaintextKerberos(z)
	config.SASL.RecordLogin = func(ctx context.Context, login tree.RecordLogin) (tree.LoginVerdict, error) {
		return s.admin.RecordLogin(ctx, login) // s.admin is not set yet.
	}
	if s.config.Parameters["readOnly"] == "yes" && config.SASL.Service != nil {
		s.log.Warn("in read-only mode, no Java client can log in by Kerberos", "hint", "only a quorum can tell such a login from a replay")
	}
	config.SuperSubject = z.SuperSubject
	if config.SkipACL = z.SkipACL; z.SkipACL {
		s.log.Warn("ACLs are not checked: every client of this server can read and change all znodes, and the members if reconfig is enabled",
			"hint", "remove skipACL, and give administrators the login of a superuser")
	}
	if z.SASL.JAAS != "" && len(config.SASL.Passwords) == 0 && config.SASL.Service == nil && z.SASL.Peers == nil {
		s.log.Warn("no client can log in by SASL, because the JAAS file has no users for the server", "file", z.SASL.JAAS,
			"hint", "add options user_NAME to its section Server")
	}
}

// addPeerLogins makes the driver's connections begin with a login by SASL, if the configuration asks for it.
// It warns if the peers' traffic is unprotected.
func (s *server) addPeerLogins(driver *tcp.Config) {
	if driver.Listener == nil {
		return
	}
	if s.config.TLS == nil && !listensOnLoopback(driver.Listener) {
		s.log.Warn("anybody on the way between the servers can read and change all data", "address", s.config.Listen.Peers,
			"hint", "let the servers use TLS (sslQuorum=true in a zoo.cfg, tls in YAML)")
	}
	peers := s.config.ZooKeeper.SASL.Peers
	if peers == nil {
		return
	}
	users := peerlogin.Users{Passwords: peers.Passwords(), Kerberos: s.kerberos.peerPrincipals(driver.Peers)}
	driver.Listener = peerlogin.Listener(tcp.ThrottleListener(driver.Listener), s.config.ID, users, peers.RequiresLogin)
	if !peers.RequiresLogin {
		s.log.Warn("the peer port also accepts servers that do not log in", "hint", "require the login when all servers log in")
	}
	driver.Dial = s.withPeerLogin(driver.Dial)
}

// withPeerLogin makes the connections of dial log in by SASL, if the configuration asks for it. dial may be nil, as tcp.Config.Dial may.
func (s *server) withPeerLogin(dial peerlogin.DialFunc) peerlogin.DialFunc {
	peers := s.config.ZooKeeper.SASL.Peers
	if peers == nil || !peers.LogsIn {
		return dial
	}
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return tcp.Dial(ctx, "tcp", address)
		}
	}
	login := s.kerberos.peerLogin
	if login == nil {
		login = peerlogin.WithPassword(peers.Login())
	}
	return peerlogin.Dialer(dial, login)
}

// describeAccess returns rows (heading and text) about logins by SASL and ACLs, for the report of a
// configuration check. It returns none for the defaults.
func (s *server) describeAccess() (rows [][2]string) {
	z := &s.config.ZooKeeper
	if z.SASL.JAAS != "" && (len(z.SASL.Passwords()) > 0 || s.kerberos.clients == nil) {
		rows = append(rows, [2]string{"SASL users", fmt.Sprintf("%d in %s, with DIGEST-MD5", len(z.SASL.Passwords()), z.SASL.JAAS)})
	}
	if service := s.kerberos.clients; service != nil {
		rows = append(rows, [2]string{"Kerberos", fmt.Sprintf("clients can log in with tickets for %s, whose keys are in %s", service.Principal, service.Keytab)})
	}
	if s.hasKerberosOnPlainPort() && allowsPlaintextKerberos(z) {
		rows = append(rows, [2]string{"Kerberos without TLS", "allowed: whoever is on the way can act as a client"})
	} else if s.hasKerberosOnPlainPort() {
		rows = append(rows, [2]string{"Kerberos without TLS", "refused, except from this machine, because allowPlaintextKerberos is not true"})
	}
	if peers := z.SASL.Peers; peers != nil && peers.RequiresLogin && s.kerberos.peers != nil {
		text := fmt.Sprintf("required, with a ticket for %s", s.kerberos.peers.Principal)
		if len(peers.Passwords()) > 0 {
			text += " or a password"
		}
		rows = append(rows, [2]string{"peers' login", text})
	} else if peers != nil && peers.RequiresLogin {
		rows = append(rows, [2]string{"peers' login", "required, with DIGEST-MD5"})
	} else if peers != nil {
		rows = append(rows, [2]string{"peers' login", "accepted, but not required"})
	}
	if z.SkipACL {
		rows = append(rows, [2]string{"ACLs", "not checked for the clients of this node (skipACL)"})
	}
	return rows
}
