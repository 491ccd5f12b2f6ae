package predicate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
)

// State is what a predicate sees of a cluster.
type State struct {
	// Nodes holds the nodes in the order of their IDs.
	Nodes []*protocols.Sketch
	// History holds the operations of the clients so far.
	History history.History
	// IsViolated reports whether the run so far has violated one of Predicate.Properties.
	IsViolated func(property string) bool
}

// condition tests a state. If it holds, detail may say how, such as which entry is lost.
type condition func(s *State) (holds bool, detail i18n.Message)

// Predicate is a condition on the state of a cluster. Its exported fields tell a search what the condition needs.
type Predicate struct {
	// Text says exactly what the predicate means.
	Text i18n.Message
	// Subject is the node, entry or value that the predicate is about if it stems from "who" or "which", and else "".
	Subject string
	// Properties names the invariants and consistency models that State.IsViolated must know.
	Properties []string
	// Invariant names the invariant that the predicate contradicts, if it is the negation of one.
	Invariant i18n.Message
	// IsAboutService is true if the predicate asks how a cluster that is in service copes with faults.
	IsAboutService bool
	// Requests lists the reads and writes that the predicate is about. SameClient says which of them share a client.
	Requests []Request
	// CrashesMax is the number of nodes that the predicate allows to crash for good.
	CrashesMax int
	// NextLeader is the node whose election the predicate asks for, before any other node's. It is 0 otherwise.
	NextLeader protocols.NodeID
	// Leaders lists the nodes that the predicate asks to lead, in whichever terms.
	Leaders []protocols.NodeID
	// Picture holds the states that the predicate demands of the nodes, or is nil.
	Picture *Picture
	// Values lists the values of Paxos that the predicate names.
	Values []string
	// Needs lists the events without which the predicate would not become true.
	Needs []protocols.RunEvent
	// EventsMin is the number of events below which a search says little about the predicate.
	EventsMin int

	context    *Context
	conditions []condition
	// estimate, if not nil, is the Distance of a predicate that has no Picture.
	estimate func(s *State) int
	// refutations holds the arguments that Refutation tries. They may depend on all conditions.
	refutations []func() i18n.Message
	// sessions holds, for each condition about one client, the function that finds its two operations.
	sessions []func(ops history.History) (read, earlier *history.Operation)
	// needsWrite is true if a condition is about some write, whichever node gets it.
	needsWrite bool
}

// Refutation says why the predicate never becomes true if the protocol is unchanged. It is zero if that is unknown.
func (p *Predicate) Refutation() (why i18n.Message) {
	for _, refute := range p.refutations {
		why = i18n.First(why, refute())
	}
	return why
}

// refuteBy adds an argument for Refutation.
func (p *Predicate) refuteBy(why func() i18n.Message) { p.refutations = append(p.refutations, why) }

// Holds reports whether the predicate is true of a state. detail then says how, if that is not obvious.
func (p *Predicate) Holds(s *State) (holds bool, detail i18n.Message) {
	for _, test := range p.conditions {
		holds, how := test(s)
		if !holds {
			return false, i18n.Message{}
		}
		detail = i18n.First(detail, how)
	}
	return true, detail
}

// Excludes reports whether a search for the predicate leaves out a state in which it is not true. A search that is
// to answer no must pass true for isExhaustive.
func (p *Predicate) Excludes(s *State, isExhaustive bool) bool {
	if p.NextLeader != 0 {
		for i, node := range s.Nodes {
			if p.context.isNewLeader(i, node) || node.HasWonElection && !node.Leads && protocols.NodeID(i+1) != p.NextLeader {
				return true
			}
		}
	}
	return p.Picture != nil && (!isExhaustive || p.Picture.IsComplete()) && p.Picture.Excludes(s.Nodes)
}

// Distance estimates how far a state is from one in which the predicate is true.
func (p *Predicate) Distance(s *State) int {
	switch {
	case p.Picture != nil:
		return p.Picture.Distance(s.Nodes)
	case p.estimate != nil:
		return p.estimate(s)
	case p.Requests != nil:
		return p.distanceOfRequests(s)
	}
	return 0
}

// form is one way to write a condition.
type form struct {
	// example shows the form in a list of all.
	example string
	// applies reports whether the form has a meaning for the protocol.
	applies func(c *Context) bool
	pattern func() *regexp.Regexp
	// add adds the condition to p, and returns its text. match holds the groups of pattern.
	add func(c *Context, p *Predicate, match []string) (text, problem i18n.Message)
}

