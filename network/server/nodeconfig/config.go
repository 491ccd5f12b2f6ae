package nodeconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/hint"
)

// Config is the configuration of one node, as its file has it.
type Config struct {
	// ID is the node's number, Cluster the name of its cluster.
	ID      protocols.NodeID `yaml:"id"`
	Cluster string           `yaml:"cluster"`
	// Protocol is zookeeper, zab or paxos, Parameters are its own; Tick is the unit of its
	// timeouts.
	Protocol   string            `yaml:"protocol"`
	Parameters map[string]string `yaml:"parameters,omitempty"`
	Tick       time.Duration     `yaml:"tick"`
	// Data is the folder of the node's disk.
	Data string `yaml:"data"`
	// DataLog is the folder of the node's log, if that is not Data.
	DataLog string `yaml:"dataLog,omitempty"`
	// AwaitRestore keeps clients away from a node that starts without data, until a backup has been
	// restored into its cluster.
	AwaitRestore bool `yaml:"awaitRestore,omitempty"`
	// Peers holds where all other nodes can be reached.
	Peers map[protocols.NodeID]string `yaml:"peers,omitempty"`
	// Members are the nodes that vote when the cluster is new; none: all.
	Members []protocols.NodeID `yaml:"members,omitempty,flow"`
	// Listen says where this node can be reached: by peers, clients, operators.
	Listen Listen `yaml:"listen"`
	TLS    *TLS   `yaml:"tls,omitempty"`
	HTTP   HTTP   `yaml:"http,omitempty"`
	Log    Log    `yaml:"log,omitempty"`
	Limits Limits `yaml:"limits,omitempty"`
	// ZooKeeper is for the protocol of that name.
	ZooKeeper ZooKeeper `yaml:"zookeeper,omitempty"`
	// ZooCfg is nil unless the configuration was read from a zoo.cfg.
	ZooCfg *ZooCfg `yaml:"-"`
	// servers are the nodes as a zoo.cfg has them.
	servers map[protocols.NodeID]string

	name   string
	source []byte
	file   *ast.File
}

// Listen holds addresses, as host:port. Without Admin there is no operator address.
type Listen struct {
	Peers   string `yaml:"peers"`
	Clients string `yaml:"clients"`
	Admin   string `yaml:"admin,omitempty"`
}

// TLS are files in PEM.
type TLS struct {
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key"`
	Authority   string `yaml:"authority"`
}

// HTTP says who may use the admin address, and the client address if clients speak HTTP.
type HTTP struct {
	// Login is needed if it is not "": NAME:PASSWORD.
	Login string `yaml:"login,omitempty"`
	// RootACL lets the digest users who have all permissions on the root znode log in.
	RootACL bool `yaml:"rootACL,omitempty"`
	// Hosts are names by which the node may be called without a login, beside its addresses and localhost.
	Hosts []string `yaml:"hosts,omitempty,flow"`
	// DisableMembers makes the admin address refuse changes of the members.
	DisableMembers bool `yaml:"disableMembers,omitempty"`
	// DisableBackup makes the admin address refuse to write backups.
	DisableBackup bool `yaml:"disableBackup,omitempty"`
	// DisableRestore makes the admin address refuse to restore backups.
	DisableRestore bool `yaml:"disableRestore,omitempty"`
}

// Log says what is logged, and how.
type Log struct {
	// Level is debug, info, warn or error.
	Level string `yaml:"level,omitempty"`
	// Format is text or json.
	Format string `yaml:"format,omitempty"`
	// FsyncWarning is how long an fsync may take before it is logged; 0 stands for one second.
	FsyncWarning time.Duration `yaml:"fsyncWarning,omitempty"`
}

// DefaultTick is the tick if none is configured; a configured one is from TickLeast to
// TickMost.
const (
	DefaultTick = 100 * time.Millisecond
	TickLeast   = time.Millisecond
	TickMost    = time.Minute
)

// seeHelp is the hint where there is no better one.
const seeHelp = "`quorumlab serve --help` shows a configuration"

// Problem is one thing that is wrong with a configuration file.
type Problem struct {
	File         string
	Line, Column int // from 1; 0 if it is about the whole file
	Message      string
	Hint         string // "" if there is none
	Excerpt      string
}

