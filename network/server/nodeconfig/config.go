package nodeconfig

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"quorumlab/network/keystore"
	"quorumlab/network/privatefile"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
)

// Config is the configuration of one node.
type Config struct {
	// ID is the node's number, from 1.
	ID protocols.NodeID `yaml:"id"`
	// Cluster is the name of the cluster, which must be the same at all of its nodes.
	Cluster string `yaml:"cluster"`
	// Protocol is the name of the protocol, such as zookeeper or raft.
	Protocol string `yaml:"protocol"`
	// Parameters holds the protocol's parameters that differ from their defaults.
	Parameters map[string]string `yaml:"parameters,omitempty"`
	// Tick is the unit of time in which the protocol's timeouts are given.
	Tick time.Duration `yaml:"tick"`
	// Data is the folder in which the node keeps its log, metadata and snapshots.
	Data string `yaml:"data"`
	// DataLog is the folder of the node's log, if that is not Data.
	DataLog string `yaml:"dataLog,omitempty"`
	// AwaitRestore makes a node that starts without data reject clients until a backup has been
	// restored into its cluster.
	AwaitRestore bool `yaml:"awaitRestore,omitempty"`
	// Autopurge says how many old snapshots and logs a server for ZooKeeper's clients keeps.
	Autopurge Autopurge `yaml:"autopurge,omitempty"`
	// Peers holds, for every other node, the address (host:port) at which this node connects to it.
	// A node may have several, separated by "|", which are tried in turn.
	Peers map[protocols.NodeID]string `yaml:"peers,omitempty"`
	// Members holds the nodes that vote when the cluster is new. If it is empty, all nodes do.
	Members []protocols.NodeID `yaml:"members,omitempty,flow"`
	// Listen holds the addresses at which the node listens.
	Listen Listen `yaml:"listen"`
	// TLS, if not nil, turns on mutual TLS between the nodes.
	TLS *TLS `yaml:"tls,omitempty"`
	// PeerTLS holds the options of TLS between the nodes.
	PeerTLS PeerTLS `yaml:"peerTLS,omitempty"`
	// Admin configures TLS at the admin address.
	Admin Admin `yaml:"admin,omitempty"`
	// Metrics configures TLS at Listen.Metrics.
	Metrics Metrics `yaml:"metrics,omitempty"`
	// HTTP controls access to the node's HTTP listeners.
	HTTP HTTP `yaml:"http,omitempty"`
	// Log controls the node's log output.
	Log Log `yaml:"log,omitempty"`
	// Limits bounds the memory that peers and clients can make the node use.
	Limits Limits `yaml:"limits,omitempty"`
	// ZooKeeper configures the port for ZooKeeper's clients. It applies if the protocol is named
	// "zookeeper" or begins with "zookeeper-". The client port of other protocols takes commandPortSettings from it.
	ZooKeeper ZooKeeper `yaml:"zookeeper,omitempty"`
	// ZooCfg holds further details of a configuration that was read from a zoo.cfg, ZooKeeper's
	// configuration file. It is nil for a YAML configuration.
	ZooCfg *ZooCfg `yaml:"-"`
	// servers holds the value of each server.N line of a zoo.cfg.
	servers map[protocols.NodeID]string

	// name is the name of the configuration file, and source is its content.
	name   string
	source []byte
	// file is the syntax tree of a YAML configuration, in which errors are located.
	file *ast.File
}

// Autopurge holds ZooKeeper's settings of that name.
type Autopurge struct {
	// SnapRetainCount is the number of snapshots that a purge leaves, with their logs. As in ZooKeeper, it is at least 3.
	SnapRetainCount int `yaml:"snapRetainCount,omitempty"`
	// PurgeInterval is the time between two purges, in hours. If it is 0, there is none. If it is nil, old files are
	// purged at once. The newest 256 MiB stay in any case.
	PurgeInterval *float64 `yaml:"purgeInterval,omitempty"`
	// SnapCount is the number of writes for which each of those snapshots stands, as a zoo.cfg gives it, or 0.
	SnapCount int `yaml:"-"`
}

