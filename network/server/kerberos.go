package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/internal/kerberos"
	"quorumlab/network/server/internal/peerlogin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// kerberosLogins holds what a configuration says of Kerberos. Each pointer is nil unless its section of the JAAS file has a Krb5LoginModule.
type kerberosLogins struct {
	// clients and peers are the principals for which those bring tickets, and learner is the one as which this node logs in.
	clients, peers, learner *kerberos.Credentials
	naming                  kerberos.Naming
	// peerService is the principal that learner asks the KDCs of config for.
	peerService kerberos.Principal
	config      kerberos.Config
	// peerLogin is set by start, if learner is.
	peerLogin peerlogin.Login
}

// These are ZooKeeper's default of quorum.auth.kerberos.servicePrincipal, and that setting's place in a configuration.
const defaultPeerService, peerServicePath = "zkquorum/localhost", "$.zookeeper.sasl.peers.servicePrincipal"

// loadKerberos reads the krb5.conf and checks the keytabs, if the configuration uses Kerberos. It does not ask the KDC.
func loadKerberos(c *nodeconfig.Config) (k kerberosLogins, err error) {
	sasl := &c.ZooKeeper.SASL
	var learner, server, none nodeconfig.KeytabLogin
	if sasl.Peers != nil {
		learner, server = sasl.Peers.KeytabLogins()
	}
	if learner == none && sasl.Peers != nil && sasl.Peers.LogsIn && cmp.Or(sasl.Peers.ServicePrincipal, defaultPeerService) != defaultPeerService {
		return k, c.ErrorAt(peerServicePath, "put a Krb5LoginModule into the section QuorumLearner, or remove the setting", "this server does not log in to its peers by Kerberos")
	}
	if cmp.Or(sasl.Service(), learner, server) == none {
		return k, nil
	}
	if k.config, err = readKerberosConfig(sasl.Kerberos); err != nil {
		return k, c.ErrorAt("$.zookeeper.sasl.kerberos.config", "name another file with java.security.krb5.conf", "the krb5.conf cannot be read: %v", err)
	}
	realm := k.config.DefaultRealm
	load := func(login nodeconfig.KeytabLogin) *kerberos.Credentials {
		if login == none || err != nil {
			return nil
		}
		credentials := kerberos.Credentials{Keytab: login.Keytab}
		if credentials.Principal, err = kerberos.ParsePrincipal(login.Principal, realm); err == nil {
			err = credentials.Check()
		}
		return &credentials
	}
	if k.clients, k.peers, k.learner = load(sasl.Service()), load(server), load(learner); err != nil {
		return k, c.ErrorAt("$.zookeeper.sasl.jaas", "the keytab needs an AES key of the principal (see klist -ke), and the server's user must be able to read it", "Kerberos cannot be used: %v", err)
	}
	if k.clients != nil {
		k.naming = kerberos.Naming{DefaultRealm: cmp.Or(realm, k.clients.Principal.Realm), RemovesHost: sasl.Kerberos.RemoveHost, RemovesRealm: sasl.Kerberos.RemoveRealm}
		if k.naming.Rules, err = kerberos.ParseRules(cmp.Or(sasl.Kerberos.Rules, "DEFAULT")); err != nil {
			return k, c.ErrorAt("$.zookeeper.sasl.kerberos.rules", "for example RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*// DEFAULT", "the rules are invalid: %v", err)
		}
	}
	if k.learner != nil {
		k.peerService, err = kerberos.ParsePrincipal(cmp.Or(sasl.Peers.ServicePrincipal, defaultPeerService), k.learner.Principal.Realm)
		if err != nil || k.peerService.Realm != k.learner.Principal.Realm {
			return k, c.ErrorAt(peerServicePath, "for example zookeeper/_HOST", "this is not a principal in the realm of %s", k.learner.Principal)
		}
	}
	return k, nil
}

// plaintextKerberosPath is the place of the setting that lets clients on other machines log in by Kerberos without TLS.
const plaintextKerberosPath = "zookeeper.allowPlaintextKerberos"

