package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// ZooKeeper configures the port of protocol zookeeper. Omitted settings have ZooKeeper's
// defaults.
type ZooKeeper struct {
	// Words are the four-letter words that are answered, "*" stands for all.
	Words []string `yaml:"words,omitempty,flow"`
	// SuperDigest is the user who may do everything, as user:digest.
	SuperDigest string `yaml:"superDigest,omitempty"`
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

// isZooKeepers matches a ZooKeeper configuration: ours has no such line.
var isZooKeepers = regexp.MustCompile(`(?m)^[ \t]*dataDir[ \t=:]`)

// A ZooKeeper configuration is a Java properties file. A property is a key and a value, with =, :
// or blanks between them. Java writes a backslash before punctuation, as in host\:2888\:3888.
var (
	property = regexp.MustCompile(`^([^=:\s]*)\s*[=:]?\s*(.*)`)
	escaped  = regexp.MustCompile(`\\([[:punct:] ])`)
)

// zooFile is a ZooKeeper configuration that is being read.
type zooFile struct {
	config *Config
	values map[string]string
	lines  map[string]int
	// used are the settings that were asked for.
	used map[string]bool
}

// parseZooKeeper reads a configuration of ZooKeeper, with the myid that belongs to it.
func parseZooKeeper(name string, source []byte) (*Config, error) {
	f := &zooFile{
		config: &Config{name: name, source: source, Cluster: "zookeeper", Protocol: "zookeeper", Tick: DefaultTick, Parameters: map[string]string{}},
		values: map[string]string{}, lines: map[string]int{}, used: map[string]bool{},
	}
	f.read(source, 0)
	if name := f.value("dynamicConfigFile"); name != "" { // it has the servers
		source, err := tcp.ReadSettings(name)
		if err != nil {
			return nil, f.wrong("dynamicConfigFile", "", "%v", err)
		}
		f.read(source, f.lines["dynamicConfigFile"])
		f.value("version")
	}
	for _, read := range []func() error{f.servers, f.addresses, f.times, f.port} {
		if err := read(); err != nil {
			return nil, err
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(f.values), func(a, b string) int { return cmp.Compare(f.lines[a], f.lines[b]) }) {
		if !f.used[key] && key != "" {
			f.config.Unheeded = append(f.config.Unheeded, key)
		}
	}
	return f.config, f.config.check()
}

// read loads the settings of a file; line is where another file names it, 0 if none does.
func (f *zooFile) read(source []byte, line int) {
	at := 0
	for text := range strings.Lines(string(source)) {
		at++
		if text = strings.TrimSpace(text); text == "" || text[0] == '#' || text[0] == '!' {
			continue
		}
		parts := property.FindStringSubmatch(text)
		key := strings.TrimPrefix(parts[1], "zookeeper.")
		f.values[key], f.lines[key] = escaped.ReplaceAllString(parts[2], "$1"), cmp.Or(line, at)
	}
}

// value returns a setting, "" if it is not set.
func (f *zooFile) value(key string) string {
	f.used[key] = true
	return f.values[key]
}

// wrong returns a Problem with a setting.
func (f *zooFile) wrong(key, hint, format string, args ...any) error {
	p := &Problem{File: f.config.name, Line: f.lines[key], Column: 1, Message: fmt.Sprintf(format, args...), Hint: hint}
	p.Excerpt = f.config.excerpt(p.Line, 1)
	return p
}

// number returns a setting that is a whole number.
func (f *zooFile) number(key string, usual, least int) (int, error) {
	text := f.value(key)
	if text == "" {
		return usual, nil
	}
	number, err := strconv.ParseInt(text, 0, 32)
	if err != nil || int(number) < least {
		return 0, f.wrong(key, fmt.Sprintf("%s=%d", key, usual), "%s is %q, and must be a whole number from %d", key, text, least)
	}
	return int(number), nil
}

// servers reads who belongs to the ensemble, and which of them this is.
func (f *zooFile) servers() error {
	c := f.config
	dir := f.value("dataDir")
	c.Data = filepath.Join(dir, "quorumlab") // beside what ZooKeeper has there
	if _, err := os.Stat(filepath.Join(dir, "version-2")); err == nil {
		c.Unheeded = append(c.Unheeded, "the data of ZooKeeper in "+filepath.Join(dir, "version-2"))
	}
	servers := map[protocols.NodeID]string{}
	for key, value := range f.values {
		text, ok := strings.CutPrefix(key, "server.")
		if !ok {
			continue
		}
		f.used[key] = true
		id, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return f.wrong(key, "server.1=host:2888:3888", "%q is no number of a server", text)
		}
		servers[protocols.NodeID(id)] = value
	}
	if len(servers) < 2 {
		c.ID = 1
		for id, value := range servers { // its line may have the client port, as in ZooKeeper's Docker image
			_, _, err := f.server(fmt.Sprintf("server.%d", id), value, true)
			return err
		}
		return nil
	}
	if _, zero := servers[0]; zero {
		return f.wrong("server.0", "give this server another number, here and in its myid", "servers are numbered from 1")
	}
	text, err := tcp.ReadSettings(filepath.Join(dir, "myid"))
	if err != nil {
		return f.wrong("dataDir", "echo 1 > "+filepath.Join(dir, "myid"), "the number of this server is missing: %v", err)
	}
	id, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 16)
	if c.ID = protocols.NodeID(id); err != nil || servers[c.ID] == "" {
		return f.wrong("dataDir", "the number of this server belongs there: N of its line server.N", "%s has %q, and there is no such server.N", filepath.Join(dir, "myid"), strings.TrimSpace(string(text)))
	}
	c.Peers, c.servers = map[protocols.NodeID]string{}, servers
	for id, value := range servers {
		key := fmt.Sprintf("server.%d", id)
		address, observer, err := f.server(key, value, id == c.ID)
		if err != nil {
			return err
		}
		if !observer {
			c.Members = append(c.Members, id)
		}
		if id == c.ID {
			c.Listen.Peers = address
		} else {
			c.Peers[id] = address
		}
	}
	slices.Sort(c.Members)
	return nil
}

