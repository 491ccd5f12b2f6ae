// Package steprule lets a protocol state the rules that each of its nodes must follow at every
// step. An invariant of the whole cluster, such as agreement, breaks only when a bug meets a rare
// schedule. A step rule breaks the first time that the faulty line makes a difference, and so also
// points to that line.
//
// A protocol opts in by adding [Invariants] to Lab.Invariants, and by making its node [Observable].
// The simulator then shows each [Step] of the node to an [Observer], even if the node is wrapped
// in another one.
//
// An Observer must not trust the code that it checks. It keeps its own record of the messages that
// the node has sent and received, counts quorums itself, and compares the result with the node's
// state. It sees one node only, so no rule depends on what other nodes or the network do.
//
// The simulator checks step rules, and so does the model checker with rules=on. The trace of a real
// node that was killed lacks its last steps, so it is not checked.
package steprule

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Rule is a kind of requirement on the steps of a node. Each is reported as one invariant.
type Rule uint8

// These are the rules. Invariants gives their statements.
const (
	// Recovery concerns what a node knows after a restart.
	Recovery Rule = iota
	// StaleMessage concerns messages of an earlier term, ballot or epoch.
	StaleMessage
	// Monotonic concerns the state that a running node must never take back.
	Monotonic
	// Election concerns votes and promises, and how a candidate counts them.
	Election
	// Membership concerns changes of the voters.
	Membership
	// CommitQuorum concerns the acknowledgements on which a commit rests.
	CommitQuorum
	// CommitProgress concerns how soon acknowledged entries are committed, and the timers on which
	// progress depends.
	CommitProgress
	// LeaseGrant concerns the replies on which a lease rests.
	LeaseGrant
	// ReadQuorum concerns the replies on which a read rests.
	ReadQuorum
	// RuleCount is the number of rules.
	RuleCount
)

// raftThesis is the source of several rules.
const raftThesis = "Ongaro: Consensus: Bridging Theory and Practice, 2014, "

// descriptions holds the name, statement and source of each rule.
var descriptions = [RuleCount]struct{ name, statement, source string }{
	Recovery: {
		"recovery", "After a restart a node knows everything that it had written or promised. If its disk is damaged, it knows what it may have lost.",
		raftThesis + "section 3.8; Alagappan et al.: Protocol-Aware Recovery for Consensus-Based Storage, FAST 2018",
	},
	StaleMessage: {
		"stale-message", "A message from the time of an earlier election changes no log, vote count, commit index, lease or election timer.",
		raftThesis + "section 3.3",
	},
	Monotonic: {
		"monotonic-state", "A running node never takes back its term, vote, promise, commit index or decision, and drops log entries only if the leader's conflict with them.",
		raftThesis + "figures 3.1 and 3.2",
	},
	Election: {
		"election-quorum", "A node leads only with a quorum's votes for its term. A voter either refuses a candidate whose log is behind its own, or reports all that it has accepted.",
		raftThesis + "sections 3.4 and 3.6.1; Lamport: Paxos Made Simple, 2001, section 2.2",
	},
	Membership: {
		"membership-change", "A node uses the members that its log names, and a leader changes them only in steps whose quorums overlap, one at a time.",
		raftThesis + "chapter 4; Lamport, Malkhi, Zhou: Reconfiguring a State Machine, SIGACT News 2010",
	},
	CommitQuorum: {
		"commit-quorum", "A leader commits only what a quorum has durably acknowledged in its term, and a follower only what its leader has reported as committed.",
		raftThesis + "sections 3.5 and 3.6.2",
	},
	CommitProgress: {
		"commit-progress", "A leader commits what a quorum has acknowledged by its next heartbeat, a follower stores and applies what its leader sends, and no node waits for a timer that is not running.",
		raftThesis + "figure 3.1",
	},
	LeaseGrant: {
		"lease-grant", "A lease rests on a quorum's replies and is counted from when the request was sent. Until it ends, those who granted it elect no other leader.",
		raftThesis + "section 6.4.1",
	},
	ReadQuorum: {
		"read-quorum", "A read is confirmed only by a lease or by a quorum's replies to a request sent after it began, and sees all that the leader had committed by then.",
		raftThesis + "section 6.4",
	},
}

// Invariants returns the given rules as invariants, for a protocol's Lab.Invariants. Without
// arguments it returns all rules.
func Invariants(rules ...Rule) (invariants []protocols.Invariant) {
	if rules == nil {
		for rule := range RuleCount {
			rules = append(rules, rule)
		}
	}
	for _, rule := range rules {
		d := descriptions[rule]
		invariants = append(invariants, protocols.Invariant{Name: d.name, Statement: d.statement, Source: d.source, IsStepRule: true})
	}
	return invariants
}