// Listen holds the addresses at which a node listens, as host:port.
type Listen struct {
	// Peers is the address for the other nodes, or several that are separated by "|". A node without
	// peers needs none.
	Peers string `yaml:"peers"`
	// PeersAttempts is how often the node tries to listen at Peers, once a second, before it gives up.
	// 0 stands for one attempt, and a negative number for no limit.
	PeersAttempts int `yaml:"peersAttempts,omitempty"`
	// Clients is the address for clients.
	Clients string `yaml:"clients"`
	// Admin is the address for operators. If it is "", the node has no admin API.
	Admin string `yaml:"admin,omitempty"`
	// Metrics, if not "", is a further address that serves only /metrics.
	Metrics string `yaml:"metrics,omitempty"`
}

// TLS names the files that a node needs for TLS: its certificate, its key and the trusted
// certificate authorities. They are in PEM, PKCS12 or JKS.
type TLS = keystore.Files

// HTTP controls access to a node's HTTP APIs. One is for operators, at the admin address. The other
// is for clients, unless they use ZooKeeper's protocol.
type HTTP struct {
	// Login, if not "", is the NAME:PASSWORD that requests must carry.
	Login string `yaml:"login,omitempty"`
	// RootACL also accepts logins from the ZooKeeper users (of the authentication scheme "digest")
	// to whom the ACL of the root znode grants all permissions.
	RootACL bool `yaml:"rootACL,omitempty"`
	// Hosts lists the host names, besides localhost and IP addresses, that requests without a login
	// may use in their Host header. Other names are refused to prevent DNS rebinding.
	Hosts []string `yaml:"hosts,omitempty,flow"`
	// DisableMembers makes the node's admin API refuse to change the cluster's membership.
	DisableMembers bool `yaml:"disableMembers,omitempty"`
	// DisableBackup makes the admin address refuse to write backups.
	DisableBackup bool `yaml:"disableBackup,omitempty"`
	// DisableRestore makes the admin address refuse to restore backups.
	DisableRestore bool `yaml:"disableRestore,omitempty"`
}

// Log controls what a node logs, and in which format.
type Log struct {
	// Level is debug, info, warn or error.
	Level string `yaml:"level,omitempty"`
	// Format is text or json.
	Format string `yaml:"format,omitempty"`
	// FsyncWarning is how long an fsync may take before it is logged; 0 stands for one second.
	FsyncWarning time.Duration `yaml:"fsyncWarning,omitempty"`
}

// The default and the bounds of Config.Tick.
const (
	DefaultTick = 100 * time.Millisecond
	MinTick     = time.Millisecond
	MaxTick     = time.Minute
)

// helpHint is the advice that is shown with a configuration error if there is nothing more
// specific.
const helpHint = "`quorumlab serve --help` shows a configuration"

// A Problem is an error in a node's configuration, with the file and line where it occurs.
type Problem = hint.Problem

// Read reads, parses and validates the named configuration file. An invalid configuration is
// reported as one or more *Problem errors.
func Read(name string) (*Config, error) {
	source, err := privatefile.ReadConfig(name)
	if err != nil {
		return nil, err
	}
	return Parse(name, source)
}

// Parse parses and validates a configuration in YAML or in the format of zoo.cfg, which it
// recognizes by the content. For a zoo.cfg it also reads the -D flags in the environment, and files
// such as myid. The error is a *Problem, or joins several.
func Parse(name string, source []byte) (*Config, error) {
	if zooCfgLine().Match(source) && !yamlLine().Match(source) {
		return parseZooCfg(name, source)
	}
	// The library takes a byte order mark for a part of a key, and counts a comment that ends in CRLF as two lines.
	source = bytes.TrimPrefix(source, []byte("\ufeff"))
	source = []byte(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(source)))
	c := &Config{name: name, source: source}
	if err := c.decode(); err != nil {
		return nil, err
	}
	c.Tick = cmp.Or(c.Tick, DefaultTick)
	return c, c.validate()
}

