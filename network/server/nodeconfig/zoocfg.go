package nodeconfig

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/protocols"
	"quorumlab/protocols/support/lazyregexp"
)

// ZooCfg holds the information from a zoo.cfg that has no place in the other fields of a Config.
type ZooCfg struct {
	// DataDir is the folder in which ZooKeeper would keep its snapshots.
	DataDir string
	// DataLogDir is the folder in which ZooKeeper would keep its log. It equals DataDir unless it is set.
	DataLogDir string
	// TickTime is ZooKeeper's unit of time, in milliseconds. This server's own is Config.Tick.
	TickTime int
	// HasDefaultAdminPort is true if admin.serverPort is not set. The server then starts even if it
	// cannot open that port.
	HasDefaultAdminPort bool
	// Settings holds the settings from the zoo.cfg and from JVM flags (-Dkey=value), except those
	// that another one overrides. They are ordered by file or environment variable, and then by
	// line.
	Settings []Setting
	// DynamicFile is the value of dynamicConfigFile, or "".
	DynamicFile string
	// HasExtendedTypes is true if ZooKeeper would understand times to live (extendedTypesEnabled).
	HasExtendedTypes bool
	// maxBuffer is the jute.maxbuffer that ZooKeeper would have, in bytes.
	maxBuffer int
	// missingLines holds each line that ZooKeeper would need, with the consequence of its absence.
	missingLines []string
	// secureClients holds the address for clients with TLS of each server whose line has one.
	secureClients map[protocols.NodeID]string
	// origins maps the YAML path of a setting, such as $.listen.clients, to the zoo.cfg line or JVM
	// flag that gave the setting its value.
	origins map[string]property
}

// origin returns the zoo.cfg line or JVM flag from which a setting got its value, and reports
// whether there is one. yamlPath names the setting as in the server's own YAML configuration, such
// as $.listen.clients. The receiver may be nil.
func (z *ZooCfg) origin(yamlPath string) (property, bool) {
	if z == nil {
		return property{}, false
	}
	p, ok := z.origins[yamlPath]
	return p, ok
}

// zooCfgKey returns the key in a zoo.cfg that corresponds to a path of the YAML configuration, such
// as http.login.
func zooCfgKey(yamlPath string) string {
	switch yamlPath {
	case "dataLog":
		return "dataLogDir"
	case "listen.admin":
		return "admin.serverPort"
	case "zookeeper.clientAuth":
		return "ssl.clientAuth"
	case "zookeeper.superDigest":
		return "DigestAuthenticationProvider.superDigest"
	case "http.disableMembers":
		return "reconfigEnabled"
	case "http.disableBackup":
		return "admin.snapshot.enabled"
	case "http.disableRestore":
		return "admin.restore.enabled"
	}
	return "quorumlab." + yamlPath
}

// yamlLine matches a line that every YAML configuration in block style has, and no zoo.cfg.
var yamlLine = lazyregexp.New(`(?m)^protocol: `)

// zooCfgLine matches a line that a zoo.cfg has and a valid YAML configuration never does.
var zooCfgLine = lazyregexp.New(`(?mi)(^|\r|\x{feff})[ \t\f]*(zookeeper\.)?(dataDir[ \t\f=:]|(clientPort|tickTime)[ \t]*=)`)

// zooCfgParser turns a zoo.cfg into a Config. It collects problems instead of stopping at the first, so
// that an operator can correct them all at once.
type zooCfgParser struct {
	config *Config
	// properties holds, for each key, the line or -D flag that is in effect.
	properties map[string]property
	problems   []*Problem
}

