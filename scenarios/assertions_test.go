package scenarios_test

import (
	"fmt"
	"maps"
	"math"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// No client or peer can make a node panic. Each scenario runs with random faults. Copies of its states then
// continue in a random order, while the servers get forged messages and requests. The copies include restarts,
// because what a message has left in memory or on disk may fail an assertion much later.
func TestForgedMessagesCauseNoPanic(t *testing.T) {
	lab := newLab(t)
	for _, name := range []string{
		"raft-lost-disk", "raft-membership", "paxos-lost-disk", "paxos-reconfigure", "paxos-restarts",
		"zab-damaged-log", "zab-reconfigure", "zab-sync-modes", "zookeeper-fuzz", "zookeeper-members",
		"2pc-in-doubt-inquiry", "2pc-readers", "3pc-deposed-coordinator", "3pc-crash", "paxoscommit-coordinator-cut",
	} {
		scenario := loadBuiltin(t, lab, name)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &forger{t: t, failures: map[string]bool{}}
			for seed := range uint64(effort.Of(1, 1, 15)) {
				run := lab.Swarm(scenario.Runs[seed%uint64(len(scenario.Runs))], seed)
				x, err := lab.Prepare(scenario, &run, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
				if err != nil {
					t.Fatal(err)
				}
				f.begin(x.World().Setup(), seed)
				x.Watch(f)
				if err := x.Execute(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if f.forged == 0 {
				t.Error("nothing was forged")
			}
		})
	}
}

// forger watches a run, and continues copies of its states with forged messages and requests.
type forger struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	setup  *sim.Setup
	// types lists the protocol's messages, records and commands.
	types []reflect.Type
	// latest holds the latest value of each type that the run has sent, and counts how many it has sent.
	latest map[reflect.Type]any
	counts map[reflect.Type]uint
	// rarity is high in some walks, so that handshakes can complete between forgeries.
	rarity int
	// In half of the walks, all messages of buggyType are changed alike, as by one bug in every sender. bug
	// is the seed of that change.
	buggyType reflect.Type
	bug       uint64
	// recent holds the forgeries of the current walk, and forged counts all of them.
	recent []protocols.Event
	forged int
	// failures holds the panics that have been reported.
	failures map[string]bool
}

// begin prepares f for a run.
func (f *forger) begin(setup *sim.Setup, seed uint64) {
	f.setup, f.seed, f.random = setup, seed, rand.New(rand.NewPCG(seed, 0))
	f.latest, f.counts = map[reflect.Type]any{}, map[reflect.Type]uint{}
	f.types = []reflect.Type{reflect.TypeFor[protocols.Reconfigure](), reflect.TypeFor[protocols.TransferLeadership]()}
	for _, name := range slices.Sorted(maps.Keys(setup.Protocol.Types)) {
		if t := reflect.TypeOf(setup.Protocol.Types[name]); t.Kind() == reflect.Struct {
			f.types = append(f.types, t)
		}
	}
}

// Observe starts a walk when the first, second, fourth, eighth… message of a type is sent, so that rare
// states get about as many walks as common ones.
func (f *forger) Observe(w *sim.World, step *sim.Step) {
	if e, ok := step.Event.(protocols.Requested); ok {
		f.latest[reflect.TypeOf(e.Command)] = e.Command
	}
	for _, effect := range step.Effects {
		if send, ok := effect.(protocols.Send); ok {
			t := reflect.TypeOf(send.Message)
			f.latest[t] = send.Message
			if f.counts[t]++; bits.OnesCount(f.counts[t]) == 1 {
				f.buggyType = t
				f.walk(w.Clone(), step.Number)
			}
		}
	}
}

// weights says how likely each kind of event is in a walk.
var weights = [...]int{sim.Deliver: 200, sim.Sync: 200, sim.Arrive: 200, sim.Invoke: 50, sim.Restart: 50, sim.Fire: 10, sim.Expire: 2, sim.Crash: 1, sim.Break: 1, sim.Lose: 0}

// walk applies random events to w, which is a copy of the state after the given step, and reports a panic.
func (f *forger) walk(w *sim.World, from uint64) {
	f.recent, f.rarity = f.recent[:0], 8<<f.random.IntN(5)
	f.bug = f.random.Uint64()
	f.setup.Wrap = func(n protocols.Node) protocols.Node { return &forgedNode{Node: n, forger: f} }
	for i := range w.Nodes {
		w.Nodes[i].Node, w.Nodes[i].Paused = f.setup.Wrap(w.Nodes[i].Node), false
	}
	var step sim.Step
	defer func() {
		f.setup.Wrap = nil
		r := recover()
		if r == nil || int(step.Node) > f.setup.Servers() { // Applications trust their servers.
			return
		}
		failure := sim.Failure{What: fmt.Sprint(r), Stack: sim.PanicStack(r)}
		if text := failure.WithLocation(); !f.failures[text] {
			f.failures[text] = true
			f.t.Errorf("seed %d, after step %d: %s\nat n%d in %#v\nafter %#v", f.seed, from, text, step.Node, step.Event, f.recent)
		}
	}()
	for range 100 {
		var next sim.Choice
		total := 0
		for _, c := range w.Choices() {
			if total += weights[c.Kind]; total > 0 && f.random.IntN(total) < weights[c.Kind] {
				next = c
			}
		}
		w.Now += 5 * time.Millisecond
		w.Apply(next, &step)
	}
}

// forgedNode passes events to a node, and forges some. Like the real driver, it stops a node that has
// halted, and drops messages to unknown nodes.
type forgedNode struct {
	protocols.Node
	*forger
	hasHalted bool
}

func (n *forgedNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, ok := event.(protocols.Received); ok && n.bug%2 == 0 && reflect.TypeOf(e.Message) == n.buggyType {
		sender := *n.forger
		sender.random = rand.New(rand.NewPCG(n.bug, 0))
		e.Message = sender.mutated(e.Message)
		event, n.recent = e, append(n.recent, e)
	}
	if forged := n.forge(event); forged != nil {
		n.recent = append(n.recent, forged)
		n.forged++
		n.step(now, forged, out)
	}
	n.step(now, event, out)
}

func (n *forgedNode) step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.hasHalted {
		return
	}
	n.Node.Step(now, event, out)
	*out = slices.DeleteFunc(*out, func(effect protocols.Effect) bool {
		note, _ := effect.(protocols.Note)
		n.hasHalted = n.hasHalted || note.Kind == protocols.Halted
		send, isSend := effect.(protocols.Send)
		return isSend && n.setup.Name(send.To) == ""
	})
}