// ErrorAt returns a configuration error (*Problem) with hint and a formatted message. The error
// points to the setting at yamlPath, such as $.listen.peers, or to the corresponding line of a
// zoo.cfg. If the file lacks the setting, the error concerns the whole file.
func (c *Config) ErrorAt(yamlPath, hint, format string, args ...any) error {
	p := &Problem{File: c.name, Message: fmt.Sprintf(format, args...), Hint: hint}
	if origin, ok := c.ZooCfg.origin(yamlPath); ok {
		return origin.problem(hint, "%s: %s", origin.name, p.Message)
	}
	if where, err := yaml.PathString(yamlPath); err == nil && c.file != nil {
		if node, err := where.FilterFile(c.file); err == nil && node != nil {
			position := node.GetToken().Position
			p.Line, p.Column = position.Line, position.Column
			p.Excerpt = c.excerpt(p.Line, p.Column)
		}
	}
	return p
}

// SettingSyntax returns the configuration line that sets yamlPath, such as http.login, to value.
// The line is in YAML or in the syntax of a zoo.cfg, whichever this configuration's file uses.
// Hints in error messages quote it.
func (c *Config) SettingSyntax(yamlPath, value string) string {
	if c.ZooCfg != nil {
		return zooCfgKey(yamlPath) + "=" + value
	}
	switch {
	case yamlPath == "http.hosts":
		value = "[" + value + "]"
	case yamlPath == "listen.admin": // The value is a port, as in a zoo.cfg.
		value = strconv.Quote(":" + value)
	case strings.Contains(value, ":"):
		value = strconv.Quote(value)
	}
	if section, name, nested := strings.Cut(yamlPath, "."); nested {
		return fmt.Sprintf("%s: {%s: %s}", section, name, value)
	}
	return yamlPath + ": " + value
}

// secretValue matches a YAML key whose value must not get into a log, with that value.
var secretValue = lazyregexp.New(`(?i)(login|superDigest|password)\w*"?: +("[^"]*"|'[^']*'|[^,}]*)`)

// excerpt returns the given line of the configuration file, for an error message. It hides any
// secrets, and adds a caret below the given column.
func (c *Config) excerpt(line, column int) string {
	lines := strings.Split(string(c.source), "\n")
	if line < 1 || line > len(lines) {
		return ""
	}
	text := secretValue().ReplaceAllStringFunc(strings.ReplaceAll(lines[line-1], "\t", " "), func(match string) string {
		key, value, _ := strings.Cut(match, ": ")
		return key + ": " + strings.Repeat("*", utf8.RuneCountInString(value)) // The columns stay where they are.
	})
	return fmt.Sprintf("  %s\n  %s^", text, strings.Repeat(" ", max(0, column-1)))
}