// sentence returns the regular expression for a whole condition, in which NODE, ENTRY and VALUE are groups.
func sentence(pattern string) func() *regexp.Regexp {
	return lazyregexp.New("(?i)^(?:" + sentenceGroups.Replace(pattern) + ")$")
}

var sentenceGroups = strings.NewReplacer("NODE", `([\w-]+)`, "ENTRY", `(?:entry|index) (\d+(?:[@:]\d+)?)`, "VALUE", "("+valuePattern+")")

// These functions are the values of form.applies.
func hasLogs(c *Context) bool        { return c.Board.Notation == protocols.LogOfTerms }
func hasBallots(c *Context) bool     { return c.Board.Notation == protocols.BallotAndValue }
func hasTransaction(c *Context) bool { return c.Board.Notation == protocols.TransactionStates }
func hasClients(c *Context) bool     { return c.Board.Configure != nil }
func hasElections(c *Context) bool   { return c.HasLeaders() && !hasBallots(c) }
func hasProperties(c *Context) bool  { return hasClients(c) || c.Properties != nil }
func isLeaderless(c *Context) bool   { return hasClients(c) && !c.HasLeaders() }

// forms lists the ways to write a condition. The first that matches is taken.
var forms = []form{
	{"n4 leads", hasElections, sentence(`NODE (?:leads|is elected|becomes (?:the )?leader)`), (*Context).addLeads},
	{"a leader is elected", hasElections, sentence(`a (?:new )?leader is elected`), (*Context).addAnyElected},
	{"n4 leads later", hasElections, sentence(`NODE leads later()`), (*Context).addLeadsLater},
	{"n4 leads in term 3", hasElections, sentence(`NODE leads (?:in )?(?:term|epoch) (\d+)`), (*Context).addLeadsLater},
	{protocols.HarmTwoLeaders, hasLogs, sentence(`two (?:nodes lead|leaders)(?: are elected)? in (?:one|the same) (?:term|epoch)`), (*Context).addTwoLeaders},
	{"two nodes lead at once", hasElections, sentence(`two (?:nodes lead|leaders)(?: at once| at the same time)?`), (*Context).addSplitBrain},
	{"entry 3 is overwritten", hasLogs, sentence(`ENTRY is (?:overwritten|lost|removed)`), (*Context).addOverwritten},
	{"entry 3 is committed", hasLogs, sentence(`()ENTRY is committed`), (*Context).addCommitted},
	{"n1 commits entry 3", hasLogs, sentence(`NODE commits ENTRY`), (*Context).addCommitted},
	{protocols.HarmLostEntry, hasLogs, sentence(`a committed entry is (?:lost|overwritten)|what is lost`), (*Context).addLostEntry},
	{"n1 has 1 1 4", hasLogs, sentence(`NODE has (.+)`), (*Context).addHas},
	{protocols.HarmTwoValues, hasBallots, sentence(`two (?:different )?values are chosen`), (*Context).addTwoValues},
	{"a value other than X is chosen", hasBallots, sentence(`a value other than VALUE is chosen`), (*Context).addOtherChosen},
	{"X is chosen", hasBallots, sentence(`VALUE is chosen`), (*Context).addChosen},
	{"n2 accepts X", hasBallots, sentence(`NODE accepts VALUE`), (*Context).addAccepts},
	{"n2 commits", hasTransaction, sentence(`NODE (commits)`), (*Context).addDecides},
	{"n2 aborts", hasTransaction, sentence(`NODE (aborts)`), (*Context).addDecides},
	{"n2 decides", hasTransaction, sentence(`NODE (decides|learns the outcome)`), (*Context).addDecides},
	{protocols.HarmDisagreement, hasTransaction, sentence(`the nodes disagree`), (*Context).addDisagreement},
	{"a write succeeds at n1", hasClients, sentence(`a (write) succeeds(?: at NODE)?`), (*Context).addSucceeds},
	{"a read succeeds at n1", hasClients, sentence(`a (read) succeeds(?: at NODE)?`), (*Context).addSucceeds},
	{protocols.HarmStaleRead, hasClients, sentence(`a read is stale()`), staleRead(false)},
	{"a read is stale at n2", hasClients, sentence(`a read is stale at NODE`), staleRead(false)},
	{ownWriteMissed, hasClients, sentence(`(?:(?:a|one) client misses its own write|read.your.writes is violated)()`), staleRead(true)},
	{ownWriteMissed + " at n2", hasClients, sentence(`(?:a|one) client misses its own write at NODE`), staleRead(true)},
	{notMonotonic, hasClients, sentence(`reads are (?:not |non-)monotonic|(?:a|one) client['’]s reads go back|monotonic.reads (?:is|are) violated`), olderRead(true)},
	{"reads of two clients are not monotonic", hasClients, sentence(`reads of two clients are (?:not |non-)monotonic`), olderRead(false)},
	{"a failed write is read", hasClients, sentence(`(?:a failed|an unacknowledged) write is read`), (*Context).addFailedWriteRead},
	{"an acknowledged write is lost", hasClients, sentence(`(?:an acknowledged|a) write is lost`), (*Context).addLostWrite},
	{"an acknowledged write is lost in 2 crashes", isLeaderless, sentence(`(?:an acknowledged|a) write is lost in ([0-9]) crash(?:es)?`), (*Context).addLostWrite},
	{"linearizable is violated", hasProperties, sentence(`([\w-]+) is violated`), (*Context).addViolated},
}