// serverLine matches the host, the port and the role of a server.
var serverLine = regexp.MustCompile(`^(\[.+\]|[^:]+):([^:]*):[^:]*:?([^:]*)`)

// server reads host:port:electionPort[:role][;[host:]clientPort]. Nodes need one port between
// each other.
func (f *zooFile) server(key, value string, self bool) (address string, observer bool, err error) {
	value, client, hasClient := strings.Cut(value, ";")
	value, _, _ = strings.Cut(value, "|") // the first of several addresses
	parts := serverLine.FindStringSubmatch(value)
	if parts == nil {
		return "", false, f.wrong(key, key+"=host:2888:3888", "%q is no address of a server", value)
	}
	if self && hasClient {
		if !strings.Contains(client, ":") {
			client = ":" + client
		}
		f.config.Listen.Clients = client
	}
	return net.JoinHostPort(strings.Trim(parts[1], "[]"), parts[2]), strings.EqualFold(parts[3], "observer"), nil
}

// addresses reads where clients and operators reach the server.
func (f *zooFile) addresses() error {
	c := f.config
	if port := f.value("clientPort"); port != "" {
		c.Listen.Clients = net.JoinHostPort(f.value("clientPortAddress"), port)
	}
	f.secure()
	if c.Listen.Clients == "" && f.values["secureClientPort"] != "" {
		return f.wrong("secureClientPort", "keytool -importkeystore -deststoretype PKCS12, then openssl pkcs12 -nodes, converts a store of Java",
			"TLS needs ssl.keyStore.location and ssl.trustStore.location in PEM, without a password")
	}
	if c.Listen.Clients == "" {
		return f.wrong("dataDir", "clientPort=2181", "clientPort is missing")
	}
	if port := f.value("admin.serverPort"); port != "" && f.value("admin.enableServer") != "false" {
		c.Listen.Admin = net.JoinHostPort(cmp.Or(f.value("admin.serverAddress"), "127.0.0.1"), port)
	}
	return nil
}

