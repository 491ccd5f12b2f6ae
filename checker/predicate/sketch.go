package predicate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/lazyregexp"
)

// Context holds what is needed to read a condition or the description of a node.
type Context struct {
	// Board says in which notation the protocol's nodes are written.
	Board *protocols.Blackboard
	// Names holds the names of the nodes, in the order of their IDs.
	Names []string
	// Start holds the state of each node at the start, to which conditions such as "is overwritten" refer.
	Start []protocols.Sketch
	// Properties lists the names that the condition "NAME is violated" accepts.
	Properties []string
	// Quorums holds the quorums with the chosen settings. Predicate.Refutation needs this field and the following.
	Quorums protocols.Quorums
	// IsLinearizable is true if the protocol promises linearizability with those settings.
	IsLinearizable bool
	// Reachable holds for each node the indexes of the nodes that it can ever reach, its own among them. A node that
	// stays down reaches none.
	Reachable [][]int
}

// stateWords holds the words that a question may use for each state. The first is the state itself.
var stateWords = [][]string{
	{display.NotVoted, "init", "initial", "working"},
	{display.VotedYes, "prepared", "ready", "in doubt", "uncertain"},
	{display.VotedNo},
	{display.Precommitted, "precommit", "pre-committed"},
	{display.Committed, "decided commit", "commit"},
	{display.Aborted, "decided abort", "abort"},
	{display.Undecided, "collecting votes", "waiting"},
}

// stateNamed returns the state for which word stands, or "".
func stateNamed(word string) string {
	for _, words := range stateWords {
		if slices.Contains(words, word) {
			return words[0]
		}
	}
	return ""
}

// SketchOf returns the state of a node that describes itself as d. It reads no label.
func SketchOf(d *display.Node, isUp bool) protocols.Sketch {
	s := protocols.Sketch{HasLog: true, Term: d.Term, Leads: d.Leads && !d.IsEstablishing, HasWonElection: d.Leads, IsDown: !isUp, State: display.NotVoted}
	s.Values = slices.Clone(d.Values)
	for _, cell := range d.Log {
		s.Log = append(s.Log, protocols.SketchEntry{Index: cell.Index, Term: cell.Term, Value: cell.Value})
		if cell.Value != "" {
			s.Values = append(s.Values, cell.Value)
		}
		if cell.Committed {
			s.Committed = cell.Index
		}
		s.State = cmp.Or(cell.Transaction, s.State) // Of a node that is down, only the log is known.
	}
	s.State = cmp.Or(d.Transaction, s.State)
	return s
}

// These limits keep a description within what a search and a picture can handle.
const (
	maxEntries = 20
	maxTerm    = 60_000 // A picture takes a term of more than 16 bits for a ballot.
)

var (
	// acceptedSyntax matches an accepted value with its ballot, such as "accepted 10 X", "5.1:X" or "5X".
	acceptedSyntax = lazyregexp.New(`^(?:accepted )?(\d+(?:\.\d+)?)(?:[ :](` + valuePattern + `)|([A-Za-z][A-Za-z0-9]{0,11}))$`)
	// pairSyntax matches the same in parentheses, such as "(10,X)".
	pairSyntax = lazyregexp.New(`\(\s*([\d.]+)\s*,\s*(\w+)\s*\)`)
	// logSyntax matches a list of terms or zxids, in which an underscore stands for a missing entry.
	logSyntax = lazyregexp.New(`^(?:log )?\[?((?:(?:\d+(?::\d+)?|_) ?)+)\]?$`)
	// listedTerms matches a log whose terms are separated by commas.
	listedTerms = lazyregexp.New(`(?:^|,)\s*(?:log )?\[?\d+(?::\d+)?(?:\s*,\s*\d+(?::\d+)?)+`)
)

// valuePattern matches a value of Paxos.
const valuePattern = `[A-Za-z0-9]{1,12}`

// ParseSketch reads the description of the node with the given ID, such as "1 1 4, term 5, down". If the text is
// invalid, problem says why.
func (c *Context) ParseSketch(id protocols.NodeID, text string) (s protocols.Sketch, problem i18n.Message) {
	text = pairSyntax().ReplaceAllString(text, "$1 $2")
	text = listedTerms().ReplaceAllStringFunc(text, func(log string) string { return log[:1] + strings.ReplaceAll(log[1:], ",", " ") })
	for part := range strings.SplitSeq(text, ",") {
		part = strings.Join(strings.Fields(part), " ")
		before := s
		if !c.parsePart(&s, id, part) {
			return s, c.unreadable(part)
		}
		if contradictsEarlierPart(&before, &s) {
			return s, i18n.New("predicate.given-twice", "Text", part)
		}
	}
	switch {
	case s.Committed > uint64(len(s.Log)):
		return s, i18n.New("predicate.committed-beyond-log", "Index", s.Committed)
	case s.Leads && s.IsDown:
		return s, i18n.New("predicate.leader-is-down")
	case s.AckedBy != nil && !s.Leads:
		return s, i18n.New("predicate.acked-without-leading")
	}
	return s, problem
}

