package nodes

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/explain"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// coverageCounts counts what the nodes did during a search, for the coverage report. Each pair of a
// node state and an input counts once, however often the search meets it. Model.arenaMu guards the
// counts.
type coverageCounts struct {
	// taken counts how often each kind of node behavior occurred.
	taken map[branch]uint64
	types map[string]bool // the names of the types that were sent, received or written to disk
}

// branch identifies one kind of node behavior that the coverage report counts, such as receiving a
// certain type of message. Its name is kept in parts because joining them in each step would take
// as long as the step itself.
type branch struct {
	category string // the category, such as ofEvent
	action   string // actionReceived, actionFired or ""
	name     string // the message type, timer, event, note or milestone
}

// The verbs with which the coverage report says that a message arrived or a timer fired.
const (
	actionReceived = "received"
	actionFired    = "fired"
)

// The categories under which the coverage report groups what the nodes did.
const (
	ofEvent     = "event"
	ofNote      = "note"
	ofMilestone = "milestone"
	ofType      = "message or record"
)

// nodeStep is one call of Node.Step, with its event and its effects.
type nodeStep struct {
	event   protocols.Event
	effects protocols.Effects
}

// recordCoverage adds the calls of Node.Step that produced a node's transition to the coverage
// counts. Call it when the transition is added to the cache; any earlier, it would count twice when
// two workers compute the same transition.
func (m *Model) recordCoverage(o *transition) {
	if o.rareEffects == nil {
		return
	}
	for _, h := range o.rareEffects.nodeSteps {
		m.coverage.count(m, h.event, h.effects)
	}
	if o.rareEffects.nodeSteps = nil; o.rareEffects.isEmpty() {
		o.rareEffects = nil
	}
}

// count adds one event that a node handled, and the effects that it produced, to the coverage
// counts. A message that is sent, or a timer that is set, gets an entry with the count 0, so that
// reports show if it never arrives or fires.
func (c *coverageCounts) count(m *Model, event protocols.Event, effects protocols.Effects) {
	if c.taken == nil {
		c.taken, c.types = map[branch]uint64{}, map[string]bool{}
	}
	switch e := event.(type) {
	case protocols.Received:
		c.taken[branch{ofEvent, actionReceived, typeName(e.Message)}]++
		c.types[typeName(e.Message)] = true
	case protocols.TimerFired:
		c.taken[branch{ofEvent, actionFired, e.Timer.Name}]++
	default:
		c.taken[branch{ofEvent, "", eventName(event)}]++
	}
	var noted []branch // A branch counts once for each step, however many notes match it.
	note := func(b branch) {
		if !slices.Contains(noted, b) {
			noted = append(noted, b)
			c.taken[b]++
		}
	}
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			c.types[typeName(e.Message)] = true
			c.taken[branch{ofEvent, actionReceived, typeName(e.Message)}] += 0
		case protocols.SetTimer:
			c.taken[branch{ofEvent, actionFired, e.Timer.Name}] += 0
		case protocols.Persist:
			for _, write := range e.Writes {
				c.countWrite(write)
			}
		case protocols.Note:
			note(branch{ofNote, "", string(e.Kind)})
			for _, milestone := range m.config.Protocol.Lab.Milestones {
				if milestone.Kind == e.Kind && (milestone.Text == "" || milestone.Text == e.Text) {
					note(branch{ofMilestone, "", milestone.String()})
				}
			}
		}
	}
}

// countWrite notes, for the coverage report, that the type of the record, metadata or snapshot in a
// disk write has been used.
func (c *coverageCounts) countWrite(write protocols.Write) {
	switch w := write.(type) {
	case protocols.Append:
		c.types[typeName(w.Record)] = true
	case protocols.SetLabel:
		c.types[typeName(w.Label)] = true
	case protocols.SetMeta:
		c.types[typeName(w.Meta)] = true
	case protocols.SaveSnapshot:
		c.types[typeName(w.Snapshot)] = true
	}
}

// eventName returns the name under which an event other than a message or a timer appears in
// coverage reports.
func eventName(event protocols.Event) string {
	switch event.(type) {
	case protocols.Recovered:
		return "booted"
	case protocols.Requested:
		return "client request"
	case protocols.Persisted:
		return "fsync completed"
	case protocols.Disconnected:
		return "stream broke"
	}
	return typeName(event)
}

// typeName returns the name of a value's type, qualified by its package.
func typeName(value any) string {
	if value == nil {
		return "nothing"
	}
	return reflect.TypeOf(value).String()
}