// Error describes the problem in a few lines at most.
func (p *Problem) Error() string {
	text := p.File
	if p.Line > 0 {
		text += fmt.Sprintf(":%d:%d", p.Line, p.Column)
	}
	text += ": " + p.Message
	if p.Excerpt != "" {
		text += "\n" + p.Excerpt
	}
	if p.Hint != "" {
		text += "\n  hint: " + p.Hint
	}
	return text
}

// Read reads the configuration file of a node.
func Read(name string) (*Config, error) {
	source, err := tcp.ReadConfigFile(name)
	if err != nil {
		return nil, err
	}
	return Parse(name, source)
}

// Parse reads a configuration, ours or ZooKeeper's. An error is a Problem, with its position,
// or joins several. ZooKeeper's configuration includes the -D flags in the environment.
func Parse(name string, source []byte) (*Config, error) {
	c := &Config{name: name, source: source}
	if zooCfgLine.Match(source) {
		return parseZooCfg(name, source)
	}
	if err := c.checkSize(); err != nil {
		return nil, err
	}
	file, err := parser.ParseBytes(source, 0)
	if err != nil {
		return nil, c.syntax(err)
	}
	c.file = file
	decoder := yaml.NewDecoder(bytes.NewReader(source), yaml.DisallowUnknownField())
	if err := decoder.Decode(c); errors.Is(err, io.EOF) {
		return nil, &Problem{File: name, Message: "it says nothing", Hint: seeHelp}
	} else if err != nil {
		return nil, c.syntax(err)
	}
	c.Tick = cmp.Or(c.Tick, DefaultTick)
	return c, c.check()
}

// Limits on a configuration's size in bytes, its nesting depth, and its consecutive empty
// lines; one for a hundred nodes has a fifth of that size, and needs three levels.
const (
	sizeMost  = 32 << 10
	depthMost = 16
	emptyMost = 1000
)

// manyEmpty matches too many empty lines in a row.
var manyEmpty = regexp.MustCompile(fmt.Sprintf(`(\n[ \t\r]*){%d}`, emptyMost))

// checkSize rejects input that would cost the YAML library much memory or time.
func (c *Config) checkSize() error {
	if len(c.source) > sizeMost {
		return &Problem{File: c.name, Message: fmt.Sprintf("a configuration has at most %d bytes, this has more", sizeMost)}
	}
	if at := manyEmpty.FindIndex(c.source); at != nil {
		return &Problem{
			File: c.name, Message: fmt.Sprintf("more than %d empty lines in a row", emptyMost), Line: 1 + bytes.Count(c.source[:at[1]], []byte("\n")), Column: 1,
			Hint: seeHelp,
		}
	}
	depth, dashes := 0, 0
	for _, t := range lexer.Tokenize(string(c.source)) {
		message := ""
		if dashes++; t.Type != token.SequenceEntryType && t.Type != token.MappingKeyType {
			dashes = 0 // "- - -" and "? ? ?" nest without brackets
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			depth++
		case token.SequenceEndType, token.MappingEndType:
			depth--
		case token.AnchorType, token.AliasType, token.MergeKeyType:
			message = "a configuration has no anchors and aliases"
		}
		if depth+dashes > depthMost {
			message = fmt.Sprintf("more than %d levels of nesting", depthMost)
		}
		if message != "" {
			p := t.Position
			return &Problem{File: c.name, Message: message, Line: p.Line, Column: p.Column, Hint: seeHelp}
		}
	}
	return nil
}

// syntax turns an error from the YAML library into a Problem.
func (c *Config) syntax(err error) error {
	p := &Problem{File: c.name, Message: err.Error()}
	if told, ok := errors.AsType[yaml.Error](err); ok {
		p.Message = told.GetMessage()
		if token := told.GetToken(); token != nil {
			p.Line, p.Column = token.Position.Line, token.Position.Column
			p.Excerpt = c.excerpt(p.Line, p.Column)
		}
	}
	if field, ok := strings.CutPrefix(p.Message, "unknown field "); ok {
		p.Hint = hint.For(strings.Trim(field, `"`), keys(reflect.TypeFor[Config]()))
	} else if strings.HasPrefix(p.Message, "cannot unmarshal ") {
		p.Message, p.Hint = wrongType(p.Message)
	}
	return p
}