func allowsPlaintextKerberos(z *nodeconfig.ZooKeeper) bool {
	return z.AllowPlaintextKerberos != nil && *z.AllowPlaintextKerberos
}

// hasKerberosOnPlainPort reports whether clients on other machines may try to log in by Kerberos without TLS.
func (s *server) hasKerberosOnPlainPort() bool {
	return s.kerberos.clients != nil && hasPlainClientPort(s.config)
}

// warnOfPlaintextKerberos logs the risk of such logins if they are allowed, and their refusal unless the operator has asked for it.
func (s *server) warnOfPlaintextKerberos() {
	if !s.hasKerberosOnPlainPort() {
		return
	}
	if allows := s.config.ZooKeeper.AllowPlaintextKerberos; allows == nil {
		s.log.Warn("clients on other machines cannot log in by Kerberos without TLS", "hint", s.plaintextKerberosHint())
	} else if *allows {
		s.log.Warn("allowPlaintextKerberos is true, so whoever sees a login by Kerberos can take its connection over, or try it at another ensemble",
			"principal", s.kerberos.clients.Principal.String(), "hint", "until all clients use TLS, keep their clocks synchronized, and give this principal to no other ensemble")
	}
}

// checkKerberosForTakeover returns an error if the default would lock out clients that ZooKeeper has served. They
// would give up their sessions before the operator has read a warning.
func (s *server) checkKerberosForTakeover() error {
	if !s.hasKerberosOnPlainPort() || s.config.ZooKeeper.AllowPlaintextKerberos != nil {
		return nil
	}
	return s.config.ErrorAt("$.listen.clients", s.plaintextKerberosHint(),
		"ZooKeeper lets clients on other machines log in by Kerberos without TLS at this port, and this server would refuse them")
}

func (s *server) plaintextKerberosHint() string {
	allow, refuse := s.config.SettingSyntax(plaintextKerberosPath, "true"), s.config.SettingSyntax(plaintextKerberosPath, "false")
	return "to serve such clients, add " + allow + "; whoever is on the way can then act as them. If all clients use TLS or are on this machine, confirm that with " + refuse
}

// start lets the node get tickets for its peers, and renew them until ctx is canceled.
func (k *kerberosLogins) start(ctx context.Context) {
	if k.learner != nil {
		k.peerLogin = peerlogin.WithKerberos(kerberos.NewInitiator(ctx, *k.learner, k.config), k.peerService)
	}
}

// readKerberosConfig returns the configuration that Java would use. The default file may be missing.
func readKerberosConfig(settings nodeconfig.Kerberos) (kerberos.Config, error) {
	if (settings.Realm == "") != (settings.KDC == "") {
		return kerberos.Config{}, errors.New("java.security.krb5.realm and java.security.krb5.kdc must be set together")
	} else if settings.Realm != "" {
		kdcs := strings.ReplaceAll(settings.KDC, ":", "\nkdc = ")
		return kerberos.ParseConfig(fmt.Sprintf("[libdefaults]\ndefault_realm = %s\n[realms]\n%[1]s = {\nkdc = %s\n}\n", settings.Realm, kdcs))
	}
	text, err := privatefile.ReadConfig(cmp.Or(settings.Config, "/etc/krb5.conf"))
	if err != nil && (settings.Config != "" || !errors.Is(err, fs.ErrNotExist)) {
		return kerberos.Config{}, err
	}
	return kerberos.ParseConfig(string(text))
}

// peerPrincipals returns who may log in at the quorum port by Kerberos, given the peers' addresses, or nil if nobody may.
func (k *kerberosLogins) peerPrincipals(peers map[protocols.NodeID]string) *peerlogin.Principals {
	if k.peers == nil {
		return nil
	}
	principals := &peerlogin.Principals{Service: *k.peers, Self: cmp.Or(k.learner, k.peers).Principal}
	for _, addresses := range peers {
		for _, address := range tcp.SplitAddresses(addresses) {
			host, _, _ := net.SplitHostPort(address)
			principals.Hosts = append(principals.Hosts, host)
		}
	}
	return principals
}
