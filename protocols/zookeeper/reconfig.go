package zookeeper

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// The replication protocol decides which servers vote. Clients read the voters from the znode
// /zookeeper/config, which the leader keeps up to date, whoever changed the members. A client sends
// a reconfig request to its own server, which forwards it to the leader. The leader makes one
// change at a time. Once the new members are in force, it proposes an entry that writes them to
// the znode, and the outcome of that entry is the response to the client.
//
// With Options.AddsServers, the voters' addresses are part of the change that the replication
// protocol commits, so a server that has missed the change learns them in the next election. So is
// the new content of the znode, which the next leader writes if this one fails or loses its vote.
//
// A server without TLS or SASL may connect only once its address is known, but the new voters need a quorum
// before the change. So the leader names them (NamedServers), and gives them some time to catch up.

// ReconfigRequest holds the arguments of a client's request to change the members.
type ReconfigRequest struct {
	// Joining is a comma-separated list of the servers to add or replace, each with its addresses
	// in ZooKeeper's syntax (see ServerSpec).
	Joining string
	// Leaving is a comma-separated list of the IDs of the servers to remove.
	Leaving string
	// Members, if not empty, lists all servers of the new configuration, in the same syntax as
	// Joining.
	Members string
	// FromVersion is the version that the current configuration must have, or -1 for any.
	FromVersion int64
}

// ForwardReconfig is a follower's message that passes a client's reconfig request to the leader.
type ForwardReconfig struct {
	// Entry identifies the client's request by its session, connection and sequence number.
	Entry tree.Entry
	// Change is the requested change.
	Change ReconfigRequest
}

// ReconfigRejected is the leader's reply to a ForwardReconfig that changed nothing.
type ReconfigRejected struct {
	// Entry identifies the client's request.
	Entry tree.Entry
	// Code is the error to return to the client.
	Code tree.Code
}

// PendingReconfig is a client's membership change that the leader has asked the consensus protocol
// to make, and that has not finished yet.
type PendingReconfig struct {
	// Request is the ID of the request to the consensus protocol, or 0 if no change is in progress.
	Request uint64
	// From is the server that the client is connected to.
	From protocols.NodeID
	// Entry writes the new configuration to /zookeeper/config once the change has succeeded.
	Entry tree.Entry
	// HasReply is true once the consensus protocol has made or refused the change.
	HasReply bool
	// Refusal is the consensus protocol's reason for refusing the change, or "" if it succeeded.
	Refusal string
	// Change is the client's request.
	Change ReconfigRequest
	// RetryUntil is until when the change is tried again if it lacks a quorum, or 0 if it adds no voter.
	RetryUntil time.Duration
}

func (c *PendingReconfig) awaitsRetry(now time.Duration) bool {
	return c.Refusal == protocols.NotCaughtUp && now < c.RetryUntil
}

// maxJoinWait limits how long a client's membership change waits for new voters. Half of its session's timeout does too.
const maxJoinWait = 10 * time.Second

// codeByRefusal maps the consensus protocol's reasons for refusing a membership change to
// ZooKeeper's error codes. Any other reason is tree.NewConfigNoQuorum.
var codeByRefusal = map[string]tree.Code{
	protocols.Conflict: tree.ReconfigInProgress, protocols.Aborted: tree.BadArguments,
}

// maxUnauthorizedReconfigBytes is the Request.Size up to which a membership change is validated before the
// client's permission is checked, as in ZooKeeper. The leader does that for the clients of all servers, ahead
// of its other work, and a long request takes milliseconds.
const maxUnauthorizedReconfigBytes = 1 << 10

