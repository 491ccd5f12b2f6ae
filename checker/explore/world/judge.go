package world

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"
	"unsafe"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// What nodes note and clients are told is judged as in every run, by a checker.Set. A
// state names what the set has come to know, by its facts. A set that knows just that is
// made again when it is needed, by what led there first: there are few such monitors, and
// all else is looked up.

// monitor is what a set has come to.
type monitor struct {
	// before is the monitor that it was come to from first, by the number of what was
	// observed then, plus one; by is 0 if it was no observation.
	before, by uint32
	hits       uint64
	// waits are of what is asked once nothing more comes, owed of what would be violated then.
	waits, owed uint64
	// broken says in words what a node did that it may never do, "" if nothing.
	broken string
	// leader is that of the highest term.
	leader protocols.NodeID
	term   uint64
	// promises and committed are what is asked of the nodes' resources in every state.
	promises  []checker.Promise
	committed []uint64
}

// Observation is what a step shows the judge: that a life of a node begins or ends, notes and
// replies, or that a client was told that its request is done.
type Observation struct {
	Stopped protocols.NodeID
	Node    protocols.NodeID
	Event   protocols.Event
	Effects protocols.Effects
	Held    Held
	Client  sim.ClientStep
	Request uint64 // of the client
}

// show has a set judge what was observed, as a step.
func (m *Model) show(set *checker.Set, o *Observation, step *sim.Step) {
	step.Stopped, step.Node, step.Event, step.Effects, step.Client = o.Stopped, o.Node, o.Event, o.Effects, o.Client
	set.Judge(view{m, o}, step)
}

// Lacks says what no world shows.
func Lacks() checker.Lacks {
	return checker.Lacks{checker.Time: "exploration has no real time: a message or a timer may take arbitrarily long, so no time limit can be judged"}
}

// prepareJudge finds out what of the protocol's invariants the set judges, and what is
// judged otherwise: of a step as it is made, or of each state.
func (m *Model) prepareJudge() error {
	for _, i := range m.config.Protocol.Invariants {
		why, err := checker.Missing(i, Lacks())
		if err != nil {
			return err
		}
		if _, otherwise := apart[i.Name]; why == "" && !otherwise {
			m.judged = append(m.judged, i)
		}
	}
	set, err := checker.NewSet(m.judged...)
	if err != nil {
		return err
	}
	set.Judge(view{m: m}, &sim.Step{})
	m.monitorOf(set, &monitor{})
	m.first = set
	return nil
}

// view is what the set sees of a step beside its notes.
type view struct {
	m *Model
	o *Observation
}

func (v view) Setup() *sim.Setup { return v.m.setup }

func (v view) Lacks() checker.Lacks { return Lacks() }

// Node returns what stands for the node that did the step.
func (v view) Node(id protocols.NodeID) protocols.Node {
	if v.o.Node == id {
		return &v.o.Held
	}
	return nil
}

func (v view) Durable(protocols.NodeID) protocols.Disk { return protocols.Disk{} }

// Asked returns what a client was just told of, or all that it can ever ask.
func (v view) Asked(client protocols.ClientID) uint64 {
	if v.o.Client.Client == client {
		return v.o.Request
	}
	if client == 0 || int(client) > len(v.m.config.Clients) {
		return 0
	}
	return uint64(len(v.m.config.Clients[client-1].Commands))
}

func (v view) Now() time.Duration { return 0 }

func (v view) Clock(protocols.NodeID, time.Duration) time.Duration { return 0 }

func (v view) Whole() bool { return false }