// Coverage returns how often the nodes handled each kind of event, message and timer, and how often
// they reported each kind of protocol event, such as winning an election. It also lists the
// protocol's types that were never sent or written to disk. Call it only while no search worker is
// running.
func (m *Model) Coverage() []explain.Branch {
	c := &m.coverage
	all := map[branch]uint64{}
	for _, event := range []protocols.Event{
		protocols.Recovered{}, protocols.Requested{}, protocols.Persisted{}, protocols.Disconnected{},
	} {
		if _, disconnects := event.(protocols.Disconnected); !disconnects || m.config.Protocol.Links == protocols.Stream {
			all[branch{ofEvent, "", eventName(event)}] = 0
		}
	}
	for _, milestone := range m.config.Protocol.Lab.Milestones {
		all[branch{ofMilestone, "", milestone.String()}] = 0
	}
	node := strings.TrimPrefix(typeName(m.newNode(&nodeState{ID: 1})), "*")
	own := node[:strings.IndexByte(node, '.')+1]
	for _, value := range m.config.Protocol.Types.Values() {
		if name := typeName(value); strings.HasPrefix(name, own) && name != node && !c.types[name] {
			all[branch{ofType, "", name}] = 0
		}
	}
	maps.Copy(all, c.taken)
	var branches []explain.Branch
	for b, taken := range all {
		branches = append(branches, explain.Branch{Category: b.category, Name: strings.TrimSpace(b.action + " " + b.name), Taken: taken})
	}
	slices.SortFunc(branches, func(a, b explain.Branch) int {
		return cmp.Or(cmp.Compare(a.Category, b.Category), cmp.Compare(a.Name, b.Name))
	})
	return branches
}

// TimerNames returns the sorted names of the timers that any node has set. Call it only while no
// worker is running.
func (m *Model) TimerNames() (names []string) {
	for b := range m.coverage.taken {
		if b.action == actionFired {
			names = append(names, b.name)
		}
	}
	if m.warmUp != nil {
		for _, word := range m.startState()[:m.nodeCount] {
			for _, timer := range m.nodeOf(word).Timers {
				names = append(names, timer.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Gap is a kind of event that never occurred in a search, so that the verdicts say nothing about
// it.
type Gap struct {
	// Kind identifies the gap for programs, such as "timer" or "crash".
	Kind string
	// Text says what never occurred.
	Text i18n.Message
	// Budget names the limit that the user must raise to make the search include the event, spelled
	// as on the command line. It is "" if no single limit is known to help.
	Budget string
}

// Unexplored returns the kinds of event and the message types that never occurred in a finished
// search of this model. It leaves out what cannot occur at all, such as a broken stream on datagram
// links.
func (m *Model) Unexplored(r *explore.Result) []Gap {
	config, b := &m.config, &m.config.Budgets
	gaps := m.timerGaps(r)
	never := func(kind int) bool { return r.StepsByKind[kind] == 0 }
	streams, canRestart := config.Protocol.Links == protocols.Stream, !never(kindRestart)
	for _, event := range []struct {
		isMissing    bool
		kind, budget string
	}{
		{never(kindInvoke) && never(kindRequest), "request", "clients"},
		{never(kindCrash), "crash", "crashes"},
		{canRestart && b.DiskLosses == 0, "disk-loss", "losses"},
		{canRestart && b.Edits == 0, "upgrade", "edits"},
		{m.nodeCount > 1 && never(kindCut) && never(kindHeal), "partition", "cuts"},
		{m.nodeCount > 1 && streams && never(kindBreak), "break", "breaks"},
		{m.nodeCount > 1 && !streams && never(kindDuplicate), "duplicate", "duplicates"},
		// Without idle timers, a datagram that is never delivered is as good as a lost one.
		{m.nodeCount > 1 && !streams && never(kindDrop) && b.IdleTimers > 0, "drop", "drops"},
		{m.clientCount() > 0 && never(kindTimeout), "client-timeout", "expirations"},
		{config.Protocol.SupportsReconfigure && b.MembershipChanges == 0, "membership-change", "changes"},
		{never(kindTimePasses) && never(kindClockTick), "time", "ticks"},
	} {
		if event.isMissing {
			gaps = append(gaps, Gap{event.kind, i18n.New("model.gap.event." + event.kind), event.budget})
		}
	}
	var types []string
	for _, branch := range m.Coverage() {
		if branch.Taken == 0 && branch.Category == ofType {
			types = append(types, unqualified(branch.Name))
		}
	}
	for branch, count := range m.coverage.taken {
		if count == 0 && branch.action == actionReceived {
			types = append(types, unqualified(branch.name))
		}
	}
	if slices.Sort(types); len(types) > 0 {
		gaps = append(gaps, Gap{Kind: "types", Text: i18n.New("model.gap.types", "Count", len(types), "Names", i18n.List(types...))})
	}
	return gaps
}

// timerGaps returns a warning that the search was incomplete if the nodes set timers of which none,
// or only some, ever fired.
func (m *Model) timerGaps(r *explore.Result) []Gap {
	names := m.TimerNames()
	if len(names) > 0 && r.StepsByKind[kindFire]+r.StepsByKind[kindClockTick] == 0 {
		return []Gap{{"timer", i18n.New("model.gap.no-timer"), "timers"}}
	}
	only := m.config.Limits.TimerNames
	isExcluded := func(name string) bool { return len(only) > 0 && !slices.Contains(only, name) }
	names = slices.DeleteFunc(names, func(name string) bool {
		return m.coverage.taken[branch{ofEvent, actionFired, name}] > 0 && !isExcluded(name)
	})
	if len(names) == 0 {
		return nil
	}
	gap := Gap{"timer", i18n.New("model.gap.timers", "Count", len(names), "Names", i18n.List(names...)), "timers"}
	if slices.ContainsFunc(names, isExcluded) {
		gap.Budget = "fires"
	}
	return []Gap{gap}
}

// unqualified returns a type name without its package.
func unqualified(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
