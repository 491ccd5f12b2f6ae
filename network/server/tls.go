package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"quorumlab/network/keystore"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper"
)

// The ports that can use TLS, as the metrics name them.
const (
	portPeer    = "peer"
	portClient  = "client"
	portAdmin   = "admin"
	portMetrics = "metrics"
	portDial    = "peer-dial"
)

// loadStores loads the key store and the trust store of each port that uses TLS. It notes in p if the other ends would
// refuse a certificate.
func (s *server) loadStores(p *startPlan) error {
	c := s.config
	s.stores = map[string]*keystore.Reloader{}
	for _, use := range []struct {
		port, yamlPath string
		files          *nodeconfig.TLS
	}{
		{portDial, "$.peerTLS.dial", c.PeerTLS.Dial}, {portPeer, "$.tls", c.TLS}, // The guard of the second covers both.
		{portClient, "$.zookeeper.tls", c.ZooKeeper.TLS}, {portAdmin, "$.admin.tls", c.Admin.TLS}, {portMetrics, "$.metrics.tls", c.Metrics.TLS},
	} {
		if use.files == nil {
			continue
		}
		stores, err := keystore.NewReloader(*use.files, s.log.With("port", use.port))
		if invalid, ok := errors.AsType[*keystore.Error](err); ok {
			hint := "stores are files in PEM, PKCS12 or JKS; relative names start from the folder in which the program was started"
			if errors.Is(err, keystore.ErrPassword) {
				hint = "set the password with which keytool -list -keystore FILE opens the store"
			} else if invalid.Field == keystore.FieldProtocols || invalid.Field == keystore.FieldCipherSuites {
				hint = "allow TLSv1.3 with TLS_AES_128_GCM_SHA256, or TLSv1.2 with a cipher suite that begins with TLS_ECDHE"
			}
			return c.ErrorAt(use.yamlPath+"."+string(invalid.Field), hint, "%v", err)
		} else if err != nil {
			return err
		}
		s.stores[use.port] = stores
		if err := s.guardCertificate(use.port); err != nil {
			s.log.Warn("the certificate will be refused", "port", use.port, "error", err, "hint", certificateHint)
			p.badCertificate = c.ErrorAt(use.yamlPath+"."+string(keystore.FieldCertificate), certificateHint,
				"the certificate of the %s port will be refused: %v", use.port, err)
		}
	}
	if c.PeerTLS.Unified {
		s.log.Warn("the peer port also accepts connections without TLS", "hint", "turn port unification off when all servers dial with TLS")
	}
	return nil
}

const certificateHint = "reissue it, and keep its authority in this server's trust store; see network/server/runbooks/secure.md"

// guardCertificate keeps a port from changing to a certificate that the other ends would refuse. It returns an error if
// they would refuse the present one.
func (s *server) guardCertificate(port string) error {
	c, stores := s.config, s.stores[port]
	if port == portDial {
		return nil
	} else if port != portPeer {
		stores.SetCheck(func(present, next *keystore.Credentials) error {
			if verifyForClients(present) != nil {
				return nil
			}
			return verifyForClients(next)
		})
		return verifyForClients(stores.Current())
	}
	identity, address := s.peerIdentity(), ownAddress(c)
	identity.GuardReloads(c.ID, c.Cluster, address, nil)
	if host, _, _ := net.SplitHostPort(address); c.ZooCfg == nil || net.ParseIP(host).IsUnspecified() {
		address = "" // The file says only where the server listens.
	}
	return identity.VerifySelf(c.ID, c.Cluster, address)
}

// verifyForClients checks the dates and the usage of a certificate. Which authorities and names the clients expect is unknown.
func verifyForClients(c *keystore.Credentials) error {
	if len(c.Certificate.Certificate) == 0 {
		return nil
	}
	leaf, err := x509.ParseCertificate(c.Certificate.Certificate[0])
	if err != nil {
		return err
	}
	itself := x509.NewCertPool()
	itself.AddCert(leaf)
	_, err = leaf.Verify(x509.VerifyOptions{Roots: itself})
	return err
}

// ownAddress returns the first host and port at which peers dial this node, as far as its own file tells.
func ownAddress(c *nodeconfig.Config) string {
	specs, _ := zookeeper.ParseSpecs(c.Servers()) // The parser has accepted them.
	for _, spec := range specs {
		if address := tcp.SplitAddresses(spec.Address)[0]; spec.ID == c.ID {
			return address[:max(0, strings.LastIndexByte(address, ':'))] // The election port follows.
		}
	}
	return ""
}

// peerIdentity returns the TLS settings for connections between nodes, or nil if they use no TLS.
func (s *server) peerIdentity() *tcp.TLSIdentity {
	if s.config.TLS == nil {
		return nil
	}
	options := s.config.PeerTLS
	return &tcp.TLSIdentity{
		Stores: s.stores[portPeer], DialStores: s.stores[portDial], Name: options.Name, NoReverseLookup: options.NoReverseLookup,
		ServerUsageSuffices: options.ServerUsageSuffices, AcceptsPlain: options.Unified, DialsPlain: options.DialPlain,
	}
}