// observed interns what a step showed, 0 if that is nothing that matters.
func (m *Model) observed(c *content, event protocols.Event, notes []protocols.Note, replies []reply) uint32 {
	o := &Observation{Node: c.ID}
	if e, boots := event.(protocols.Recovered); boots {
		var disk protocols.Disk
		if !e.Disk.Blank() {
			disk.First = 2 // whatever is on it
		}
		o.Event = protocols.Recovered{Disk: disk}
	}
	for _, note := range notes {
		if note.Kind == protocols.Leading || m.first.Heeds(note.Kind) {
			o.Effects = append(o.Effects, note)
		}
	}
	for _, r := range replies {
		if told := m.results.At(r.result); m.replaying && told.Refusal == "" {
			o.Effects = append(o.Effects, protocols.Reply{Client: r.client, Request: r.request, Result: told.Result})
		}
	}
	if len(o.Effects) == 0 && o.Event == nil {
		return 0
	}
	o.Held = m.shown(c.Node, notes)
	return m.observationWord(o)
}

func (m *Model) observationWord(o *Observation) uint32 {
	return 1 + canonically(m, &m.observations, o, func() *Observation { return o })
}

// observe returns the monitor that one becomes by what was observed, 0 being nothing.
func (m *Model) observe(id, observed uint32) uint32 {
	if observed == 0 {
		return id
	}
	if known, ok := m.judging.Get(id, observed); ok {
		return known
	}
	set, o := m.again(id), m.observations.At(observed-1)
	m.show(set, o, new(sim.Step))
	before := m.monitors.At(id)
	after := &monitor{
		before: id, by: observed, hits: before.hits & brokenHits, broken: before.broken, leader: before.leader, term: before.term,
	}
	for _, effect := range o.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Leading && note.Term >= after.term {
			after.leader, after.term = o.Node, note.Term
		}
	}
	number := m.monitorOf(set, after)
	m.judging.Put(id, observed, number)
	return number
}

// again makes the set that a monitor stands for.
func (m *Model) again(id uint32) *checker.Set {
	set, step := m.first.Anew(), new(sim.Step)
	for _, o := range m.trail(id) {
		m.show(set, o, step)
	}
	return set
}

// trail returns what was observed on the first way to a monitor.
func (m *Model) trail(id uint32) (all []*Observation) {
	for id != 0 {
		o := m.monitors.At(id)
		if o.by != 0 {
			all = append(all, m.observations.At(o.by-1))
		}
		id = o.before
	}
	slices.Reverse(all)
	return all
}

// monitorOf interns a monitor with what a set has found.
func (m *Model) monitorOf(set *checker.Set, o *monitor) uint32 {
	tested := uint64(0)
	for i, f := range set.Findings() {
		if f.Verdict == verdict.Violated {
			o.hits |= hitsJudged << i
		}
		if !f.Vacuous() {
			tested |= hitsJudged << i
		}
	}
	if tested&^m.tested.Load() != 0 {
		m.tested.Or(tested)
	}
	room := rooms.Get().(*[]byte)
	defer rooms.Put(room)
	key := binary.LittleEndian.AppendUint64((*room)[:0], o.hits)
	key = binary.AppendUvarint(append(key, byte(o.leader)), o.term)
	key = set.Facts(key, m.encode)
	*room = key
	size := int(unsafe.Sizeof(*o)) + 2*len(key) // a promise takes about twice what is told of it
	return explore.NumberBytes(&m.monitors, key, size, func() *monitor {
		o.promises, o.committed = set.Promises(), set.Committed()
		for i := range m.judged {
			waits, missing := set.Owed(i)
			if waits {
				o.waits |= hitsJudged << i
			}
			if missing != "" {
				o.owed |= hitsJudged << i
			}
		}
		return o
	})
}

// Untested implements explore.Testing.
func (m *Model) Untested(property string) bool {
	asked := m.asked()
	bit := asked[slices.IndexFunc(asked, func(q question) bool { return q.Name == property })].bit
	return bit >= hitsJudged && m.tested.Load()&bit == 0
}

// Waits says why a property was not put to the test that is required only once all is well, "" for
// other properties.
func (m *Model) Waits(property string) string {
	if at := protocols.Named(m.judged, property); at < 0 || !m.first.Waits(at) {
		return ""
	}
	return "no state here violates it; but only a run that has come to rest can show that something never happens, and this world has no end: in every state a timer is still set, or a fault lasts; `quorumlab sweep` judges it"
}

