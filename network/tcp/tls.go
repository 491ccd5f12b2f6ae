package tcp

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/network/keystore"
	"quorumlab/protocols"
)

// NameCheck says which name the certificate of a peer must contain.
type NameCheck string

// The checks of a peer's name. Any other value, such as "", means NodeName.
const (
	// NodeName requires the DNS name that PeerName returns for the peer.
	NodeName NameCheck = "node"
	// HostName requires the host of the peer's configured address, whichever node has dialed.
	HostName NameCheck = "host"
	// DialedHostName is like HostName, but only the node that dials checks the name.
	DialedHostName NameCheck = "dialedHost"
	// AnyName lets every trusted certificate stand for every node.
	AnyName NameCheck = "any"
)

// TLSIdentity holds the certificate with which a node proves its identity to its peers, and the
// rules by which it checks theirs.
type TLSIdentity struct {
	// Stores provides the node's key and the trusted certificates. A change of the files applies to
	// new connections, and existing ones continue.
	Stores *keystore.Reloader
	// DialStores, if not nil, replaces Stores when the node dials.
	DialStores *keystore.Reloader
	// Name says which name a peer's certificate must contain.
	Name NameCheck
	// NoReverseLookup is true if a peer that is configured by its IP address needs that address in
	// its certificate. Otherwise the name that DNS gives for the address is accepted too.
	NoReverseLookup bool
	// ServerUsageSuffices is true if a peer that dials needs a certificate for server authentication,
	// like one that is dialed, instead of one for client authentication. With DialStores, either will do.
	ServerUsageSuffices bool
	// AcceptsPlain is true if peers may also connect without TLS. They are then called back.
	AcceptsPlain bool
	// DialsPlain is true if this node connects to its peers without TLS.
	DialsPlain bool
	// trial, if not nil, is used instead of the stores when the node dials.
	trial *keystore.Credentials
}

// client wraps a connection that was dialed to the given node and address in TLS. The TLS handshake
// happens with the first write.
func (i *TLSIdentity) client(conn net.Conn, id protocols.NodeID, cluster, address string) net.Conn {
	if i.DialsPlain {
		return conn
	}
	credentials, serverName := cmp.Or(i.trial, cmp.Or(i.DialStores, i.Stores).Current()), PeerName(id, cluster)
	if i.Name == HostName || i.Name == DialedHostName || i.Name == AnyName {
		serverName, _, _ = net.SplitHostPort(address)
	}
	return tls.Client(conn, credentials.Restrict(&tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: serverName, Certificates: []tls.Certificate{credentials.Certificate},
		InsecureSkipVerify: true, // VerifyConnection replaces Go's check, which knows fewer kinds of names.
		VerifyConnection: func(state tls.ConnectionState) error {
			if err := verifyChain(state.PeerCertificates, credentials.Trusted, x509.ExtKeyUsageServerAuth); err != nil {
				return err
			}
			if err := i.verifyName(state.PeerCertificates[0], id, cluster, address); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
			}
			return nil
		},
	}))
}

// server wraps an incoming connection in TLS, and requires a trusted certificate. The TLS handshake
// happens with the first read. The name is checked later, when the peer has said which node it is.
func (i *TLSIdentity) server(conn net.Conn) net.Conn {
	config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		liftLimit := LimitHandshake(conn)
		credentials := i.Stores.Current()
		return credentials.Restrict(&tls.Config{
			MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, Certificates: []tls.Certificate{credentials.Certificate},
			SessionTicketsDisabled: true,
			VerifyConnection: func(state tls.ConnectionState) error {
				liftLimit()
				return i.verifyDialer(state.PeerCertificates, credentials.Trusted)
			},
		}), nil
	}}
	if i.AcceptsPlain {
		return &unifiedConn{Conn: conn, config: config}
	}
	return tls.Server(conn, config)
}

// verifyDialer checks the chain of a node that dials.
func (i *TLSIdentity) verifyDialer(chain []*x509.Certificate, trusted *x509.CertPool) error {
	if i.ServerUsageSuffices {
		if err := verifyChain(chain, trusted, x509.ExtKeyUsageServerAuth); err == nil || i.DialStores == nil {
			return err
		}
	}
	return verifyChain(chain, trusted, x509.ExtKeyUsageClientAuth)
}

