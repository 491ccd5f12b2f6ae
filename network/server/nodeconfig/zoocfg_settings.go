package nodeconfig

import (
	"cmp"
	"math"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/zookeeper"
)

// This file gives effect to the settings that settingsTable lists as honoured.

// OwnFolder is the name of the subfolder in which this server keeps its files, inside the folders
// that a zoo.cfg gives as dataDir and dataLogDir. ZooKeeper's own subfolder there is named
// version-2.
const OwnFolder = "quorumlab"

// readFolders sets the node's data folders from dataDir and dataLogDir, and reads how they are purged.
func (p *zooCfgParser) readFolders() {
	c, z := p.config, p.config.ZooCfg
	if z.DataDir = p.text("dataDir", "data"); z.DataDir == "" {
		p.reject("dataDir", "dataDir=/var/lib/zookeeper", "dataDir is missing")
	}
	z.DataLogDir = cmp.Or(p.text("dataLogDir", "dataLog"), z.DataDir)
	c.Data = filepath.Join(z.DataDir, OwnFolder)
	if !isSameFolder(z.DataDir, z.DataLogDir) {
		c.DataLog = filepath.Join(z.DataLogDir, OwnFolder)
	}
	c.Autopurge.SnapRetainCount = max(0, p.number("autopurge.snapRetainCount", 0, anyNumber))
	c.Autopurge.SnapCount = max(0, p.number("snapCount", 0, anyNumber))
	c.Autopurge.PurgeInterval = p.hours("autopurge.purgeInterval")
	p.checkFolderEncoding("dataDir")
	p.checkFolderEncoding("dataLogDir")
	if p.boolean("datadir.autocreate", true) {
		return
	}
	for _, key := range []string{"dataDir", "dataLogDir"} {
		if _, err := os.Stat(p.text(key)); err != nil && p.text(key) != "" {
			p.reject(key, "create the folder, or mount its disk", "%s must exist, because datadir.autocreate is false: %v", key, err)
		}
	}
}

// checkFolderEncoding refuses a name in UTF-8 if the server has data under it. Java reads that name as another
// folder, in which the server would start empty.
func (p *zooCfgParser) checkFolderEncoding(key string) {
	if meant := p.properties[key].valueInUTF8(); meant != "" && !isSameFolder(meant, p.text(key)) {
		if _, err := os.Stat(filepath.Join(meant, OwnFolder)); err == nil {
			p.reject(key, key+"="+escapeValue(meant), "%s names %q, but the data is in %q", key, p.text(key), meant)
		}
	}
}