// newTLSConfig returns the TLS configuration of a port for clients or operators. Each handshake
// uses the current content of the stores. Whatever clientAuth says, a certificate that is presented must be trusted.
func newTLSConfig(stores *keystore.Reloader, clientAuth tls.ClientAuthType) *tls.Config {
	return &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		liftLimit := tcp.LimitHandshake(hello.Conn)
		credentials := stores.Current()
		return credentials.Restrict(&tls.Config{
			MinVersion: tls.VersionTLS12, // ZooKeeper also accepts TLS 1.2, for older clients.
			ClientAuth: clientAuth, ClientCAs: credentials.Trusted, Certificates: []tls.Certificate{credentials.Certificate},
			VerifyPeerCertificate: limitURIs,
			VerifyConnection: func(state tls.ConnectionState) (err error) {
				liftLimit()
				if len(state.PeerCertificates) > 0 {
					_, err = tcp.VerifyCertificate(state.PeerCertificates, credentials.Trusted, x509.ExtKeyUsageClientAuth)
				}
				return err
			},
		}), nil
	}}
}

// maxURIs limits the URIs among the names in a client's chain of certificates. Package x509 makes 150 bytes
// of an empty one, which has two.
const maxURIs = 100

// limitURIs rejects a chain that takes much memory. Package tls keeps it while the client stalls, and with
// TLS 1.2 that can happen before VerifyConnection. Verifying it would not help, because anybody can add certificates to
// the public one of another.
func limitURIs(chain [][]byte, _ [][]*x509.Certificate) error {
	uris := 0
	for _, der := range chain {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		uris += len(certificate.URIs)
	}
	if uris > maxURIs {
		return fmt.Errorf("the chain of certificates names %d URIs, and the limit is %d", uris, maxURIs)
	}
	return nil
}

// portTLSConfig returns the TLS configuration of a port, or nil if it has no TLS. clientAuth is want, none, or else need.
func (s *server) portTLSConfig(port, clientAuth string) *tls.Config {
	switch stores := s.stores[port]; {
	case stores == nil:
		return nil
	case clientAuth == "want":
		return newTLSConfig(stores, tls.RequestClientCert)
	case clientAuth == "none":
		return newTLSConfig(stores, tls.NoClientCert)
	default:
		return newTLSConfig(stores, tls.RequireAnyClientCert)
	}
}

// clientTLSConfig returns the TLS configuration for clients, or nil if they use no TLS.
func (s *server) clientTLSConfig() *tls.Config {
	return s.portTLSConfig(portClient, s.config.ZooKeeper.ClientAuth)
}

// withAdminTLS adds TLS to the listener of the admin port, if the configuration asks for it.
func (s *server) withAdminTLS(listener net.Listener) net.Listener {
	clientAuth := "none"
	if s.config.Admin.NeedClientAuth {
		clientAuth = "need"
	}
	return withTLS(listener, s.portTLSConfig(portAdmin, clientAuth), s.config.Admin.Unified)
}

// withTLS adds TLS to the listener of an HTTP port, unless config is nil. A unified port accepts plain HTTP too.
func withTLS(listener net.Listener, config *tls.Config, isUnified bool) net.Listener {
	switch {
	case config == nil:
		return listener
	case isUnified:
		return tcp.UnifiedListener(listener, config)
	}
	return tls.NewListener(listener, config)
}

// reportCertificateExpiry reports for each port when the first certificate of its chain expires.
func (s *server) reportCertificateExpiry(report func(name, help string, value float64, label ...string)) {
	for _, port := range slices.Sorted(maps.Keys(s.stores)) {
		report("quorumlab_certificate_expiry_timestamp_seconds", "When the first certificate in the chain of a port expires, in Unix time.",
			float64(s.stores[port].Current().Expiry.Unix()), "port", port)
	}
}

// describePeerTLS describes the protection of a peer port that has TLS, for a configuration check.
func describePeerTLS(options nodeconfig.PeerTLS) string {
	switch {
	case options.DialPlain:
		return "without or with TLS, and this server dials without"
	case options.Unified:
		return "without or with TLS; a server without must listen at its configured address"
	case options.Name == tcp.HostName:
		return "with mutual TLS; host names are verified"
	case options.Name == tcp.DialedHostName, options.Name == tcp.AnyName:
		return "with mutual TLS; any trusted certificate can act as a server"
	}
	return "with mutual TLS"
}

// describeAdminTLS returns the start of the admin port's description in a configuration check.
func describeAdminTLS(options nodeconfig.Admin) string {
	text := "HTTPS"
	switch {
	case options.TLS == nil:
		return ""
	case options.Unified:
		text = "HTTP or HTTPS"
	}
	if options.NeedClientAuth {
		text += " with client certificates"
	}
	return text + "; "
}

// watchStores reads the files of all ports until ctx is canceled. Peers rarely connect, so a mistake would otherwise be
// reported only when they do.
func (s *server) watchStores(ctx context.Context) {
	for len(s.stores) > 0 && tcp.Sleep(ctx, time.Second) {
		for _, stores := range s.stores {
			stores.Current()
		}
	}
}
