package bootstrap

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// maxHeldMessages is how many consensus messages may wait for the handshake with one peer to
// finish. If there are more, all of them are dropped, and the consensus node is told that the
// connection broke.
const maxHeldMessages = 256

// helloRepeatInterval is how long messages are held before the Hello is sent again. A peer that loses power during the
// handshake closes no connection, and only a message shows that it has forgotten it.
const helloRepeatInterval = time.Second

// Peer is this node's state for its connection with one other node. Before consensus messages may
// pass, the two nodes exchange Hello messages to check that neither disk has lost writes, as after
// a restore from a backup. A broken connection resets everything except ID, HasAnswered and
// WasUnreachable.
type Peer struct {
	// ID identifies the other node.
	ID protocols.NodeID
	// HasAnswered is true if the peer's handshake message (Hello) arrived while this node was
	// starting.
	HasAnswered bool
	// WasUnreachable is true if a connection to the peer failed while this node was starting.
	WasUnreachable bool
	// NeedsContact is true if the peer must be sent a Hello, which describes this node's disk,
	// whenever that description changes.
	NeedsContact bool
	// Hello is the last handshake message from the peer, which describes both nodes' disks. Its
	// Round is 0 if none has arrived.
	Hello Hello
	// SentRound is the sequence number (Hello.Round) of the last Hello that was sent to the peer,
	// or 0.
	SentRound uint64
	// SentEcho is the sequence number of the peer's Hello that this node has last acknowledged, or
	// 0.
	SentEcho uint64
	// SentRunning is true if the peer was told that this node has started its consensus protocol.
	SentRunning bool
	// ReportedWrites is the number of this node's durable writes that the peer was last told.
	ReportedWrites uint64
	// IsOpen is true if consensus messages may pass in both directions, because both nodes are
	// running and have checked their disks for lost writes.
	IsOpen bool
	// Held holds the consensus messages for the peer that wait until IsOpen is true.
	Held []protocols.Message `cost:"256"` // This is maxHeldMessages.
	// WaitingSince is when the first of those was held, or when the Hello was last repeated for them, or 0.
	WaitingSince time.Duration
}

// peer returns the state of the connection with a node. It adds an entry for a node that is not in
// the configuration, such as a former member that the log still names.
func (n *Node) peer(id protocols.NodeID) *Peer {
	for i := range n.Peers {
		if n.Peers[i].ID == id {
			return &n.Peers[i]
		}
	}
	n.Peers = append(n.Peers, Peer{ID: id})
	return &n.Peers[len(n.Peers)-1]
}

// isClient reports whether id names a client of the wrapped node, whose messages need no handshake.
func (n *Node) isClient(id protocols.NodeID) bool {
	return id > n.MaxPeerID && !slices.ContainsFunc(n.configuredPeers(), func(p Peer) bool { return p.ID == id })
}

// onReceived handles an incoming message; event must be a protocols.Received. The messages Hello
// and Progress, which describe a peer's disk, are handled here. Any other message goes to the
// wrapped consensus node, unless it comes from a peer whose handshake is not complete.
func (n *Node) onReceived(now time.Duration, event protocols.Event, out *protocols.Effects) {
	received := event.(protocols.Received)
	if n.isClient(received.From) {
		if request, ok := received.Message.(protocols.Refusable); ok && n.Phase != Running {
			out.Send(received.From, request.Refusal())
		}
		n.stepInner(now, event, out)
		return
	}
	if _, isCall := received.Message.(Call); isCall { // Anybody can claim an ID, so the caller does not become a peer.
		n.onCall(received.From, out)
		return
	}
	p := n.peer(received.From)
	switch m := received.Message.(type) {
	case Hello:
		n.onHello(now, p, m, out)
		n.advance(now, out)
	case Progress:
		if n.openLink(p, out); p.IsOpen {
			n.observeWrites(p.ID, m.Writes, out)
		}
	default:
		// The peer may have opened the link while this node waits for its label. Dropping the
		// message would leave a gap in the stream.
		if n.openLink(p, out); !p.IsOpen {
			return
		}
		// A Hello supersedes nothing: a node that halts on a new disk needs its old one back.
		if n.HasFixedNodes && n.Label.supersedeEarlierDisks(p.ID) {
			n.saveLabel(out)
		}
		n.stepInner(now, event, out)
	}
}

