package zookeeper

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// serverZero is the node ID of ZooKeeper's server.0, because the ID 0 stands for no node.
const serverZero = protocols.MaxNodeID

// ParseServerNumber returns the node ID of the server with the given N in server.N or in myid. It
// returns false unless that is a number from 0 to 999.
func ParseServerNumber(text string) (protocols.NodeID, bool) {
	number, err := strconv.ParseUint(text, 10, 16)
	if err != nil || number >= uint64(serverZero) {
		return 0, false
	}
	return cmp.Or(protocols.NodeID(number), serverZero), true
}

// ServerNumber returns the number by which ZooKeeper's clients and files know a node, or -1 for the ID 0.
func ServerNumber(id protocols.NodeID) int {
	if id == 0 {
		return -1
	}
	return int(id % serverZero)
}

// ServerSpec gives a server's addresses and role, like a server.N line of ZooKeeper's
// configuration.
type ServerSpec struct {
	// ID is the server's ID.
	ID protocols.NodeID
	// Address is host:quorumPort:electionPort, or several of these separated by "|".
	Address string
	// Client is the host:port for clients, or "" if it is not advertised.
	Client string
	// Observer is true if the server does not vote.
	Observer bool
}

// String formats s, the description of one ZooKeeper server, as a server.N line of ZooKeeper's
// configuration.
func (s ServerSpec) String() string {
	role, client := ":participant", ""
	if s.Observer {
		role = ":observer"
	}
	if s.Client != "" {
		client = ";" + s.Client
	}
	return fmt.Sprintf("server.%d=%s%s%s", ServerNumber(s.ID), s.Address, role, client)
}

// ports returns the host:port pairs of the server that no other server can have. Port 0 and a
// wildcard address name no particular socket.
func (s *ServerSpec) ports() []string {
	all := slices.Concat([]string{s.Client}, s.QuorumAddresses(), s.ElectionAddresses())
	return slices.DeleteFunc(all, func(port string) bool {
		isWildcard := strings.HasPrefix(port, "0.0.0.0:") || strings.HasPrefix(port, "[::]:")
		return port == "" || isWildcard || strings.HasSuffix(port, ":0")
	})
}

// QuorumAddresses returns host:quorumPort for each of the server's addresses.
func (s ServerSpec) QuorumAddresses() (addresses []string) {
	for address := range strings.SplitSeq(s.Address, "|") {
		addresses = append(addresses, address[:strings.LastIndexByte(address, ':')])
	}
	return addresses
}

// ElectionAddresses returns host:electionPort for each of the server's addresses.
func (s ServerSpec) ElectionAddresses() (addresses []string) {
	for address := range strings.SplitSeq(s.Address, "|") {
		election := strings.LastIndexByte(address, ':')
		addresses = append(addresses, address[:strings.LastIndexByte(address[:election], ':')]+address[election:])
	}
	return addresses
}

// MemberSpecs returns the addresses in a membership change that a Server has made, in increasing order
// of ID. It leaves out the members for which the change has none.
func MemberSpecs(change protocols.Reconfigure) (specs []ServerSpec) {
	for _, line := range change.Addresses {
		if s, ok := parseSpec(line); ok {
			specs = append(specs, s)
		}
	}
	return specs
}

// parseSpec parses server.N=host:port:electionPort[:role][;[host:]clientPort], and reports whether
// the text is valid.
func parseSpec(text string) (s ServerSpec, ok bool) {
	name, value, _ := strings.Cut(strings.TrimSpace(text), "=")
	number, isServer := strings.CutPrefix(strings.TrimSpace(name), "server.")
	id, isNumber := ParseServerNumber(number)
	if !isServer || !isNumber {
		return s, false
	}
	address, client, hasClient := strings.Cut(strings.TrimSpace(value), ";")
	if at := strings.LastIndexByte(address, ':'); at >= 0 {
		role := strings.ToLower(address[at+1:])
		s.Observer = role == "observer"
		if s.Observer || role == "participant" {
			address = address[:at]
		}
	}
	for one := range strings.SplitSeq(address, "|") {
		if quorum, electionPort, _ := strings.CutLast(one, ":"); !isPort(electionPort) || !isAddress(quorum) {
			return s, false
		}
	}
	if hasClient {
		if !strings.Contains(client, ":") {
			client = "0.0.0.0:" + client
		}
		if !isAddress(client) {
			return s, false
		}
	}
	s.ID = id
	s.Address = address
	s.Client = client
	return s, true
}