// wrongType says, without Go jargon, that a value has the wrong type.
func wrongType(message string) (better, hint string) {
	for _, kind := range []struct{ of, want, hint string }{
		{"NodeID", "the number of a node, from 1 to 65535", "id: 1"},
		{"time.Duration", "a time with its unit", "tick: 100ms"},
		{"type string", "a text", ""},
	} {
		if strings.Contains(message, kind.of) {
			return "this is to be " + kind.want, kind.hint
		}
	}
	return "this is not what is to stand here", seeHelp
}

// keys returns the names that a configuration may hold, at any level.
func keys(t reflect.Type) []string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	var names []string
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("yaml"), ","); name != "" {
			names = append(append(names, name), keys(field.Type)...)
		}
	}
	return names
}

// Wrong returns a Problem with the value at a path, such as $.listen.peers, or with the
// file if there is none.
func (c *Config) Wrong(path, hint, format string, args ...any) error {
	p := &Problem{File: c.name, Message: fmt.Sprintf(format, args...), Hint: hint}
	if origin, ok := c.ZooCfg.origin(path); ok {
		return origin.problem(hint, "%s: %s", origin.name, p.Message)
	}
	if where, err := yaml.PathString(path); err == nil && c.file != nil {
		if node, err := where.FilterFile(c.file); err == nil && node != nil {
			position := node.GetToken().Position
			p.Line, p.Column = position.Line, position.Column
			p.Excerpt = c.excerpt(p.Line, p.Column)
		}
	}
	return p
}

// Example returns how to give a value to the setting at a path, such as http.login, in the syntax of
// this configuration's file. Hints use it, so that they can be followed in a zoo.cfg, too.
func (c *Config) Example(path, value string) string {
	if c.ZooCfg != nil {
		return zooKey(path) + "=" + value
	}
	switch {
	case path == "http.hosts":
		value = "[" + value + "]"
	case path == "listen.admin": // The value is a port, as in a zoo.cfg.
		value = strconv.Quote(":" + value)
	case strings.Contains(value, ":"):
		value = strconv.Quote(value)
	}
	if section, name, nested := strings.Cut(path, "."); nested {
		return fmt.Sprintf("%s: {%s: %s}", section, name, value)
	}
	return path + ": " + value
}

// secretValue matches a YAML key whose value must not get into a log, with that value.
var secretValue = regexp.MustCompile(`(?i)(login|superDigest)\w*"?: +("[^"]*"|'[^']*'|[^,}]*)`)

// excerpt returns a line of the file, without secrets, and a caret below a column.
func (c *Config) excerpt(line, column int) string {
	lines := strings.Split(string(c.source), "\n")
	if line < 1 || line > len(lines) {
		return ""
	}
	text := secretValue.ReplaceAllStringFunc(strings.ReplaceAll(lines[line-1], "\t", " "), func(match string) string {
		key, value, _ := strings.Cut(match, ": ")
		return key + ": " + strings.Repeat("*", utf8.RuneCountInString(value)) // The columns stay where they are.
	})
	return fmt.Sprintf("  %s\n  %s^", text, strings.Repeat(" ", max(0, column-1)))
}

var clusterName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

func (c *Config) check() error {
	switch {
	case c.ID == 0:
		return c.Wrong("$.id", "id: 1", "the node needs an id, a number from 1")
	case !clusterName.MatchString(c.Cluster):
		return c.Wrong("$.cluster", c.Example("cluster", "my-cluster"), "cluster is %q: use lower-case letters, digits and hyphens, as in a host's name", c.Cluster)
	case c.Protocol == "":
		return c.Wrong("$.protocol", "protocol: zab", "the node needs a protocol")
	case slices.ContainsFunc(c.Members, func(id protocols.NodeID) bool { return id != c.ID && c.Peers[id] == "" }):
		return c.Wrong("$.members", "members: [1, 2, 3]", "members names a node that is neither this one nor a peer")
	case c.Tick < TickLeast || c.Tick > TickMost:
		return c.Wrong("$.tick", "tick: 100ms", "tick is %v: use 1ms to 1m", c.Tick)
	case c.Data == "":
		return c.Wrong("$.data", "data: /var/lib/quorumlab", "the node needs a folder for its data")
	}
	addresses := map[string]string{"$.listen.admin": c.Listen.Admin, "$.zookeeper.secure": c.ZooKeeper.Secure}
	maps.DeleteFunc(addresses, func(_, address string) bool { return address == "" }) // these may be left out
	if addresses["$.listen.clients"] = c.Listen.Clients; len(c.Peers) > 0 || c.Listen.Peers != "" {
		addresses["$.listen.peers"] = c.Listen.Peers
	}
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		path := fmt.Sprintf("$.peers.%d", id)
		if addresses[path] = c.Peers[id]; id == 0 || id == c.ID {
			return c.Wrong(path, "name the others only", "node %d is no peer of node %d", id, c.ID)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.ZooKeeper.Clients)) {
		path := fmt.Sprintf("$.zookeeper.clients.%d", id)
		if addresses[path] = c.ZooKeeper.Clients[id]; c.Peers[id] == "" {
			return c.Wrong(path, "name the peers only", "node %d is no peer of node %d", id, c.ID)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(addresses)) {
		_, port, err := net.SplitHostPort(addresses[path])
		if number, wrong := strconv.ParseUint(port, 10, 16); err != nil || wrong != nil || number == 0 && strings.HasPrefix(path, "$.peers") {
			example := path[strings.LastIndex(path, ".")+1:] + ": 127.0.0.1:4100"
			if c.ZooCfg != nil {
				example = "server.1=host:2888:3888;2181"
			}
			return c.Wrong(path, "for example "+example, "%q is no address: use host:port", addresses[path])
		}
	}
	return c.checkRest()
}

