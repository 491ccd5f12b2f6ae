package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Replay repeats in the simulator a sequence of steps that the model checker found. After every
// step it compares the model's nodes, disks, timers and packets with the simulator's. An error
// means that the model is wrong. The error names the first step that the simulator cannot take, or
// after which the two differ.
func (m *Model) Replay(path *explore.Path) error {
	_, err := m.replayObserved(path, ignoreStep)
	return err
}

// ignoreStep is an observer of simulator steps that does nothing.
func ignoreStep(*sim.World, *sim.Step) {}

// replayObserved repeats a path that the model checker found in the simulator, and checks that the
// model and the simulator agree. It passes each simulator event to the callback `observe`. An event
// carries the number of the path's transition that it belongs to, or 0 if it precedes the start of
// the search. If the path ends with a node's panic, the first result describes that panic.
func (m *Model) replayObserved(path *explore.Path, observe sim.ObserverFunc) (*sim.Failure, error) {
	w, err := m.buildStartWorld(observe)
	switch {
	case err != nil:
		return nil, err
	case m.prefixFailure != nil:
		return m.prefixFailure, nil
	}
	return m.replayPath(w, path, observe)
}

// StartWorld returns a new simulated cluster in the state where the model checker's search starts.
func (m *Model) StartWorld() (*sim.World, error) { return m.buildStartWorld(ignoreStep) }

// buildStartWorld returns a new simulated cluster in the model checker's initial state, from which
// a counterexample can be replayed. It passes the simulator events that lead to that state to the
// given observer, all with the step number 0.
func (m *Model) buildStartWorld(observe sim.ObserverFunc) (w *sim.World, err error) {
	if m.config.Prefix != nil {
		w, _, err = m.simulatePrefix(func(w *sim.World, step *sim.Step) {
			unnumbered := *step
			unnumbered.Number = 0
			observe(w, &unnumbered)
		})
	} else {
		w, err = sim.NewWorld(m.setup)
	}
	if err != nil || m.prefixFailure != nil {
		return w, err
	}
	do := func(c sim.Choice, _ *sim.Fault) {
		step := sim.Step{Time: w.Now}
		w.Apply(c, &step)
		observe(w, &step)
	}
	m.adaptClients(w)
	if m.config.Prefix != nil {
		m.finishPrefix(w, do)
		return w, nil
	}
	if m.bootAll(w, do); m.warmUp == nil {
		m.replayInstantEvents(w, explore.NewStepper(m).Initial()[0], do)
		return w, nil
	}
	if _, err := m.replayPath(w, m.warmUp, observe); err != nil {
		return nil, fmt.Errorf("before the start of the search: %w", err)
	}
	return w, nil
}

// bootAll boots all nodes in the simulator as if at the same instant, so that each finds the others
// running.
func (m *Model) bootAll(w *sim.World, apply func(sim.Choice, *sim.Fault)) {
	for i := range m.nodeCount {
		for j := range m.nodeCount {
			w.Network.Up[j] = j != i
		}
		apply(sim.Choice{Kind: sim.Restart, Node: protocols.NodeID(i + 1)}, nil)
	}
}

// adaptClients prepares the simulated cluster w for replaying a path of the model checker, by
// making its clients behave like the model's. Partitions do not affect them, and in a liveness
// check they retry forever. It also adds the client that requests membership changes, if the model
// has one.
func (m *Model) adaptClients(w *sim.World) {
	if added := m.setup.Clients[min(len(w.Clients), len(m.setup.Clients)):]; m.operator >= 0 {
		w.Clients = append(w.Clients, added...)
	}
	for _, client := range m.config.Clients {
		simulated := &w.Clients[client.id-1]
		if simulated.Place = 0; m.checksService {
			simulated.Contacts = slices.Repeat(client.Contacts, endlessRetries)
		}
	}
}

// simClient returns the client in the simulated cluster w that corresponds to one of the model
// checker's clients. The argument `client` is an index into Config.Clients.
func (m *Model) simClient(w *sim.World, client int) *sim.Client {
	return &w.Clients[m.config.Clients[client].id-1]
}

