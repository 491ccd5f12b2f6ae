package nodeconfig

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"quorumlab/protocols"
)

// ZooKeeper configures the port of protocol zookeeper. Omitted settings have ZooKeeper's
// defaults.
type ZooKeeper struct {
	// Words are the four-letter words that are answered, "*" stands for all.
	Words []string `yaml:"words,omitempty,flow"`
	// SuperDigest is the user who may do everything, as user:digest.
	SuperDigest string `yaml:"superDigest,omitempty"`
	// RequireAuth lists the schemes of AuthSchemes, with one of which a client must log in before
	// any other request. If it is empty, clients need no login.
	RequireAuth []string `yaml:"requireAuth,omitempty,flow"`
	// Packet is the maximum request size in bytes. Connections is how many there may be,
	// PerAddress how many from one address (-1: any number), Requests how many may be in
	// progress before heavy users have to wait.
	Packet      int `yaml:"packet,omitempty"`
	Connections int `yaml:"connections,omitempty"`
	PerAddress  int `yaml:"perAddress,omitempty"`
	Requests    int `yaml:"requests,omitempty"`
	// Clients holds the other nodes' client addresses: clients are told them if all are known.
	Clients map[protocols.NodeID]string `yaml:"clients,omitempty"`
	// Audit is the file that logs who changes what; "": none.
	Audit string `yaml:"audit,omitempty"`
	// TLS makes clients use TLS. They must do so at the client address, unless that is
	// Unified and accepts both kinds, or Secure is a second address for TLS clients.
	TLS     *TLS   `yaml:"tls,omitempty"`
	Unified bool   `yaml:"unified,omitempty"`
	Secure  string `yaml:"secure,omitempty"`
	// ClientAuth says whether clients present a certificate from the authority: need (the
	// default), want or none.
	ClientAuth string `yaml:"clientAuth,omitempty"`
}

// AuthSchemes are the schemes by which a client can be authenticated.
var AuthSchemes = []string{"digest", "x509", "ip"}

// Servers returns all nodes' addresses as ZooKeeper clients are given them: server.N=host:port:0 and
// perhaps ;host:port for clients, with commas between the nodes. It is "" if there is only one node.
func (c *Config) Servers() string {
	if len(c.Peers) == 0 {
		return ""
	}
	var all []string
	for _, id := range c.Nodes() {
		value := c.servers[id]
		if value == "" {
			host, port, _ := net.SplitHostPort(cmp.Or(c.Peers[id], c.Listen.Peers))
			value = net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port) + ":0" // it has no port for elections
			if len(c.ZooKeeper.Clients) == len(c.Peers) {
				host, port, _ = net.SplitHostPort(cmp.Or(c.ZooKeeper.Clients[id], c.Listen.Clients))
				value += ";" + net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port)
			}
		}
		all = append(all, fmt.Sprintf("server.%d=%s", id, value))
	}
	return strings.Join(all, ",")
}

// Znodes reports whether a protocol is the coordination service, whose clients are ZooKeeper's, on
// whichever protocol it replicates.
func Znodes(protocol string) bool {
	return protocol == "zookeeper" || strings.HasPrefix(protocol, "zookeeper-")
}