// contradictsEarlierPart reports whether a part of a description has changed what an earlier part said.
func contradictsEarlierPart(before, after *protocols.Sketch) bool {
	return before.HasLog && !slices.Equal(before.Log, after.Log) || before.Term != 0 && before.Term != after.Term ||
		before.Vote != 0 && before.Vote != after.Vote || before.State != "" && before.State != after.State ||
		before.Committed != 0 && before.Committed != after.Committed
}

// DescribeNotation says how a node is written.
func (c *Context) DescribeNotation() i18n.Message {
	if c.Board.Notation == protocols.StoredValues {
		return i18n.New("predicate.notation.values")
	}
	return i18n.New("predicate.notation." + cmp.Or(c.Board.TermName, string(c.Board.Notation)))
}

// unreadable says that a part of a description is not in the notation.
func (c *Context) unreadable(text string) i18n.Message {
	return i18n.New("predicate.unreadable", "Text", text, "Notation", c.DescribeNotation())
}

// parsePart adds to s what one part of a description says, and reports whether it could read the part.
func (c *Context) parsePart(s *protocols.Sketch, id protocols.NodeID, part string) bool {
	lower := strings.ToLower(part)
	switch {
	case lower == "down" || lower == "crashed":
		s.IsDown = true
		return true
	case c.Board.Notation == protocols.TransactionStates:
		s.State = stateNamed(lower)
		return s.State != ""
	case hasElections(c) && slices.Contains([]string{"leader", "leads", "primary"}, lower):
		s.Leads = true
		return true
	case c.Board.Notation == protocols.StoredValues:
		return false
	case slices.Contains([]string{"", "-", "empty", "nothing", "none"}, lower):
		s.HasLog, s.Log = true, nil
		return true
	case c.Board.Notation == protocols.BallotAndValue:
		return c.parseAcceptorPart(s, id, part)
	}
	return c.parseLogPart(s, lower)
}

// parseLogPart is parsePart for the notation LogOfTerms.
func (c *Context) parseLogPart(s *protocols.Sketch, part string) (ok bool) {
	word, rest, _ := strings.Cut(part, " ")
	isRaftLike := c.Board.Resume != nil
	switch {
	case logSyntax().MatchString(part):
		s.HasLog = true
		words := strings.Fields(logSyntax().FindStringSubmatch(part)[1])
		s.OmitsEarlierTerms = len(words) == 1 && strings.Contains(words[0], ":")
		s.Log, ok = c.parseLog(words)
		return ok
	case word == c.Board.TermName:
		s.Term, ok = parseNumber(rest)
		return ok
	case !isRaftLike:
		return false
	case word == "committed":
		s.Committed, ok = parseNumber(rest)
		return ok
	case word == "voted":
		s.Vote = c.NodeNamed(strings.TrimPrefix(rest, "for "))
		return s.Vote != 0
	case word == "acked" && strings.HasPrefix(rest, "by "):
		for _, name := range strings.Fields(rest)[1:] {
			s.AckedBy = append(s.AckedBy, c.NodeNamed(name))
		}
		return !slices.Contains(s.AckedBy, 0)
	}
	return false
}

// parseLog reads the terms or zxids of a log. A missing entry is left out, so the indexes then have a gap.
// A zxid stands for the earlier ones of its epoch too.
func (c *Context) parseLog(words []string) (log []protocols.SketchEntry, ok bool) {
	var index uint64
	counts := map[uint64]uint64{}
	for _, word := range words {
		if word == "_" {
			index++
			continue
		}
		termText, counterText, isZxid := strings.Cut(word, ":")
		term, ok := parseNumber(termText)
		counter := counts[term] + 1
		if isZxid {
			counter, _ = parseNumber(counterText) // An invalid counter is 0, which is refused below.
		}
		if !ok || isZxid && !c.usesZxids() || counter <= counts[term] || counter > maxEntries {
			return nil, false
		}
		for ; counts[term] < counter; counts[term]++ {
			index++
			log = append(log, protocols.SketchEntry{Index: index, Term: term})
		}
	}
	return log, index <= maxEntries
}

// parseAcceptorPart is parsePart for the notation BallotAndValue.
func (c *Context) parseAcceptorPart(s *protocols.Sketch, id protocols.NodeID, part string) (ok bool) {
	word, rest, _ := strings.Cut(strings.ToLower(part), " ")
	switch match := acceptedSyntax().FindStringSubmatch(part); {
	case word == "promised":
		s.Term, ok = c.parseBallot(rest)
	case word == "leads":
		s.Term, ok = c.parseBallot(rest)
		ballot := protocols.Ballot(s.Term)
		s.Leads, ok = true, ok && (ballot.Leader() == 0 || ballot.Leader() == id)
	case match != nil:
		var ballot uint64
		ballot, ok = c.parseBallot(match[1])
		s.HasLog, s.Log = true, []protocols.SketchEntry{{Index: 1, Term: ballot, Value: cmp.Or(match[2], match[3])}}
	}
	return ok
}