func (c *Config) checkRest() error {
	levels, formats := []string{"debug", "info", "warn", "error"}, []string{"text", "json"}
	z, clientAuths := &c.ZooKeeper, []string{"need", "want", "none"}
	switch {
	case z.TLS == nil && (z.Unified || z.Secure != "" || z.ClientAuth != ""):
		return c.Wrong("$.zookeeper", "tls: {certificate: node.pem, key: node.key, authority: ca.pem}", "unified, secure and clientAuth need tls")
	case z.ClientAuth != "" && !slices.Contains(clientAuths, z.ClientAuth):
		return c.Wrong("$.zookeeper.clientAuth", hint.For(z.ClientAuth, clientAuths), "clientAuth cannot be %q", z.ClientAuth)
	case slices.ContainsFunc(z.RequireAuth, func(scheme string) bool { return !slices.Contains(AuthSchemes, scheme) }):
		return c.Wrong("$.zookeeper.requireAuth", "the schemes are "+strings.Join(AuthSchemes, ", "), "requireAuth cannot be %v", z.RequireAuth)
	case !Znodes(c.Protocol) && (c.AwaitRestore || c.HTTP.RootACL || len(z.RequireAuth) > 0 || z.TLS != nil || z.Audit != "" || z.SuperDigest != ""):
		return c.Wrong("$.protocol", "remove these settings; http.login protects the clients' address of other protocols",
			"awaitRestore, http.rootACL, and zookeeper's requireAuth, tls, audit and superDigest need the protocol zookeeper")
	case c.Log.Level != "" && !slices.Contains(levels, c.Log.Level):
		return c.Wrong("$.log.level", hint.For(c.Log.Level, levels), "no log level %q", c.Log.Level)
	case c.Log.Format != "" && !slices.Contains(formats, c.Log.Format):
		return c.Wrong("$.log.format", hint.For(c.Log.Format, formats), "no log format %q", c.Log.Format)
	case c.Log.FsyncWarning < 0:
		return c.Wrong("$.log.fsyncWarning", "fsyncWarning: 1s", "fsyncWarning is %v, and must be positive", c.Log.FsyncWarning)
	case c.HTTP.Login != "" && !strings.Contains(c.HTTP.Login, ":"):
		return c.Wrong("$.http.login", c.Example("http.login", "NAME:PASSWORD"), "the login has no colon")
	case c.TLS != nil && (c.TLS.Certificate == "" || c.TLS.Key == "" || c.TLS.Authority == ""):
		return c.Wrong("$.tls", "tls: {certificate: node.pem, key: node.key, authority: ca.pem}", "a certificate, its key and an authority are needed")
	}
	_, err := c.limits()
	return err
}

// Again reads the file of the configuration again.
func (c *Config) Again() (*Config, error) { return Read(c.name) }

// SameButPeers reports whether another configuration is the same, except perhaps for the peers.
func (c *Config) SameButPeers(other *Config) bool {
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

// Write writes a configuration file.
func (c *Config) Write(name string) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	return os.WriteFile(name, append([]byte("# `quorumlab cluster up` and `cluster add` rewrite this file: changes made here are lost.\n"), text...), 0o600)
}
