package nodes

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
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
// certain type of message. The parts of its name are separate fields, because joining the strings
// for every transition would take as long as the transition itself.
type branch struct {
	// category is the kind of behavior, for example ofEvent for an event that a node handles.
	category string
	// action is "received" for a message, "fired" for a timer, and otherwise "".
	action string
	// name identifies the message type, timer or other event, or the occurrence that the node
	// reported.
	name string
}

// The verbs with which the coverage report says that a message arrived or a timer fired.
const (
	actionReceived = "received"
	actionFired    = "fired"
)

// The categories of the model checker's coverage report: the events that nodes handled, the notes
// (reports of their actions) that they emitted, the milestones (cases that a protocol wants its
// tests to reach), and the types of message and disk record that occurred.
const (
	ofEvent     = "event"
	ofNote      = "note"
	ofMilestone = "milestone"
	ofType      = "message or record"
)

// nodeStep records one call of a node's event handler, for the coverage report: the event that the
// node got, and the effects that it returned, such as messages to send.
type nodeStep struct {
	event   protocols.Event
	effects protocols.Effects
}

// recordCoverage counts, for the coverage report, the events that a node handled in one transition
// and the outputs that resulted. Call it only when the transition is added to the model's cache of
// transitions. Two workers may compute the same transition at once, so an earlier call could count
// it twice.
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

// count adds one event that a node handled, and the node's outputs, to the model checker's coverage
// statistics. For each message that the node sends and each timer that it sets, count also makes
// sure that a counter exists. A report can then show the messages that never arrived and the timers
// that never fired.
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

// countWrite records which Go types occur in the log record, metadata or snapshot that a node
// writes to disk. The coverage report lists the protocol's types that never occurred.
func (c *coverageCounts) countWrite(write protocols.Write) {
	switch w := write.(type) {
	case protocols.Append:
		collectTypes(reflect.ValueOf(w.Record), c.types)
	case protocols.SetLabel:
		collectTypes(reflect.ValueOf(w.Label), c.types)
	case protocols.SetMeta:
		collectTypes(reflect.ValueOf(w.Meta), c.types)
	case protocols.SaveSnapshot:
		collectTypes(reflect.ValueOf(w.Snapshot), c.types)
	}
}

// collectTypes adds to names the type name of a value and of every value nested in it, such as the
// command in a log entry.
func collectTypes(v reflect.Value, names map[string]bool) {
	if !v.IsValid() {
		return
	}
	names[v.Type().String()] = true
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		collectTypes(v.Elem(), names)
	case reflect.Struct:
		for i := range v.NumField() {
			collectTypes(v.Field(i), names)
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			collectTypes(v.Index(i), names)
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			collectTypes(key, names)
			collectTypes(value, names)
		}
	}
}

// eventName returns the name of a node's input event in the model checker's report of how often
// each kind of event was handled. It is not used for messages and timers.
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
	if message, ok := value.(protocols.OpaqueMessage); ok {
		return message.MessageType()
	}
	return reflect.TypeOf(value).String()
}

// Coverage returns how often the nodes handled each kind of event, message and timer. It also
// counts each kind of note, a milestone that a node reports, such as winning an election. Finally
// it lists the protocol's types that were never sent or written to disk. Call it only while no
// search worker is running.
func (m *Model) Coverage() []explore.Branch {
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
	used := map[string]bool{}
	maps.Copy(used, c.types)
	for i := range m.messages.Len() { // Looking inside messages only now keeps the search fast.
		collectTypes(reflect.ValueOf(m.messages.At(uint32(i))), used)
	}
	declared := m.config.Protocol.Types.Values()
	if m.hasOpaqueNodes() { // Their Go types say nothing about the protocol.
		declared, own = nil, ""
		for _, message := range m.config.Protocol.Lab.Messages {
			declared = append(declared, message)
		}
	}
	for _, value := range declared {
		if name := typeName(value); strings.HasPrefix(name, own) && name != node && !used[name] {
			all[branch{ofType, "", name}] = 0
		}
	}
	maps.Copy(all, c.taken)
	var branches []explore.Branch
	for b, taken := range all {
		branches = append(branches, explore.Branch{Category: b.category, Name: strings.TrimSpace(b.action + " " + b.name), Taken: taken})
	}
	slices.SortFunc(branches, func(a, b explore.Branch) int {
		return cmp.Or(cmp.Compare(a.Category, b.Category), cmp.Compare(a.Name, b.Name))
	})
	return branches
}

