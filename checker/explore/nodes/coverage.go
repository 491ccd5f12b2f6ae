package nodes

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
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
	hasService := m.config.Protocol.Lab.Service != nil // Its requests and results are among the protocol's types.
	if e, ok := event.(protocols.Requested); ok && hasService {
		collectTypes(reflect.ValueOf(e.Command), c.types)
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
		case protocols.Reply:
			if hasService {
				collectTypes(reflect.ValueOf(e.Result), c.types)
			}
		case protocols.SetTimer:
			c.taken[branch{ofEvent, actionFired, e.Timer.Name}] += 0
		case protocols.Persist:
			collectTypes(reflect.ValueOf(e.Writes), c.types)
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
