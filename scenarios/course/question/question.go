package question

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
)

// Question is a parsed question.
type Question struct {
	// Text is the question as it was written.
	Text string
	// Title is the author's wording of the question, or "".
	Title string
	// Protocol is the protocol that the question is about.
	Protocol protocols.Protocol
	// Rule is the rule that is changed. It is the zero value if none is.
	Rule protocols.RuleChange
	// Goals holds the goal, or one for each node, entry or value if the question asks "who" or "which".
	Goals []*predicate.Predicate
	// Claims holds the answer that the author expects for each goal, or is nil.
	Claims []bool

	lab *scenarios.Lab
	// context holds the nodes' names and their complete states at the start.
	context predicate.Context
	// ids lists the nodes.
	ids []protocols.NodeID
	// given holds the nodes' states at the start as they were written.
	given []protocols.Sketch
	// allowed lists the events that the question allows, beyond those that its goal and its rule need.
	allowed []protocols.RunEvent
	// eventsMax is the number of events to which the question limits the runs, or 0.
	eventsMax int
	// settings holds the protocol's parameters, without those of the changed rule.
	settings map[string]string
	// key is the key that clients read and write.
	key string
	// sides is the partition at the start.
	sides partition
	// startsInService is true if the nodes first run without faults, until all follow the leader of the start.
	startsInService bool
}

// Error says what is wrong with the text of a question.
type Error struct {
	// Line is the number of the offending line, from 1. It is 0 if the error is in no single line.
	Line int
	// Reason says what is wrong, and what to write instead.
	Reason i18n.Message
}

// Describe returns the error with its place, for the user.
func (e *Error) Describe() i18n.Message {
	if e.Line == 0 {
		return e.Reason
	}
	return i18n.New("question.error.at", "Line", e.Line, "Reason", e.Reason)
}

// Error returns the error as the ID of a message with its arguments. Show Describe to users.
func (e *Error) Error() string { return e.Describe().String() }

// These are the limits of a question.
const (
	// MaxNodes is the size of the largest cluster.
	MaxNodes = 7
	// MaxBytes is the length of the longest text.
	MaxBytes = 8 << 10
	// maxEvents is the largest value of the key `events`.
	maxEvents = 60
)

// Occurs is the goal which asks whether the states of the nodes can occur, in place of starting from them.
const Occurs = "this state occurs"

// occursSyntax matches the ways to write that goal.
var occursSyntax = regexp.MustCompile(`(?i)^(this state occurs|these (logs|states|values) occur)[?.]?$`)

// keys lists what a line may begin with, besides the name of a node or of a setting.
var keys = []string{"title", "protocol", "nodes", "partition", "rule", "allow", "events", "goal", "answer"}

// line is one line of a question, without its key.
type line struct {
	number int
	text   string
	// order counts the lines before this one, among them those that a semicolon ends.
	order int
}

// fail returns an error in the line.
func (l line) fail(reason i18n.Message) error { return &Error{l.number, reason} }

// nodeKey matches the name of a node, as the lab or the Raft paper writes it.
var nodeKey = regexp.MustCompile(`^[ns]([0-9]+)$`)

// punctuation replaces the punctuation of a Chinese keyboard.
var punctuation = strings.NewReplacer("：", ":", "；", ";", "，", ",", "、", ",", "｜", "|", "（", "(", "）", ")", "？", "?", "。", ".")

// splitLines returns the lines of a question by their keys. A semicolon ends a line too, except in a title.
func splitLines(text string) (map[string]line, error) {
	lines := map[string]line{}
	for i, whole := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		whole = strings.TrimSpace(whole)
		parts := strings.Split(punctuation.Replace(whole), ";")
		if strings.HasPrefix(parts[0], "title:") || strings.HasPrefix(whole, "#") {
			parts = []string{strings.Replace(whole, "title：", "title:", 1)}
		}
		for _, part := range parts {
			if part = strings.TrimSpace(part); part == "" || part[0] == '#' {
				continue
			}
			key, value, hasColon := strings.Cut(part, ":")
			key = strings.ToLower(strings.TrimSpace(key))
			l := line{i + 1, strings.TrimSpace(value), len(lines)}
			if match := nodeKey.FindStringSubmatch(key); match != nil {
				key = "n" + match[1]
			}
			if _, isRepeated := lines[key]; isRepeated {
				return nil, l.fail(i18n.New("question.error.repeated", "Key", key))
			} else if !hasColon {
				return nil, l.fail(i18n.New("question.error.key", "Text", part, "Keys", i18n.List(keys...)))
			}
			lines[key] = l
		}
	}
	return lines, nil
}