// isSameFolder reports whether two paths name the same folder, which need not exist.
func isSameFolder(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return filepath.Clean(a) == filepath.Clean(b) || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// readServers reads the server.N lines, and finds out from myid which of them describes this
// server.
func (p *zooCfgParser) readServers() {
	c := p.config
	lines := map[protocols.NodeID]serverLine{}
	for _, number := range p.withPrefix("server.") {
		key := "server." + number
		if id, ok := zookeeper.ParseServerNumber(number); ok {
			lines[id] = p.readServerLine(key)
		} else if lookUpSetting(key) != nil { // Other keys have been refused as unknown.
			p.reject(key, "use a number up to 999, here and in the server's myid", "%s is too large as the number of a server", number)
		}
	}
	var own serverLine
	allIPs, mayBeStandalone := p.boolean("quorumListenOnAllIPs", false), p.boolean("standaloneEnabled", true)
	if !mayBeStandalone {
		c.Parameters["minVoters"] = "1"
	}
	if len(lines) == 0 || len(lines) == 1 && mayBeStandalone {
		// A standalone server needs no number, but it keeps the one with which it may join an ensemble later.
		myid, _ := privatefile.ReadConfig(filepath.Join(c.ZooCfg.DataDir, "myid"))
		c.ID = cmp.Or(parseMyID(myid), 1)
		for _, line := range lines { // The line may have the client port, as in ZooKeeper's Docker image.
			own = line
		}
	} else if c.ID = p.readMyID(lines); c.ID != 0 {
		own = lines[c.ID]
		p.setPeers(lines)
		c.Listen.Peers = own.listenAddresses(allIPs)
	}
	p.text(own.key, "listen.clients", "listen.peers", "zookeeper.secure")
	c.Listen.Clients, c.ZooKeeper.Secure = own.clients, own.secureClients
	switch peerType := p.text("peerType"); {
	case peerType == "", strings.EqualFold(peerType, "participant"):
	case !strings.EqualFold(peerType, "observer"):
		p.reject("peerType", "write participant or observer", "peerType cannot be %q", peerType)
	case !own.observer && c.ID != 0:
		p.reject("peerType", "add :observer to this server's server.N line on every server, or remove peerType", "peerType is observer, but this server would vote")
	}
}

// readMyID returns this server's ID from ZooKeeper's file myid. The ID must be a key of
// serverLines, the parsed server.N lines of the zoo.cfg. If the ID is missing or invalid, readMyID
// records an error and returns 0.
func (p *zooCfgParser) readMyID(serverLines map[protocols.NodeID]serverLine) protocols.NodeID {
	file := filepath.Join(p.config.ZooCfg.DataDir, "myid")
	content, err := privatefile.ReadConfig(file)
	if err != nil {
		p.reject("dataDir", "check that the disk is mounted; if the server is new or has lost its data, echo N > "+file, "the number of this server is missing: %v", err)
		return 0
	}
	id := parseMyID(content)
	if _, listed := serverLines[id]; !listed {
		p.reject("dataDir", "the number of this server belongs there: N of its line server.N", "%s has %q, and there is no such server.N", file, trim(string(content)))
		return 0
	}
	return id
}

// parseMyID returns the ID in the first line of a myid, or 0.
func parseMyID(content []byte) protocols.NodeID {
	line := lineEnd().Split(trim(string(content)), 2)[0]
	id, _ := zookeeper.ParseServerNumber(strings.TrimPrefix(trim(line), "+"))
	return id
}

// setPeers sets the peers and the initial members of the configuration from the server.N lines.
func (p *zooCfgParser) setPeers(lines map[protocols.NodeID]serverLine) {
	c := p.config
	c.Peers, c.servers = map[protocols.NodeID]string{}, map[protocols.NodeID]string{}
	for id, line := range lines {
		p.text(line.key, "peers."+strconv.Itoa(int(id)))
		c.servers[id], c.ZooCfg.secureClients[id] = line.published, line.secureClients
		if !line.observer {
			c.Members = append(c.Members, id)
		}
		if id != c.ID {
			c.Peers[id] = strings.Join(line.addresses, "|")
		}
	}
	slices.Sort(c.Members)
}

// readClientAddresses reads where clients reach the server, and how they use TLS.
func (p *zooCfgParser) readClientAddresses() {
	c, z := p.config, &p.config.ZooKeeper
	c.Listen.Clients = p.clientAddress("clientPort", "listen.clients", c.Listen.Clients)
	z.Secure = p.clientAddress("secureClientPort", "zookeeper.secure", z.Secure)
	// ZooKeeper refuses an address without its port, too. The operator may believe that it restricts the other port.
	if c.Listen.Clients == "" && z.Secure != "" && c.ID != 0 && p.text("clientPortAddress") != "" && p.text("secureClientPortAddress") == "" {
		p.reject("clientPortAddress", "write secureClientPortAddress instead", "clientPortAddress does not restrict secureClientPort, and clientPort is not set")
	}
	if z.Secure == "" && p.text("secureClientPortAddress") != "" {
		p.reject("secureClientPortAddress", "set secureClientPort, or remove this setting to start without TLS", "secureClientPortAddress is set, but secureClientPort is not")
	}
	z.Unified = p.boolean("client.portUnification", false) && c.Listen.Clients != ""
	p.readClientTLS()
	if c.Listen.Clients == "" {
		p.text("secureClientPort", "listen.clients")
		c.Listen.Clients, z.Secure = z.Secure, ""
	}
	if c.Listen.Clients == "" && c.ID != 0 {
		p.reject("dataDir", "clientPort=2181", "clientPort is missing")
	}
}

// clientAddress returns the address that portKey and its key for the host give, or "". The server's own line
// may restrict the address, and a port alone must not widen it.
func (p *zooCfgParser) clientAddress(portKey, yamlPath, fromOwnLine string) string {
	host, port, _ := net.SplitHostPort(fromOwnLine)
	if port = cmp.Or(p.clientPort(portKey, yamlPath), port); port == "" {
		return ""
	}
	return net.JoinHostPort(cmp.Or(p.host(portKey+"Address"), host), port)
}

// host returns the value of a key that is a host name or an address, without the brackets of IPv6.
func (p *zooCfgParser) host(key string) string { return strings.Trim(p.text(key), "[]") }

// readAdmin reads the zoo.cfg settings for the administrative HTTP API: its address, and whether it
// allows backups, restores and membership changes.
func (p *zooCfgParser) readAdmin() {
	c := p.config
	host, port := p.host("admin.serverAddress"), p.port("admin.serverPort", "listen.admin")
	if p.boolean("admin.enableServer", true) {
		c.Listen.Admin, c.ZooCfg.HasDefaultAdminPort = net.JoinHostPort(cmp.Or(host, "0.0.0.0"), cmp.Or(port, "8080")), port == ""
	}
	c.HTTP.DisableBackup = !p.boolean("admin.snapshot.enabled", true)
	c.HTTP.DisableRestore = !p.boolean("admin.restore.enabled", true)
	if c.HTTP.DisableMembers = !p.boolean("reconfigEnabled", false); !c.HTTP.DisableMembers {
		c.Parameters["reconfigure"] = "yes"
	} else {
		c.Parameters["resize"] = "yes"
	}
}

// readTimes reads the timeouts of a zoo.cfg, which are in milliseconds or in multiples of
// ZooKeeper's tickTime. This server counts time in ticks of the fixed length DefaultTick, so
// readTimes converts them to that unit.
func (p *zooCfgParser) readTimes() {
	p.config.Log.FsyncWarning = time.Duration(max(1, p.number(fsyncWarningKey, 1000, anyNumber))) * time.Millisecond
	tick := p.number("tickTime", 3000, 1)
	p.config.ZooCfg.TickTime = tick
	for _, setting := range []struct {
		key, parameter  string
		byDefault, unit int
	}{
		{"initLimit", "initLimit", 10, tick},
		{"syncLimit", "syncLimit", 5, tick},
		{"minSessionTimeout", "minSessionTimeout", 2 * tick, 1},
		{"maxSessionTimeout", "maxSessionTimeout", 20 * tick, 1},
		{"znode.container.checkIntervalMs", "containerInterval", 60_000, 1},
	} {
		p.text(setting.key, "parameters."+setting.parameter)
		number := p.number(setting.key, setting.byDefault, -1)
		if number < 0 || number == 0 && strings.HasSuffix(setting.key, "Limit") { // For ZooKeeper these stand for "not set".
			number = setting.byDefault
		}
		ours := time.Duration(number) * time.Duration(setting.unit) * time.Millisecond / DefaultTick
		if setting.key == "initLimit" { // ClickHouse's manual recommended many hours, which stands for no limit.
			ours = min(ours, math.MaxUint16)
		}
		p.config.Parameters[setting.parameter] = strconv.FormatInt(max(1, int64(ours)), 10)
	}
}

// readClientLimits reads the allowed four-letter words, read-only mode, quotas, and the limits on
// connections and requests.
func (p *zooCfgParser) readClientLimits() {
	c, z := p.config, &p.config.ZooKeeper
	z.Words = append(p.list("4lw.commands.whitelist"), "srvr") // zkServer.sh status needs srvr.
	if p.boolean("readonlymode.enabled", false) {
		c.Parameters["readOnly"] = "yes"
		z.Words = append(z.Words, "isro") // Read-only clients use isro to find a server with a quorum.
	}
	if p.boolean("enforceQuota", false) {
		c.Parameters["enforceQuota"] = "yes"
	}
	// In ZooKeeper 0 and negative numbers stand for any number of connections.
	z.PerAddress = cmp.Or(max(0, p.number("maxClientCnxns", 60, anyNumber)), -1)
	z.Connections = max(0, p.number("maxCnxns", 0, anyNumber))
	z.Sessions = p.number("quorumlab.zookeeper.sessions", 0, 1)
	z.Packet = p.number("jute.maxbuffer", 0, 0)
	z.Requests = p.number("globalOutstandingLimit", 0, 0)
}

// readAuthentication reads the settings for the audit log, the superuser and enforced
// authentication.
func (p *zooCfgParser) readAuthentication() {
	z := &p.config.ZooKeeper
	if p.text("audit.enable", "zookeeper.audit"); p.boolean("audit.enable", false) {
		z.Audit = filepath.Join(p.config.ZooCfg.DataDir, "zookeeper_audit.log")
	}
	z.AuditFiles = p.number("quorumlab.zookeeper.auditFiles", 0, 1)
	z.AuditFileBytes = p.number("quorumlab.zookeeper.auditFileBytes", 0, 1)
	z.SuperDigest = p.text("DigestAuthenticationProvider.superDigest")
	z.SuperSubject = p.text("X509AuthenticationProvider.superUser")
	if !p.boolean("enforce.auth.enabled", false) {
		return
	}
	schemes := "the schemes are " + strings.Join(AuthSchemes, ", ")
	if z.RequireAuth = p.list("enforce.auth.schemes"); len(z.RequireAuth) == 0 {
		p.reject("enforce.auth.enabled", "for example enforce.auth.schemes=digest; "+schemes, "enforce.auth.enabled is true, but enforce.auth.schemes is missing")
	}
	for _, scheme := range z.RequireAuth {
		if !slices.Contains(AuthSchemes, scheme) {
			p.reject("enforce.auth.schemes", schemes, "enforce.auth.schemes names %q, which is not supported", scheme)
		} else if scheme == "x509" && (z.TLS == nil || z.ClientAuth == "none") {
			p.reject("enforce.auth.schemes", "set secureClientPort, with ssl.clientAuth=need or want", "enforce.auth.schemes names x509, but no client can show a certificate")
		}
	}
}

// reservedParameters lists the protocol parameters whose values are derived from ZooKeeper's own
// settings, so that a zoo.cfg may not set them directly.
var reservedParameters = []string{
	"initLimit", "syncLimit", "minSessionTimeout", "maxSessionTimeout", "containerInterval", "enforceQuota", "readOnly", "reconfigure", "addServers", "minVoters", "resize", "servers", "copyZxid", "copyStates", "copyAwaited",
}

// readOwnSettings reads the zoo.cfg keys that are specific to this server. Each is "quorumlab."
// followed by the path of a setting in the YAML configuration, as in quorumlab.http.login.
func (p *zooCfgParser) readOwnSettings() {
	c := p.config
	own := func(path string) string { return p.text(zooCfgKey(path), path) }
	c.Cluster = cmp.Or(own("cluster"), c.Cluster)
	c.AwaitRestore = p.boolean(zooCfgKey("awaitRestore"), false)
	c.HTTP.Login, c.HTTP.Hosts, c.HTTP.RootACL = own("http.login"), p.list(zooCfgKey("http.hosts")), p.boolean(zooCfgKey("http.rootACL"), false)
	if _, set := p.properties[zooCfgKey("http.login")]; set && c.HTTP.Login == "" {
		p.reject(zooCfgKey("http.login"), c.SettingSyntax("http.login", "NAME:PASSWORD"), "%s is empty", zooCfgKey("http.login"))
	}
	c.Log.Level, c.Log.Format = own("log.level"), own("log.format")
	if names := p.withPrefix(zooCfgKey("tls.")); len(names) > 0 {
		c.TLS = &TLS{Certificate: own("tls.certificate"), Key: own("tls.key"), Authority: own("tls.authority")}
		if p.text(zooCfgKey("tls."+names[0]), "tls"); c.TLS.Certificate == "" || c.TLS.Key == "" || c.TLS.Authority == "" {
			p.reject(zooCfgKey("tls."+names[0]), "set all three", "TLS between servers needs quorumlab.tls.certificate, quorumlab.tls.key and quorumlab.tls.authority")
		}
	}
	for _, name := range p.withPrefix(zooCfgKey("parameters.")) {
		if c.Parameters[name] = own("parameters." + name); slices.Contains(reservedParameters, name) {
			p.reject(zooCfgKey("parameters."+name), "quorumlab serve --settings lists ZooKeeper's settings", "the parameter %s is set by a setting of ZooKeeper", name)
		}
	}
	limits := yamlKeys(reflect.TypeFor[Limits]())
	for _, name := range p.withPrefix(zooCfgKey("limits.")) {
		if i := slices.Index(limits, name); i >= 0 {
			reflect.ValueOf(&c.Limits).Elem().Field(i).SetString(own("limits." + name))
		} else {
			p.reject(zooCfgKey("limits."+name), hint.For(name, limits), "%s is unknown", zooCfgKey("limits."+name))
		}
	}
}