// onReconfigRequest passes a client's request for a membership change (ZooKeeper's reconfig) to the
// leader, or rejects it if reconfiguration is disabled. The client's connection c must have no
// other pending requests.
func (s *Server) onReconfigRequest(now time.Duration, client protocols.NodeID, c *Connection, request *Request, out *protocols.Effects) {
	code := tree.OK
	if !s.Options.ReconfigEnabled {
		code = tree.ReconfigDisabled
	} else if len(s.Options.Specs) == 0 {
		code = tree.Unimplemented // A standalone ZooKeeper responds in the same way.
	} else if request.Size() > maxUnauthorizedReconfigBytes && !s.tree().MayConfigure(c.Session) {
		code = tree.NoAuth
	}
	if code != tree.OK {
		s.Connections[client] = *c
		s.respond(client, c, request, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: code}, out)
		return
	}
	c.Pending = append(c.Pending, PendingRequest{Request: *request, Op: tree.Reconfigure, Number: c.Number + 1})
	c.ReconfigSentAt = now
	s.Connections[client] = *c
	change := ForwardReconfig{
		Entry: tree.Entry{Session: c.Session, Attachment: c.Attachment, Number: c.Number + 1}, Change: request.Reconfig,
	}
	switch s.Leader {
	case 0:
		s.closeConnection(client, ReasonNoLeader, out)
	case s.Self:
		s.startReconfig(now, s.Self, &change, out)
	default:
		out.Send(s.Leader, change)
	}
}

// startReconfig validates a client's request for a membership change (reconfig), and asks the
// consensus protocol to change the voters. It does nothing if this server is not the leader. The
// client is then not left waiting, because the server that it is connected to closes the connection
// on learning of the new leader.
func (s *Server) startReconfig(now time.Duration, from protocols.NodeID, m *ForwardReconfig, out *protocols.Effects) {
	if s.Leader != s.Self {
		return
	}
	text, version := s.tree().Configuration()
	before, _ := ParseSpecs(text)
	var specs []ServerSpec
	code := tree.OK
	switch {
	case s.IsChangingMembers, s.isChangingConfig(now), formatSpecs(s.wantedConfig()) != text: // The request would build on an outdated text.
		code = tree.ReconfigInProgress
	case m.Change.FromVersion != -1 && m.Change.FromVersion != version:
		code = tree.BadVersion
	default:
		specs, code = m.Change.apply(before, s.Options.MinVoters)
	}
	if code == tree.OK && !s.tree().MayConfigure(m.Entry.Session) {
		code = tree.NoAuth
	}
	if code != tree.OK {
		s.rejectReconfig(now, from, m.Entry, code, out)
		return
	}
	s.RequestedServers = ""
	m.Entry.Operation = tree.ReplaceConfiguration(version, formatSpecs(specs))
	command := protocols.Reconfigure{Members: VotersOf(specs)}
	if s.Options.AddsServers {
		command.Addresses, command.Context = voterLines(specs), changeContext(version, m.Entry.Operation.Data)
	}
	if slices.Equal(command.Members, s.Members) && !(s.Options.AddsServers && movesVoter(before, specs)) {
		s.proposeConfig(now, m.Entry, out)
		return
	}
	s.Reconfig = PendingReconfig{Request: s.nextRequestID(), From: from, Entry: m.Entry, Change: m.Change}
	if s.Options.AddsServers && movesVoter(before, specs) {
		s.RequestedServers = m.Entry.Operation.Data
		s.Reconfig.RetryUntil = now + min(time.Duration(s.tree().Sessions[m.Entry.Session].Timeout)*time.Millisecond/2, maxJoinWait)
	}
	s.stepReplicator(now, protocols.Requested{Request: s.Reconfig.Request, Command: command}, out)
}

// retryReconfig starts a client's change again that has lacked a quorum. The leader calls it at every tick.
func (s *Server) retryReconfig(now time.Duration, out *protocols.Effects) {
	if c := s.Reconfig; c.awaitsRetry(now) {
		s.Reconfig = PendingReconfig{}
		s.startReconfig(now, c.From, &ForwardReconfig{Entry: c.Entry, Change: c.Change}, out)
		s.Reconfig.RetryUntil = min(s.Reconfig.RetryUntil, c.RetryUntil)
	}
}

// NamedServers returns two lists of servers that clients have named, in the syntax of ParseSpecs: the content of
// /zookeeper/config, and what a client with the permission has asked this leader to make of it.
func (s *Server) NamedServers() [2]string {
	text, _ := s.tree().Configuration()
	return [2]string{text, s.RequestedServers}
}

// changeContext returns the text that says that the given version of /zookeeper/config is to be replaced
// by servers.
func changeContext(version int64, servers string) string {
	return fmt.Sprintf("version=%x\n%s", version, servers)
}

// voterLines returns the server.N line of each of the servers that vote.
func voterLines(specs []ServerSpec) (lines []string) {
	for _, spec := range specs {
		if !spec.Observer {
			lines = append(lines, spec.String())
		}
	}
	return lines
}