// TimerNames returns the sorted names of the timers that any node has set during the search. Call
// it only while no goroutine of the search is running.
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

// Gap is a kind of event, such as a crash or a timer firing, that never occurred in a
// model-checking search. The verdicts say nothing about runs with such an event.
type Gap struct {
	// Kind identifies the gap for programs, such as "timer" or "crash".
	Kind string
	// Text names what never occurred.
	Text i18n.Message
	// Budget names the limit that the user must raise to make the search include the event, spelled
	// as on the command line. It is "" if no single limit is known to help.
	Budget string
	// Value is the value to which the user must raise that limit. It is "" if raising it by one is
	// enough.
	Value string
}

// Unexplored tells the user what a model-checking search did not cover. It returns the kinds of
// event and the message types that never occurred, according to the search's result r. It omits
// what is impossible anyway, such as a broken connection in a protocol that uses datagrams.
//
// If the search stopped early, an event may be missing for that reason alone. Unexplored then
// returns only the events that the configured limits on faults and timers rule out.
func (m *Model) Unexplored(r *explore.Result) (gaps []Gap) {
	config, b := &m.config, &m.config.Budgets
	isExhaustive := r.IsComplete() && r.Walks == 0
	gaps = append(m.ineffectiveBudgetGaps(r), m.scriptGaps()...)
	if isExhaustive || b.Timers+b.IdleTimers == 0 && !config.CheckLiveness {
		gaps = append(gaps, m.timerGaps(r)...)
	}
	never := func(kind int) bool { return r.StepsByKind[kind] == 0 }
	streams, canRestart := config.Protocol.Links == protocols.Stream, !never(kindRestart)
	for _, event := range []struct {
		isMissing    bool
		limit        int
		kind, budget string
	}{
		{config.Prefix == nil && never(kindInvoke) && never(kindRequest), m.clientCount(), "request", "clients"},
		{never(kindCrash), b.Crashes, "crash", "crashes"},
		{canRestart && b.DiskLosses == 0, b.DiskLosses, "disk-loss", "losses"},
		{canRestart && b.DamagedRecords == 0, b.DamagedRecords, "damage", "damage"},
		{canRestart && b.Edits == 0, b.Edits, "upgrade", "edits"},
		{m.nodeCount > 1 && never(kindCut) && never(kindHeal), b.Partitions, "partition", "cuts"},
		{m.nodeCount > 1 && streams && never(kindBreak), b.Breaks, "break", "breaks"},
		{m.nodeCount > 1 && !streams && never(kindDuplicate), b.Duplicates, "duplicate", "duplicates"},
		{m.nodeCount > 1 && !streams && never(kindDrop) && !m.dropsAreRedundant(), b.Drops, "drop", "drops"},
		{m.clientCount() > 0 && never(kindTimeout), b.ClientTimeouts, "client-timeout", "expirations"},
		{config.Protocol.SupportsReconfigure && b.MembershipChanges == 0, b.MembershipChanges, "membership-change", "changes"},
		{never(kindTimePasses) && never(kindClockTick), b.Ticks, "time", "ticks"},
	} {
		if event.isMissing && (isExhaustive || event.limit == 0) {
			gaps = append(gaps, Gap{Kind: event.kind, Text: i18n.New("model.gap.event." + event.kind), Budget: event.budget})
		}
	}
	if isExhaustive {
		gaps = append(gaps, m.typeGaps()...)
	}
	return gaps
}

