package nodeconfig

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/protocols/zookeeper"
)

// After a reconfig, ZooKeeper writes the server.N lines to a new file beside zoo.cfg, and names that file in zoo.cfg.
// Operators' probes read their server's role there.

// A File is the name and the new content of a configuration file.
type File struct {
	// Name is the file's absolute path.
	Name string
	// Content is its text.
	Content string
}

// DynamicFiles returns the dynamic file and the zoo.cfg of c as they must be to list the given servers, which are
// those of /zookeeper/config with the given version. Both are zero if the files list them already.
//
// This server's own line stays as it is, except for its role. It says where the server listens, and a client port
// that a reconfig has put there would open a port without TLS.
func (c *Config) DynamicFiles(servers []zookeeper.ServerSpec, version int64) (dynamic, static File, err error) {
	current, err := c.Reread() // An operator may have edited it since the start.
	if err != nil {
		return dynamic, static, err
	}
	listed, isValid := zookeeper.ParseSpecs(current.Servers())
	at := slices.IndexFunc(listed, func(s zookeeper.ServerSpec) bool { return s.ID == c.ID })
	if !isValid || at < 0 || current.ZooCfg == nil {
		return dynamic, static, errors.New("the file has no valid line for this server")
	}
	own := listed[at]
	own.Observer = !slices.ContainsFunc(servers, func(s zookeeper.ServerSpec) bool { return s.ID == c.ID && !s.Observer })
	servers = append(slices.DeleteFunc(slices.Clone(servers), func(s zookeeper.ServerSpec) bool { return s.ID == c.ID }), own)
	for i := range servers { // Each server may describe itself by an address that means nothing to the others.
		known := slices.IndexFunc(listed, func(s zookeeper.ServerSpec) bool { return s.ID == servers[i].ID })
		if published := reachOf(servers[i]); known >= 0 && published < reachOf(listed[known]) {
			servers[i].Address = listed[known].Address
		}
	}
	slices.SortFunc(servers, func(a, b zookeeper.ServerSpec) int { return int(a.ID) - int(b.ID) })
	if slices.Equal(servers, listed) {
		return dynamic, static, nil
	}
	if static.Name, err = filepath.Abs(c.name); err != nil {
		return dynamic, static, err
	}
	dynamic.Name = fmt.Sprintf("%s.dynamic.%x", static.Name, version)
	for _, server := range servers {
		if server.ID == c.ID && !strings.Contains(current.servers[c.ID], "0.0.0.0") { // A port alone also stands for IPv6.
			server.Client = strings.TrimPrefix(server.Client, "0.0.0.0:")
		}
		line := server.String()
		if secure := strings.TrimPrefix(current.ZooCfg.secureClients[server.ID], ":"); secure != "" {
			if server.Client == "" {
				line += ";"
			}
			line += ";" + secure
		}
		dynamic.Content += escapeValue(line) + "\n" // A client has chosen the addresses, and must not add settings.
	}
	static.Content, err = current.pointedAt(dynamic.Name)
	return dynamic, static, err
}

// reach says from where an address leads to its server.
type reach int

const (
	noMachine reach = iota
	ownMachine
	anyMachine
)

// reachOf returns the least reach among a server's addresses.
func reachOf(server zookeeper.ServerSpec) reach {
	least := anyMachine
	for _, address := range server.QuorumAddresses() {
		host, _, _ := net.SplitHostPort(address)
		if ip := net.ParseIP(host); ip.IsUnspecified() {
			return noMachine
		} else if ip.IsLoopback() || host == "localhost" {
			least = ownMachine
		}
	}
	return least
}

// pointedAt returns the text of the zoo.cfg, with the given dynamic file in the place of all that lists servers.
func (c *Config) pointedAt(dynamicFile string) (string, error) {
	isDynamic := func(p property) bool {
		family, _, _ := strings.Cut(p.key, ".")
		return slices.Contains([]string{"server", "group", "weight", "peerType", "dynamicConfigFile"}, family)
	}
	if slices.ContainsFunc(new(zooCfgParser).readFlags(), isDynamic) {
		return "", errors.New("a -D flag names servers or their file")
	}
	if c.ZooCfg.DynamicFile != "" {
		text, err := privatefile.ReadConfig(c.ZooCfg.DynamicFile)
		if err != nil {
			return "", err
		}
		for _, p := range parseProperties(c.ZooCfg.DynamicFile, text) {
			if !isDynamic(p) && p.key != "version" {
				return "", fmt.Errorf("%s has the setting %s, which would be lost", p.place(), p.name)
			}
		}
	}
	lines := lineEnd().Split(strings.TrimRight(string(c.source), "\r\n"), -1)
	for _, p := range slices.Backward(parseProperties(c.name, c.source)) {
		if isDynamic(p) {
			lines = slices.Delete(lines, p.line-1, min(len(lines), p.line+p.continuations))
		}
	}
	if len(lines) > 0 && isContinued(lines[len(lines)-1]) {
		lines = append(lines, "")
	}
	return strings.Join(append(lines, "dynamicConfigFile="+escapeValue(dynamicFile)), "\n") + "\n", nil
}
