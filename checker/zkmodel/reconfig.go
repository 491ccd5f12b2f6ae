package zkmodel

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// serverLine matches a line of ZooKeeper's configuration for a server with one address. Its groups
// are the ID, the host, the two ports for servers, the role, and the host and port for clients.
var serverLine = regexp.MustCompile(`^server\.(\d+)=([\w.-]+|\[[\w:]+\]):(\d+):(\d+)(?::(participant|observer))?(?:;(?:([\w.-]+|\[[\w:]+\]):)?(\d+))?$`)

// member is one server in a configuration.
type member struct {
	// line describes the server as /zookeeper/config does.
	line    string
	isVoter bool
	// ports holds host:port for the quorum, for elections and, if it is given, for clients.
	ports []string
}

// configuration holds the servers of an ensemble by ID.
type configuration map[int]member

// parseConfiguration parses lines that are separated by commas or newlines, and ignores the one with
// the version. It returns false if a line is invalid or an ID occurs twice.
func parseConfiguration(text string) (configuration, bool) {
	servers := configuration{}
	for line := range strings.FieldsSeq(strings.ReplaceAll(text, ",", "\n")) {
		if strings.HasPrefix(line, "version=") {
			continue
		}
		part := serverLine.FindStringSubmatch(line)
		if part == nil {
			return nil, false
		}
		id, _ := strconv.Atoi(part[1])
		if _, isDuplicate := servers[id]; isDuplicate {
			return nil, false
		}
		m := member{
			line:    fmt.Sprintf("server.%d=%s:%s:%s:%s", id, part[2], part[3], part[4], cmp.Or(part[5], "participant")),
			isVoter: part[5] != "observer", ports: []string{part[2] + ":" + part[3], part[2] + ":" + part[4]},
		}
		if part[7] != "" {
			m.ports = append(m.ports, cmp.Or(part[6], "0.0.0.0")+":"+part[7])
			m.line += ";" + m.ports[2]
		}
		servers[id] = m
	}
	return servers, true
}

// voters returns the IDs of the voters in increasing order.
func (servers configuration) voters() (ids []protocols.NodeID) {
	for _, id := range slices.Sorted(maps.Keys(servers)) {
		if servers[id].isVoter {
			ids = append(ids, protocols.NodeID(id))
		}
	}
	return ids
}

// String returns the configuration as /zookeeper/config lists it, without the version.
func (servers configuration) String() string {
	var text strings.Builder
	for _, id := range slices.Sorted(maps.Keys(servers)) {
		text.WriteString(servers[id].line + "\n")
	}
	return text.String()
}

// change applies an incremental request to the configuration, and reports whether it is valid. A
// joining server needs an address for clients, and may share no port with another server, except on a
// wildcard address.
func (servers configuration) change(request *zookeeper.ReconfigRequest) bool {
	for leaving := range strings.FieldsSeq(strings.ReplaceAll(request.Leaving, ",", " ")) {
		id, err := strconv.Atoi(leaving)
		if err != nil {
			return false
		}
		delete(servers, id)
	}
	joining, ok := parseConfiguration(request.Joining)
	for _, id := range slices.Sorted(maps.Keys(joining)) {
		servers[id] = joining[id]
		ok = ok && len(joining[id].ports) == 3
		for _, other := range slices.Sorted(maps.Keys(servers)) {
			for _, port := range servers[other].ports {
				isWildcard := strings.HasPrefix(port, "0.0.0.0:") || strings.HasPrefix(port, "[::]:")
				ok = ok && (other == id || isWildcard || !slices.Contains(joining[id].ports, port))
			}
		}
	}
	return ok
}

// decideReconfig returns the configuration that a client's request leads to in this state, or the
// reason for refusing the request.
func (s *state) decideReconfig(sessionID int64, request *zookeeper.ReconfigRequest, votersMin int) (configuration, tree.Code) {
	n, client := s.get(configPath), s.session(sessionID)
	servers, ok := parseConfiguration(cmp.Or(request.Members, n.data))
	switch {
	case request.FromVersion != -1 && request.FromVersion != n.stat.Mzxid:
		return nil, tree.BadVersion
	case !ok || request.Members == "" && !servers.change(request) || len(servers.voters()) < votersMin:
		return nil, tree.BadArguments
	case client == nil || !permits(n.acl, tree.Write, client.identities):
		return nil, tree.NoAuth
	}
	return servers, tree.OK
}

