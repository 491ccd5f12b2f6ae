package nodes

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"
	"unsafe"

	"quorumlab/checker/explore"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// Nodes' notes and replies to clients are judged by a checker.Set, as in every run. A state
// names the set's knowledge by its facts. When a set with exactly that knowledge is needed,
// it is rebuilt along the first path that led there: there are few such monitors, and
// everything else is looked up.

// monitor is what a set has come to.
type monitor struct {
	// before is the monitor from which this one was first reached, and by is the number of
	// the observation that led here, plus one; by is 0 if there was none.
	before, by uint32
	hits       uint64
	// waits marks what is required once nothing more happens, owed what would be violated then.
	waits, owed uint64
	// broken describes a node's forbidden action, "" if there was none.
	broken string
	// leader is that of the highest term.
	leader protocols.NodeID
	term   uint64
	// promises and committed are checked against the nodes' resources in every state.
	promises  []invariant.YesVote
	committed []uint64
}

// Observation is what a step shows the judge: a node's incarnation beginning or ending,
// notes and replies, or a client being told that its request is done.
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
func (m *Model) show(set *invariant.Set, o *Observation, step *sim.Step) {
	step.Stopped, step.Node, step.Event, step.Effects, step.Client = o.Stopped, o.Node, o.Event, o.Effects, o.Client
	set.CheckStep(view{m, o}, step)
}

// Lacks says what no world shows.
func Lacks() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.Time: i18n.Plain("exploration has no real time: a message or a timer may take arbitrarily long, so no time limit can be judged")}
}