// secure reads how clients use TLS. Stores in Java's formats cannot be read: all these
// settings are then reported as ignored.
func (f *zooFile) secure() {
	c, z := f.config, &f.config.ZooKeeper
	pem := func(store string) string {
		file := f.values["ssl."+store+".location"]
		if kind := cmp.Or(f.values["ssl."+store+".type"], strings.TrimPrefix(filepath.Ext(file), ".")); !strings.EqualFold(kind, "pem") {
			return ""
		}
		return file
	}
	keys, trusted, clientAuth := pem("keyStore"), pem("trustStore"), strings.ToLower(f.values["ssl.clientAuth"])
	if clientAuth == "none" { // nobody is checked
		trusted = keys
	}
	unified, port := f.values["client.portUnification"] == "true" && c.Listen.Clients != "", f.values["secureClientPort"]
	if keys == "" || trusted == "" || !unified && port == "" {
		return
	}
	for _, key := range []string{
		"ssl.keyStore.location", "ssl.keyStore.type", "ssl.trustStore.location", "ssl.trustStore.type", "ssl.clientAuth",
		"client.portUnification", "secureClientPort", "serverCnxnFactory",
	} {
		f.used[key] = true
	}
	z.TLS, z.Unified, z.ClientAuth = &TLS{Certificate: keys, Key: keys, Authority: trusted}, unified, clientAuth
	if port != "" {
		z.Secure = net.JoinHostPort(f.value("secureClientPortAddress"), port)
	}
	if c.Listen.Clients == "" {
		c.Listen.Clients, z.Secure = z.Secure, ""
	}
}

// times reads the settings in milliseconds or in ZooKeeper ticks, which are longer than ours.
func (f *zooFile) times() error {
	tick, err := f.number("tickTime", 3000, 1)
	if err != nil {
		return err
	}
	for _, setting := range []struct {
		key, parameter string
		usual, unit    int
	}{
		{"initLimit", "initLimit", 10, tick},
		{"syncLimit", "syncLimit", 5, tick},
		{"minSessionTimeout", "minSessionTimeout", 2 * tick, 1},
		{"maxSessionTimeout", "maxSessionTimeout", 20 * tick, 1},
		{"znode.container.checkIntervalMs", "containerInterval", 60_000, 1},
	} {
		number, err := f.number(setting.key, setting.usual, -1)
		if err != nil {
			return err
		}
		if number < 0 { // as ZooKeeper writes that nothing is set
			number = setting.usual
		}
		ours := time.Duration(number) * time.Duration(setting.unit) * time.Millisecond / DefaultTick
		f.config.Parameters[setting.parameter] = strconv.FormatInt(max(1, int64(ours)), 10)
	}
	warning, err := f.number("fsync.warningthresholdms", 1000, 0)
	if err != nil {
		return err
	}
	f.config.Log.FsyncWarning = time.Duration(max(1, warning)) * time.Millisecond
	for key, parameter := range map[string]string{"enforceQuota": "enforceQuota", "reconfigEnabled": "reconfigure", "readonlymode.enabled": "readOnly"} {
		if f.value(key) == "true" {
			f.config.Parameters[parameter] = "yes"
		}
	}
	return nil
}

// port reads the settings of the client port.
func (f *zooFile) port() error {
	z := &f.config.ZooKeeper
	z.Words = strings.FieldsFunc(f.value("4lw.commands.whitelist"), func(r rune) bool { return r == ',' || r == ' ' })
	z.Words = append(z.Words, "srvr")              // whatever the list says: zkServer.sh status asks it
	if f.value("readonlymode.enabled") == "true" { // clients ask who serves them in full
		z.Words = append(z.Words, "isro")
	}
	if f.value("audit.enable") == "true" {
		z.Audit = filepath.Join(f.value("dataDir"), "zookeeper_audit.log")
	}
	z.SuperDigest = f.value("DigestAuthenticationProvider.superDigest")
	f.value("extendedTypesEnabled") // they always are
	for _, setting := range []struct {
		key   string
		into  *int
		usual int
	}{
		{"maxClientCnxns", &z.PerAddress, 60},
		{"maxCnxns", &z.Connections, 0},
		{"jute.maxbuffer", &z.Packet, 0},
		{"globalOutstandingLimit", &z.Requests, 0},
	} {
		var err error
		if *setting.into, err = f.number(setting.key, setting.usual, 0); err != nil {
			return err
		}
	}
	if z.PerAddress == 0 {
		z.PerAddress = -1
	}
	return nil
}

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
