package harness

import (
	"fmt"
	"hash/crc32"
	"os"
	"reflect"
	"slices"
	"strings"
)

// A lost vote rarely leads to two leaders, even in a thousand runs. This file therefore checks the rules themselves.

// votesFile lists the node's votes across its restarts. It is not synced, so a power failure only makes the checks miss some.
const votesFile = dataFolder + "/votes"

// vote is the vote that a node has cast in a term, which may be for itself.
type vote struct {
	term, candidate int
	// isInMemory is true if the solution's currentTerm and votedFor had these values, and so mean what they seem to.
	isInMemory bool
}

// votes holds what a node has promised, and what it has saved.
type votes struct {
	cast []vote
	// saved holds currentTerm and votedFor as they were at the last call of Save.
	saved vote
	// saves counts the calls of Save that have changed something.
	saves int
	// leaders holds the name of the sender of each term's AppendEntries or InstallSnapshot.
	leaders map[int]string
	// received holds, for each term, the peers whose votes this process has received. It is nil until a request for one is answered.
	received map[int][]string
	// heard holds the peers from which any message has come.
	heard map[string]bool
}

// load reads the votes of the node's earlier processes.
func (v *votes) load() {
	v.leaders, v.heard = map[int]string{}, map[string]bool{}
	text, _ := os.ReadFile(votesFile) // There is none at the first start.
	for line := range strings.Lines(string(text)) {
		var earlier vote
		if _, err := fmt.Sscan(line, &earlier.term, &earlier.candidate, &earlier.isInMemory); err == nil && "\n"+line == earlier.record() {
			v.cast = append(v.cast, earlier)
		}
	}
}

func (v *votes) hasVotedIn(term int) bool {
	return slices.ContainsFunc(v.cast, func(earlier vote) bool { return earlier.term == term })
}

// record returns the vote as it is in votesFile. It begins a line and has a checksum, because a write may be torn.
func (v vote) record() string {
	text := fmt.Sprint(v.term, v.candidate, v.isInMemory)
	return fmt.Sprintf("\n%s %x\n", text, crc32.ChecksumIEEE([]byte(text)))
}

// voteInMemory returns the solution's currentTerm and votedFor, each of which is -1 if it has not been found.
func (n *node) voteInMemory() vote {
	return vote{term: n.memory.read(n.memory.term), candidate: n.memory.read(n.memory.vote), isInMemory: true}
}

// observeSavedVote is called when the solution saves its state. The caller holds n.mu.
func (n *node) observeSavedVote() { n.votes.saved = n.voteInMemory() }

// checkRestoredVote is called when Make has returned. The caller holds n.mu.
func (n *node) checkRestoredVote() {
	n.observeSavedVote()
	now := n.votes.saved
	for _, v := range n.votes.cast {
		if v.isInMemory && (now.term < v.term || now.term == v.term && now.candidate < 0) {
			n.breakRule("has voted for %s in term %d, but restarts with currentTerm %d and votedFor %d, so it could vote again in that term. "+
				"Both are persistent state (figure 2).", n.names[v.candidate], v.term, now.term, now.candidate)
		}
	}
}

// castVote records that the node has granted its vote, or has become the leader. The caller holds n.mu.
func (n *node) castVote(term, candidate int) {
	v := vote{term, candidate, true}
	v.isInMemory = v == n.voteInMemory()
	if at := slices.IndexFunc(n.votes.cast, func(earlier vote) bool { return earlier.term == term }); at >= 0 {
		if first := n.votes.cast[at].candidate; first != candidate {
			n.breakRule("has voted both for %s and for %s in term %d. A node votes for at most one candidate in a term, "+
				"and a leader has voted for itself (section 5.2).", n.names[first], n.names[candidate], term)
		}
		return
	}
	n.votes.cast = append(n.votes.cast, v)
	if file, err := os.OpenFile(votesFile, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o666); err == nil {
		fmt.Fprint(file, v.record())
		file.Close()
	}
}

// checkVoteIsSaved is called when the node grants a request for its vote. The caller holds n.mu.
func (n *node) checkVoteIsSaved(r request, candidate int) {
	v, saved := vote{r.term, candidate, true}, n.votes.saved
	// A solution may also save its vote first, and then set votedFor.
	if n.checksPersistence && !n.votes.hasVotedIn(r.term) && v == n.voteInMemory() && saved.term <= r.term && saved != v && n.votes.saves == r.savesBefore {
		n.breakRule("grants its vote to %s in term %d, but has not saved its state since it set votedFor. After a crash it could vote again. "+
			"Persistent state is saved before an RPC is answered (figure 2).", n.names[candidate], r.term)
	}
}

// checkElected is called when the node acts as the leader of a term, in the way that the text says. The caller holds n.mu.
func (n *node) checkElected(term int, act string) {
	if voters := n.votes.received[term]; n.votes.received != nil && term > 0 && 1+len(voters) <= len(n.names)/2 {
		n.breakRule("%s term %d, but has had the votes of only %d of its %d peers in that term. A leader needs a majority of the "+
			"votes of one term, and its term may change whenever it releases its lock (section 5.2).", act, term, len(voters), len(n.names)-1)
	}
}

// checkHasHeard is called when the node leads a term. Unlike checkElected, it needs no names. The caller holds n.mu.
func (n *node) checkHasHeard(term int) {
	if heard := n.votes.heard; 1+len(heard) <= len(n.names)/2 {
		n.breakRule("leads term %d, but has heard from only %d of its %d peers, so no majority can have elected it (section 5.2).",
			term, len(heard), len(n.names)-1)
	}
}