// onHello handles the handshake message m, in which the peer p describes its own disk and what it
// last knew of this node's disk. From the latter, this node detects whether its disk has been
// rolled back to an earlier state. It also records the state of the peer's disk.
func (n *Node) onHello(now time.Duration, p *Peer, m Hello, out *protocols.Effects) {
	namesCluster := m.Complete && !p.Hello.Complete
	p.Hello = m
	p.NeedsContact = true
	if namesCluster && !n.Label.Complete {
		n.askSilentPeersAgain()
		n.reportDispute(out)
	}
	if !n.StartDelayOver && !slices.ContainsFunc(n.Peers, func(p Peer) bool { return p.HasAnswered }) {
		delay := min(max(minStragglerDelay, 2*(now-n.BootTime)), maxStartDelay)
		out.SetTimer(startTimer, delay, delay)
	}
	p.HasAnswered = n.Phase == Starting
	if n.isOtherCluster(m) {
		out.Note(protocols.Note{Kind: OtherCluster, Value: []protocols.NodeID{p.ID}})
		return
	}
	proposesOthers := len(m.InitialDisks) > 0 && !slices.Equal(nodesOf(m.InitialDisks), n.Members)
	if !n.Label.Complete && !m.Complete && (proposesOthers || n.sharesNoMember(m)) {
		out.Note(protocols.Note{Kind: OtherMembers, Value: []protocols.NodeID{p.ID}})
	}
	if slices.ContainsFunc(m.Observations, func(o Observation) bool { return n.Label.isBehind(o, n.Writes) }) {
		n.onRollback(out)
	}
	generation := n.Generation
	mustSave := n.Label.Complete && n.recordHello(p, out)
	if n.Generation != generation {
		n.saveLabelAndWait(out)
	} else if mustSave {
		n.saveLabel(out)
	}
}

// recordHello copies to the label what the last Hello of p says about its disk and the cluster's nodes.
// p must not be of another cluster. If it is of none yet, it may be a foreign node, and nothing is copied.
// The result is true if the caller must save the label.
func (n *Node) recordHello(p *Peer, out *protocols.Effects) (mustSave bool) {
	m := &p.Hello
	if !m.Complete {
		return false
	}
	if !n.HasFixedNodes {
		mustSave = n.Label.addNodes(m.Nodes)
	}
	mustSave = n.recordGeneration(m) || mustSave
	// The peer's new incarnation replaces the previous one only after the peer has checked its disk
	// against that one. Otherwise a lost Hello would destroy the evidence of a rollback.
	if m.Echo != 0 {
		observation := Observation{Node: p.ID, Serial: m.Serial, Incarnation: m.Incarnation, Writes: m.Writes}
		mustSave = n.Label.observeIncarnation(observation) || mustSave
		n.observeWrites(p.ID, m.Writes, out)
	}
	return mustSave
}

// recordGeneration passes the highest generation in the cluster on to the label, and reports whether that has changed.
// If this node may have had that generation with another disk, it takes a higher one.
func (n *Node) recordGeneration(m *Hello) (hasChanged bool) {
	isKnownDisk := slices.Contains(n.Label.InitialDisks, InitialDisk{n.Self, n.Label.Serial})
	if len(m.Observations) > 0 {
		isKnownDisk = m.Observations[0].Serial == n.Label.Serial
	}
	highest := max(n.Label.Generation, m.Generation)
	if !isKnownDisk && m.Generation >= n.Generation {
		highest += newDiskGenerations
		n.Generation = highest
	}
	hasChanged = highest > n.Label.Generation
	n.Label.Generation = highest
	return hasChanged
}

// isOtherCluster reports whether this node and the sender of m belong to different clusters. A
// cluster is identified by the disks that its nodes had when it was first formed.
func (n *Node) isOtherCluster(m Hello) bool {
	return n.Label.Complete && m.Complete && !slices.Equal(m.InitialDisks, n.Label.InitialDisks)
}

// onRollback is called when this node's disk turns out to have lost its latest writes, as after a
// restore from a backup. It gives the disk a new serial number, so that peers treat it as a new
// disk. If the wrapped consensus node is already running on the outdated state, that node is
// halted.
func (n *Node) onRollback(out *protocols.Effects) {
	when := BeforeStart
	if n.Phase == Running {
		when = WhileRunning
		n.Phase = Halted
	}
	out.Note(protocols.Note{Kind: RolledBack, Text: when})
	n.changeSerial()
	n.saveLabelAndWait(out)
}

// observeWrites records the number of disk writes that a peer has reported. A lower number later on
// reveals that the peer's disk was restored from an outdated backup. The number changes with every
// fsync of the peer, so this node saves it to its own disk only after a delay.
func (n *Node) observeWrites(peer protocols.NodeID, writes uint64, out *protocols.Effects) {
	if n.Label.observeWrites(peer, writes) && !n.LabelDirty {
		n.LabelDirty = true
		out.SetTimer(saveTimer, saveDelay/2, saveDelay/2)
	}
}