// tlsLayer returns the TLS connection of a result of server or client that has been read from, or nil if it has none.
func tlsLayer(conn net.Conn) *tls.Conn {
	if unified, ok := conn.(*unifiedConn); ok {
		return unified.secured.Load()
	}
	secured, _ := conn.(*tls.Conn)
	return secured
}

// verifyPeer checks that the certificate on a connection is that of the given node, at one of its
// addresses, which are separated by "|". conn is a result of server or client, and has been read from.
func (i *TLSIdentity) verifyPeer(conn net.Conn, id protocols.NodeID, cluster, addresses string) (err error) {
	secured := tlsLayer(conn)
	if secured == nil && (i.AcceptsPlain || i.DialsPlain) || i.Name == DialedHostName {
		return nil
	}
	for _, address := range SplitAddresses(addresses) {
		if err = i.verifyName(secured.ConnectionState().PeerCertificates[0], id, cluster, address); err == nil {
			break
		}
	}
	return err
}

// VerifySelf returns an error if the given node would not accept itself as a peer. Its peers usually have the same rules
// and trust store. address is where they dial it, or "" if that is unknown.
func (i *TLSIdentity) VerifySelf(id protocols.NodeID, cluster, address string) error {
	errs := i.verifyOwn(i.Stores.Current(), cmp.Or(i.DialStores, i.Stores).Current(), id, cluster, address)
	return cmp.Or(errs[:]...)
}

// verifyOwn returns the errors of a node that dials itself, under each of its rules: for the names of the accepting and
// the dialing end, and then for their chains.
func (i *TLSIdentity) verifyOwn(accepting, dialing *keystore.Credentials, id protocols.NodeID, cluster, address string) (errs [4]error) {
	chain, _ := x509.ParseCertificates(slices.Concat(accepting.Certificate.Certificate...)) // Package keystore has parsed them.
	dialChain, _ := x509.ParseCertificates(slices.Concat(dialing.Certificate.Certificate...))
	if len(chain) == 0 || len(dialChain) == 0 {
		return errs
	}
	if needsAddress := i.Name == HostName || i.Name == DialedHostName; address != "" || !needsAddress {
		errs[0] = i.verifyName(chain[0], id, cluster, address)
		if i.DialStores != nil && i.Name != DialedHostName {
			errs[1] = i.verifyName(dialChain[0], id, cluster, address)
		}
	}
	errs[2], errs[3] = verifyChain(chain, dialing.Trusted, x509.ExtKeyUsageServerAuth), i.verifyDialer(dialChain, accepting.Trusted)
	for _, rule := range []int{1, 3} {
		if errs[rule] != nil && i.DialStores != nil {
			errs[rule] = fmt.Errorf("in the key store for dialing: %w", errs[rule])
		}
	}
	return errs
}

// GuardReloads keeps the stores from changing to files that fail VerifySelf. A rule that the present files break too does not
// count. If running is not nil, the files with which the node dials are also tried on its peers.
func (i *TLSIdentity) GuardReloads(id protocols.NodeID, cluster, address string, running *Driver) {
	guard := func(stores *keystore.Reloader, dials bool, verify func(*keystore.Credentials) [4]error) {
		stores.SetCheck(func(present, next *keystore.Credentials) error {
			before := verify(present)
			for rule, err := range verify(next) {
				if err != nil && before[rule] == nil {
					return fmt.Errorf("the peers would refuse this node: %w", err)
				}
			}
			if running == nil || !dials || errors.Join(before[2:]...) != nil { // If all certificates have expired, one node must go first.
				return nil
			}
			return running.tryCredentials(next)
		})
	}
	if i.DialStores == nil {
		guard(i.Stores, true, func(c *keystore.Credentials) [4]error { return i.verifyOwn(c, c, id, cluster, address) })
		return
	}
	guard(i.Stores, false, func(c *keystore.Credentials) [4]error {
		return i.verifyOwn(c, i.DialStores.Current(), id, cluster, address)
	})
	guard(i.DialStores, true, func(c *keystore.Credentials) [4]error {
		return i.verifyOwn(i.Stores.Current(), c, id, cluster, address)
	})
}