// movesVoter reports whether a voter in the list `after` has another address for servers than before.
func movesVoter(before, after []ServerSpec) bool {
	return slices.ContainsFunc(after, func(next ServerSpec) bool {
		return !next.Observer && !slices.ContainsFunc(before, next.hasSameAddress)
	})
}

// hasSameAddress reports whether s and other are the same server, with the same address for servers.
func (s ServerSpec) hasSameAddress(other ServerSpec) bool {
	return s.ID == other.ID && s.Address == other.Address
}

// trackChangeOfMembers takes the note of a broadcast or a delivery. A client's change that was accepted during an
// operator's would publish the former voters afterwards, possibly by way of the next leader.
func (s *Server) trackChangeOfMembers(note *protocols.Note) {
	if carrier, ok := note.Value.(protocols.CommandCarrier); ok {
		if _, isChange := carrier.ClientCommand().(protocols.Reconfigure); isChange {
			s.IsChangingMembers = note.Kind == protocols.Broadcast
		}
	}
}

// onMembersChanged records the voters that the consensus protocol has put in force.
func (s *Server) onMembersChanged(change protocols.Reconfigure) {
	s.Members, s.MembersContext = change.Members, change.Context
	for _, id := range s.Members {
		s.addServer(id)
	}
}

// finishReconfig completes the pending membership change once the consensus protocol has replied:
// it proposes the new content of /zookeeper/config, or reports the refusal.
func (s *Server) finishReconfig(now time.Duration, out *protocols.Effects) {
	if !s.Reconfig.HasReply || s.Reconfig.awaitsRetry(now) {
		return
	}
	c := s.Reconfig
	s.Reconfig = PendingReconfig{}
	if c.Refusal != "" {
		s.rejectReconfig(now, c.From, c.Entry, cmp.Or(codeByRefusal[c.Refusal], tree.NewConfigNoQuorum), out)
		return
	}
	s.RequestedServers = ""
	s.proposeConfig(now, c.Entry, out)
}

// proposeConfig proposes the entry that writes a client's membership change to /zookeeper/config.
func (s *Server) proposeConfig(now time.Duration, entry tree.Entry, out *protocols.Effects) {
	request := s.batchRequest(now, []tree.Entry{entry})
	s.ConfigWrittenAt, s.ConfigRequest = now, request.Request
	s.stepReplicator(now, request, out)
}

// isChangingConfig reports whether the leader is making a client's membership change, or has yet to
// apply it to /zookeeper/config. A proposal that outlasts every session timeout is presumed lost.
func (s *Server) isChangingConfig(now time.Duration) bool {
	return s.Reconfig.Request != 0 || s.ConfigRequest != 0 && now-s.ConfigWrittenAt <= time.Duration(s.Options.MaxSessionTimeout)*time.Millisecond
}

// rejectReconfig reports that a client's membership change failed with code. origin is the server
// that the client is connected to, which may be this one. entry identifies the client's request.
func (s *Server) rejectReconfig(now time.Duration, origin protocols.NodeID, entry tree.Entry, code tree.Code, out *protocols.Effects) {
	if rejection := (ReconfigRejected{Entry: entry, Code: code}); origin == s.Self {
		s.onReconfigRejected(now, &rejection, out)
	} else {
		out.Send(origin, rejection)
	}
}

// onReconfigRejected responds with an error to the client whose reconfig request the leader has
// rejected.
func (s *Server) onReconfigRejected(now time.Duration, rejection *ReconfigRejected, out *protocols.Effects) {
	id, here := s.ConnectionBySession[rejection.Entry.Session]
	c := s.Connections[id]
	if !here || c.Attachment != rejection.Entry.Attachment || !c.awaitsReconfig() {
		return
	}
	request := c.popPending()
	s.Connections[id] = c
	s.respond(id, &c, &request, s.tree().Zxid, tree.Result{Op: tree.Reconfigure, Code: rejection.Code}, out)
	s.processPending(now, id, maxStepReadWork, out)
}

// awaitsReconfig reports whether the connection's oldest pending request is a reconfig request that
// has been passed to the leader.
func (c Connection) awaitsReconfig() bool {
	return len(c.Pending) > 0 && c.Pending[0].Number != 0 && c.Pending[0].Op == tree.Reconfigure
}