// parseBallot reads a ballot such as "5.1". One without a proposer, such as "5", gets the proposer 0.
func (c *Context) parseBallot(text string) (ballot uint64, ok bool) {
	countText, proposerText, hasProposer := strings.Cut(text, ".")
	count, ok := parseNumber(countText)
	proposer, isNumber := parseNumber(proposerText)
	if hasProposer && (!isNumber || proposer > uint64(len(c.Names))) {
		return 0, false
	}
	return uint64(protocols.NewBallot(count, protocols.NodeID(proposer))), ok
}

// parseNumber reads a number from 1 to maxTerm. It returns 0 and false for anything else.
func parseNumber(text string) (number uint64, ok bool) {
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil || number > maxTerm {
		return 0, false
	}
	return number, number > 0
}

// NodeNamed returns the ID of the node with the given name, or 0. As in the Raft paper, S3 stands for the third.
func (c *Context) NodeNamed(name string) protocols.NodeID {
	for i, known := range c.Names {
		if strings.EqualFold(name, known) || strings.EqualFold(name, "s"+strconv.Itoa(i+1)) {
			return protocols.NodeID(i + 1)
		}
	}
	return 0
}

// usesZxids reports whether entries are named by their epoch and a counter.
func (c *Context) usesZxids() bool { return c.Board.TermName == "epoch" }

// counterOf returns how many entries up to and including log[at] have its term.
func counterOf(log []protocols.SketchEntry, at int) (counter int) {
	for _, e := range log[:at+1] {
		if e.Term == log[at].Term {
			counter++
		}
	}
	return counter
}

// entryName names log[at] as pictures do: "3@2" for index 3 and term 2, or the zxid "2:1".
func (c *Context) entryName(log []protocols.SketchEntry, at int) string {
	if c.usesZxids() {
		return fmt.Sprintf("%d:%d", log[at].Term, counterOf(log, at))
	}
	return fmt.Sprintf("%d@%d", log[at].Index, log[at].Term)
}

// termText formats a term, an epoch or a ballot. A ballot whose proposer was not given is a plain number.
func termText(term uint64) string { return strings.TrimSuffix(display.Term(term), ".0") }

// describeTerm returns a term together with the protocol's word for it, such as "epoch 2".
func (c *Context) describeTerm(term uint64) i18n.Message {
	return i18n.New("predicate.number."+c.Board.TermName, "Number", termText(term))
}

// Describe returns the state of a node in the notation of the blackboard.
func (c *Context) Describe(s *protocols.Sketch) i18n.Message {
	var parts []i18n.Message
	add := func(applies bool, part i18n.Message) {
		if applies {
			parts = append(parts, part)
		}
	}
	switch c.Board.Notation {
	case protocols.TransactionStates:
		add(s.State != "", display.Word(s.State))
	case protocols.BallotAndValue:
		add(s.Term != 0, i18n.New("display.state.promised", "Ballot", termText(s.Term)))
		for _, e := range s.Log {
			add(true, i18n.New("predicate.sketch.accepted", "Ballot", termText(e.Term), "Value", e.Value))
		}
		add(s.HasLog && s.Log == nil, i18n.New("predicate.sketch.nothing-accepted"))
		add(s.Leads, display.Word("leader"))
	case protocols.StoredValues:
		add(s.Values != nil, i18n.New("predicate.sketch.stores", "Values", i18n.And(slices.Compact(slices.Clone(s.Values))...)))
		add(s.Values == nil && !s.IsDown, i18n.New("predicate.sketch.empty"))
		add(s.Term != 0, c.describeTerm(s.Term))
		add(s.Leads, display.Word("primary"))
	case protocols.LogOfTerms:
		var terms []string
		for _, e := range s.Log {
			terms = append(terms, termText(e.Term))
		}
		add(terms != nil, i18n.Plain(strings.Join(terms, " ")))
		add(s.HasLog && terms == nil, i18n.New("predicate.sketch.empty"))
		add(s.Term != 0, c.describeTerm(s.Term))
		add(s.Committed != 0, i18n.New("predicate.sketch.committed", "Index", s.Committed))
		add(s.Leads, display.Word("leader"))
	}
	add(s.IsDown, i18n.New("stepper.status.down"))
	return i18n.List(parts...)
}

// entryAt returns the place in log of the entry with the given index, or -1.
func entryAt(log []protocols.SketchEntry, index uint64) int {
	if at := int(index) - 1; at < len(log) && log[at].Index == index {
		return at
	}
	return slices.IndexFunc(log, func(e protocols.SketchEntry) bool { return e.Index == index })
}

// hasEntry reports whether log has an entry with the index and the term of e.
func hasEntry(log []protocols.SketchEntry, e protocols.SketchEntry) bool {
	at := entryAt(log, e.Index)
	return at >= 0 && log[at].Term == e.Term
}

// countNodes returns how many of the nodes satisfy test.
func countNodes(nodes []protocols.Sketch, test func(*protocols.Sketch) bool) (count int) {
	for i := range nodes {
		if test(&nodes[i]) {
			count++
		}
	}
	return count
}

// majority returns the least number of nodes that are a majority.
func (c *Context) majority() int { return len(c.Names)/2 + 1 }