// votersMin returns the lowest number of voters that a client may leave.
func (c *Checker) votersMin() int {
	if c.setup.Parameters["minVoters"] == "1" {
		return 1
	}
	return 2
}

// checkReconfigDone checks a client's change of members that is being committed with the given list
// of servers. The leader must have derived that list from a state in which the request was valid, and
// no other client's change may have come in between. Its voters must have come into force.
func (c *Checker) checkReconfigDone(t *transaction, conn *connection, r *request, servers string) {
	var want string
	for zxid := min(max(r.oldestZxid, c.lastReconfig), c.lastZxid()); zxid <= c.lastZxid(); zxid++ {
		next, code := c.stateAt(zxid).decideReconfig(conn.session, &r.Reconfig, c.votersMin())
		if want = describeCode(code); code == tree.OK {
			want = next.String()
		}
		if want == servers && c.setup.Parameters["reconfigure"] == "yes" {
			c.lastReconfig = t.zxid
			if !slices.ContainsFunc(c.voters[r.oldestVoters:], func(ids []protocols.NodeID) bool { return slices.Equal(ids, next.voters()) }) {
				c.violateResult(conn, r, t.zxid, listDifference("voters", c.voters[len(c.voters)-1], next.voters()))
			}
			return
		}
	}
	c.violate(i18n.New("zkmodel.wrong-reconfig", "Client", c.name(conn.client), "Request", describeRequest(&r.Request), "Zxid", t.zxid,
		"Got", strconv.Quote(servers), "Want", strconv.Quote(want)))
}

// reconfigRefusal returns the error code with which a server may answer a request to change the
// members that is not in the log. If several codes are right, it returns the server's own, got. It
// returns OK if the server should have made the change.
func (c *Checker) reconfigRefusal(s *server, conn *connection, r *request, got tree.Code) (want tree.Code) {
	switch {
	case !s.node.Options.ReconfigEnabled:
		return tree.ReconfigDisabled
	case len(s.node.Options.Specs) == 0:
		return tree.Unimplemented
	case got == tree.ReconfigInProgress && (r.hasMetOtherChange || c.mayBeChangingConfig(s, r)):
		return got
	}
	for zxid := r.oldestZxid; zxid <= c.lastZxid(); zxid++ {
		var next configuration
		if next, want = c.stateAt(zxid).decideReconfig(conn.session, &r.Reconfig, c.votersMin()); want == tree.OK {
			want = c.protocolRefusal(s, zxid, next.voters(), got)
		}
		if want == got && want != tree.OK {
			return want
		}
	}
	if got == tree.OK { // Only the log can make a change.
		return cmp.Or(want, tree.NewConfigNoQuorum)
	}
	return want
}

// protocolRefusal returns the code with which the replicating protocol may refuse a request that is
// valid at the given zxid and asks for the given voters. It prefers got, and returns OK if the request must
// succeed. The protocol is consulted only if the voters change. It may then miss one of them. Soon after a
// fault it may also be making a change of its own, such as readmitting a replaced disk.
func (c *Checker) protocolRefusal(s *server, zxid int64, voters []protocols.NodeID, got tree.Code) tree.Code {
	listsAllVoters := len(s.node.Options.Specs) >= len(c.servers)
	switch {
	case listsAllVoters && slices.Equal(voters, c.listedVoters(zxid)):
		return tree.OK
	case got == tree.ReconfigInProgress && c.calmFor(0) <= c.reconfigLimit(s), got == tree.BadArguments && c.mayBeUnusable(voters):
		return got
	case c.mayMissVoter(zxid, voters):
		return tree.NewConfigNoQuorum
	}
	return tree.OK
}

