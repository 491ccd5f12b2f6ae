package nodes

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Replay repeats a run of the model in a simulator world, and compares the two after every
// step: nodes, disks, timers and messages in flight. The error names the first step after
// which they differ, or that the simulator cannot take; then the model is wrong.
func (m *Model) Replay(path *explore.Path) error {
	return m.play(path, func(*sim.World, *sim.Step) {})
}

// play is Replay, but shows each step. Steps are numbered as in the run; earlier ones have
// number 0.
func (m *Model) play(path *explore.Path, show func(*sim.World, *sim.Step)) error {
	w, err := m.boot(show)
	if err != nil {
		return err
	}
	return m.follow(w, path, show)
}

// Boot returns the simulator's world where a run begins.
func (m *Model) Boot() (*sim.World, error) { return m.boot(func(*sim.World, *sim.Step) {}) }

func (m *Model) boot(show func(*sim.World, *sim.Step)) (*sim.World, error) {
	w, err := sim.NewWorld(m.setup)
	if err != nil {
		return nil, err
	}
	do := func(c sim.Choice, _ *sim.Fault) {
		var step sim.Step
		w.Apply(c, &step)
		show(w, &step)
	}
	if m.bootAll(w, do); m.prologue == nil {
		m.settle(w, explore.NewStepper(m).Initial()[0], do)
		return w, nil
	}
	if err := m.follow(w, m.prologue, show); err != nil {
		return nil, fmt.Errorf("before it begins: %w", err)
	}
	return w, nil
}

// Make calls do to carry out a step in the simulator's world, choice by choice or as a
// fault; whatever the model folds into the step follows it. before and after are the
// model's states; after is nil for a step of the prologue, in which disks take their time.
func (m *Model) Make(w *sim.World, label explore.Label, before, after []uint32, do func(sim.Choice, *sim.Fault)) error {
	if err := m.makeFirst(w, label, before, do); err != nil {
		return err
	}
	if label.Kind() == kindInvoke && m.meets(before[len(before)-1]) {
		do(sim.Choice{Kind: sim.Arrive, ID: w.Clients[label>>8&0xff].Call}, nil)
	}
	m.settle(w, after, do)
	return nil
}

// makeStep is Make for a step of a run, which may be the prologue.
func (m *Model) makeStep(w *sim.World, path *explore.Path, i int, do func(sim.Choice, *sim.Fault)) error {
	if path == m.prologue {
		return m.Make(w, path.Steps[i], path.States[i], nil, do)
	}
	return m.Make(w, path.Steps[i], path.States[i], path.States[i+1], do)
}

func (m *Model) makeFirst(w *sim.World, label explore.Label, before []uint32, do func(sim.Choice, *sim.Fault)) error {
	switch label.Kind() {
	case kindAnew:
		return nil // the simulator's client has turned to the next contact by itself
	case kindTurn:
		m.takeTurn(w, protocols.NodeID(label>>8&0xff), before, do)
		return nil
	case kindPass:
		m.passTime(w, protocols.NodeID(label>>8&0xff), do)
		return nil
	case kindCrash:
		m.losePower(w, protocols.NodeID(label>>8&0xff), losses(label>>24), do)
	case kindRestart:
		node, how, _ := parts(label)
		if id := protocols.NodeID(node); how == edited {
			do(sim.Choice{}, &sim.Fault{Kind: sim.EditConfig, Node: id, Edit: m.edit(id)})
		} else if how != kept {
			do(sim.Choice{}, &sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: m.replacement(m.cellOf(before[id-1]), how)})
		}
	}
	choice, fault, err := m.Act(w, label)
	if asked := m.Asked(label); asked != nil {
		w.RedoExternal(sim.ExternalChange{Submitted: asked})
	}
	if err == nil {
		do(choice, fault)
	}
	return err
}

// settle calls do to carry out what the model folds into the previous step: forces, and the
// answers in flight to clients.
func (m *Model) settle(w *sim.World, words []uint32, do func(sim.Choice, *sim.Fault)) {
	if words != nil && m.config.Limits.PromptDisks && used(words[len(words)-1], usedCrashes) >= m.config.Budgets.Crashes {
		for i := range w.Nodes {
			for w.Nodes[i].Up && w.Nodes[i].Disk.Syncing > 0 {
				do(sim.Choice{Kind: sim.Sync, Node: protocols.NodeID(i + 1)}, nil)
			}
		}
	}
	for m.config.Limits.PromptCalls {
		at := slices.IndexFunc(w.Calls, func(c sim.Call) bool { return c.Answered })
		if at < 0 {
			return
		}
		do(sim.Choice{Kind: sim.Arrive, ID: w.Calls[at].ID}, nil)
	}
}

