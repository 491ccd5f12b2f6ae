package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
)

// Most operators resize a ZooKeeper ensemble by editing each server's zoo.cfg and restarting the
// servers in turn. In ZooKeeper each server then counts votes by its own file, so a careless edit can
// give two quorums. Here the voters stay replicated state, and the files only say what is wanted. Each
// server reports its file to the leader, which makes an ordinary reconfiguration once all of this holds:
//
//  1. A majority of the current voters lists the same participants.
//  2. Every server that would get a vote lists them too.
//  3. Every server that reports has the addresses of all of them, without which it could not follow them.
//
// A half-finished edit therefore changes nothing. Nor can the voters swing between two lists while the
// files stay the same: a return would need all servers that lost their vote to have the old list, so
// both majorities would have to be among the servers that are in both lists, where they do not fit.

// resizeTicks is the default of Options.ResizeTicks. It tells a server that is down from one that has
// yet to report to a new leader.
const resizeTicks = 20

// VotersDiffer is the note of a server whose file lists other participants than the current voters. Its
// Value is a protocols.Reconfigure with those voters.
const VotersDiffer protocols.NoteKind = "voters-differ"

// These are the notes from which the invariant files-agree follows a resize. Their Value is a Resize.
const (
	// FileRead is the note of a server that starts with a file which the voters are to follow.
	FileRead protocols.NoteKind = "file-read"
	// ResizeRequested is the note of a leader that asks its consensus protocol to change the voters.
	ResizeRequested protocols.NoteKind = "resize-requested"
)

// Resize describes a change of the voters that a file calls for.
type Resize struct {
	// Voters holds the current voters, as far as the server knows them.
	Voters []protocols.NodeID
	// Participants holds the servers that are to vote.
	Participants []protocols.NodeID
}

// differenceNoteTicks is the interval at which VotersDiffer is repeated. The first note comes after a
// tenth of it, when the server has caught up and a finished edit has taken effect.
const differenceNoteTicks = 600

// StaticConfig is a server's report to the leader of the servers in its configuration file.
type StaticConfig struct {
	// Servers lists all servers in the file, in increasing order.
	Servers []protocols.NodeID
	// Participants lists those that are not observers, in increasing order.
	Participants []protocols.NodeID
}

// staticConfig returns the report on this server's own file.
func (s *Server) staticConfig() StaticConfig {
	config := StaticConfig{Participants: VotersOf(s.Options.Specs)}
	for _, spec := range s.Options.Specs {
		config.Servers = append(config.Servers, spec.ID)
	}
	return config
}

// followsFile reports whether this server has a file that the voters are to follow.
func (s *Server) followsFile() bool { return s.Options.Resizes && len(s.Options.Specs) > 0 }

// noteFile reports the participants in this server's file, if the voters are to follow it.
func (s *Server) noteFile(out *protocols.Effects) {
	if s.followsFile() {
		out.Note(protocols.Note{Kind: FileRead, Value: Resize{Voters: s.Members, Participants: VotersOf(s.Options.Specs)}})
	}
}

// resize is called at every tick while there is a leader. The leader changes the voters if the files have
// agreed on others for Options.ResizeTicks, and tries again after as many if the consensus protocol refuses.
func (s *Server) resize(now time.Duration, out *protocols.Effects) {
	if !s.followsFile() {
		return
	}
	s.DifferingTicks++
	if slices.Equal(VotersOf(s.Options.Specs), s.Members) {
		s.DifferingTicks = 0
	} else if s.DifferingTicks%differenceNoteTicks == differenceNoteTicks/10 {
		out.Note(protocols.Note{Kind: VotersDiffer, Value: protocols.Reconfigure{Members: s.Members}})
	}
	s.reportStaticConfig(out)
	if s.Leader != s.Self {
		return
	}
	voters := s.agreedVoters()
	s.AgreedTicks++
	if voters == nil {
		s.AgreedTicks = 0
	} else if s.AgreedTicks >= s.Options.ResizeTicks {
		s.requestVoters(now, voters, out)
	}
}

// reportStaticConfig tells the leader, which may be this server, what this server's file lists.
func (s *Server) reportStaticConfig(out *protocols.Effects) {
	switch {
	case !s.followsFile() || s.Leader == 0:
	case s.Leader == s.Self:
		put(&s.StaticConfigs, s.Self, s.staticConfig())
	default:
		out.Send(s.Leader, s.staticConfig())
	}
}

// onStaticConfig records a server's report. If that completes an agreement and no report is missing, the
// leader acts at once, because an operator who sees the last server serve may go on to stop another.
func (s *Server) onStaticConfig(now time.Duration, from protocols.NodeID, config StaticConfig, out *protocols.Effects) {
	put(&s.StaticConfigs, from, config)
	if !s.followsFile() || s.Leader != s.Self {
		return
	}
	isMissing := func(id protocols.NodeID) bool { _, isKnown := s.StaticConfigs[id]; return !isKnown }
	if voters := s.agreedVoters(); voters != nil && !slices.ContainsFunc(slices.Concat(s.Members, s.staticConfig().Servers), isMissing) {
		s.requestVoters(now, voters, out)
	}
}

// requestVoters asks the consensus protocol to change the voters.
func (s *Server) requestVoters(now time.Duration, voters []protocols.NodeID, out *protocols.Effects) {
	s.AgreedTicks = 0
	out.Note(protocols.Note{Kind: ResizeRequested, Value: Resize{Voters: s.Members, Participants: voters}})
	s.stepReplicator(now, protocols.Requested{Request: s.nextRequestID(), Command: protocols.Reconfigure{Members: voters}}, out)
}

// agreedVoters returns the participants on which the servers' files agree, or nil if there is no
// agreement or they are the current voters.
func (s *Server) agreedVoters() []protocols.NodeID {
	for _, id := range s.Members {
		if wanted := s.StaticConfigs[id].Participants; len(wanted) > 0 && !slices.Equal(wanted, s.Members) && s.isAgreed(wanted) {
			return wanted
		}
	}
	return nil
}

// isAgreed reports whether the three conditions for a change to the given voters hold.
func (s *Server) isAgreed(voters []protocols.NodeID) bool {
	agrees := func(id protocols.NodeID) bool { return slices.Equal(s.StaticConfigs[id].Participants, voters) }
	agreeing := 0
	for _, id := range s.Members {
		if agrees(id) {
			agreeing++
		}
	}
	if agreeing <= len(s.Members)/2 {
		return false
	}
	if slices.ContainsFunc(voters, func(id protocols.NodeID) bool { return !slices.Contains(s.Members, id) && !agrees(id) }) {
		return false
	}
	return !slices.ContainsFunc(ordered.Keys(s.StaticConfigs), func(id protocols.NodeID) bool {
		return !protocols.ValidMembers(voters, s.StaticConfigs[id].Servers)
	})
}