// tryCredentials returns an error if a peer can be reached with the present credentials, but not with next. The network
// may be down, so some peer must also show that next works. A refusal of the present ones shows nothing, because it is
// not authenticated, and the peer may be at fault.
func (d *Driver) tryCredentials(next *keystore.Credentials) error {
	addresses := d.addresses()
	ids := slices.Sorted(maps.Keys(addresses))
	withPresent, withNext := make([]error, len(ids)), make([]error, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() { withPresent[i] = d.greetWith(nil, id, addresses[id]) })
		all.Go(func() { withNext[i] = d.greetWith(next, id, addresses[id]) })
	}
	all.Wait()
	hasEvidence := slices.Contains(withNext, nil)
	for i, id := range ids {
		if withNext[i] != nil && (withPresent[i] == nil || !hasEvidence) {
			return fmt.Errorf("node %d cannot be reached with them: %w; to change the authority, first add the new one on all "+
				"servers, then replace all certificates, and then remove the old one; if the peers' files are wrong too, "+
				"correct all, and restart this server", id, withNext[i])
		}
	}
	return nil
}

// greetWith probes a peer with the given credentials, or with the present ones if they are nil.
func (d *Driver) greetWith(credentials *keystore.Credentials, id protocols.NodeID, address string) error {
	config, identity := d.config, *d.config.TLS
	identity.trial = credentials
	config.TLS = &identity
	ctx, cancel := context.WithTimeout(d.ctx, probeTimeout)
	defer cancel()
	_, err := ask[any](ctx, &config, id, address, hello{IsProbe: true, Identity: d.Identity()})
	return err
}

// verifyChain checks that a chain, which is not empty, leads to a trusted certificate and allows
// usage. As in Java, a certificate that is itself in the trust store may have any usage.
func verifyChain(chain []*x509.Certificate, trusted *x509.CertPool, usage x509.ExtKeyUsage) error {
	paths, err := VerifyCertificate(chain, trusted, x509.ExtKeyUsageAny)
	if err != nil || len(paths[0]) == 1 {
		return err
	}
	if _, err := VerifyCertificate(chain, trusted, usage); err != nil {
		return fmt.Errorf("%w: a server's certificate needs both extended key usages, serverAuth and clientAuth, or each of two needs one", err)
	}
	return nil
}

// maxChainLength is the most certificates that the other end may present. Java has the same limit.
const maxChainLength = 10