// Parse reads a question. An error in the text has the type *Error.
func Parse(lab *scenarios.Lab, text string) (*Question, error) {
	if len(text) > MaxBytes {
		return nil, &Error{Reason: i18n.New("question.error.too-long", "Bytes", MaxBytes)}
	}
	lines, err := splitLines(text)
	if err != nil {
		return nil, err
	}
	q := &Question{Text: text, Title: lines["title"].text, lab: lab}
	for _, read := range []func(map[string]line) error{
		q.readProtocol, q.readSettings, q.readRule, q.readBounds, q.readNodes, q.configure, q.readPartition,
		q.readGoal, q.chooseStart, q.readClaims,
	} {
		if err := read(lines); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// Protocols returns the protocols about which questions can be asked.
func Protocols(lab *scenarios.Lab) []protocols.Protocol {
	return slices.DeleteFunc(slices.Clone(lab.Catalog.Protocols), func(p protocols.Protocol) bool { return p.Lab.Blackboard == nil })
}

// FindProtocol returns the protocol with the given name, if questions can be asked about it. It accepts the
// spellings of textbooks too, such as "2PC" and "Paxos Commit".
func FindProtocol(lab *scenarios.Lab, name string) (p protocols.Protocol, ok bool) {
	normalize := strings.NewReplacer("2pc", "twopc", "3pc", "threepc", " ", "", "-", "").Replace
	for _, p := range Protocols(lab) {
		if normalize(p.Name) == normalize(strings.ToLower(name)) {
			return p, true
		}
	}
	return p, false
}

// readProtocol reads the key `protocol`.
func (q *Question) readProtocol(lines map[string]line) error {
	var isKnown bool
	if q.Protocol, isKnown = FindProtocol(q.lab, lines["protocol"].text); isKnown {
		q.context.Board = q.Protocol.Lab.Blackboard
		return nil
	}
	var names []string
	for _, p := range Protocols(q.lab) {
		names = append(names, p.Name)
	}
	return lines["protocol"].fail(i18n.New("question.error.protocol", "Names", i18n.Or(names...)))
}

// readRule reads the key `rule`, which may also name the planted bug that makes the change.
func (q *Question) readRule(lines map[string]line) error {
	l, isGiven := lines["rule"]
	if !isGiven {
		return nil
	}
	var names []string
	for _, rule := range q.context.Board.Rules {
		names = append(names, rule.Name)
		if strings.EqualFold(strings.Join(strings.Fields(l.text), " "), rule.Name) || l.text == rule.Mutant && l.text != "" {
			q.Rule = rule
			return addDefaultStart(lines, rule.Start)
		}
	}
	if names == nil {
		return l.fail(i18n.New("question.error.no-rules", "Settings", DescribeSettings(&q.Protocol)))
	}
	return l.fail(i18n.New("question.error.rule", "Text", l.text, "Names", i18n.Clauses(names...)))
}

// addDefaultStart adds the lines of start to those of a question, unless that says anything about the nodes.
func addDefaultStart(lines map[string]line, start string) error {
	if slices.ContainsFunc(sortedKeys(lines), func(key string) bool { return key == "nodes" || key == "partition" || nodeKey.MatchString(key) }) {
		return nil
	}
	defaults, err := splitLines(start)
	maps.Copy(lines, defaults)
	return err
}

// Events returns the kinds of event that the key `allow` accepts for a protocol.
func Events(p *protocols.Protocol) []protocols.RunEvent {
	board, events := p.Lab.Blackboard, []protocols.RunEvent{protocols.RestartEvents}
	if board.Notation == protocols.LogOfTerms {
		events = append(events, protocols.WriteEvents)
	}
	if board.Heartbeat != "" {
		events = append(events, protocols.HeartbeatEvents)
	}
	return append(events, protocols.LateMessageEvents, protocols.HealEvents)
}

// ExampleGoals returns an example of each form of goal that a question about a protocol may have.
func ExampleGoals(p *protocols.Protocol) []string {
	c := predicate.Context{Board: p.Lab.Blackboard}
	if c.Board.Notation == protocols.StoredValues {
		return c.Examples()
	}
	return append(c.Examples(), Occurs)
}

// readBounds reads the keys `allow` and `events`.
func (q *Question) readBounds(lines map[string]line) error {
	if l, isGiven := lines["allow"]; isGiven {
		var known []string
		for _, event := range Events(&q.Protocol) {
			known = append(known, string(event))
		}
		for word := range strings.SplitSeq(strings.ToLower(l.text), ",") {
			if word = strings.TrimSpace(word); !slices.Contains(known, word) {
				return l.fail(i18n.New("question.error.allow", "Text", word, "Names", i18n.List(known...)))
			}
			q.allowed = append(q.allowed, protocols.RunEvent(word))
		}
	}
	var err error
	if l, isGiven := lines["events"]; isGiven {
		q.eventsMax, err = l.count(1, maxEvents)
	}
	return err
}

// count returns the number that the line holds.
func (l line) count(least, most int) (int, error) {
	n, err := strconv.Atoi(l.text)
	if err != nil || n < least || n > most {
		return 0, l.fail(i18n.New("question.error.number", "Text", l.text, "Least", least, "Most", most))
	}
	return n, nil
}

// readNodes reads the key `nodes` and the line of each node. Without that key, the last node that has a line is
// the last of the cluster, which has at least the size that the partition or the settings suggest.
func (q *Question) readNodes(lines map[string]line) (err error) {
	count, most := q.suggestedSize(lines), MaxNodes
	if l, isGiven := lines["nodes"]; isGiven {
		if count, err = l.count(max(2, q.context.Board.NodesMin), MaxNodes); err != nil {
			return err
		}
		most = count
	}
	for _, key := range sortedKeys(lines) {
		if match := nodeKey.FindStringSubmatch(key); match != nil {
			number, err := strconv.Atoi(match[1])
			if err != nil || number < 1 || number > most || key != "n"+strconv.Itoa(number) {
				return lines[key].fail(i18n.New("question.error.node", "Node", key, "Count", most))
			}
			count = max(count, number)
		}
	}
	for i := range count {
		q.context.Names = append(q.context.Names, "n"+strconv.Itoa(i+1))
		q.ids = append(q.ids, protocols.NodeID(i+1))
	}
	q.given = make([]protocols.Sketch, count)
	for i, name := range q.context.Names {
		if l, isGiven := lines[name]; isGiven {
			var problem i18n.Message
			if q.given[i], problem = q.context.ParseSketch(protocols.NodeID(i+1), l.text); !problem.IsZero() {
				return l.fail(problem)
			}
		}
	}
	adoptProposers(q.given)
	inheritEarlierTerms(q.given)
	return nil
}

// suggestedSize returns the number of nodes that the partition or the settings of a question suggest.
func (q *Question) suggestedSize(lines map[string]line) int {
	board, size := q.context.Board, 3
	if l, isGiven := lines["partition"]; isGiven {
		size = len(slices.Concat(splitSides(l.text)...))
	} else if board.ClusterSize != nil {
		size = board.ClusterSize(q.settings)
	}
	return min(max(size, 2, board.NodesMin), MaxNodes)
}

// sortedKeys returns the keys of the lines in the order of the text.
func sortedKeys(lines map[string]line) []string {
	return slices.SortedFunc(maps.Keys(lines), func(a, b string) int { return cmp.Or(cmp.Compare(lines[a].order, lines[b].order), cmp.Compare(a, b)) })
}

// readGoal reads the key `goal`. Without it, the question asks what the changed rule breaks or, if no rule is
// changed, whether the states of the nodes can occur.
func (q *Question) readGoal(lines map[string]line) error {
	l, isGiven := lines["goal"]
	switch {
	case isGiven:
	case q.Rule.Harm != "":
		l.text = q.Rule.Harm
	case q.hasStart() && q.context.Board.Notation != protocols.StoredValues:
		l.text = Occurs
	default:
		return l.fail(i18n.New("question.error.no-goal", "Examples", i18n.Clauses(q.context.Examples()...)))
	}
	var problem i18n.Message
	if occursSyntax.MatchString(l.text) && q.context.Board.Notation != protocols.StoredValues {
		if !q.hasStart() {
			return l.fail(i18n.New("question.error.no-state"))
		}
		if !q.sides.isWhole() {
			return lines["partition"].fail(i18n.New("question.error.partition-without-goal"))
		}
		wanted := q.given
		q.given = make([]protocols.Sketch, len(wanted))
		q.context.Start = q.completeStart()
		q.Goals = make([]*predicate.Predicate, 1)
		q.Goals[0], problem = q.context.Occurs(wanted)
	} else {
		q.context.Start, q.context.Properties = q.completeStart(), q.checkableProperties()
		q.Goals, problem = q.context.Parse(l.text)
	}
	if !problem.IsZero() {
		return l.fail(problem)
	}
	return nil
}

// hasStart reports whether the question says anything about a node.
func (q *Question) hasStart() bool {
	return slices.ContainsFunc(q.given, func(s protocols.Sketch) bool {
		return s.HasLog || s.Term != 0 || s.Vote != 0 || s.Leads || s.IsDown || s.State != "" || s.Committed != 0
	})
}

// checkableProperties returns the properties that a goal may name. The invariants must have seen how a state came
// about, so they cannot be checked after a start that is given.
func (q *Question) checkableProperties() (names []string) {
	if q.context.Board.Notation == protocols.TransactionStates {
		return nil
	}
	if q.context.ValuesAtStart() == nil {
		names = append(names, predicate.Linearizable)
	}
	for _, i := range q.Protocol.Lab.Invariants {
		if !q.hasStart() && q.context.Board.Disk != nil && isCheckable(i) {
			names = append(names, i.Name)
		}
	}
	return names
}

// readClaims reads the key `answer`: yes or no, or for "who" and "which" the subjects for which it is yes.
func (q *Question) readClaims(lines map[string]line) error {
	l, isGiven := lines["answer"]
	if !isGiven {
		return nil
	}
	if len(q.Goals) == 1 && (l.text == "yes" || l.text == "no") {
		q.Claims = []bool{l.text == "yes"}
		return nil
	}
	var subjects []string
	for _, goal := range q.Goals {
		subjects = append(subjects, goal.Subject)
	}
	q.Claims = make([]bool, len(q.Goals))
	for _, word := range strings.Fields(strings.ReplaceAll(l.text, ",", " ")) {
		if at := slices.Index(subjects, word); at >= 0 {
			q.Claims[at] = true
		} else if subjects[0] == "" {
			return l.fail(i18n.New("question.error.claim", "Text", l.text, "Names", i18n.Or("yes", "no")))
		} else if l.text != "none" {
			return l.fail(i18n.New("question.error.claim", "Text", word, "Names", i18n.List(append(subjects, "none")...)))
		}
	}
	if l.text == "" {
		return l.fail(i18n.New("question.error.claim", "Text", l.text, "Names", i18n.Or("yes", "no")))
	}
	return nil
}

// WithoutClaims returns the text of the question without its comments and the key `answer`.
func (q *Question) WithoutClaims() string {
	lines, _ := splitLines(q.Text) // Parse has accepted the text.
	var kept []string
	for _, key := range sortedKeys(lines) {
		if key != "answer" {
			kept = append(kept, fmt.Sprintf("%s: %s", key, lines[key].text))
		}
	}
	return strings.Join(kept, "\n")
}

// linkKey is the parameter of a link that holds a question.
const linkKey = "ask"

// Link returns the question as the fragment of a URL. Appended to the address of the site, it opens the question.
func (q *Question) Link() string { return "#" + url.Values{linkKey: {q.WithoutClaims()}}.Encode() }

// FromLink returns the text of the question in a link. ok is false if the link holds none.
func FromLink(link string) (text string, ok bool) {
	_, fragment, _ := strings.Cut(link, "#")
	values, err := url.ParseQuery(strings.TrimSpace(fragment))
	return values.Get(linkKey), err == nil && values.Has(linkKey)
}

// DescribeRule returns the name of a changed rule in the user's language.
func DescribeRule(rule *protocols.RuleChange) i18n.Message {
	return i18n.Lookup("question.rule."+strings.ReplaceAll(rule.Name, " ", "-"), rule.Name)
}

// DescribeProtocol says in which form a protocol answers questions.
func DescribeProtocol(p *protocols.Protocol) i18n.Message {
	return i18n.Lookup("question.protocol."+p.Name, p.Summary)
}