// follow replays a run in a simulator world that is in the run's start state.
func (m *Model) follow(w *sim.World, path *explore.Path, show func(*sim.World, *sim.Step)) error {
	if err := m.same(w, path.States[0]); err != nil {
		return fmt.Errorf("world: at the beginning %w", err)
	}
	for i, label := range path.Steps {
		var step sim.Step
		var undone bool
		var err error
		panicked := panics(func() {
			err = m.makeStep(w, path, i, func(c sim.Choice, f *sim.Fault) {
				w.Redo(0, c, f, &step)
				undone = undone || !step.Done
				if path != m.prologue {
					step.Number = uint64(i + 1)
				}
				show(w, &step)
			})
		})
		switch expected := m.panicked(path.States[i+1]); {
		case panicked != "" && expected:
			return nil // nothing can be told of what comes after
		case panicked != "" || expected:
			return fmt.Errorf("world: step %d (%s): panic %q, expected %t", i+1, m.Explain(label), panicked, expected)
		case err != nil:
			return fmt.Errorf("world: step %d (%s): %w", i+1, m.Explain(label), err)
		case undone:
			return fmt.Errorf("world: step %d (%s) is not possible", i+1, m.Explain(label))
		}
		if err := m.same(w, path.States[i+1]); err != nil {
			return fmt.Errorf("world: after step %d (%s) %w", i+1, m.Explain(label), err)
		}
	}
	return nil
}

// panics calls a function and returns what it panicked with, "" if it did not.
func panics(do func()) (with string) {
	defer func() {
		if r := recover(); r != nil {
			with = fmt.Sprint(r)
		}
	}()
	do()
	return ""
}

// panicked reports whether a node has hit a case it considers impossible.
func (m *Model) panicked(words []uint32) bool {
	return m.monitors.At(words[len(words)-2]).hits&hitsPanic != 0
}

// persistence is how often a simulator client tries each contact when the model's client
// does not give up: more often than in any run that is shown.
const persistence = 1 << 10

// setUp describes the simulator's world.
func (m *Model) setUp() {
	m.setup = &sim.Setup{
		Protocol: m.config.Protocol, Tick: m.config.Tick, Parameters: m.config.Parameters, Names: m.config.Names,
		Members: m.config.Members, NewStateMachine: m.config.Machine, Wrap: m.config.Wrap, SkipConfigCheck: m.config.Trusting, Codec: m.codec,
	}
	for i, client := range m.config.Clients {
		c := sim.Client{ID: protocols.ClientID(i + 1), Name: client.Name, Contacts: client.Contacts}
		if m.serving {
			c.Contacts = slices.Repeat(client.Contacts, persistence)
		}
		for n, command := range client.Commands {
			if i == m.operator {
				break // it chooses as it asks
			}
			c.Script = append(c.Script, sim.Operation{Number: 1 + i*256 + n, Command: command})
		}
		m.setup.Clients = append(m.setup.Clients, c)
	}
	m.narrator = narrate.Of(m.setup)
	m.narrator.MaxValueLength = 0 // different steps must read differently
}