// Lookup returns the rule with the given name, and whether there is one.
func Lookup(name string) (Rule, bool) {
	for rule := range RuleCount {
		if descriptions[rule].name == name {
			return rule, true
		}
	}
	return 0, false
}

// Observable is a node whose steps can be checked against rules.
type Observable interface {
	protocols.Node
	// NewObserver returns an observer for one incarnation of the node, from a start to the next crash.
	NewObserver() Observer
}

// Voter is an Observable whose votes count under an identity that it takes from its disk. It must remember
// all that it has promised for as long as it keeps that identity, whichever disk it starts with.
type Voter interface {
	Observable
	// VotingIdentity returns the number by which peers tell this node from one with another disk.
	VotingIdentity() uint64
}

// Observer checks the steps of one incarnation of a node. The model checker can run it only if
// it is plain data, apart from unexported names and from fields with the tag `codec:"-"`.
type Observer interface {
	// Observe checks a step that the node has just taken. It must not change the node, and should
	// not allocate, because it is called at every step.
	Observe(step *Step)
}

// Filter is a node that wraps another one, and withholds some of its events.
type Filter interface {
	protocols.Node
	// Withholds reports whether the wrapped node is currently kept from getting the event.
	Withholds(event protocols.Event) bool
}

// Step is one step of a node, and collects the results of checking it. If the node is wrapped,
// Event and Effects are those of the outermost wrapper, which may have its own messages and timers.
// A message that it holds back is among the Effects of the step in which the node has issued it.
type Step struct {
	// Node is the observed node after the step.
	Node Observable
	// Clock is the reading of the node's clock.
	Clock time.Duration
	// Event is the input of the step.
	Event protocols.Event
	// Effects are the outputs of the step.
	Effects protocols.Effects
	// Withheld is true if a Filter may have kept Event from the node.
	Withheld bool
	// Synced is true if all the writes that the node has issued are durable.
	Synced bool
	// Durable returns the synced content of the node's disk.
	Durable func() protocols.Disk
	// Boot describes the start of the node if this is its first step, and is nil otherwise.
	Boot *Boot

	// Exercised counts, for each rule, the occasions on which it could have been broken.
	Exercised [RuleCount]uint64
	// Violations lists the requirements that the step has broken.
	Violations []Violation
}

// Boot describes the start of a node.
type Boot struct {
	// Disk is what the node read from its disk.
	Disk protocols.Disk
	// Previous is the state in which the node crashed. It is nil unless all writes of that
	// incarnation were durable, and the node still has the same disk, possibly damaged. For a Voter the
	// simulator goes by the identity, and not by the disk.
	Previous Observable
}

// PreviousNode returns Boot.Previous as a node of type N. It reports false if the step is not a
// start, or if the state before the crash is not known.
func PreviousNode[N Observable](s *Step) (previous N, ok bool) {
	if s.Boot != nil {
		previous, ok = s.Boot.Previous.(N)
	}
	return previous, ok
}

// Violation is a broken requirement.
type Violation struct {
	// Rule is the rule to which the requirement belongs.
	Rule Rule
	// Detail says what the node did wrong. The checker adds the name of the node.
	Detail i18n.Message
}

// Violate records that the step breaks a rule.
func (s *Step) Violate(rule Rule, detail i18n.Message) {
	s.Violations = append(s.Violations, Violation{rule, detail})
}

// Require records that the step exercises a rule, and that it breaks the rule unless ok is true.
// The violation is described by the message with the given ID. Its arguments are called Actual and
// Expected whatever they mean, and callers pass 0 for an argument that the message does not use.
// Require allocates nothing if ok is true.
func Require[A, E any](s *Step, rule Rule, ok bool, messageID string, actual A, expected E) {
	s.Exercised[rule]++
	if !ok {
		s.Violate(rule, i18n.New(messageID, "Actual", actual, "Expected", expected))
	}
}

// RequireField is like Require for a requirement on one field of the node's state. The message also
// gets the name of the field as the argument Field.
func RequireField[T any](s *Step, rule Rule, ok bool, messageID, field string, actual, expected T) {
	s.Exercised[rule]++
	if !ok {
		s.Violate(rule, i18n.New(messageID, "Field", field, "Actual", actual, "Expected", expected))
	}
}

// RequireRecovered checks the rule Recovery for one field of a node that has just started. ok says
// whether the field's value, actual, preserves what the node knew before, expected.
func RequireRecovered[T any](s *Step, ok bool, field string, actual, expected T) {
	RequireField(s, Recovery, ok, "steprule.forgotten", field, actual, expected)
}