// checkCandidateIsUpToDate is called when the node grants a request for its vote. The caller holds n.mu.
func (n *node) checkCandidateIsUpToDate(r request, candidate int) {
	n.reportLog()
	own := r.lastEntryBefore
	// While the request has waited for the solution's lock, another may have replaced the log.
	if r.lastLogTerm >= 0 && r.lastLogTerm < own.term && own == n.lastEntry() && !n.votes.hasVotedIn(r.term) {
		n.breakRule("grants its vote to %s, whose log ends in term %d, although its own ends in term %d. The log with the later last "+
			"term is more up to date, however long the other is (section 5.4.1).", n.names[candidate], r.lastLogTerm, own.term)
	}
}

// lastEntry returns the last entry that the node has reported, if that is up to date. The caller holds n.mu.
func (n *node) lastEntry() entry {
	if r := &n.reported; !r.isOutdated && len(r.log) > 0 {
		return r.log[len(r.log)-1]
	}
	return entry{}
}

// request is what the harness understands of the arguments of an RPC.
type request struct {
	// term is -1 if there is no such field. lastIndex is the last index that an AppendEntries covers, or -1.
	term, lastIndex int
	// asksForVote is true for RequestVote, unless that may be a pre-vote. isAppend is true for AppendEntries.
	asksForVote, isAppend bool
	// lastCommand is the command in the last entry of an AppendEntries, or "".
	lastCommand string
	// lastLogTerm is the field of that name, or -1.
	lastLogTerm int
	// These are votes.saves, the vote in memory and the last entry before the request was handled.
	savesBefore     int
	voteBefore      vote
	lastEntryBefore entry
}

func readRequest(method string, args reflect.Value) request {
	r := request{term: intOf(fieldNamed(args, "term")), lastIndex: -1, isAppend: method == "AppendEntries"}
	if r.term < 0 {
		return request{term: -1, lastIndex: -1}
	}
	if previous, entries := intOf(fieldNamed(args, "prevlogindex")), fieldNamed(args, "entries"); previous >= 0 && entries.Kind() == reflect.Slice {
		if r.lastIndex = previous + entries.Len(); entries.Len() > 0 {
			r.lastCommand = commandOf(entries.Index(entries.Len() - 1))
		}
	}
	r.lastLogTerm = intOf(fieldNamed(args, "lastlogterm"))
	// The paper's request has a term and three numbers. A further field may mark a pre-vote.
	r.asksForVote = method == "RequestVote" && args.NumField() <= 4 &&
		!slices.ContainsFunc(fieldsOf(args.Type()), func(f field) bool { return !isInteger(args.Field(f.index).Type()) })
	return r
}

// observeCall is called when the solution sends a request to a peer. The caller holds n.mu.
func (n *node) observeCall(r request, peer int, args reflect.Value) {
	if r.asksForVote {
		n.reported.campaignTerm = r.term
	}
	if r.asksForVote && r.term > n.leadership.term {
		n.leadership.asCandidate = n.matchIndexes()
	}
	if !r.isAppend {
		return
	}
	n.checkElected(r.term, "sends AppendEntries in")
	n.observeLeadership(r.term, peer)
	entries := fieldNamed(args, "entries")
	for i := 0; entries.Kind() == reflect.Slice && i < entries.Len(); i++ {
		if term := intOf(fieldNamed(reflect.Indirect(entries.Index(i)), "term")); term > r.term {
			n.breakRule("sends AppendEntries in term %d with an entry of term %d. The request probably shares its memory with the log, "+
				"which a later leader has overwritten. Copy the entries before you release the lock.", r.term, term)
		}
	}
	// A Save in the term before may have been for this one, if the solution saves first and then sets currentTerm.
	isUnsaved := n.votes.saved.term < r.term-1 || n.votes.saved.term < r.term && n.votes.saves == 0
	if n.checksPersistence && n.voteInMemory() == (vote{r.term, n.self, true}) && isUnsaved {
		n.breakRule("leads term %d, but has not saved its state since it began that term. After a crash it could vote for "+
			"another leader of the same term. currentTerm and votedFor are persistent state (figure 2).", r.term)
	}
}

// observeVote is called when a peer has answered a request of the solution. The caller holds n.mu.
func (n *node) observeVote(r request, from string, reply reflect.Value) {
	isGranted := fieldNamed(reply, "votegranted")
	if !r.asksForVote || isGranted.Kind() != reflect.Bool {
		return
	}
	if n.votes.received == nil {
		n.votes.received = map[int][]string{}
	}
	if isGranted.Bool() && from != n.names[n.self] && !slices.Contains(n.votes.received[r.term], from) {
		n.votes.received[r.term] = append(n.votes.received[r.term], from)
	}
}

// observeReply is called when the solution has answered a request of the peer with the given number. The caller holds n.mu.
func (n *node) observeReply(r request, from int, reply reflect.Value) {
	if r.isAppend && r.term == n.reported.campaignTerm {
		n.reported.campaignTerm = 0
	}
	// Some solutions set votedFor to their leader. A late vote for that does no harm.
	hasWon := n.votes.leaders[r.term] == n.names[from] || r.voteBefore == vote{r.term, from, true}
	if r.asksForVote && isTrue(fieldNamed(reply, "votegranted")) && !hasWon {
		n.checkCandidateIsUpToDate(r, from)
		n.checkVoteIsSaved(r, from)
		n.castVote(r.term, from)
	}
	if r.isAppend && isCommand(r.lastCommand) && isTrue(fieldNamed(reply, "success")) {
		n.acknowledge(r)
	}
}