// These goals stand for one predicate for each node, entry or value.
const (
	WhoLeads         = "who leads"                     // WhoLeads asks of each node whether it can be the next leader.
	WhichOverwritten = "which entries are overwritten" // WhichOverwritten asks that of each entry at the start.
	WhichChosen      = "which values are chosen"       // WhichChosen asks that of each value at the start, and of a new one.
)

// Examples returns an example of each form of goal that fits the notation.
func (c *Context) Examples() (examples []string) {
	switch c.Board.Notation {
	case protocols.LogOfTerms:
		examples = []string{WhoLeads, WhichOverwritten}
	case protocols.BallotAndValue:
		examples = []string{WhichChosen}
	}
	for _, f := range forms {
		if f.applies(c) {
			examples = append(examples, f.example)
		}
	}
	return examples
}

// Parse reads a goal, which consists of conditions that are joined by "and". It returns one predicate, or one for
// each node, entry or value if the goal asks "who" or "which". If the text is invalid, problem says why.
func (c *Context) Parse(text string) (predicates []*Predicate, problem i18n.Message) {
	text = strings.Join(strings.Fields(strings.TrimRight(text, "?. ")), " ")
	subjects, format := c.expand(text)
	if subjects == nil {
		return nil, i18n.New("predicate.nothing-to-ask", "Text", text)
	}
	for _, subject := range subjects {
		if format != "" {
			text = fmt.Sprintf(format, subject)
		}
		p, problem := c.parseConjunction(text)
		if !problem.IsZero() {
			return nil, problem
		}
		p.Subject, predicates = subject, append(predicates, p)
	}
	return predicates, problem
}

// expand returns the subjects of a goal that asks "who" or "which", and the format of the goal for one of them. For
// any other goal it returns the single subject "".
func (c *Context) expand(text string) (subjects []string, format string) {
	switch lower := strings.ToLower(text); {
	case c.Board.Notation == protocols.LogOfTerms && slices.Contains([]string{WhoLeads, "who is elected", "who can be elected"}, lower):
		for i, name := range c.Names {
			if !c.Start[i].IsDown {
				subjects = append(subjects, name)
			}
		}
		return subjects, "%s leads"
	case c.Board.Notation == protocols.LogOfTerms && (lower == WhichOverwritten || lower == "which entries can be overwritten"):
		return c.entryNames(), "entry %s is overwritten"
	case c.Board.Notation == protocols.BallotAndValue && (lower == WhichChosen || lower == "which values can be chosen"):
		values := c.ValuesAtStart()
		return append(values, NewValues(values, 1)...), "%s is chosen"
	}
	return []string{""}, ""
}

// parseConjunction reads conditions that are joined by "and".
func (c *Context) parseConjunction(text string) (*Predicate, i18n.Message) {
	p := &Predicate{context: c, EventsMin: 1}
	var texts []i18n.Message
	parts := strings.Split(text, " and ")
	for _, part := range parts {
		if len(parts) > 1 && strings.HasSuffix(part, " leads") { // Beside other conditions, it need not be the next leader.
			part += " later"
		}
		at := slices.IndexFunc(forms, func(f form) bool {
			return f.applies(c) && f.pattern().MatchString(part)
		})
		if at < 0 {
			return nil, i18n.New("predicate.unknown-goal", "Text", part, "Examples", i18n.Clauses(c.Examples()...))
		}
		described, problem := forms[at].add(c, p, forms[at].pattern().FindStringSubmatch(part)[1:])
		if !problem.IsZero() {
			return nil, problem
		}
		texts = append(texts, described)
	}
	if len(parts) > 1 {
		p.NextLeader, p.EventsMin = 0, max(p.EventsMin, len(parts))
	}
	c.completeRequests(p)
	p.Text = i18n.And(texts...)
	return p, i18n.Message{}
}