// forge returns an event to deliver before the given one, or nil.
func (f *forger) forge(event protocols.Event) protocols.Event {
	switch e := event.(type) {
	case protocols.Received:
		switch f.random.IntN(f.rarity) {
		case 0, 1, 2:
			e.Message = f.mutated(e.Message)
			return e
		case 3, 4, 5:
			e.Message = f.arbitrary(e.Message)
			return e
		case 6:
			return protocols.Requested{Client: protocols.ClientID(f.random.IntN(2)), Request: f.random.Uint64N(100), Command: f.arbitrary(nil)}
		}
	case protocols.Requested:
		e.Command = f.mutated(e.Command)
		return e
	}
	return nil
}

// arbitrary returns a value of any type. It takes the fields that it has in common with model from there,
// so that it tends to have the right term, ballot, epoch or transaction.
func (f *forger) arbitrary(model any) any {
	t := f.types[f.random.IntN(len(f.types))]
	v := reflect.New(t).Elem()
	if latest, ok := f.latest[t]; ok {
		v.Set(reflect.ValueOf(latest))
	}
	if m := reflect.ValueOf(model); m.Kind() == reflect.Struct {
		for i := range t.NumField() {
			if field := m.FieldByName(t.Field(i).Name); field.IsValid() && field.Type() == t.Field(i).Type {
				v.Field(i).Set(field)
			}
		}
	}
	if f.random.IntN(2) == 0 {
		return v.Interface()
	}
	return f.mutated(v.Interface())
}