// RequireKept checks the rule Recovery for all the state of a node that has just started with an intact disk.
// Each field must have the value that it had in previous, unless exempt names it, as in "Role" or
// "Meta.Incarnation". A new field is thus taken to be durable until somebody says otherwise. The node must
// be a pointer to a struct. RequireKept panics if exempt names a field that it does not have.
func RequireKept(s *Step, previous Observable, exempt ...string) {
	after, before := reflect.ValueOf(s.Node).Elem(), reflect.ValueOf(previous).Elem()
	if found := requireFieldsKept(s, "", after, before, exempt); found != len(exempt) {
		panic(fmt.Sprintf("steprule: %v has only %d of the fields %v", after.Type(), found, exempt))
	}
}

// requireFieldsKept compares two structs, whose fields have names that begin with prefix. It returns the
// number of exempt fields that it has come across.
func requireFieldsKept(s *Step, prefix string, after, before reflect.Value, exempt []string) (found int) {
	for i := range after.NumField() {
		name := prefix + after.Type().Field(i).Name
		a := after.Field(i)
		b := before.Field(i)
		switch {
		case slices.Contains(exempt, name):
			found++
		case a.Kind() == reflect.Struct:
			found += requireFieldsKept(s, name+".", a, b, exempt)
		case reflect.DeepEqual(a.Interface(), b.Interface()):
			s.Exercised[Recovery]++
		default:
			RequireRecovered(s, false, name, fmt.Sprint(a), fmt.Sprint(b))
		}
	}
	return found
}

// RequireKeptEntry checks the rule Recovery for the entry at one position of the log. ok says whether a node
// that has just started has the entry that it had before.
func RequireKeptEntry[P any](s *Step, ok bool, position P) {
	Require(s, Recovery, ok, "steprule.changed-entry", position, 0)
}

// RequireWritten checks the rule Recovery for one field of a node whose writes are all durable: a
// restart would lose the value in memory unless the disk has it too.
func RequireWritten[T comparable](s *Step, field string, inMemory, onDisk T) {
	RequireField(s, Recovery, inMemory == onDisk, "steprule.not-written", field, inMemory, onDisk)
}

// RequireNothingDeferred checks the rule CommitProgress for a node whose writes are all durable.
// deferred is the number of its messages that still wait for the disk.
func RequireNothingDeferred(s *Step, deferred int) {
	Require(s, CommitProgress, deferred == 0, "steprule.progress.deferred", deferred, 0)
}

// RequireMonotonic checks the rule Monotonic for one field of a running node. ok says whether the
// step may change the field from before to after.
func RequireMonotonic[T any](s *Step, ok bool, field string, after, before T) {
	RequireField(s, Monotonic, ok, "steprule.taken-back", field, after, before)
}

// RequireUnchanged checks the rule StaleMessage for one field of a node that has just received a
// message of an earlier term.
func RequireUnchanged[T comparable](s *Step, field string, after, before T) {
	RequireField(s, StaleMessage, after == before, "steprule.stale", field, after, before)
}

// Received returns the sender and the message if the step's event is a message, and otherwise
// zero values.
func (s *Step) Received() (protocols.NodeID, protocols.Message) {
	e, _ := s.Event.(protocols.Received)
	return e.From, e.Message
}

// ShouldCheckDisk reports whether the node's memory should be compared with its disk after the step.
// That is so if all writes are durable, and either an fsync has just completed or the step has
// changed state that belongs on disk, which hasChanged says. A node from which a Filter withholds
// the fsync cannot know that it has completed.
func (s *Step) ShouldCheckDisk(hasChanged bool) bool {
	_, isPersisted := s.Event.(protocols.Persisted)
	return s.Synced && (isPersisted && !s.Withheld || hasChanged)
}

// HandlesTimer reports whether the step's event is the given timer, and has reached the node.
func (s *Step) HandlesTimer(timer protocols.Timer) bool {
	fired, ok := s.Event.(protocols.TimerFired)
	return ok && fired.Timer == timer && !s.Withheld
}

// HasNote reports whether the node emitted a note of the given kind in the step.
func (s *Step) HasNote(kind protocols.NoteKind) bool {
	for _, effect := range s.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == kind {
			return true
		}
	}
	return false
}

// SetsTimer reports whether the node set or restarted the given timer in the step.
func (s *Step) SetsTimer(timer protocols.Timer) bool {
	for _, effect := range s.Effects {
		if set, ok := effect.(protocols.SetTimer); ok && set.Timer == timer {
			return true
		}
	}
	return false
}
