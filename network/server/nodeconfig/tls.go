package nodeconfig

import (
	"slices"
	"strings"

	"quorumlab/network/keystore"
	"quorumlab/network/tcp"
	"quorumlab/protocols/support/hint"
)

// PeerTLS holds the options of TLS between the nodes.
type PeerTLS struct {
	// Name says which name a peer's certificate must contain: "node" (the default) for
	// node-ID.CLUSTER, "host" for the host of its address, "dialedHost" if only the node that dials
	// checks that host, or "any".
	Name tcp.NameCheck `yaml:"name,omitempty"`
	// NoReverseLookup is true if the DNS name of a peer's IP address does not count as its host.
	NoReverseLookup bool `yaml:"noReverseLookup,omitempty"`
	// ServerUsageSuffices is true if a peer's certificate needs no usage for client authentication.
	ServerUsageSuffices bool `yaml:"serverUsageSuffices,omitempty"`
	// Unified makes the peer address accept connections without TLS too, during a rolling upgrade.
	Unified bool `yaml:"unified,omitempty"`
	// DialPlain makes the node dial without TLS, in the first round of a rolling upgrade.
	DialPlain bool `yaml:"dialPlain,omitempty"`
	// Dial, if not nil, replaces Config.TLS when the node dials.
	Dial *TLS `yaml:"dial,omitempty"`
}

// Admin configures TLS at the admin address.
type Admin struct {
	// TLS, if not nil, makes the admin address use HTTPS.
	TLS *TLS `yaml:"tls,omitempty"`
	// Unified makes the admin address accept plain HTTP too.
	Unified bool `yaml:"unified,omitempty"`
	// NeedClientAuth is true if a caller that uses HTTPS must show a trusted certificate.
	NeedClientAuth bool `yaml:"needClientAuth,omitempty"`
}

// Metrics configures TLS at the address that serves only /metrics.
type Metrics struct {
	// TLS, if not nil, makes the address use HTTPS.
	TLS *TLS `yaml:"tls,omitempty"`
	// Unified makes it accept plain HTTP too.
	Unified bool `yaml:"unified,omitempty"`
	// ClientAuth says whether a caller shows a certificate: "need" (the default), "want" or "none".
	ClientAuth string `yaml:"clientAuth,omitempty"`
}

// validateTLS returns a Problem for the first invalid setting of TLS, or nil.
func (c *Config) validateTLS() error {
	const example = "tls: {certificate: node.pem, key: node.key, authority: ca.pem}"
	names := []string{string(tcp.NodeName), string(tcp.HostName), string(tcp.DialedHostName), string(tcp.AnyName)}
	switch name := string(c.PeerTLS.Name); {
	case c.TLS == nil && c.PeerTLS != PeerTLS{}:
		return c.ErrorAt("$.peerTLS", example, "peerTLS needs tls")
	case name != "" && !slices.Contains(names, name):
		return c.ErrorAt("$.peerTLS.name", hint.For(name, names), "name cannot be %q", name)
	case c.PeerTLS.DialPlain && !c.PeerTLS.Unified:
		return c.ErrorAt("$.peerTLS.dialPlain", "unified: true", "dialPlain needs unified")
	case c.Admin.TLS == nil && c.Admin != Admin{}:
		return c.ErrorAt("$.admin", example, "unified and needClientAuth need tls")
	case c.Metrics != Metrics{} && (c.Metrics.TLS == nil || c.Listen.Metrics == ""):
		return c.ErrorAt("$.metrics", example, "metrics needs tls and listen.metrics")
	case !slices.Contains(clientAuthValues, c.Metrics.ClientAuth):
		return c.ErrorAt("$.metrics.clientAuth", "write need, want or none", "clientAuth cannot be %q", c.Metrics.ClientAuth)
	}
	for _, use := range []struct {
		path           string
		files          *TLS
		needsAuthority bool
	}{
		{"$.tls", c.TLS, true},
		{"$.peerTLS.dial", c.PeerTLS.Dial, true},
		{"$.metrics.tls", c.Metrics.TLS, c.Metrics.ClientAuth != "none"},
		{"$.zookeeper.tls", c.ZooKeeper.TLS, c.ZooKeeper.ClientAuth != "none"},
		{"$.admin.tls", c.Admin.TLS, c.Admin.NeedClientAuth},
	} {
		if use.files != nil && (use.files.Certificate == "" || use.needsAuthority && use.files.Authority == "") {
			return c.ErrorAt(use.path, example, "a certificate, its key and an authority are needed")
		}
	}
	return nil
}

// leavesDefault reports whether a setting only says that TLS or SASL is not used, which is the default.
func leavesDefault(p property) bool {
	switches := []string{
		"sslQuorum", "portUnification", "admin.forceHttps", "admin.portUnification", "admin.needClientAuth", "client.secure",
		"quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl",
	}
	return slices.Contains(switches, p.key) && strings.EqualFold(p.value, "false") || p.key == "metricsProvider.httpsPort" && p.value == "-1"
}