// clusterName matches a valid name of a cluster, which is a DNS label because it appears in
// certificates.
var clusterName = lazyregexp.New(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// validate returns a Problem for the first invalid setting of the configuration, or nil.
func (c *Config) validate() error {
	switch {
	case c.ID == 0:
		return c.ErrorAt("$.id", "id: 1", "the node needs an id, a number from 1")
	case !clusterName().MatchString(c.Cluster):
		return c.ErrorAt("$.cluster", c.SettingSyntax("cluster", "my-cluster"), "cluster is %q: use lower-case letters, digits and hyphens, as in a host's name", c.Cluster)
	case c.Protocol == "":
		return c.ErrorAt("$.protocol", "protocol: zab", "the node needs a protocol")
	case slices.ContainsFunc(c.Members, func(id protocols.NodeID) bool { return id != c.ID && c.Peers[id] == "" }):
		return c.ErrorAt("$.members", "members: [1, 2, 3]", "members names a node that is neither this one nor a peer")
	case c.Tick < MinTick || c.Tick > MaxTick:
		return c.ErrorAt("$.tick", "tick: 100ms", "tick is %v: use 1ms to 1m", c.Tick)
	case c.Data == "":
		return c.ErrorAt("$.data", "data: /var/lib/quorumlab", "the node needs a folder for its data")
	}
	addresses := map[string]string{"$.listen.admin": c.Listen.Admin, "$.listen.metrics": c.Listen.Metrics, "$.zookeeper.secure": c.ZooKeeper.Secure}
	maps.DeleteFunc(addresses, func(_, address string) bool { return address == "" }) // These addresses are optional.
	if addresses["$.listen.clients"] = c.Listen.Clients; len(c.Peers) > 0 || c.Listen.Peers != "" {
		addresses["$.listen.peers"] = c.Listen.Peers
	}
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		path := fmt.Sprintf("$.peers.%d", id)
		if addresses[path] = c.Peers[id]; id == 0 || id == c.ID {
			return c.ErrorAt(path, "name the others only", "node %d is no peer of node %d", id, c.ID)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.ZooKeeper.Clients)) {
		path := fmt.Sprintf("$.zookeeper.clients.%d", id)
		if addresses[path] = c.ZooKeeper.Clients[id]; c.Peers[id] == "" {
			return c.ErrorAt(path, "name the peers only", "node %d is no peer of node %d", id, c.ID)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(addresses)) {
		all, isDialed := []string{addresses[path]}, strings.HasPrefix(path, "$.peers")
		if isDialed || path == "$.listen.peers" {
			all = tcp.SplitAddresses(addresses[path])
		}
		if slices.ContainsFunc(all, func(address string) bool { return !isAddress(address, isDialed) }) {
			example := path[strings.LastIndex(path, ".")+1:] + ": 127.0.0.1:4100"
			if c.ZooCfg != nil {
				example = "server.1=host:2888:3888;2181"
			}
			return c.ErrorAt(path, "for example "+example, "%q is no address: use host:port", addresses[path])
		}
	}
	return c.validateOptional()
}

// isAddress reports whether a text is host:port. The port of an address that is dialed cannot be 0.
func isAddress(text string, isDialed bool) bool {
	_, port, err := net.SplitHostPort(text)
	number, portErr := strconv.ParseUint(port, 10, 16)
	return err == nil && portErr == nil && (number != 0 || !isDialed)
}

// validateOptional returns a Problem for the first invalid setting among those for TLS,
// authentication, logging and limits, or nil.
func (c *Config) validateOptional() error {
	levels, formats := []string{"debug", "info", "warn", "error"}, []string{"text", "json"}
	z, clientAuths := &c.ZooKeeper, []string{"need", "want", "none"}
	switch {
	case z.TLS == nil && (z.Unified || z.Secure != "" || z.ClientAuth != ""):
		return c.ErrorAt("$.zookeeper", "tls: {certificate: node.pem, key: node.key, authority: ca.pem}", "unified, secure and clientAuth need tls")
	case z.ClientAuth != "" && !slices.Contains(clientAuths, z.ClientAuth):
		return c.ErrorAt("$.zookeeper.clientAuth", hint.For(z.ClientAuth, clientAuths), "clientAuth cannot be %q", z.ClientAuth)
	case slices.ContainsFunc(z.RequireAuth, func(scheme string) bool { return !slices.Contains(AuthSchemes, scheme) }):
		return c.ErrorAt("$.zookeeper.requireAuth", "the schemes are "+strings.Join(AuthSchemes, ", "), "requireAuth cannot be %v", z.RequireAuth)
	case !IsZooKeeper(c.Protocol) && (c.AwaitRestore || c.HTTP.RootACL || len(z.RequireAuth) > 0 || z.Audit != "" || z.SuperDigest != "" || z.SuperSubject != ""):
		return c.ErrorAt("$.protocol", "remove these settings; http.login protects the clients' address of other protocols",
			"awaitRestore, http.rootACL, and zookeeper's requireAuth, audit, superDigest and superSubject need the protocol zookeeper")
	case !IsZooKeeper(c.Protocol) && (c.Autopurge.SnapRetainCount != 0 || c.Autopurge.PurgeInterval != nil || z.Sessions != 0):
		return c.ErrorAt("$.protocol", "remove these settings", "autopurge and zookeeper.sessions need the protocol zookeeper")
	case c.Autopurge.SnapRetainCount < 0 || c.Autopurge.PurgeInterval != nil && !(*c.Autopurge.PurgeInterval >= 0):
		return c.ErrorAt("$.autopurge", "autopurge: {snapRetainCount: 3, purgeInterval: 1}", "the numbers of autopurge cannot be negative")
	case z.Sessions < 0:
		return c.ErrorAt("$.zookeeper.sessions", "the default is 100000", "sessions is %d, and must be positive", z.Sessions)
	case z.AuditFiles < 0 || z.AuditFiles > 1000:
		return c.ErrorAt("$.zookeeper.auditFiles", "the default is 10", "auditFiles is %d, and must be from 1 to 1000", z.AuditFiles)
	case z.AuditFileBytes < 0:
		return c.ErrorAt("$.zookeeper.auditFileBytes", "the default is 10485760", "auditFileBytes is %d, and must be positive", z.AuditFileBytes)
	case c.Log.Level != "" && !slices.Contains(levels, c.Log.Level):
		return c.ErrorAt("$.log.level", hint.For(c.Log.Level, levels), "no log level %q", c.Log.Level)
	case c.Log.Format != "" && !slices.Contains(formats, c.Log.Format):
		return c.ErrorAt("$.log.format", hint.For(c.Log.Format, formats), "no log format %q", c.Log.Format)
	case c.Log.FsyncWarning < 0:
		return c.ErrorAt("$.log.fsyncWarning", "fsyncWarning: 1s", "fsyncWarning is %v, and must be positive", c.Log.FsyncWarning)
	case c.HTTP.Login != "" && !strings.Contains(c.HTTP.Login, ":"):
		return c.ErrorAt("$.http.login", c.SettingSyntax("http.login", "NAME:PASSWORD"), "the login has no colon")
	}
	_, err := c.parseLimits()
	return cmp.Or(c.validateTLS(), err, c.validateSkipACL(), c.loadSASLUsers(), c.validateCommandPort())
}

// Reread reads the configuration file of c again, and returns the configuration that the file holds
// now.
func (c *Config) Reread() (*Config, error) { return Read(c.name) }

// EqualExceptPeers reports whether two configurations are equal in everything but the list of
// peers.
func (c *Config) EqualExceptPeers(other *Config) bool {
	a, b := *c, *other
	a.ZooKeeper.Clients = b.ZooKeeper.Clients
	a.Peers, a.servers, a.source, a.file = b.Peers, b.servers, b.source, b.file
	if a.ZooCfg != nil && b.ZooCfg != nil {
		// The line of a server also says whether it votes, which counts only when the cluster is new.
		a.ZooCfg, a.Members = b.ZooCfg, b.Members
	}
	return reflect.DeepEqual(a, b)
}

// Nodes returns the ids of all nodes, in increasing order.
func (c *Config) Nodes() []protocols.NodeID {
	nodes := append(slices.Collect(maps.Keys(c.Peers)), c.ID)
	slices.Sort(nodes)
	return nodes
}

// Write writes the configuration to the named file as YAML, with a comment that marks the file as
// generated.
func (c *Config) Write(name string) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	again := &Config{name: name, source: text}
	if err := again.decode(); err != nil {
		return err
	}
	if second, err := yaml.Marshal(again); err != nil || !bytes.Equal(second, text) { // The library misquotes some control characters.
		return &Problem{File: name, Message: "a text of the configuration cannot be written in YAML", Hint: "use names without control characters"}
	}
	return privatefile.WriteFile(name, append([]byte("# `quorumlab cluster up` and `cluster add` rewrite this file: changes made here are lost.\n"), text...))
}