// Violations returns the predicates that contradict an invariant of the protocol, and that the states of the nodes show.
func (c *Context) Violations() (violations []*Predicate) {
	for _, harm := range []string{protocols.HarmLostEntry, protocols.HarmTwoLeaders, protocols.HarmTwoValues} {
		if p, problem := c.parseConjunction(harm); problem.IsZero() {
			violations = append(violations, p)
		}
	}
	return violations
}

// Occurs returns the predicate that the nodes are in the given states. If one of them demands what a picture does
// not show, problem says so.
func (c *Context) Occurs(nodes []protocols.Sketch) (p *Predicate, problem i18n.Message) {
	p = &Predicate{Text: i18n.New("predicate.goal.occurs." + string(c.Board.Notation)), context: c}
	return p, c.setPicture(p, nodes)
}

// setPicture makes p demand that the nodes are in the given states.
func (c *Context) setPicture(p *Predicate, nodes []protocols.Sketch) (problem i18n.Message) {
	for i := range nodes {
		if s := &nodes[i]; s.Vote != 0 || s.AckedBy != nil || s.IsDown || s.Leads && c.Board.Notation == protocols.BallotAndValue {
			return i18n.New("predicate.not-in-a-goal", "Node", c.Names[i])
		}
		for _, e := range nodes[i].Log {
			if e.Value != "" && !slices.Contains(p.Values, e.Value) {
				p.Values = append(p.Values, e.Value)
			}
		}
	}
	if p.Picture == nil {
		p.add(func(s *State) bool { return p.Picture.matches(s.Nodes) })
	}
	p.Picture = c.newPicture(nodes)
	p.EventsMin = max(p.EventsMin, p.Picture.eventsMin())
	if c.Board.Notation == protocols.LogOfTerms {
		p.Needs = append(p.Needs, protocols.WriteEvents, protocols.HeartbeatEvents)
	}
	return problem
}

// add adds a condition that needs no detail.
func (p *Predicate) add(holds func(s *State) bool) {
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) { return holds(s), i18n.Message{} })
}

// node returns the index of the named node, or says that there is none.
func (c *Context) node(name string) (index int, problem i18n.Message) {
	if id := c.NodeNamed(name); id != 0 {
		return int(id) - 1, problem
	}
	return 0, i18n.New("predicate.unknown-node", "Node", name, "Nodes", i18n.List(c.Names...))
}

// addViolated adds the condition that an invariant or a consistency model is violated.
func (c *Context) addViolated(p *Predicate, match []string) (text, problem i18n.Message) {
	name := match[0]
	if !slices.Contains(c.Properties, name) {
		known := c.Properties
		if nearest := hint.Nearest(name, known); nearest != "" {
			known = []string{nearest}
		}
		return text, i18n.New("predicate.unknown-property", "Property", name, "Known", i18n.List(known...))
	}
	p.Properties, p.EventsMin = append(p.Properties, name), max(p.EventsMin, 3)
	if name == Linearizable {
		p.IsAboutService = true
		p.needsWrite = true
		p.Requests = append(p.Requests, Request{Kind: history.Read}, Request{Kind: history.Read})
		p.refuteBy(c.whyLinearizable)
	} else {
		p.Needs = append(p.Needs, protocols.WriteEvents)
		p.Invariant = i18n.New("predicate.invariant.named", "Property", name)
	}
	p.add(func(s *State) bool { return s.IsViolated(name) })
	return i18n.New("predicate.goal.violated", "Property", name), problem
}

// These are the properties that conditions rely on without naming them.
const (
	Linearizable = "linearizable" // Linearizable is violated by a stale read.
	Agreement    = "agreement"    // Agreement is violated if two values are chosen.
)

// addHas adds the condition that a node is in a given state.
func (c *Context) addHas(p *Predicate, match []string) (text, problem i18n.Message) {
	node, problem := c.node(match[0])
	if !problem.IsZero() {
		return text, problem
	}
	nodes := make([]protocols.Sketch, len(c.Names))
	if p.Picture != nil {
		copy(nodes, p.Picture.Nodes)
	}
	if nodes[node].HasLog {
		return text, i18n.New("predicate.given-twice", "Text", match[0])
	}
	if nodes[node], problem = c.ParseSketch(protocols.NodeID(node+1), match[1]); !problem.IsZero() {
		return text, problem
	}
	return i18n.New("predicate.goal.has", "Node", c.Names[node], "State", c.Describe(&nodes[node])), c.setPicture(p, nodes)
}