// ReplayStep repeats one step of the model checker in the simulated cluster w. label identifies the
// step. ReplayStep translates it into simulator events and faults, and passes each to the callback
// `apply`, which must execute it in w.
//
// stateBefore and stateAfter are the model's states around the step. stateAfter must be nil for the
// setup steps that lead from boot to the state where the search starts. ReplayStep then leaves
// fsyncs pending, because during setup each fsync is a separate step.
func (m *Model) ReplayStep(w *sim.World, label explore.Label, stateBefore, stateAfter []uint32, apply func(sim.Choice, *sim.Fault)) error {
	if err := m.replayMainPart(w, label, stateBefore, apply); err != nil {
		return err
	}
	if label.Kind() == kindInvoke && m.requestsArriveAtOnce(stateBefore[len(stateBefore)-1]) {
		client, _, _ := operands(label)
		apply(sim.Choice{Kind: sim.Arrive, ID: m.simClient(w, client).Call}, nil)
	}
	m.replayInstantEvents(w, stateAfter, apply)
	return nil
}

// replayPathStep makes the simulator w repeat step i of path, a sequence of the model checker's
// steps. path is either one that the search found, or m.warmUp, which leads from the boot of the
// nodes to the state where the search starts. The callback apply carries out an event or a fault in
// w.
func (m *Model) replayPathStep(w *sim.World, path *explore.Path, i int, apply func(sim.Choice, *sim.Fault)) error {
	if path == m.warmUp {
		return m.ReplayStep(w, path.Steps[i], path.States[i], nil, apply)
	}
	return m.ReplayStep(w, path.Steps[i], path.States[i], path.States[i+1], apply)
}

// replayMainPart repeats the first event of a model checker's step in the simulator w. One such
// step consists of a main event, such as a delivery or a crash, and any replies and fsyncs that
// follow instantly; only the main event is repeated here. label identifies the step, and
// stateBefore is the model state in which it was taken. The callback apply carries out an event or
// a fault in w.
func (m *Model) replayMainPart(w *sim.World, label explore.Label, stateBefore []uint32, apply func(sim.Choice, *sim.Fault)) error {
	switch label.Kind() {
	case kindRetry:
		return nil // The simulator's client has already moved on to its next contact.
	case kindClockTick:
		m.replayClockTick(w, protocols.NodeID(label>>8&0xff), stateBefore, apply)
		return nil
	case kindTimePasses:
		m.replayTimePassing(w, protocols.NodeID(label>>8&0xff), apply)
		return nil
	case kindCrash:
		m.replayPowerLoss(w, protocols.NodeID(label>>8&0xff), lostPackets(label>>24), apply)
	case kindRestart:
		node, how, _ := operands(label)
		if id := protocols.NodeID(node); how == restartUpgraded {
			apply(sim.Choice{}, &sim.Fault{Kind: sim.EditConfig, Node: id, Edit: m.configEdit(id)})
		} else if how >= restartDamaged {
			apply(sim.Choice{}, &sim.Fault{Kind: sim.CorruptRecord, Node: id, Count: uint64(how - restartDamaged)})
		} else if how != restartIntact {
			apply(sim.Choice{}, &sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: m.replacementDisk(m.nodeOf(stateBefore[id-1]), how)})
		}
	}
	choice, fault, err := m.SimulatorAction(w, label)
	if query := m.OperatorRequest(label); query != nil {
		w.RedoExternal(sim.ExternalChange{Submitted: query})
	}
	if err == nil {
		apply(choice, fault)
	}
	return err
}

// replayInstantEvents helps to replay a path of the model checker in the simulator w. The model
// checker may treat fsyncs and replies to clients as instantaneous, but the simulator needs a step
// for each. replayInstantEvents calls apply to take those steps. stateAfter is the model checker's
// state that should result, or nil if fsyncs must stay pending.
func (m *Model) replayInstantEvents(w *sim.World, stateAfter []uint32, apply func(sim.Choice, *sim.Fault)) {
	if stateAfter != nil && m.completesFsyncsAtOnce(stateAfter[len(stateAfter)-1]) {
		for i := range w.Nodes {
			for w.Nodes[i].Up && w.Nodes[i].Disk.Syncing > 0 {
				apply(sim.Choice{Kind: sim.Sync, Node: protocols.NodeID(i + 1)}, nil)
			}
		}
	}
	for m.config.Limits.InstantCalls {
		at := slices.IndexFunc(w.Calls, func(c sim.Call) bool { return c.Answered })
		if at < 0 {
			return
		}
		apply(sim.Choice{Kind: sim.Arrive, ID: w.Calls[at].ID}, nil)
	}
}