// parseZooCfg parses source, the content of the ZooKeeper configuration file (zoo.cfg) with the
// given name. Like ZooKeeper, it also reads the Java system properties (-D flags), the dynamic
// configuration file that lists the servers, and the myid file that holds this server's ID.
func parseZooCfg(name string, source []byte) (*Config, error) {
	c := &Config{
		name: name, source: source, Cluster: "zookeeper", Protocol: "zookeeper", Tick: DefaultTick, Parameters: map[string]string{},
		ZooCfg: &ZooCfg{origins: map[string]property{}, secureClients: map[protocols.NodeID]string{}},
	}
	r := &zooCfgParser{config: c, properties: map[string]property{}}
	r.add(r.readFlags())
	r.add(parseProperties(name, source))
	if file := r.text("dynamicConfigFile"); file != "" {
		c.ZooCfg.DynamicFile = file
		dynamic, err := privatefile.ReadConfig(file)
		if err != nil {
			r.reject("dynamicConfigFile", "name the file that has the server.N lines", "dynamicConfigFile cannot be read: %v", err)
		}
		r.add(parseProperties(file, dynamic))
	}
	r.classifyAll()
	r.checkStartScripts()
	r.readFolders()
	r.readServers()
	r.readClientAddresses()
	r.checkWeights()
	r.readBindAttempts()
	r.readAdmin()
	r.readMetricsProvider()
	r.readTimes()
	r.readClientLimits()
	r.readAuthentication()
	r.readSASL()
	r.readSkipACL()
	r.readOwnSettings()
	r.checkStoreTypes()
	r.readQuorumTLS()
	r.readAdminTLS()
	if len(r.problems) == 0 {
		err := c.validate() // This reads the JAAS file.
		r.readZooKeeperNeeds()
		return c, err
	}
	slices.SortStableFunc(r.problems, func(a, b *Problem) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line)) })
	var all []error
	for _, problem := range r.problems {
		all = append(all, problem)
	}
	return nil, errors.Join(all...)
}

// readFlags returns ZooKeeper's Java system properties (-Dname=value), which its start scripts take
// from environment variables.
func (p *zooCfgParser) readFlags() []property {
	var all []property
	for _, variable := range flagVariables {
		flags, argumentFiles := parseFlags(variable, os.Getenv(variable))
		all = append(all, slices.DeleteFunc(flags, isForJVM)...)
		for _, file := range argumentFiles {
			p.problems = append(p.problems, property{source: variable}.problem("move its -D flags into the variable or the zoo.cfg",
				"the argument file %s is not read, and may hold settings that concern security", file))
		}
	}
	return all
}

// checkStartScripts looks at the scripts from which zkServer.sh and Debian's service take JVM flags.
// This server does not run them, so it refuses to start if a setting that concerns security, quorums
// or the location of data appears only there.
func (p *zooCfgParser) checkStartScripts() {
	const notRun = "ZooKeeper's start runs this script, but this server does not. Export the JVM flags that it sets, or move them into the zoo.cfg."
	for _, script := range []string{"java.env", "zookeeper-env.sh", "environment"} {
		path := filepath.Join(filepath.Dir(p.config.name), script)
		text, err := privatefile.ReadConfig(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			p.problems = append(p.problems, property{source: path}.problem("make it readable, or move it away",
				"the script may hold settings that concern security, and cannot be read: %v", err))
		}
		for _, entry := range flagsInScript(path, text) {
			if _, set := p.properties[entry.key]; set {
				continue
			}
			if setting, _ := classify(entry); isUnsafeToIgnore(entry) {
				p.problems = append(p.problems, entry.problem(notRun, "%v would have no effect, and concerns security, quorums or where data lives", entry))
			} else if setting.Support == Honoured {
				setting.Support, setting.Note = Unsupported, notRun
				p.config.ZooCfg.Settings = append(p.config.ZooCfg.Settings, setting)
			}
		}
	}
}

// CheckFlags checks the JVM flags (-Dkey=value) in the environment of a server that has a YAML
// configuration and serves ZooKeeper's clients. Such a server ignores these flags. So CheckFlags
// returns an error for each one that concerns security, quorums or the location of data.
func (c *Config) CheckFlags() error {
	if c.ZooCfg != nil || !IsZooKeeper(c.Protocol) {
		return nil
	}
	var problems []error
	for _, variable := range flagVariables {
		flags, _ := parseFlags(variable, os.Getenv(variable))
		for _, p := range flags {
			if !isForJVM(p) && isUnsafeToIgnore(p) {
				problems = append(problems, p.problem("remove the flag and write the setting in "+c.name+", or start from a zoo.cfg",
					"%v has no effect with a configuration in YAML, and concerns security, quorums or where data lives", p))
			}
		}
	}
	return errors.Join(problems...)
}

