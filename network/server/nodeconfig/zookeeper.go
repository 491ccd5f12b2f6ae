package nodeconfig

import (
	"cmp"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// ZooKeeper configures the port for ZooKeeper's clients. Omitted settings have ZooKeeper's
// defaults.
type ZooKeeper struct {
	// Words lists the enabled four-letter monitoring commands of ZooKeeper, such as "ruok". "*"
	// enables all.
	Words []string `yaml:"words,omitempty,flow"`
	// SuperDigest is the user:digest of the superuser, who passes all ACLs.
	SuperDigest string `yaml:"superDigest,omitempty"`
	// SuperSubject is the subject of the client certificate that passes all ACLs, in the form of RFC
	// 2253 (X509AuthenticationProvider.superUser).
	SuperSubject string `yaml:"superSubject,omitempty"`
	// RequireAuth lists authentication schemes (digest, sasl, x509 or ip). A client must log in with
	// one of them before any other request. If it is empty, clients need no login.
	RequireAuth []string `yaml:"requireAuth,omitempty,flow"`
	// SASL configures logins by SASL.
	SASL SASL `yaml:"sasl,omitempty"`
	// AllowPlaintextKerberos lets clients on other machines log in by Kerberos without TLS. nil stands for
	// false, except that the node then takes over no data from a ZooKeeper that allowed such logins.
	AllowPlaintextKerberos *bool `yaml:"allowPlaintextKerberos,omitempty"`
	// SkipACL lets every client of this node pass all ACLs, also the one that guards reconfig (skipACL).
	SkipACL bool `yaml:"skipACL,omitempty"`
	// Packet is the size of the largest request, in bytes (jute.maxbuffer).
	Packet int `yaml:"packet,omitempty"`
	// Connections is the maximum number of client connections (maxCnxns).
	Connections int `yaml:"connections,omitempty"`
	// Sessions is the maximum number of sessions in the ensemble, which takes it from its leader. 0 stands for 100,000.
	Sessions int `yaml:"sessions,omitempty"`
	// PerAddress is the maximum number of connections from one IP address, or -1 for no limit
	// (maxClientCnxns).
	PerAddress int `yaml:"perAddress,omitempty"`
	// Requests limits the requests in flight of all clients (globalOutstandingLimit). At the limit,
	// only a client without a request in flight may submit another.
	Requests int `yaml:"requests,omitempty"`
	// Clients holds the client address of each peer. If all are given, they are published in
	// /zookeeper/config.
	Clients map[protocols.NodeID]string `yaml:"clients,omitempty"`
	// Audit is the file of the audit log, which records who changed what. If it is "", there is no
	// audit log.
	Audit string `yaml:"audit,omitempty"`
	// AuditFiles is the number of files that the audit log keeps, including the current one. 0 stands for 10.
	AuditFiles int `yaml:"auditFiles,omitempty"`
	// AuditFileBytes is the size at which the audit log begins a new file. 0 stands for 10 MiB.
	AuditFileBytes int `yaml:"auditFileBytes,omitempty"`
	// TLS, if not nil, holds the certificate files for clients' connections. All clients must then
	// use TLS, unless the field Unified or Secure provides for plain connections too.
	TLS *TLS `yaml:"tls,omitempty"`
	// Unified makes the client address accept connections both with and without TLS.
	Unified bool `yaml:"unified,omitempty"`
	// Secure, if not "", is a separate address for clients that use TLS.
	Secure string `yaml:"secure,omitempty"`
	// ClientAuth says whether TLS clients must present a certificate from a trusted authority:
	// "need" (the default), "want" or "none".
	ClientAuth string `yaml:"clientAuth,omitempty"`
}

// commandPortSettings lists the keys of the section ZooKeeper that also apply to a client port that speaks HTTP.
var commandPortSettings = []string{"tls", "clientAuth", "unified", "connections"}

// validateCommandPort returns a Problem for the first setting that a client port that speaks HTTP would ignore.
func (c *Config) validateCommandPort() error {
	if IsZooKeeper(c.Protocol) {
		return nil
	}
	if c.ZooKeeper.Connections < 0 {
		return c.ErrorAt("$.zookeeper.connections", "remove it for the default", "connections is %d, and must be positive", c.ZooKeeper.Connections)
	}
	section := reflect.ValueOf(c.ZooKeeper)
	for i, key := range yamlKeys(section.Type()) {
		if !section.Field(i).IsZero() && !slices.Contains(commandPortSettings, key) {
			return c.ErrorAt("$.zookeeper."+key, "remove it; other protocols take only "+strings.Join(commandPortSettings, ", "),
				"zookeeper.%s needs the protocol zookeeper", key)
		}
	}
	return nil
}

// AuthSchemes are the schemes by which a client can be authenticated.
var AuthSchemes = []string{"digest", "sasl", "x509", "ip"}

// Servers returns the list of servers for the znode /zookeeper/config. Each entry is
// server.N=host:port:0, perhaps followed by ;host:port for clients, and entries are separated by
// commas. It returns "" for a standalone server.
func (c *Config) Servers() string {
	if len(c.Peers) == 0 && len(c.servers) == 0 {
		return ""
	}
	var all []string
	for _, id := range c.Nodes() {
		value := c.servers[id]
		if value == "" {
			addresses := tcp.SplitAddresses(cmp.Or(c.Peers[id], c.Listen.Peers))
			for i, address := range addresses {
				host, port, _ := net.SplitHostPort(address)
				addresses[i] = net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port) + ":0" // This server has no separate election port.
			}
			value = strings.Join(addresses, "|")
			if len(c.ZooKeeper.Clients) == len(c.Peers) {
				host, port, _ := net.SplitHostPort(cmp.Or(c.ZooKeeper.Clients[id], c.Listen.Clients))
				value += ";" + net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port)
			}
		}
		all = append(all, fmt.Sprintf("server.%d=%s", zookeeper.ServerNumber(id), value))
	}
	return strings.Join(all, ",")
}

// IsZooKeeper reports whether the named protocol serves ZooKeeper's clients, on top of any
// replication protocol.
func IsZooKeeper(protocol string) bool {
	return protocol == "zookeeper" || strings.HasPrefix(protocol, "zookeeper-")
}