// replayPath repeats a path that the model checker found in the simulated cluster w, which must be
// in the path's first state. It calls `observe` for each simulator step. If the path ends with a
// node's panic, the first result describes that panic.
func (m *Model) replayPath(w *sim.World, path *explore.Path, observe sim.ObserverFunc) (*sim.Failure, error) {
	if err := m.checkDeterminism(); err != nil {
		return nil, err
	}
	if err := m.compareWithWorld(w, path.States[0]); err != nil {
		return nil, fmt.Errorf("the model and the simulator disagree at the start: %w", err)
	}
	for i, label := range path.Steps {
		var step sim.Step
		var isDisabled bool
		var err error
		failure := catchPanic(func() {
			err = m.replayPathStep(w, path, i, func(c sim.Choice, f *sim.Fault) {
				w.Redo(w.Now, c, f, &step)
				isDisabled = isDisabled || !step.Done
				if path != m.warmUp {
					step.Number = uint64(i + 1)
				}
				observe(w, &step)
			})
		})
		switch modelPanics := m.hasPanicked(path.States[i+1]); {
		case failure != nil && modelPanics:
			failure.Step, failure.Time, failure.Node = uint64(i+1), w.Now, w.Setup().Name(cmp.Or(step.Node, step.Choice.Node))
			return failure, nil
		case failure != nil:
			err = fmt.Errorf("only the simulator panics: %s", failure.What)
		case modelPanics:
			err = errors.New("only the model panics")
		case err == nil && isDisabled:
			err = errors.New("the simulator cannot take the step")
		case err == nil:
			err = m.compareWithWorld(w, path.States[i+1])
		}
		if err != nil {
			return nil, fmt.Errorf("the model and the simulator disagree at step %d (%s): %w", i+1, m.DescribeStep(label), err)
		}
	}
	return nil, nil
}

// checkDeterminism returns an error if a node has reported that it is not deterministic.
func (m *Model) checkDeterminism() error {
	if failure := m.nodeFailure.Load(); failure != nil && !failure.Deterministic {
		return fmt.Errorf("node %s is not deterministic: %w", failure.Node, protocols.NondeterminismError(failure.What))
	}
	return nil
}

// catchPanic calls f. It returns the value and the stack of f's panic, or nil if f returned
// normally.
func catchPanic(f func()) (failure *sim.Failure) {
	defer func() {
		if r := recover(); r != nil {
			_, differs := r.(protocols.NondeterminismError)
			failure = &sim.Failure{Deterministic: !differs, What: fmt.Sprint(r), Stack: sim.PanicStack(r)}
		}
	}()
	f()
	return nil
}

// hasPanicked reports whether a node has panicked on the way to a state.
func (m *Model) hasPanicked(state []uint32) bool {
	return m.monitors.At(state[len(state)-2]).hits&bitPanic != 0
}

// endlessRetries is how often a simulated client tries each node when it stands for a model client
// that never gives up. No counterexample has that many attempts.
const endlessRetries = 1 << 10

