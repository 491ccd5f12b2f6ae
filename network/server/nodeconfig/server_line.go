package nodeconfig

import (
	"net"
	"slices"
	"strings"

	"quorumlab/protocols/support/lazyregexp"
)

// serverLine is the value of server.N: host:port:electionPort[:role][|...][;[[host:]clientPort][;[host:]secureClientPort]].
type serverLine struct {
	key string
	// addresses holds host:port for each of the addresses that the line separates by "|".
	addresses []string
	observer  bool
	// clients and secureClients are the addresses for clients without and with TLS, or "".
	clients, secureClients string
	// published is the line as zookeeper.ParseSpecs reads it, which is without secureClients.
	published string
}

// serverAddress matches an address in a server.N line, and captures its host, its two ports and its role.
var serverAddress = lazyregexp.New(`^(\[.+\]|[^:]+):([^:]*):([^:]*):?(.*)`)

// readServerLine parses the value of the key server.N, and records a Problem if it is malformed.
func (p *zooCfgParser) readServerLine(key string) serverLine {
	value, clients, _ := strings.Cut(p.text(key), ";")
	clients, secureClients, _ := strings.Cut(clients, ";")
	line := serverLine{key: key, clients: p.readClientAddress(key, clients), secureClients: p.readClientAddress(key, strings.TrimRight(secureClients, ";"))}
	var published []string
	var role string
	for address := range strings.SplitSeq(value, "|") {
		parts := append(serverAddress().FindStringSubmatch(trim(address)), make([]string, 5)...)
		port, isPort := parsePort(key, parts[2])
		electionPort, isElectionPort := parsePort(key, parts[3])
		if !isPort || !isElectionPort {
			p.reject(key, key+"=host:2888:3888, with nothing else on the line", "%q is no address of a server", address)
			break
		}
		address = net.JoinHostPort(strings.Trim(parts[1], "[]"), port)
		line.addresses, published = append(line.addresses, address), append(published, address+":"+electionPort)
		switch named := ":" + strings.ToLower(trim(parts[4])); {
		case named == ":":
		case named != ":observer" && named != ":participant":
			p.reject(key, "write participant or observer", "%s has the unknown role %q", key, parts[4])
		case role != "" && role != named:
			p.reject(key, "write the role once, after the last address", "%s has two roles", key)
		default:
			role = named
		}
	}
	if !p.boolean("multiAddress.enabled", true) && len(line.addresses) > 1 {
		p.reject(key, "set multiAddress.enabled=true, or keep one address", "%s has several addresses, but multiAddress.enabled is false", key)
	}
	line.observer, line.published = role == ":observer", strings.Join(published, "|")+role
	if line.clients != "" {
		line.published += ";" + strings.TrimPrefix(line.clients, ":")
	}
	return line
}

// readClientAddress parses [host:]port in the line of a server. It returns host:port or :port, or "" for an empty text.
func (p *zooCfgParser) readClientAddress(key, text string) string {
	address := trim(text)
	if address == "" {
		return ""
	}
	if !strings.Contains(address, ":") {
		address = ":" + address
	}
	host, port, err := net.SplitHostPort(address)
	port, isPort := parsePort(key, port)
	if err != nil || !isPort || strings.Contains(host, ";") {
		p.reject(key, key+"=host:2888:3888;host:2181", "%q is no address for clients", text)
		return ":1" // Anything else would cause further errors.
	}
	return net.JoinHostPort(host, port)
}

// listenAddresses returns the value of Listen.Peers for a server's own line. If allIPs is true, it has
// each of the line's ports once, without a host.
func (line serverLine) listenAddresses(allIPs bool) string {
	var addresses []string
	for _, address := range line.addresses {
		if _, port, _ := net.SplitHostPort(address); allIPs {
			address = ":" + port
		}
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	return strings.Join(addresses, "|")
}