// prepareJudge determines which of the protocol's invariants the set judges, and which are
// judged otherwise: on each step as it is made, or on each state.
func (m *Model) prepareJudge() error {
	for _, i := range m.config.Protocol.Lab.Invariants {
		why, err := invariant.WhyUnknown(i, Lacks())
		if err != nil {
			return err
		}
		if _, otherwise := apart[i.Name]; why.IsZero() && !otherwise {
			m.judged = append(m.judged, i)
		}
	}
	set, err := invariant.NewSet(m.judged...)
	if err != nil {
		return err
	}
	set.CheckStep(view{m: m}, &sim.Step{})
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

func (v view) MissingEvidence() invariant.MissingEvidence { return Lacks() }

// Node returns the stand-in for the node that stepped.
func (v view) Node(id protocols.NodeID) protocols.Node {
	if v.o.Node == id {
		return &v.o.Held
	}
	return nil
}

func (v view) Durable(protocols.NodeID) protocols.Disk { return protocols.Disk{} }

// LastRequest returns the request just answered to a client, or all it can ever ask.
func (v view) LastRequest(client protocols.ClientID) uint64 {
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

func (v view) IsHealthy() bool { return false }

// observed interns what a step showed; it returns 0 if none of it matters.
func (m *Model) observed(c *content, event protocols.Event, notes []protocols.Note, replies []reply) uint32 {
	o := &Observation{Node: c.ID}
	if e, boots := event.(protocols.Recovered); boots {
		var disk protocols.Disk
		if !e.Disk.IsEmpty() {
			disk.First = 2 // whatever is on it
		}
		o.Event = protocols.Recovered{Disk: disk}
	}
	for _, note := range notes {
		if note.Kind == protocols.Leading || m.first.UsesNote(note.Kind) {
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

// observe returns the monitor that results from an observation; 0 means no observation.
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
func (m *Model) again(id uint32) *invariant.Set {
	set, step := m.first.NewEmpty(), new(sim.Step)
	for _, o := range m.trail(id) {
		m.show(set, o, step)
	}
	return set
}

// trail returns the observations on the first path to a monitor.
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
func (m *Model) monitorOf(set *invariant.Set, o *monitor) uint32 {
	tested := uint64(0)
	for i, f := range set.Verdicts() {
		if f.Status == verdict.Violated {
			o.hits |= hitsJudged << i
		}
		if !f.IsVacuous() {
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
	key = set.AppendState(key, m.encode)
	*room = key
	size := int(unsafe.Sizeof(*o)) + 2*len(key) // a promise takes about twice what is told of it
	return explore.NumberBytes(&m.monitors, key, size, func() *monitor {
		o.promises, o.committed = set.YesVotes(), set.CommittedTxns()
		for i := range m.judged {
			waits, missing := set.Pending(i)
			if waits {
				o.waits |= hitsJudged << i
			}
			if !missing.IsZero() {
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
	return bit == 0 || bit >= hitsJudged && m.tested.Load()&bit == 0
}

// Waits says why a property that is required only once all is well was not tested; it
// returns "" for other properties.
func (m *Model) Waits(property string) string {
	if m.ended(property) {
		return "none of the runs that were played on to their end could have violated it"
	}
	if at := protocols.IndexOfInvariant(m.judged, property); at < 0 || !m.first.IsLiveness(at) {
		return ""
	}
	return "no state here violates it; but only a run that has come to rest can show that something never happens, and this world has no end: in every state a timer is still set, or a fault lasts; `quorumlab sweep` judges it"
}

// encode appends the number of a value.
func (m *Model) encode(dst []byte, value any) []byte {
	return binary.AppendUvarint(dst, uint64(canonically(m, &m.values, value, func() struct{} { return struct{}{} })))
}

// fail returns the monitor with a node's forbidden action added.
func (m *Model) fail(id uint32, hits uint64, broken string) uint32 {
	o := *m.monitors.At(id)
	o.before, o.by, o.hits, o.broken = id, 0, o.hits|hits, broken
	return m.monitorOf(m.again(id), &o)
}

// stopped records that a node went down, with the locks it held.
func (s *situation) stopped(node protocols.NodeID) {
	if !s.blind && s.m.first.UsesNote(notes.LockAcquired) {
		*s.monitor() = s.m.observe(*s.monitor(), s.m.observationWord(&Observation{Stopped: node}))
	}
}

// acknowledge records that a client was told its request is done. This and the
// establishment of a leader depend on each other: neither is explored ahead of other steps
// (divided.go).
func (s *situation) acknowledge(client int, request uint8) {
	s.hindered = true
	if !s.blind {
		told := s.m.observationWord(&Observation{Request: uint64(request), Client: sim.ClientStep{
			Client: protocols.ClientID(client + 1), Returned: true, Outcome: sim.OK, Command: s.m.config.Clients[client].Commands[request-1],
		}})
		*s.monitor() = s.m.observe(*s.monitor(), told)
	}
}

// Reason describes how a property is violated at the end of a run, as a simulator run would
// be judged; "" if nothing shows it. Steps are numbered as in the run; anything done before
// exploration began counts as step 0, with a note on where it happened.
func (m *Model) Reason(path *explore.Path, property string) string {
	if !m.stateHits(path, property) {
		return "when the rest of the scenario is simulated from there, " + explore.Ended(m, path, property)
	}
	if seen := m.config.Seen; seen != nil {
		if at := slices.IndexFunc(seen.Properties, func(p explore.Property) bool { return p.Name == property }); at >= 0 {
			_, history := m.History(path)
			return seen.Judge(history)[at].Broken
		}
	}
	monitorAt := func(words []uint32) *monitor { return m.monitors.At(words[len(words)-2]) }
	why, hits := monitorAt(path.States[len(path.States)-1]).broken, brokenHits
	if at := protocols.IndexOfInvariant(m.config.Protocol.Lab.Invariants, property); at >= 0 {
		set, err := invariant.NewSet(m.config.Protocol.Lab.Invariants[at])
		if err == nil {
			err = m.play(path, set.Observe)
		}
		if err != nil {
			return err.Error()
		}
		if apart[property] == hitsConserved && set.Verdicts()[0].Step == 0 { // that witness is of a transfer before exploration begins
			sum, _ := m.sum(path.States[len(path.Steps)])
			return fmt.Sprintf("the balances add up to %d, but they added up to %d at the start", sum, m.total)
		}
		_, missing := set.Pending(0)
		why, hits = render.English(i18n.First(set.Verdicts()[0].Detail, missing)), hitsJudged<<max(0, protocols.IndexOfInvariant(m.judged, property))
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

// stateHits reports whether the last state of a run shows a property, which otherwise only
// its ending can.
func (m *Model) stateHits(path *explore.Path, property string) bool {
	at := explore.PropertyNamed(m, property)
	return m.Endings() == 0 || m.Expander().Hits(path.States[len(path.Steps)])>>at&1 != 0
}

// rests reports whether nothing more happens by itself: all nodes are up and can reach each
// other, none waits for a timer or its disk, and the messages in flight would change
// nothing. Then what is owed stays owed, whatever clients ask next.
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