// isPort reports whether text is a decimal number from 0 to 65535.
func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil
}

// isAddress reports whether a text is host:port, with an IPv6 address in brackets.
func isAddress(text string) bool {
	host, port, _ := strings.CutLast(text, ":")
	if host == "" || !isPort(port) {
		return false
	}
	if inner, ok := strings.CutPrefix(host, "["); ok {
		return strings.HasSuffix(inner, "]")
	}
	return !strings.ContainsAny(host, ":|=; \n")
}

// ParseSpecs parses server specs separated by newlines or commas, and sorts them by ID. It returns
// false if a spec is invalid or an ID occurs twice.
func ParseSpecs(text string) (all []ServerSpec, ok bool) {
	for part := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == ',' || c == '\n' }) {
		s, ok := parseSpec(part)
		if !ok || slices.ContainsFunc(all, func(other ServerSpec) bool { return other.ID == s.ID }) {
			return nil, false
		}
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b ServerSpec) int { return cmp.Compare(a.ID, b.ID) })
	return all, true
}

// formatSpecs formats the given servers' addresses and roles, one server per line. That is the
// content of the znode /zookeeper/config, without its final version line.
func formatSpecs(all []ServerSpec) string {
	var text strings.Builder
	for _, s := range all {
		text.WriteString(s.String() + "\n")
	}
	return text.String()
}

// VotersOf returns the IDs of the servers that are not observers.
func VotersOf(all []ServerSpec) (voters []protocols.NodeID) {
	for _, s := range all {
		if !s.Observer {
			voters = append(voters, s.ID)
		}
	}
	return voters
}

// apply returns the list of servers that results from applying this membership change to servers.
// It returns BadArguments if the request is malformed, reuses a port, or leaves fewer than
// minVoters voters.
func (m *ReconfigRequest) apply(servers []ServerSpec, minVoters int) ([]ServerSpec, tree.Code) {
	if m.Members != "" {
		servers, ok := ParseSpecs(m.Members)
		if !ok || len(VotersOf(servers)) < minVoters {
			return nil, tree.BadArguments
		}
		return servers, tree.OK
	}
	servers = slices.Clone(servers)
	for id := range strings.FieldsFuncSeq(m.Leaving, func(c rune) bool { return c == ',' }) {
		number, err := strconv.ParseInt(id, 10, 64)
		if err != nil {
			return nil, tree.BadArguments
		}
		servers = slices.DeleteFunc(servers, func(s ServerSpec) bool { return int64(ServerNumber(s.ID)) == number })
	}
	joining, ok := ParseSpecs(m.Joining)
	if !ok {
		return nil, tree.BadArguments
	}
	users := map[string]int{} // This counts the uses of each port. A request may name a thousand servers.
	count := func(s ServerSpec, sign int) {
		for _, port := range s.ports() {
			users[port] += sign
		}
	}
	for _, s := range servers {
		count(s, 1)
	}
	for _, s := range joining {
		if at := slices.IndexFunc(servers, func(other ServerSpec) bool { return other.ID == s.ID }); at >= 0 {
			count(servers[at], -1)
			servers = slices.Delete(servers, at, at+1)
		}
		if s.Client == "" || slices.ContainsFunc(s.ports(), func(port string) bool { return users[port] > 0 }) {
			return nil, tree.BadArguments
		}
		count(s, 1)
		at, _ := slices.BinarySearchFunc(servers, s.ID, func(s ServerSpec, id protocols.NodeID) int { return cmp.Compare(s.ID, id) })
		servers = slices.Insert(servers, at, s)
	}
	if len(VotersOf(servers)) < minVoters {
		return nil, tree.BadArguments
	}
	return servers, tree.OK
}