// Act returns a step's first action in the simulator's world: a choice or, if it cuts or
// heals, a fault.
func (m *Model) Act(w *sim.World, label explore.Label) (c sim.Choice, fault *sim.Fault, err error) {
	a, b, detail := parts(label)
	c.Node, c.Peer = protocols.NodeID(a), protocols.NodeID(b)
	const cut = "cut"
	switch label.Kind() {
	case kindHeal:
		return sim.Choice{}, &sim.Fault{Kind: sim.HealLinks, Cut: cut}, nil
	case kindCut:
		return sim.Choice{}, &sim.Fault{Kind: sim.CutLinks, Cut: cut, Pairs: network.Isolate(m.nodes, c.Node)}, nil
	case kindDeliver, kindLost, kindMiss, kindDrop, kindDuplicate:
		c.Kind = sim.Deliver
		if label.Kind() == kindDrop {
			c.Kind = sim.Drop
		} else if label.Kind() == kindDuplicate {
			c.Kind = sim.Duplicate
		}
		c.ID, err = m.packet(w, c.Node, c.Peer, detail)
		return c, nil, err
	case kindLearn:
		c.Kind, c.ID = sim.Deliver, w.Network.Link(c.Node, c.Peer).Queue[0].ID
		return c, nil, nil
	case kindBreak:
		c.Kind, c.Keep, c.ID = sim.Break, detail&0xff, uint64(detail>>8)
		return c, nil, nil
	case kindFire:
		for _, armed := range w.Nodes[a-1].Timers {
			if armed.Timer == m.timers.At(detail) {
				return sim.Choice{Kind: sim.Fire, Node: c.Node, ID: armed.ID}, nil, nil
			}
		}
		return sim.Choice{}, nil, errors.New("the timer is not set")
	case kindSync:
		return sim.Choice{Kind: sim.Sync, Node: c.Node}, nil, nil
	case kindCrash:
		return sim.Choice{Kind: sim.Crash, Node: c.Node, Keep: uint32(b &^ unsaved), ID: uint64(b & unsaved * sim.SnapshotLost / unsaved)}, nil, nil
	case kindRestart:
		return sim.Choice{Kind: sim.Restart, Node: c.Node}, nil, nil
	case kindInvoke:
		return sim.Choice{Kind: sim.Invoke, Client: protocols.ClientID(a + 1)}, nil, nil
	case kindRequest, kindAnswer:
		return sim.Choice{Kind: sim.Arrive, ID: w.Clients[a].Call}, nil, nil
	case kindExpire:
		return sim.Choice{Kind: sim.Expire, Client: protocols.ClientID(a + 1), ID: w.Clients[a].Call}, nil, nil
	case kindLate:
		client := &w.Clients[a]
		for _, call := range w.Calls {
			if call.Client == client.ID && call.Node == c.Peer && uint32(call.Request) == detail && !(client.Open && call.ID == client.Call) {
				return sim.Choice{Kind: sim.Arrive, ID: call.ID}, nil, nil
			}
		}
	}
	return sim.Choice{}, nil, errors.New("the simulator has no such choice")
}

// packet finds the packet that carries a message.
func (m *Model) packet(w *sim.World, from, to protocols.NodeID, message uint32) (uint64, error) {
	for _, packet := range w.Network.Link(from, to).Queue {
		if !packet.Break && m.message(packet.Message) == message {
			return packet.ID, nil
		}
	}
	return 0, fmt.Errorf("the message is not under way")
}

// same compares a world with a state.
func (m *Model) same(w *sim.World, words []uint32) error {
	s := &situation{m: m, words: words}
	for i, id := range m.ids {
		cell := &w.Nodes[i]
		c := &content{ID: id, Up: cell.Up, Node: cell.Node, Disk: cell.Disk, Edited: cell.Newer}
		for _, armed := range cell.Timers {
			c.Timers = append(c.Timers, armed.Timer)
		}
		slices.SortFunc(c.Timers, compareTimers)
		is := m.cellOf(s.cell(id))
		c.Shadow, c.Waits, c.Ticks, c.Lags, c.Copy = is.Shadow, is.Waits, is.Ticks, is.Lags, is.Copy // which the simulator does not have
		if read := cell.Clock.Read(w.Now); read != m.clock(is) {
			return fmt.Errorf("the clock of %s reads %v, and not %v", m.name(id), read, m.clock(is))
		}
		if !bytes.Equal(m.codec.Canonical(c), m.codec.Canonical(is)) {
			return fmt.Errorf("node %s differs", m.name(id))
		}
		for j := range i {
			peer := protocols.NodeID(j + 1)
			between := packed(&w.Network, peer, id, func(message protocols.Message) uint32 { return 1 + m.message(message) })
			if m.pairWord(between) != s.words[m.pairAt(peer, id)] {
				return fmt.Errorf("what is between %s and %s differs", m.config.Names[j], m.name(id))
			}
		}
	}
	for i := range m.config.Clients {
		if c := m.clients.At(s.client(i)); w.Clients[i].Open != c.open || w.Clients[i].Next != int(c.next) {
			return fmt.Errorf("client %s differs", m.config.Clients[i].Name)
		}
	}
	return nil
}