// onDisconnected resets the state of a broken connection to a peer. It also saves to disk, at once,
// how many writes each peer is known to have made. If the peer returns with a disk restored from a
// backup, the saved count reveals that the peer has lost writes.
func (n *Node) onDisconnected(now time.Duration, e protocols.Disconnected, out *protocols.Effects) {
	if n.isClient(e.Peer) {
		n.stepInner(now, e, out)
		return
	}
	p := n.peer(e.Peer)
	innerUsedLink := p.IsOpen || len(p.Held) > 0
	wasConnected := p.Hello.Round != 0 // Otherwise an attempt to connect has failed, as it does again and again.
	*p = Peer{ID: p.ID, HasAnswered: p.HasAnswered, WasUnreachable: n.Phase == Starting}
	if innerUsedLink {
		n.stepInner(now, e, out)
	}
	if n.LabelDirty && wasConnected {
		n.saveLabel(out)
	}
	if n.isForming() {
		out.Note(protocols.Note{Kind: Unreachable, Value: []protocols.NodeID{e.Peer}})
		out.SetTimer(retryTimer, retryInterval, 2*retryInterval)
	}
	n.advance(now, out)
}

// updatePeer advances the handshake with the peer p. In the handshake, each node checks that its
// own disk still has all the writes that the other node remembers it having. updatePeer sends p a
// Hello, the handshake's message, if one is due. Once both nodes have passed the check and are
// running, it lets consensus messages through.
func (n *Node) updatePeer(p *Peer, out *protocols.Effects) {
	if !p.NeedsContact {
		return
	}
	running := n.Phase == Running
	// The first Hello of a connection is always answered. Later ones need an answer only to confirm
	// a proposal.
	needsEcho := p.SentEcho != p.Hello.Round && (p.SentEcho == 0 || !p.Hello.Complete && !n.Label.Complete)
	if needsEcho || p.SentRound != n.Round || p.SentRunning != running {
		p.SentRound = n.Round
		p.SentEcho = p.Hello.Round
		p.SentRunning = running
		p.ReportedWrites = n.Writes
		start, end := n.Label.observationsOf(p.ID)
		hello := Hello{
			Round: n.Round, Echo: p.Hello.Round,
			Serial: n.Label.Serial, Incarnation: n.Label.currentIncarnation().ID, Writes: n.Writes,
			InitialDisks: n.Label.InitialDisks, Complete: n.Label.Complete, Running: running,
			Observations: slices.Clone(n.Label.Observations[start:end]), Nodes: n.Label.Nodes,
			AwaitsData: n.AwaitsData, Generation: n.Label.Generation,
		}
		if !n.Label.Complete {
			hello.Members = n.Members
		}
		out.Send(p.ID, hello)
	}
	n.openLink(p, out)
}

// mayOpen reports whether both nodes have told each other that they are running and have checked their disks.
func (n *Node) mayOpen(p *Peer) bool {
	isAnnounced := n.Phase == Running && p.SentRunning && p.SentEcho != 0
	return isAnnounced && p.Hello.Running && p.Hello.Echo != 0 && !n.isOtherCluster(p.Hello)
}

// openLink lets consensus messages through, if the handshake allows it.
func (n *Node) openLink(p *Peer, out *protocols.Effects) {
	if p.IsOpen || !n.mayOpen(p) {
		return
	}
	p.IsOpen = true
	out.Note(protocols.Note{Kind: Linked, Value: Link{Peer: p.ID, Serial: n.Label.Serial}})
	if len(p.Held) > 0 && p.ReportedWrites != n.Writes {
		*out = append(*out, n.reportProgress(p))
	}
	for _, message := range p.Held {
		out.Note(protocols.Note{Kind: protocols.SendReleased})
		out.Send(p.ID, message)
	}
	p.Held = nil
	p.WaitingSince = 0
}

// hold keeps a consensus message for the peer until the handshake is complete.
func (p *Peer) hold(now time.Duration, message protocols.Message) {
	if p.WaitingSince == 0 {
		p.WaitingSince = now
	}
	p.Held = append(p.Held, message)
	p.NeedsContact = true
}

// reportProgress returns the action of sending a message to the peer p. The message says how many
// writes this node's disk has made durable, so that the peer can later notice if the disk is
// restored from a backup. The number is also recorded in p.ReportedWrites.
func (n *Node) reportProgress(p *Peer) protocols.Effect {
	p.ReportedWrites = n.Writes
	return protocols.Send{To: p.ID, Message: Progress{Writes: n.Writes}}
}

// connectForHeldMessages starts the handshake with each peer for which consensus messages are
// queued; such messages are held back until the handshake is done. If too many messages are queued
// for a peer, they are dropped. To the wrapped consensus node, that looks like a failed attempt to
// connect.
func (n *Node) connectForHeldMessages(now time.Duration, out *protocols.Effects) {
	for i := range n.Peers {
		p := &n.Peers[i]
		if len(p.Held) > 0 && now-p.WaitingSince >= helloRepeatInterval {
			p.SentRound = 0
			p.WaitingSince = now
		}
		if len(p.Held) > 0 {
			n.updatePeer(p, out)
		}
		if len(p.Held) > maxHeldMessages {
			p.Held = nil
			n.stepInner(now, protocols.Disconnected{Peer: p.ID}, out)
		}
	}
}