// readStores reads the zoo.cfg keys of a key store and a trust store, which begin with prefix. user
// is the key that asks for TLS, and yamlPath is the place of the result in a Config. The store
// of the role, "client.keyStore" or "server.trustStore", replaces the common one if it is set.
func (p *zooCfgParser) readStores(user, prefix, role, yamlPath string, needsTrustStore bool) *TLS {
	text := func(key string, field keystore.Field) string { return p.text(prefix+key, yamlPath+"."+string(field)) }
	store := func(name string) string {
		if strings.HasSuffix(role, name) && p.text(prefix+role+".location") != "" {
			return role
		}
		return name
	}
	keyStore, trustStore := store("keyStore"), store("trustStore")
	files := &TLS{
		Certificate:           text(keyStore+".location", keystore.FieldCertificate),
		KeyPassword:           text(keyStore+".password", keystore.FieldKeyPassword),
		KeyPasswordPath:       text(keyStore+".passwordPath", keystore.FieldKeyPasswordPath),
		Authority:             text(trustStore+".location", keystore.FieldAuthority),
		AuthorityPassword:     text(trustStore+".password", keystore.FieldAuthorityPassword),
		AuthorityPasswordPath: text(trustStore+".passwordPath", keystore.FieldAuthorityPasswordPath),
		Protocols:             text("enabledProtocols", keystore.FieldProtocols),
		CipherSuites:          text("ciphersuites", keystore.FieldCipherSuites),
	}
	if files.Certificate == "" || needsTrustStore && files.Authority == "" {
		needed := prefix + "keyStore.location"
		if needsTrustStore {
			needed += " and " + prefix + "trustStore.location"
		}
		p.reject(user, "Name the stores, or remove this setting to start without TLS.", "%s=%s needs %s", user, p.text(user), needed)
	}
	return files
}

// checkStoreTypes refuses the types of stores that cannot be read. Which of the other types a file
// has is recognized by its content.
func (p *zooCfgParser) checkStoreTypes() {
	for _, key := range []string{
		"ssl.keyStore.type", "ssl.trustStore.type", "ssl.server.trustStore.type", "ssl.quorum.keyStore.type", "ssl.quorum.trustStore.type",
		"ssl.quorum.client.keyStore.type", "ssl.quorum.server.trustStore.type", "metricsProvider.ssl.keyStore.type", "metricsProvider.ssl.trustStore.type",
	} {
		if !slices.Contains([]string{"", "PEM", "PKCS12", "JKS"}, strings.ToUpper(p.text(key))) {
			p.reject(key, "use PEM, PKCS12 or JKS; keytool -importkeystore converts a store", "%v is not supported", p.properties[key])
		}
	}
}

var clientAuthValues = []string{"", "need", "want", "none"}

// clientAuth returns the value of a key that is need, want or none, or "" if it is not set.
func (p *zooCfgParser) clientAuth(key string) string {
	value := strings.ToLower(p.text(key))
	if !slices.Contains(clientAuthValues, value) {
		p.reject(key, "write need, want or none", "%s cannot be %q", key, value)
	}
	return value
}

// readClientTLS reads the stores and ssl.clientAuth for the client ports that use TLS.
func (p *zooCfgParser) readClientTLS() {
	z := &p.config.ZooKeeper
	clientAuth, user := p.clientAuth("ssl.clientAuth"), "secureClientPort"
	if z.Secure == "" {
		user = "client.portUnification"
	} else if p.text(user) == "" {
		user = p.config.ZooCfg.origins["$.zookeeper.secure"].key // This is the server's own line.
	}
	if z.Secure != "" || z.Unified {
		z.TLS, z.ClientAuth = p.readStores(user, "ssl.", "server.trustStore", "zookeeper.tls", clientAuth != "none"), clientAuth
	}
	if p.boolean("client.secure", false) && z.TLS == nil {
		p.reject("client.secure", "set secureClientPort, or remove this setting to start without TLS", "client.secure is true, but no client port has TLS")
	}
}

// readQuorumTLS reads the settings of TLS between the servers.
func (p *zooCfgParser) readQuorumTLS() {
	c := p.config
	clientAuth := p.clientAuth("ssl.quorum.clientAuth")
	options := PeerTLS{
		Name: tcp.HostName, NoReverseLookup: !p.boolean("ssl.quorum.allowReverseDnsLookup", true),
		ServerUsageSuffices: clientAuth == "want" || clientAuth == "none",
		Unified:             p.boolean("portUnification", false), DialPlain: !p.boolean("sslQuorum", false),
	}
	if !p.boolean("ssl.quorum.clientHostnameVerification", true) {
		options.Name = tcp.DialedHostName
	}
	if !p.boolean("ssl.quorum.hostnameVerification", true) {
		options.Name = tcp.AnyName
	}
	user := "sslQuorum"
	if options.DialPlain {
		user = "portUnification"
	}
	switch {
	case options.DialPlain && !options.Unified:
	case c.TLS != nil:
		p.reject(user, "remove one of the two", "%s and quorumlab.tls.certificate both configure TLS between servers", user)
	default:
		c.TLS, c.PeerTLS = p.readStores(user, "ssl.quorum.", "server.trustStore", "tls", true), options
		if p.text("ssl.quorum.client.keyStore.location") != "" || p.text("ssl.quorum.server.trustStore.location") != "" {
			c.PeerTLS.Dial = p.readStores(user, "ssl.quorum.", "client.keyStore", "peerTLS.dial", true)
		}
	}
}

// readAdminTLS reads the settings of TLS at the admin port, where ZooKeeper uses the quorum's common stores.
func (p *zooCfgParser) readAdminTLS() {
	isForced, isUnified := p.boolean("admin.forceHttps", false), p.boolean("admin.portUnification", false)
	needsClientAuth, user := p.boolean("admin.needClientAuth", false), "admin.portUnification"
	if isForced {
		user = "admin.forceHttps"
	}
	switch {
	case needsClientAuth && !isForced && !isUnified:
		p.reject("admin.needClientAuth", "set admin.forceHttps=true", "admin.needClientAuth=true has no effect without HTTPS")
	case p.config.Listen.Admin != "" && (isForced || isUnified):
		p.config.Admin = Admin{TLS: p.readStores(user, "ssl.quorum.", "", "admin.tls", needsClientAuth), Unified: !isForced, NeedClientAuth: needsClientAuth}
	}
}