// add merges in the ZooKeeper settings from one source: a file or the environment. If the source
// repeats a name, the last value counts, as in Java. A setting also overrides a value from an
// earlier source. That is an error, however, if the setting concerns security, quorums or the
// location of data, because the operator may be relying on the old value.
func (p *zooCfgParser) add(properties []property) {
	last := map[string]property{}
	for _, entry := range properties {
		last[entry.name] = entry
		if entry.hasBadEscape {
			p.problems = append(p.problems, entry.problem(`write a backslash as \\`, `%s has \u without four hexadecimal digits`, entry.name))
		}
	}
	for _, entry := range properties {
		if last[entry.name] != entry {
			continue
		}
		earlier, repeated := p.properties[entry.key]
		if group := lookUpSetting(entry.key); repeated && group != nil && group.concern != noConcern && !strings.EqualFold(earlier.value, entry.value) {
			p.problems = append(p.problems, entry.problem("remove one of the two", "%v contradicts %v in %s, and concerns %s", entry, earlier, earlier.place(), group.concern))
		}
		p.properties[entry.key] = entry
	}
}

// classifyAll records for every setting of a zoo.cfg whether it takes effect, can safely be
// ignored, is unsupported, or is unknown. It records an error for each setting with which the
// server must not start.
func (p *zooCfgParser) classifyAll() {
	for _, entry := range slices.SortedFunc(maps.Values(p.properties), func(a, b property) int {
		return cmp.Or(cmp.Compare(a.source, b.source), cmp.Compare(a.line, b.line), cmp.Compare(a.key, b.key))
	}) {
		if setting, problem := classify(entry); problem != nil {
			p.problems = append(p.problems, problem)
		} else {
			p.config.ZooCfg.Settings = append(p.config.ZooCfg.Settings, setting)
		}
	}
}

// reject records a configuration error with the given hint and formatted message. The error points
// to where the given key is set, or concerns the whole file if the key is not set.
func (p *zooCfgParser) reject(key, hint, format string, args ...any) {
	entry := p.properties[key]
	entry.source = cmp.Or(entry.source, p.config.name)
	p.problems = append(p.problems, entry.problem(hint, format, args...))
}

// text returns the value of a zoo.cfg key, or "" if it is not set. yamlPaths name the fields of
// Config that the value will fill, such as "listen.clients". The parser remembers them, so that a
// later error about one of those fields can point to the right line of the zoo.cfg.
func (p *zooCfgParser) text(key string, yamlPaths ...string) string {
	entry, set := p.properties[key]
	for _, path := range yamlPaths {
		if set {
			p.config.ZooCfg.origins["$."+path] = entry
		}
	}
	return entry.value
}

// boolean returns the value of a key that is true or false. Java reads any other word as false, which
// would silently turn a protection off, so other words are refused.
func (p *zooCfgParser) boolean(key string, byDefault bool) bool {
	entry, set := p.properties[key]
	if !set {
		return byDefault
	}
	if !strings.EqualFold(entry.value, "true") && !strings.EqualFold(entry.value, "false") {
		p.reject(key, "write true or false, with nothing else on the line", "%s is %q, which is neither true nor false", entry.name, entry.value)
	}
	return strings.EqualFold(entry.value, "true")
}

// list returns the value of a key that is a list with commas or blanks between its items.
func (p *zooCfgParser) list(key string) []string {
	items := strings.FieldsFunc(p.text(key), func(c rune) bool { return c == ',' || c == ' ' || c == '\t' })
	return append([]string(nil), items...)
}

// withPrefix returns the zoo.cfg keys that begin with prefix, sorted and with prefix removed.
func (p *zooCfgParser) withPrefix(prefix string) []string {
	var names []string
	for key := range p.properties {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