// encode appends the number of a value.
func (m *Model) encode(dst []byte, value any) []byte {
	return binary.AppendUvarint(dst, uint64(canonically(m, &m.values, value, func() struct{} { return struct{}{} })))
}

// fail returns the monitor with what a node did that it may never do.
func (m *Model) fail(id uint32, hits uint64, broken string) uint32 {
	o := *m.monitors.At(id)
	o.before, o.by, o.hits, o.broken = id, 0, o.hits|hits, broken
	return m.monitorOf(m.again(id), &o)
}

// stopped takes down that a node went down, with the locks that it had.
func (s *situation) stopped(node protocols.NodeID) {
	if !s.blind && s.m.first.Heeds(protocols.Acquired) {
		*s.monitor() = s.m.observe(*s.monitor(), s.m.observationWord(&Observation{Stopped: node}))
	}
}

// acknowledge takes down that a client was told that its request is done. That
// and the establishment of a leader depend on each other: neither is explored
// ahead of other steps (divided.go).
func (s *situation) acknowledge(client int, request uint8) {
	s.hindered = true
	if !s.blind {
		told := s.m.observationWord(&Observation{Request: uint64(request), Client: sim.ClientStep{
			Client: protocols.ClientID(client + 1), Returned: true, Outcome: sim.OK, Command: s.m.config.Clients[client].Commands[request-1],
		}})
		*s.monitor() = s.m.observe(*s.monitor(), told)
	}
}

// Reason says in words what of a property is broken at the end of a run, as a run of the
// simulator would be judged; "" if nothing tells. Steps are numbered as in the run; what
// was done before exploration began was done at step 0, and where is said.
func (m *Model) Reason(path *explore.Path, property string) string {
	monitorAt := func(words []uint32) *monitor { return m.monitors.At(words[len(words)-2]) }
	why, hits := monitorAt(path.States[len(path.States)-1]).broken, brokenHits
	if at := protocols.Named(m.config.Protocol.Invariants, property); at >= 0 {
		set, err := checker.NewSet(m.config.Protocol.Invariants[at])
		if err == nil {
			err = m.play(path, set.Observe)
		}
		if err != nil {
			return err.Error()
		}
		_, missing := set.Owed(0)
		why, hits = cmp.Or(set.Findings()[0].Witness, missing), hitsJudged<<max(0, protocols.Named(m.judged, property))
	}
	if m.prologue == nil || why == "" {
		return why
	}
	for i, label := range m.prologue.Steps {
		if monitorAt(m.prologue.States[i+1]).hits&hits != 0 {
			return fmt.Sprintf("%s (at step %d on the way to where exploration begins: %s)", why, i+1, m.Explain(label))
		}
	}
	return why
}

// rests reports whether nothing more happens by itself: all nodes run and reach each other, none waits for a
// timer or for its disk, and what is under way would change nothing. Then what is owed stays so, whatever
// clients ask next.
func (x *expander) rests(words []uint32) bool {
	if words[len(words)-1]>>isolated != 0 {
		return false
	}
	for i, to := range x.ids {
		if c := x.cellOf(words[i]); !c.Up || c.Disk.Syncing > 0 || len(c.Timers) > 0 {
			return false
		}
		for _, from := range x.ids {
			if from == to {
				continue
			}
			at, direction := x.pairAt(min(from, to), max(from, to)), towards(to, from)
			for _, item := range x.pairOf(words[at]).queues[direction] {
				if item == 0 {
					return false
				}
				if o := x.react(words[i], act{kind: receive, peer: from, message: item - 1}); o.cell != words[i] || !o.idle() {
					return false
				}
			}
		}
	}
	for client := range x.config.Clients {
		if phase := x.clients.At(words[x.clientAt(client)]).phase; phase == asking || phase == answered {
			return false
		}
	}
	return true
}