// mutated returns a copy of value with one or two changes.
func (f *forger) mutated(value any) any {
	if value == nil {
		return nil
	}
	v := reflect.New(reflect.TypeOf(value)).Elem()
	v.Set(reflect.ValueOf(value))
	for range 1 + f.random.IntN(2) {
		f.mutate(v)
	}
	return v.Interface()
}

// mutate changes one part of v, and leaves the memory to which v refers unchanged.
func (f *forger) mutate(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct && v.NumField() > 0:
		f.mutate(v.Field(f.random.IntN(v.NumField())))
	case f.random.IntN(6) == 0:
		v.SetZero()
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.CanUint():
		v.SetUint(f.mutatedNumber(v.Uint()))
	case v.CanInt():
		v.SetInt(int64(f.mutatedNumber(uint64(v.Int()))))
	case kind == reflect.String:
		texts := []string{"/", v.String() + "/x", protocols.Commit, protocols.Abort, protocols.VoteYes, protocols.VoteNo, "committed", "aborted"}
		v.SetString(texts[f.random.IntN(len(texts))])
	case kind == reflect.Slice:
		length := max(0, v.Len()+[]int{-1, 0, 0, 1}[f.random.IntN(4)])
		changed := reflect.MakeSlice(v.Type(), length, length)
		if reflect.Copy(changed, v); length > 0 && length >= v.Len() {
			f.mutate(changed.Index(f.random.IntN(length)))
		}
		v.Set(changed)
	case kind == reflect.Interface && (v.IsNil() || f.random.IntN(4) == 0):
		v.Set(reflect.ValueOf(f.arbitrary(nil)))
	case kind == reflect.Interface:
		v.Set(reflect.ValueOf(f.mutated(v.Interface())))
	}
}

// mutatedNumber returns a number near x, or the highest one. Zxids, ballots and transaction IDs also get
// another epoch, counter or coordinator.
func (f *forger) mutatedNumber(x uint64) uint64 {
	high := uint64(1) << (max(bits.Len64(x)-1, 0) / 16 * 16)
	return []uint64{x + 1, x - 1, x + 2, x - 2, x + 10, x + high, x - high, x/high*high + high + 1, math.MaxUint64}[f.random.IntN(9)]
}

// In the lab, a failed assertion ends the run with a failure that names the invariant and its place.
func TestAssertionFindsCorruptState(t *testing.T) {
	lab := newLab(t)
	for name, test := range map[string]struct {
		corrupt func(node protocols.Node)
		want    string
	}{
		"raft-election": {func(n protocols.Node) { n.(*raft.Node).CommitIndex = 1000 }, "the log reaches the commit index (raft/node.go:"},
		"paxos-log":     {func(n protocols.Node) { n.(*paxos.Node).Proposer.Next = 1000 }, "follow the chosen ones without a gap (paxos/node.go:"},
		"zab-broadcast": {func(n protocols.Node) { n.(*zab.Node).CurrentEpoch = 1000 }, "the current epoch has been accepted (zab/node.go:"},
	} {
		scenario := loadBuiltin(t, lab, name)
		x, err := lab.Prepare(scenario, &scenario.Runs[0], runner.Options{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		x.Watch(leaderCorrupter(test.corrupt))
		if err := x.Execute(t.Context()); err != nil {
			t.Fatal(err)
		}
		result, err := x.Check(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
			return v.Fails() && strings.Contains(render.English(v.Detail), test.want)
		}) {
			t.Errorf("%s: no failure says %q: %+v", name, test.want, result.Verdicts)
		}
	}
}

// leaderCorrupter changes the state of a node when it begins to lead.
type leaderCorrupter func(node protocols.Node)

func (corrupt leaderCorrupter) Observe(w *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, _ := effect.(protocols.Note); note.Kind == protocols.Leading {
			corrupt(w.Nodes[step.Node-1].Node)
		}
	}
}
