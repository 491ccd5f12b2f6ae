package nodes

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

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
	for _, event := range m.events(r) {
		if event.isPossible && !event.hasOccurred && (isExhaustive || event.limit == 0) {
			gaps = append(gaps, Gap{Kind: event.kind, Text: i18n.New("model.gap.event." + event.kind), Budget: event.budget})
		}
	}
	if isExhaustive {
		gaps = append(gaps, m.typeGaps()...)
	}
	return gaps
}

// searchEvent says whether a kind of event has occurred in a search.
type searchEvent struct {
	// isPossible is false if the cluster cannot have such an event, whatever its limit.
	isPossible, hasOccurred bool
	limit                   int
	// kind and budget are as in Gap.
	kind, budget string
}

// events returns the kinds of event that a budget limits, for the search with the result r.
func (m *Model) events(r *explore.Result) []searchEvent {
	config, b := &m.config, &m.config.Budgets
	taken := func(kinds ...int) bool {
		return slices.ContainsFunc(kinds, func(kind int) bool { return r.StepsByKind[kind] > 0 })
	}
	hasLinks, streams, restarts := m.nodeCount > 1, config.Protocol.Links == protocols.Stream, taken(kindRestart)
	return []searchEvent{
		{config.Prefix == nil, taken(kindInvoke, kindRequest), m.clientCount(), "request", "clients"},
		{true, taken(kindCrash), b.Crashes, "crash", "crashes"},
		{restarts, restarts && b.DiskLosses > 0, b.DiskLosses, "disk-loss", "losses"},
		{restarts, restarts && b.DamagedRecords > 0, b.DamagedRecords, "damage", "damage"},
		{restarts, restarts && b.Edits > 0, b.Edits, "upgrade", "edits"},
		{hasLinks, taken(kindCut, kindHeal), b.Partitions, "partition", "cuts"},
		{hasLinks && streams, taken(kindBreak), b.Breaks, "break", "breaks"},
		{hasLinks && !streams, taken(kindDuplicate), b.Duplicates, "duplicate", "duplicates"},
		{hasLinks && !streams, taken(kindDrop) || !streams && m.dropsAreRedundant(), b.Drops, "drop", "drops"},
		{m.clientCount() > 0, taken(kindTimeout), b.ClientTimeouts, "client-timeout", "expirations"},
		{config.Protocol.SupportsReconfigure, b.MembershipChanges > 0, b.MembershipChanges, "membership-change", "changes"},
		{true, taken(kindTimePasses, kindClockTick), b.Ticks, "time", "ticks"},
	}
}

// CommonGaps collects what none of several searches of one protocol has covered. The zero value is ready to use.
type CommonGaps struct {
	// missed holds the events that some search could have had, and occurred the kinds of those that some has had.
	missed   []Gap
	occurred []string
	// setTimers and firedTimers name the timers that were set, and that fired, in some search.
	setTimers, firedTimers []string
}

// Add takes account of a search of m with the result r.
func (c *CommonGaps) Add(m *Model, r *explore.Result) {
	for _, event := range m.events(r) {
		isKnown := slices.ContainsFunc(c.missed, func(gap Gap) bool { return gap.Kind == event.kind })
		if event.hasOccurred {
			c.occurred = append(c.occurred, event.kind)
		} else if event.isPossible && !isKnown {
			c.missed = append(c.missed, Gap{Kind: event.kind, Text: i18n.New("model.gap.event." + event.kind), Budget: event.budget})
		}
	}
	c.setTimers = append(c.setTimers, m.TimerNames()...)
	c.firedTimers = append(c.firedTimers, slices.DeleteFunc(m.TimerNames(), func(name string) bool { return !m.hasFired(name) })...)
}

// List returns the timers and the kinds of event that have occurred in none of the searches.
func (c *CommonGaps) List() (gaps []Gap) {
	timers := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(c.setTimers))), func(name string) bool { return slices.Contains(c.firedTimers, name) })
	if len(timers) > 0 {
		gaps = append(gaps, Gap{Kind: "timer", Text: describeTimerGap(timers)})
	}
	return append(gaps, slices.DeleteFunc(slices.Clone(c.missed), func(gap Gap) bool { return slices.Contains(c.occurred, gap.Kind) })...)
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
			if operation.At >= time.Millisecond && !sim.IsAdminCommand(operation.Command) {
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
func (m *Model) ineffectiveBudgetGaps(r *explore.Result) []Gap {
	b := &m.config.Budgets
	switch text := i18n.New("model.gap.needs-restart"); {
	case b.DiskLosses+b.DamagedRecords+b.Edits == 0 || r.StepsByKind[kindRestart] > 0:
	case m.config.Limits.NoRestarts:
		return []Gap{{Kind: "restart", Text: text, Budget: "restarts", Value: "any"}}
	case b.Crashes == 0:
		return []Gap{{Kind: "restart", Text: text, Budget: "crashes"}}
	}
	return nil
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
	if names = slices.DeleteFunc(names, m.hasFired); len(names) == 0 {
		return nil
	}
	gap := Gap{Kind: "timer", Text: describeTimerGap(names), Budget: "timers"}
	if slices.ContainsFunc(names, m.isTimerExcluded) {
		gap.Budget = "fires"
	}
	return []Gap{gap}
}

// describeTimerGap says that the named timers never fired.
func describeTimerGap(names []string) i18n.Message {
	return i18n.New("model.gap.timers", "Count", len(names), "Names", i18n.List(names...))
}

// isTimerExcluded reports whether the limits keep the named timer from firing.
func (m *Model) isTimerExcluded(name string) bool {
	only := m.config.Limits.TimerNames
	return len(only) > 0 && !slices.Contains(only, name)
}

// hasFired reports whether the named timer has fired in a search. One that is excluded has fired only before it.
func (m *Model) hasFired(name string) bool {
	return m.coverage.taken[branch{ofEvent, actionFired, name}] > 0 && !m.isTimerExcluded(name)
}

// unqualified returns a type name without its package.
func unqualified(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