// AddressDiffers is the note of a server whose line in /zookeeper/config has another address for servers
// than the one in its own file. Its Text is that line.
const AddressDiffers protocols.NoteKind = "address-differs"

// compareOwnAddress is called at every tick while there is a leader. If only clients can change the
// published addresses, it emits AddressDiffers at the same times as resize emits VotersDiffer.
func (s *Server) compareOwnAddress(out *protocols.Effects) {
	if !s.Options.AddsServers {
		return
	}
	s.DifferingTicks++
	if s.DifferingTicks%differenceNoteTicks != differenceNoteTicks/10 {
		return
	}
	text, _ := s.tree().Configuration()
	specs, _ := ParseSpecs(text)
	isOwn := func(spec ServerSpec) bool { return spec.ID == s.Self }
	published, own := slices.IndexFunc(specs, isOwn), slices.IndexFunc(s.Options.Specs, isOwn)
	// Many files give their own server the address 0.0.0.0, which says nothing about where it is.
	if published >= 0 && own >= 0 && !specs[published].hasSameAddress(s.Options.Specs[own]) && !strings.HasPrefix(s.Options.Specs[own].Address, "0.0.0.0:") {
		out.Note(protocols.Note{Kind: AddressDiffers, Text: specs[published].String()})
	}
}

// writeConfig proposes a write to /zookeeper/config if that znode does not list the current voters.
// Only the leader calls it.
func (s *Server) writeConfig(now time.Duration, out *protocols.Effects) {
	text, version := s.tree().Configuration()
	hasShrunk := s.Options.Resizes && text != "" // The file of a standalone server lists nobody.
	if len(s.Options.Specs) == 0 && !hasShrunk || s.isChangingConfig(now) || s.ConfigWrittenAt != 0 && now-s.ConfigWrittenAt <= retryTicks*s.Options.Tick {
		return
	}
	if wanted := formatSpecs(s.wantedConfig()); wanted != text {
		s.ConfigWrittenAt = now
		s.proposeBatch(now, []tree.Entry{{Operation: tree.ReplaceConfiguration(version, wanted)}}, out)
	}
}

// wantedConfig returns the list of servers in /zookeeper/config, corrected to have the current voters.
// If the voters follow the configuration files, the leader's file also decides the addresses and the
// observers. Otherwise the znode does, since clients may have changed them there, unless it has yet to
// get a client's change that the consensus protocol has committed.
func (s *Server) wantedConfig() []ServerSpec {
	text, version := s.tree().Configuration()
	if changed, isUnwritten := strings.CutPrefix(s.MembersContext, changeContext(version, "")); isUnwritten {
		text = changed
	}
	specs, _ := ParseSpecs(text)
	var next []ServerSpec
	votes := func(id protocols.NodeID) bool { return slices.Contains(s.Members, id) }
	for _, known := range s.Options.Specs {
		known.Observer = !votes(known.ID)
		if text == "" || !known.Observer || s.Options.Resizes {
			next = append(next, known)
		}
	}
	for _, published := range specs {
		staysObserver := published.Observer && !s.Options.Resizes
		published.Observer = !votes(published.ID)
		at := slices.IndexFunc(next, func(s ServerSpec) bool { return s.ID == published.ID })
		if at >= 0 && !s.Options.Resizes {
			next[at] = published
		} else if at < 0 && (staysObserver || !published.Observer) { // A voter is listed even if the leader's file lacks it.
			next = append(next, published)
		}
	}
	slices.SortFunc(next, func(a, b ServerSpec) int { return int(a.ID) - int(b.ID) })
	return next
}

// VotersToConfigure returns, in increasing order, the servers whose configuration files must all name
// each other before a client's membership change: the current voters, and those that a valid change
// would add. It returns nil if addresses are replicated, or if clients may not change the members.
func (s *Server) VotersToConfigure(change ReconfigRequest) []protocols.NodeID {
	if s.Options.AddsServers || !s.Options.ReconfigEnabled {
		return nil
	}
	text, _ := s.tree().Configuration()
	specs, _ := ParseSpecs(text)
	next, _ := change.apply(specs, s.Options.MinVoters)
	all := append(VotersOf(next), s.Members...)
	slices.Sort(all)
	return slices.Compact(all)
}