// scriptGaps returns warnings about client requests that the search does not explore, for example
// because it limits the number of clients. It applies only to a search that starts from the end of
// a simulated run, and otherwise returns nil.
func (m *Model) scriptGaps() (gaps []Gap) {
	prefix := m.config.Prefix
	if prefix == nil {
		return nil
	}
	if len(m.omittedClients) > 0 {
		gaps = append(gaps, Gap{
			Kind: "request", Text: i18n.New("model.gap.clients", "Names", i18n.List(m.omittedClients...)),
			Budget: "clients", Value: strconv.Itoa(prefix.MaxClients + len(m.omittedClients)),
		})
	}
	if m.hasOmittedOperations {
		gaps = append(gaps, Gap{Kind: "operations", Text: i18n.New("model.gap.operations"), Budget: "operations"})
	}
	if len(gaps) > 0 || m.clientCount() > 0 {
		return gaps
	}
	// Every script has ended, so only an earlier start helps: just before the first request.
	first := m.prefixEnd + 1
	for _, client := range m.setup.Clients {
		for _, operation := range client.Script {
			if operation.At >= time.Millisecond && !isAdminCommand(operation.Command) {
				first = min(first, operation.At)
			}
		}
	}
	gap := Gap{Kind: "request", Text: i18n.New("model.gap.no-requests")}
	if first <= m.prefixEnd {
		gap.Text, gap.Budget, gap.Value = i18n.New("model.gap.earlier-requests"), "from", (first - time.Millisecond).String()
	}
	return []Gap{gap}
}

// ineffectiveBudgetGaps returns a warning if the user allowed the model checker to lose disks, damage
// records or edit configurations, but the search never did so. r is the result of the search. These
// faults happen at a restart, so they need crashes and restarts to be allowed too.
func (m *Model) ineffectiveBudgetGaps(r *explore.Result) (gaps []Gap) {
	b := &m.config.Budgets
	if b.DiskLosses+b.DamagedRecords+b.Edits > 0 && r.StepsByKind[kindRestart] == 0 {
		gap := Gap{Kind: "restart", Text: i18n.New("model.gap.needs-restart")}
		switch {
		case m.config.Limits.NoRestarts:
			gap.Budget, gap.Value = "restarts", "any"
		case b.Crashes == 0:
			gap.Budget = "crashes"
		}
		if gap.Budget != "" {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// typeGaps lists the protocol's message and record types that never occurred in the search, and
// separately the message types that were sent but never delivered.
func (m *Model) typeGaps() (gaps []Gap) {
	var unused, undelivered []string
	for _, branch := range m.Coverage() {
		if branch.Taken == 0 && branch.Category == ofType {
			unused = append(unused, unqualified(branch.Name))
		}
	}
	for branch, count := range m.coverage.taken {
		if count == 0 && branch.action == actionReceived {
			undelivered = append(undelivered, unqualified(branch.name))
		}
	}
	if slices.Sort(undelivered); len(undelivered) > 0 {
		gaps = append(gaps, Gap{Kind: "undelivered", Text: i18n.New("model.gap.undelivered", "Names", i18n.List(undelivered...))})
	}
	if slices.Sort(unused); len(unused) > 0 {
		gaps = append(gaps, Gap{Kind: "types", Text: i18n.New("model.gap.types", "Count", len(unused), "Names", i18n.List(unused...))})
	}
	return gaps
}

// timerGaps returns a warning if the nodes started timers that never fired during model checking,
// so that the code behind those timers went unchecked. r is the result of the search. The warning
// names the option that would let the timers fire.
func (m *Model) timerGaps(r *explore.Result) []Gap {
	names := m.TimerNames()
	if len(names) > 0 && r.StepsByKind[kindFire]+r.StepsByKind[kindClockTick] == 0 {
		return []Gap{{Kind: "timer", Text: i18n.New("model.gap.no-timer"), Budget: "timers"}}
	}
	only := m.config.Limits.TimerNames
	isExcluded := func(name string) bool { return len(only) > 0 && !slices.Contains(only, name) }
	names = slices.DeleteFunc(names, func(name string) bool {
		return m.coverage.taken[branch{ofEvent, actionFired, name}] > 0 && !isExcluded(name)
	})
	if len(names) == 0 {
		return nil
	}
	gap := Gap{Kind: "timer", Text: i18n.New("model.gap.timers", "Count", len(names), "Names", i18n.List(names...)), Budget: "timers"}
	if slices.ContainsFunc(names, isExcluded) {
		gap.Budget = "fires"
	}
	return []Gap{gap}
}

// unqualified returns a type name without its package.
func unqualified(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
