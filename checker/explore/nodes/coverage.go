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

// covered counts what nodes did in the steps that were computed: each in a
// distinct situation of a node. Model.adding guards it.
type covered struct {
	taken map[branch]uint64
	types map[string]bool // that were sent, written or received
}

// branch has a two-part name, joined only for display: joining it at each step took as long
// as the step.
type branch struct{ of, does, name string }

// What nodes do with something that has a name.
const (
	received = "received"
	fired    = "fired"
)

// What a branch is of.
const (
	ofEvent     = "event"
	ofNote      = "note"
	ofMilestone = "milestone"
	ofType      = "message or record"
)

// handled is a step: an event, and what the node did.
type handled struct {
	event   protocols.Event
	effects protocols.Effects
}

// cover records the steps of an outcome that is kept. Two workers may compute the same
// outcome at once, and the redundant one must not count.
func (m *Model) cover(o *outcome) {
	if o.rare == nil {
		return
	}
	for _, h := range o.rare.handled {
		m.coverage.step(m, h.event, h.effects)
	}
	if o.rare.handled = nil; o.rare.empty() {
		o.rare = nil
	}
}

// step records a step: its event and what the node did.
func (c *covered) step(m *Model, event protocols.Event, effects protocols.Effects) {
	if c.taken == nil {
		c.taken, c.types = map[branch]uint64{}, map[string]bool{}
	}
	switch e := event.(type) {
	case protocols.Received:
		c.taken[branch{ofEvent, received, typeName(e.Message)}]++
		c.types[typeName(e.Message)] = true
	case protocols.TimerFired:
		c.taken[branch{ofEvent, fired, e.Timer.Name}]++
	default:
		c.taken[branch{ofEvent, "", eventName(event)}]++
	}
	var noted []branch // each once, however often the step noted it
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
			c.taken[branch{ofEvent, received, typeName(e.Message)}] += 0
		case protocols.SetTimer:
			c.taken[branch{ofEvent, fired, e.Timer.Name}] += 0
		case protocols.Persist:
			for _, write := range e.Writes {
				c.wrote(write)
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

// wrote logs the record of a write, if it has one.
func (c *covered) wrote(write protocols.Write) {
	switch w := write.(type) {
	case protocols.Append:
		c.types[typeName(w.Record)] = true
	case protocols.SetMeta:
		c.types[typeName(w.Meta)] = true
	case protocols.SaveSnapshot:
		c.types[typeName(w.Snapshot)] = true
	}
}

// eventName names the events that have no name of their own.
func eventName(event protocols.Event) string {
	switch event.(type) {
	case protocols.Recovered:
		return "booted"
	case protocols.Requested:
		return "asked by a client"
	case protocols.Persisted:
		return "disk completed a force"
	case protocols.Disconnected:
		return "stream broke"
	}
	return typeName(event)
}

func typeName(value any) string {
	if value == nil {
		return "nothing"
	}
	return reflect.TypeOf(value).String()
}

// Coverage implements explore.Covering: the events, by the kind of message and
// timer; the notes by kind; the milestones of the protocol; and which of its own
// types were neither under way nor on a disk.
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
	node := strings.TrimPrefix(typeName(m.newNode(&content{ID: 1})), "*")
	own := node[:strings.IndexByte(node, '.')+1]
	for _, value := range m.config.Protocol.Types.Values() {
		if name := typeName(value); strings.HasPrefix(name, own) && name != node && !c.types[name] {
			all[branch{ofType, "", name}] = 0
		}
	}
	maps.Copy(all, c.taken)
	var branches []explore.Branch
	for b, taken := range all {
		branches = append(branches, explore.Branch{Of: b.of, Name: strings.TrimSpace(b.does + " " + b.name), Taken: taken})
	}
	slices.SortFunc(branches, func(a, b explore.Branch) int {
		return cmp.Or(cmp.Compare(a.Of, b.Of), cmp.Compare(a.Name, b.Name))
	})
	return branches
}

// Timers lists the names of the timers that were set. Call it only while no worker is running.
func (m *Model) Timers() (names []string) {
	for b := range m.coverage.taken {
		if b.does == fired {
			names = append(names, b.name)
		}
	}
	slices.Sort(names)
	return names
}