// VerifyCertificate returns the paths from chain[0] to a trusted certificate that allow usage. The rest of the
// chain holds intermediate authorities, in any order. An error is a *tls.CertificateVerificationError.
//
// Package x509 searches from the leaf upwards, and checks up to 100 signatures with keys of the sender's choice,
// which takes a good part of a second. So it gets only the intermediates that are already known to be trusted.
func VerifyCertificate(chain []*x509.Certificate, trusted *x509.CertPool, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	if len(chain) > maxChainLength {
		err := fmt.Errorf("the chain has %d certificates, and the limit is %d", len(chain), maxChainLength)
		return nil, &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	options := x509.VerifyOptions{Roots: trusted, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	var invalidIntermediate error
	admit := func(intermediate *x509.Certificate) bool {
		_, err := intermediate.Verify(options)
		if err == nil {
			options.Intermediates.AddCert(intermediate)
		} else if errors.As(err, new(x509.CertificateInvalidError)) {
			invalidIntermediate = fmt.Errorf("an intermediate certificate is invalid: %w", err)
		}
		return err == nil
	}
	for rest, before := slices.Clone(chain[1:]), len(chain); len(rest) < before; {
		before = len(rest)
		rest = slices.DeleteFunc(rest, admit)
	}
	options.KeyUsages = []x509.ExtKeyUsage{usage}
	paths, err := chain[0].Verify(options)
	if err != nil {
		return nil, &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: errors.Join(err, invalidIntermediate)}
	}
	return paths, nil
}

// verifyName checks that a certificate is that of the given node, whose configured address is address.
//
// ZooKeeper compares a dialer's certificate with the address from which it connects, so that any
// host with a certificate can claim to be any server. Using the configured address closes that gap.
// It rejects no certificate of a working ensemble, because every server is also dialed there.
func (i *TLSIdentity) verifyName(certificate *x509.Certificate, id protocols.NodeID, cluster, address string) error {
	switch i.Name {
	case AnyName:
	case HostName, DialedHostName:
		host, _, _ := net.SplitHostPort(address)
		if !isForHost(certificate, host) && !slices.ContainsFunc(i.lookUpAliases(host), func(alias string) bool { return isForHost(certificate, alias) }) {
			return fmt.Errorf("the certificate is for %q, not for %q, the host of node %d; reissue it, or turn host name verification off",
				hostsOf(certificate), host, id)
		}
	default:
		if name := PeerName(id, cluster); certificate.VerifyHostname(name) != nil {
			return fmt.Errorf("the certificate is not that of %s", name)
		}
	}
	return nil
}

// lookupTimeout bounds the DNS queries for one certificate.
const lookupTimeout = 3 * time.Second

// lookUpAliases returns the IP addresses of a host name, or the names of an IP address. A name
// counts only if it resolves to that address again.
func (i *TLSIdentity) lookUpAliases(host string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ip := net.ParseIP(host)
	if ip == nil {
		addresses, _ := net.DefaultResolver.LookupHost(ctx, host) // After a failure, no alias is accepted.
		return addresses
	}
	if i.NoReverseLookup {
		return nil
	}
	names, _ := net.DefaultResolver.LookupAddr(ctx, host)
	return slices.DeleteFunc(names, func(name string) bool {
		addresses, _ := net.DefaultResolver.LookupIP(ctx, "ip", name)
		return !slices.ContainsFunc(addresses, ip.Equal)
	})
}

// hostsOf returns the DNS names and IP addresses of a certificate. If it has none, the result is
// the common name of its subject, as in ZooKeeper.
func hostsOf(certificate *x509.Certificate) []string {
	hosts := slices.Clone(certificate.DNSNames)
	for _, ip := range certificate.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	if len(hosts) == 0 && certificate.Subject.CommonName != "" {
		return []string{certificate.Subject.CommonName}
	}
	return hosts
}

// isForHost reports whether a certificate names a host, which is a DNS name or an IP address. An
// asterisk in the certificate stands for one label of a DNS name, or for a part of one.
func isForHost(certificate *x509.Certificate, host string) bool {
	normalize := func(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
	host = normalize(host)
	return host != "" && slices.ContainsFunc(hostsOf(certificate), func(pattern string) bool {
		if ip := net.ParseIP(host); ip != nil {
			return ip.Equal(net.ParseIP(pattern))
		}
		prefix, suffix, hasWildcard := strings.Cut(normalize(pattern), "*")
		rest, hasPrefix := strings.CutPrefix(host, prefix)
		middle, hasSuffix := strings.CutSuffix(rest, suffix)
		return hasPrefix && hasSuffix && (middle == "" || hasWildcard && !strings.Contains(middle, "."))
	})
}

// Authority is a private certificate authority for the nodes of one cluster. It is a convenience
// for clusters that a single operator sets up. Certificates from any other source work too, if they
// contain the DNS name that the function PeerName returns for their node.
type Authority struct {
	cluster     string
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	pem         []byte
}

// certificateLifetime is how long the certificate of an Authority, and those that it issues, are
// valid.
const certificateLifetime = 10 * 365 * 24 * time.Hour

// NewAuthority creates a certificate authority with a new key for the named cluster.
func NewAuthority(cluster string) (*Authority, error) {
	a := &Authority{cluster: cluster, certificate: &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}}
	var err error
	if a.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
		a.pem, err = a.sign("the authority of "+cluster, a.certificate, a.key)
	}
	return a, err
}

// PEM returns the authority's certificate in PEM format.
func (a *Authority) PEM() []byte { return a.pem }

// Issue creates a certificate and a key for a node, both in PEM format.
func (a *Authority) Issue(id protocols.NodeID) (certificatePEM, keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	name := PeerName(id, a.cluster)
	certificatePEM, unsigned := a.sign(name, &x509.Certificate{
		DNSNames: []string{name}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}, key)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	return certificatePEM, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), errors.Join(unsigned, err)
}

// sign issues a certificate for the public half of key, and returns it in PEM format. It first sets
// the common name (to name) and the validity period of template.
func (a *Authority) sign(name string, template *x509.Certificate, key *ecdsa.PrivateKey) ([]byte, error) {
	template.Subject.CommonName, template.NotBefore, template.NotAfter = name, time.Now().Add(-time.Hour), time.Now().Add(certificateLifetime)
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, &key.PublicKey, a.key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
