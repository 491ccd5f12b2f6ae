package nodeconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// defaultMaxBuffer is ZooKeeper's jute.maxbuffer if no flag sets it, in bytes.
const defaultMaxBuffer = 1<<20 - 1

// fileOnlyKeys holds the beginnings of the keys that ZooKeeper takes from no flag (QuorumPeerConfig.parseProperties).
var fileOnlyKeys = []string{
	"dataDir", "dataLogDir", "clientPort", "secureClientPort", "initLimit", "syncLimit", "peerType", "standaloneEnabled",
	"reconfigEnabled", "dynamicConfigFile", "sslQuorum", "quorum.auth.", "server.", "group.", "weight.", "metricsProvider.",
}

// isMisplaced reports whether ZooKeeper overlooks a setting because of where or how it is written. This server is more lenient.
func (p property) isMisplaced() bool {
	if p.line > 0 {
		return p.name != p.key // ZooKeeper adds the prefix once more.
	}
	return slices.ContainsFunc(fileOnlyKeys, func(prefix string) bool { return strings.HasPrefix(p.key, prefix) })
}

// valueForZooKeeper returns the value that ZooKeeper would see for a key whose flag needs the prefix "zookeeper.", or "".
func (p *zooCfgParser) valueForZooKeeper(key string) string {
	entry := p.properties[key]
	if entry.isMisplaced() || entry.line == 0 && entry.name == key {
		return ""
	}
	return entry.value
}

// readZooKeeperNeeds records the settings that this server can do without, and Apache ZooKeeper cannot.
func (p *zooCfgParser) readZooKeeperNeeds() {
	c, z := p.config, p.config.ZooCfg
	z.HasExtendedTypes = strings.EqualFold(p.valueForZooKeeper("extendedTypesEnabled"), "true")
	isStandalone := len(c.Peers) == 0 && p.boolean("standaloneEnabled", true)
	for _, line := range []string{"initLimit=10", "syncLimit=5"} {
		if key, _, _ := strings.Cut(line, "="); p.valueForZooKeeper(key) == "" && !isStandalone {
			z.missingLines = append(z.missingLines, line+", or it does not start")
		}
	}
	const netty = "org.apache.zookeeper.server.NettyServerCnxnFactory"
	if c.ZooKeeper.TLS != nil && p.valueForZooKeeper("serverCnxnFactory") != netty {
		z.missingLines = append(z.missingLines, "serverCnxnFactory="+netty+", or it has no TLS for clients")
	}
	const provider = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
	hasProvider := false
	for _, key := range slices.Sorted(maps.Keys(p.properties)) {
		hasProvider = hasProvider || strings.HasPrefix(key, "authProvider.") && p.valueForZooKeeper(key) == provider
		if entry, group := p.properties[key], lookUpSetting(key); entry.isMisplaced() && group != nil && group.concern != noConcern {
			z.missingLines = append(z.missingLines, fmt.Sprintf("%s in place of %s in %s, which it ignores", key, entry.name, entry.place()))
		}
	}
	sasl := &c.ZooKeeper.SASL
	if !hasProvider && (len(sasl.passwords) > 0 || sasl.service != KeytabLogin{}) {
		z.missingLines = append(z.missingLines, "authProvider.sasl="+provider+", or no ACL of the scheme sasl grants anything")
	}
	hasPasswords := len(sasl.passwords) > 0 || sasl.Peers != nil && (sasl.Peers.user != "" || len(sasl.Peers.passwords) > 0)
	if hasPasswords && !strings.EqualFold(p.valueForZooKeeper("fips-mode"), "false") {
		z.missingLines = append(z.missingLines, "fips-mode=false, or from 3.9.6 on it refuses all logins by DIGEST-MD5")
	}
	z.maxBuffer = defaultMaxBuffer
	for _, flag := range p.readFlags() {
		if size, ok := parseNumber(flag.name, flag.value); flag.name == "jute.maxbuffer" && ok {
			z.maxBuffer = size
		}
	}
}

// CheckForZooKeeper returns an error if Apache ZooKeeper would not start with this zoo.cfg, would harm such a tree, or
// would have other voters than the given ones. It returns nil for a file in YAML.
func (c *Config) CheckForZooKeeper(voters []protocols.NodeID, hasTTLs bool, largestZnodeBytes int) error {
	if c.ZooCfg == nil {
		return nil
	}
	if largestZnodeBytes > c.ZooCfg.maxBuffer {
		return fmt.Errorf("a znode has %d bytes, and ZooKeeper would allow %d: it takes jute.maxbuffer only from a flag\n"+
			"  hint: add -Djute.maxbuffer=N to SERVER_JVMFLAGS, restart the servers one by one, and export again", largestZnodeBytes, c.ZooCfg.maxBuffer)
	}
	missing := slices.Clone(c.ZooCfg.missingLines)
	if hasTTLs && !c.ZooCfg.HasExtendedTypes {
		missing = append(missing, "extendedTypesEnabled=true, or it deletes the znodes that have a time to live")
	}
	specs, _ := zookeeper.ParseSpecs(c.Servers()) // The parser has accepted them.
	if listed := zookeeper.VotersOf(specs); !slices.Equal(listed, voters) && (len(specs) > 0 || len(voters) > 1) {
		missing = append(missing, fmt.Sprintf("server.N lines for the present voters %d in place of %d, or it counts other quorums", voters, listed))
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("ZooKeeper needs these lines in %s:\n    %s\n  hint: add them on all servers, and export again; no restart is needed",
		c.name, strings.Join(missing, "\n    "))
}