// SimulatorAction returns the simulator event, such as a delivery or a crash, that corresponds to
// the model transition that label identifies. For a transition that starts or heals a partition, it
// returns a fault instead. It returns an error if no such event is possible in the simulated
// cluster w.
func (m *Model) SimulatorAction(w *sim.World, label explore.Label) (c sim.Choice, fault *sim.Fault, err error) {
	a, b, detail := operands(label)
	c.Node, c.Peer = protocols.NodeID(a), protocols.NodeID(b)
	switch label.Kind() {
	case kindHeal:
		return sim.Choice{}, &sim.Fault{Kind: sim.HealLinks}, nil
	case kindCut:
		return sim.Choice{}, &sim.Fault{Kind: sim.CutLinks, Cut: "cut", Pairs: network.Isolate(m.nodeCount, c.Node)}, nil
	case kindDeliver, kindLostToPartition, kindLostToCrash, kindDrop, kindDuplicate:
		c.Kind = sim.Deliver
		if label.Kind() == kindDrop {
			c.Kind = sim.Drop
		} else if label.Kind() == kindDuplicate {
			c.Kind = sim.Duplicate
		}
		c.ID, err = m.findPacket(w, c.Node, c.Peer, detail)
		return c, nil, err
	case kindDisconnect:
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
		return sim.Choice{Kind: sim.Crash, Node: c.Node, Keep: uint32(b &^ snapshotLost), ID: uint64(b & snapshotLost * sim.SnapshotLost / snapshotLost)}, nil, nil
	case kindRestart:
		return sim.Choice{Kind: sim.Restart, Node: c.Node}, nil, nil
	case kindInvoke:
		return sim.Choice{Kind: sim.Invoke, Client: m.config.Clients[a].id}, nil, nil
	case kindRequest, kindReply:
		return sim.Choice{Kind: sim.Arrive, ID: m.simClient(w, a).Call}, nil, nil
	case kindTimeout:
		return sim.Choice{Kind: sim.Expire, Client: m.config.Clients[a].id, ID: m.simClient(w, a).Call}, nil, nil
	case kindLate:
		for _, call := range lateCalls(w, m.simClient(w, a)) {
			if call.Node == c.Peer && call.Request == m.config.Clients[a].requestNumber(int(detail)) {
				return sim.Choice{Kind: sim.Arrive, ID: call.ID}, nil, nil
			}
		}
	}
	return sim.Choice{}, nil, errors.New("the simulator has no such choice")
}

// findPacket returns the simulator's ID for the first packet in flight from sender to receiver that
// carries the message which the model has interned as messageID.
func (m *Model) findPacket(w *sim.World, sender, receiver protocols.NodeID, messageID uint32) (uint64, error) {
	for _, packet := range w.Network.Link(sender, receiver).Queue {
		if !packet.Break && m.internMessage(packet.Message) == messageID {
			return packet.ID, nil
		}
	}
	return 0, errors.New("the message is not in flight")
}

// compareWithWorld returns an error that names the first difference between a simulated cluster and
// a model state, or nil if they are equal.
func (m *Model) compareWithWorld(w *sim.World, state []uint32) error {
	s := &mutableState{m: m, words: state}
	for i, id := range m.ids {
		cell := &w.Nodes[i]
		c := &nodeState{ID: id, Up: cell.Up, Node: cell.Node, Disk: cell.Disk, Edited: cell.Newer}
		for _, armed := range cell.Timers {
			c.Timers = append(c.Timers, armed.Timer)
		}
		slices.SortFunc(c.Timers, compareTimers)
		is := m.nodeOf(s.nodeWord(id))
		c.Spec, c.TimerTicks, c.Ticks, c.SlowTicks, c.OlderDisk = is.Spec, is.TimerTicks, is.Ticks, is.SlowTicks, is.OlderDisk // The simulator has no counterpart of these fields.
		c.Rules, c.DamagedRecords = is.Rules, is.DamagedRecords
		if read := cell.Clock.Read(w.Now); read != m.clock(is) {
			return fmt.Errorf("the clock of %s reads %v, and not %v", m.name(id), read, m.clock(is))
		}
		if updateFingerprint(c.Node); !m.codec.Equal(c, is) {
			return fmt.Errorf("node %s differs", m.name(id))
		}
		for j := range i {
			peer := protocols.NodeID(j + 1)
			between := extractLink(&w.Network, peer, id, func(message protocols.Message) uint32 { return 1 + m.internMessage(message) })
			if m.internLink(between) != s.words[m.linkIndex(peer, id)] {
				return fmt.Errorf("the link between %s and %s differs", m.config.Names[j], m.name(id))
			}
		}
	}
	for i, client := range m.config.Clients {
		if c, simulated := m.clients.At(s.client(i)), m.simClient(w, i); simulated.Open != c.isOpen || simulated.Next != client.earlierRequests+int(c.invoked) {
			return fmt.Errorf("client %s differs", m.config.Clients[i].Name)
		}
	}
	return nil
}