// mayMissVoter reports whether a leader may have a cause not to count on one of the given voters for a
// change that is valid at the given zxid.
func (c *Checker) mayMissVoter(zxid int64, voters []protocols.NodeID) bool {
	isAbsent := func(id protocols.NodeID) bool {
		return int(id) > len(c.servers) || c.servers[id-1].leader == 0 || c.servers[id-1].zxid < zxid
	}
	return c.calmFor(0) <= c.changeLimit || c.faults.AffectsServers(len(c.servers), c.step.Time) || slices.ContainsFunc(voters, isAbsent)
}

// listedVoters returns the voters that /zookeeper/config lists at the given zxid.
func (c *Checker) listedVoters(zxid int64) []protocols.NodeID {
	servers, _ := parseConfiguration(c.stateAt(zxid).get(configPath).data) // An invalid text lists nobody.
	return servers.voters()
}

// mayBeChangingConfig reports whether the server s, if it leads, may now regard a change other than r
// as in progress. That is so until s has applied or refused every other client's request, and while
// its /zookeeper/config does not list its voters. A request that has been lost counts for reconfigLimit.
func (c *Checker) mayBeChangingConfig(s *server, r *request) bool {
	isOpen := func(other *request) bool {
		mayBeRunning := other.zxid == 0 && c.calmFor(other.lastSeen) <= c.reconfigLimit(s)
		return other != r && (mayBeRunning || other.zxid > s.zxid)
	}
	return s.isChangingMembers || slices.ContainsFunc(c.reconfigs, isOpen) || !slices.Equal(c.listedVoters(s.zxid), s.node.Members)
}

// onReconfigRejected records whether a leader had reason to see another change in progress when it
// rejected a forwarded request. By the time of the response, that change may be over.
func (c *Checker) onReconfigRejected(leader *server, m *zookeeper.ReconfigRejected) {
	if r := c.forwardedReconfig(&m.Entry); r != nil {
		r.hasMetOtherChange = c.mayBeChangingConfig(leader, r)
	}
}

// forwardedReconfig returns the request to change the members that a message between servers is about, or nil.
func (c *Checker) forwardedReconfig(entry *tree.Entry) *request {
	if conn := c.attached[attachment{entry.Session, entry.Attachment}]; conn != nil {
		return conn.pendingReconfig()
	}
	return nil
}

// pendingReconfig returns the connection's oldest request to change the members that has no response, or nil.
func (conn *connection) pendingReconfig() *request {
	for _, r := range conn.pending {
		if r.Operation.Op == tree.Reconfigure {
			return r
		}
	}
	return nil
}

// reconfigLimit returns the time within which a leader makes or gives up a change of members in a calm period. It waits
// for the consensus protocol, and then for the write to /zookeeper/config, which it presumes lost after the longest session.
func (c *Checker) reconfigLimit(s *server) time.Duration {
	return c.changeLimit + milliseconds(s.node.Options.MaxSessionTimeout)
}

// checkChangeIsTimely checks at a leader's tick that the consensus protocol answers a change of members in a calm period.
// Until it does, the leader refuses all others.
func (c *Checker) checkChangeIsTimely(leader *server) {
	if pending := leader.node.Reconfig.Request; pending == 0 || pending != leader.awaitedChange {
		leader.awaitedChange = pending
		leader.awaitedSince = c.calmTime
	} else if wait := c.calmFor(leader.awaitedSince); wait > c.changeLimit {
		c.violate(i18n.New("zkmodel.change-stalled", "Server", c.name(leader.id), "Duration", wait))
	}
}

// mayBeUnusable reports whether the replicating protocol may be unable to work with the given voters,
// because one is not a server, or because Paxos has quorums of a fixed size.
func (c *Checker) mayBeUnusable(voters []protocols.NodeID) bool {
	isFixed := func(quorum string) bool { return cmp.Or(c.setup.Parameters[quorum], "majority") != "majority" }
	return int(slices.Max(voters)) > len(c.servers) || isFixed("q1") || isFixed("q2")
}
