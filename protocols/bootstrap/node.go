package bootstrap

import (
	"math"
	"math/bits"
	"slices"
	"time"

	"quorumlab/protocols"
)

const (
	// maxStartDelay is the longest time that a starting node waits for its peers to answer. Their
	// answers might reveal that the node's disk was restored from an outdated backup. The delay
	// allows for several round trips on a very slow link.
	maxStartDelay = 4 * time.Second
	// minStragglerDelay is the least time that a starting node waits for its remaining peers once
	// one peer has answered. On slow links it waits twice as long as that answer took.
	minStragglerDelay = 500 * time.Millisecond
	// retryInterval is the shortest pause before a node that is waiting for a new cluster to form
	// contacts an unreachable peer again. The longest pause is twice as long.
	retryInterval = 200 * time.Millisecond
	// saveDelay is the longest time that a node keeps a peer's count of disk writes only in memory
	// before saving it. The count serves to detect that the peer's disk was restored from an
	// outdated backup.
	saveDelay = 10 * time.Second
	// newDiskGenerations is how far a node's Generation jumps when it has changed its disk. The gap is for
	// starts with the earlier disk of which the peer has not heard.
	newDiskGenerations = 1 << 10
)

// These are the timers that this package sets. startTimer ends a starting node's wait for its
// peers. retryTimer makes the node contact its peers again. saveTimer makes it save how many disk
// writes each peer has reported. All other timers belong to the wrapped consensus node.
var (
	startTimer = protocols.Timer{Name: "bootstrap-start"}
	retryTimer = protocols.Timer{Name: "bootstrap-retry"}
	saveTimer  = protocols.Timer{Name: "bootstrap-save"}
)

// Phase says whether the consensus node that a Node wraps is yet to start, is running, or has been
// halted.
type Phase string

// These are the phases of a Node, in the order in which they occur. A Node wraps a consensus node,
// and lets it run only once the cluster is formed and the disk has been checked for lost writes.
const (
	// Starting means that the wrapped consensus node has not been started yet.
	Starting Phase = "starting"
	// Running means that the wrapped consensus node receives events.
	Running Phase = "running"
	// Halted means that the disk turned out to be rolled back while the wrapped node was running.
	// The wrapped node receives no more events.
	Halted Phase = "halted"
	// Refused means that the configuration does not fit the cluster. The wrapped node is never started.
	Refused Phase = "refused"
)

// Node wraps a consensus node, and starts it once the initial members have agreed to form the
// cluster. It also protects against a disk that was restored from a backup and so has lost writes:
// the wrapped node may talk only to peers that have not seen a newer state of this node's disk.
type Node struct {
	// Inner is the wrapped node, which runs the consensus protocol.
	Inner protocols.Node
	// Self is the ID of this node.
	Self protocols.NodeID
	// Members are the initial voters according to the configuration, in increasing order. They
	// matter only until the cluster has first formed.
	Members []protocols.NodeID
	// Phase says whether the wrapped consensus node is yet to start, is running, or has been
	// halted.
	Phase Phase
	// Label is the node's durable state: the identity of its disk and cluster, and what it has seen
	// of its peers' disks. Its latest changes may not be on disk yet.
	Label Label
	// Peers holds the state of the connection with each other node.
	Peers []Peer
	// ConfiguredPeers is the number of Peers that the configuration lists. They come first.
	ConfiguredPeers int
	// MayHaveGrown is true if clients can add nodes that the configuration does not list. The caller of
	// New sets it. Such nodes must then make a Call at least every CallInterval while they are not connected.
	MayHaveGrown bool
	// WasCalled is true if a node of an existing cluster has called this one before it had a cluster.
	WasCalled bool
	// Round is the version number of this node's Hello, the message in which it describes its disk
	// to peers. It grows whenever the disk's serial number changes, or the node's proposal for
	// which disks the cluster starts with.
	Round uint64
	// Entropy is the random number that the node was given when it booted. The node derives from it
	// the ID of this boot and any new serial number for its disk.
	Entropy uint64
	// Generation is higher than in the node's earlier starts: see the package comment. It is durable while BarrierMark is 0.
	Generation uint64

	// Recovered is what the node read from its disk when it booted. It is kept until the wrapped
	// consensus node is started with it.
	Recovered protocols.Disk
	// BootTime is the clock reading at which the node booted.
	BootTime time.Duration
	// StartDelayOver is true once the booting node has stopped waiting for its peers. It waits
	// because a peer might reveal that this node's disk was restored from a backup.
	StartDelayOver bool
	// MissingMembers lists the peers that had not answered at the last attempt to form or join
	// the cluster.
	MissingMembers []protocols.NodeID

	// Writes is the number of durable writes on the disk, counted as in protocols.Disk.Writes.
	Writes uint64
	// Pending holds the requests to write to disk that are not durable yet, oldest first.
	Pending []PendingPersist
	// LastMark is the sequence number of the latest request to write to disk.
	LastMark uint64
	// BarrierMark is the sequence number of a disk write for which the node is waiting, or 0 if
	// there is none. That write saves the node's own state (Label). Until it is durable, the node
	// neither describes its disk to peers nor decides anything further about forming the cluster.
	BarrierMark uint64
	// LabelDirty is true if the node has learned something about its peers' disks that it has not
	// yet asked its own disk to save.
	LabelDirty bool
	// IsSaveDue is true once the label has been dirty for half of saveDelay. It is then saved with the wrapped
	// node's next write, whose fsync it shares. An fsync of its own would delay that write.
	IsSaveDue bool

	// AwaitsData is true if the cluster must not serve clients before it has loaded data from elsewhere. The
	// caller of New sets it. A node also learns it from its peers, just before its note Bootstrapped. The
	// caller must then record it durably before the node's next write, and is responsible for the wait.
	AwaitsData bool
	// KeptIncarnations is how many starts the label lists even if no peer needs them. They serve
	// to check the observations on a disk that is put back, or of a node that no peer knows of.
	KeptIncarnations int
	// HasFixedNodes is true if the wrapped protocol has no learners, so that the cluster can have no nodes
	// but its initial members. The caller of New sets it.
	HasFixedNodes bool
	// MaxPeerID is the highest ID of a peer that the configuration does not list. Clients have higher ones.
	MaxPeerID protocols.NodeID
}

// PendingPersist describes a request to write to disk that is not durable yet.
type PendingPersist struct {
	// IsLabel is true if the request saves the Label, the record that identifies the node's disk
	// and cluster.
	IsLabel bool
	// IsInner is true if the request comes from the wrapped consensus node. It may save the Label too.
	IsInner bool
	// InnerMark is the sequence number that the wrapped consensus node gave the request.
	InnerMark uint64
	// Writes is the amount by which the request raises the disk's count of durable writes.
	Writes uint64
	// Observations are the records that the request saves of how far each peer's disk had advanced.
	// They serve to detect a later rollback of such a disk.
	Observations []Observation
}

// New wraps the consensus node `inner`, which must not have received any event yet. Before the
// wrapper starts that node, it forms the cluster with its peers, and checks that the disk has not
// been rolled back to an earlier state. New reads only config.Self, config.Nodes and
// config.Members.
func New(config protocols.Config, inner protocols.Node) *Node {
	n := &Node{Inner: inner, Self: config.Self, Members: slices.Clone(config.Voters()), Phase: Starting}
	for _, id := range config.Nodes {
		if id != config.Self {
			n.Peers = append(n.Peers, Peer{ID: id})
		}
	}
	n.ConfiguredPeers = len(n.Peers)
	n.MaxPeerID = protocols.MaxNodeID
	n.KeptIncarnations = defaultKeptIncarnations
	return n
}

// Unwrap returns the consensus node that n wraps, or nil if n has not started that node yet.
func (n *Node) Unwrap() protocols.Node {
	if n.Phase == Starting || n.Phase == Refused {
		return nil
	}
	return n.Inner
}

// Withholds reports whether n keeps an event from the consensus node that it wraps, because that
// node is not running or the handshake with the sender is not complete. That includes the Hello
// which completes it. It implements steprule.Filter.
func (n *Node) Withholds(event protocols.Event) bool {
	e, isMessage := event.(protocols.Received)
	if partial, ok := event.(protocols.Receiving); ok {
		e.From, isMessage = partial.From, true
	}
	_, isHello := e.Message.(Hello)
	isOpen := slices.ContainsFunc(n.Peers, func(p Peer) bool { return p.ID == e.From && (p.IsOpen || n.mayOpen(&p)) })
	return n.Phase != Running || isHello || isMessage && !n.isClient(e.From) && !isOpen
}

// IsSavingLabel reports whether the node is waiting for a write of its Label to become durable. The
// Label is a record that identifies the node's disk and holds what the node knows about its peers'
// disks.
func (n *Node) IsSavingLabel() bool {
	return slices.ContainsFunc(n.Pending, func(p PendingPersist) bool { return p.IsLabel })
}

// Step handles one event, such as a message or a timer. Events that serve to form the cluster or to
// detect a rolled-back disk are handled here. All others go to the wrapped consensus node if it is
// running. While it is not, client requests are refused.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, ok := event.(protocols.Persisted); ok {
		n.onPersisted(now, e.Mark, out)
		return
	}
	if n.hasStopped() {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(now, e.Disk, out)
	case protocols.Received:
		n.onReceived(now, event, out)
	case protocols.Receiving:
		if !n.Withholds(event) {
			n.stepInner(now, event, out)
		}
	case protocols.Disconnected:
		n.onDisconnected(now, e, out)
	case protocols.TimerFired:
		if !n.onTimer(now, e.Timer, out) {
			n.stepInner(now, event, out)
		}
	case protocols.Requested:
		if n.Phase == Running {
			n.stepInner(now, event, out)
		} else if e.Client != 0 {
			out.Refuse(e.Client, e.Request, protocols.NoQuorum)
		}
	}
}

// hasStopped reports whether the node does nothing more until it is restarted.
func (n *Node) hasStopped() bool { return n.Phase == Halted || n.Phase == Refused }

// onRecovered handles a start of the node, whose disk has the given content. It generates a unique
// ID for this start and writes the ID to disk. The node contacts its peers only once the write is
// durable, so that no peer learns an ID that a crash could make the node forget.
func (n *Node) onRecovered(now time.Duration, disk protocols.Disk, out *protocols.Effects) {
	label, _ := disk.Label.(Label)
	n.Label = label.clone()
	n.Entropy = disk.Serial
	n.Writes = disk.Writes
	n.BootTime = now
	disk.Label = nil
	disk.Serial = 0
	disk.Writes = 0
	n.Recovered = disk

	var peers []protocols.NodeID
	for i := range n.Peers {
		peers = append(peers, n.Peers[i].ID)
		n.Peers[i].NeedsContact = true
	}
	current := Incarnation{ID: n.drawID(), Writes: n.Writes}
	out.Note(protocols.Note{Kind: Booted, Value: Boot{
		Entropy: n.Entropy, Incarnation: current.ID, Previous: label.currentIncarnation().ID, Writes: n.Writes, Complete: label.Complete,
		Peers: peers, Members: label.Members(), Nodes: label.Nodes,
	}})
	if label.Complete && !n.acceptConfiguration(label.Members(), out) {
		return
	}
	n.Label.Incarnations = append(n.Label.Incarnations, current)
	n.Label.Generation++
	n.Generation = n.Label.Generation

	switch {
	case n.Writes < label.Writes: // The log is older than the label beside it.
		out.Note(protocols.Note{Kind: RolledBack, Text: BeforeStart})
		n.changeSerial()
	case label.Serial == 0 || disk.MetaDamaged: // Without its metadata a node does not know its promises.
		n.changeSerial()
	default:
		out.SetTimer(startTimer, maxStartDelay, maxStartDelay)
	}
	if n.dependsOnCalls() {
		n.StartDelayOver = false
		out.SetTimer(startTimer, maxStartDelay, maxStartDelay)
	}
	n.saveLabelAndWait(out)
}

// drawID returns a new ID, from 1 to math.MaxInt64, with which to identify this boot of the node or
// its disk. No peer has seen the ID before, even if the node's disk was restored from a backup.
func (n *Node) drawID() uint64 {
	n.Label.Draws++
	return max(1, (bits.RotateLeft64(n.Entropy, 20)+n.Label.Draws)&math.MaxInt64)
}

// changeSerial gives the node's disk a new serial number, so that peers treat it as a new disk. It
// also ends the wait at startup in which a node asks its peers whether its disk was rolled back to
// an earlier state. A new disk has no earlier state.
func (n *Node) changeSerial() {
	n.Label.Serial = n.drawID()
	n.Label.Incarnations = []Incarnation{n.Label.currentIncarnation()}
	n.Label.IsTrimmed = false
	n.StartDelayOver = true
}

// onTimer handles a timer that this package has set. It reports false if the timer belongs to the
// wrapped consensus node instead.
func (n *Node) onTimer(now time.Duration, timer protocols.Timer, out *protocols.Effects) bool {
	switch timer {
	case startTimer:
		n.StartDelayOver = true
	case retryTimer:
		n.retryBootstrap(out)
	case saveTimer:
		if n.IsSaveDue && len(n.Pending) == 0 {
			n.saveLabel(out)
		} else {
			n.IsSaveDue = true
			out.SetTimer(saveTimer, saveDelay/2, saveDelay/2)
		}
	default:
		return false
	}
	n.advance(now, out)
	return true
}

// advance runs after each event and does any work that has become possible. It takes the next step
// in forming a new cluster, starts the consensus node that n wraps, and tells the peers about
// changes in this node's state.
func (n *Node) advance(now time.Duration, out *protocols.Effects) {
	if n.BarrierMark != 0 || n.hasStopped() {
		return
	}
	if !n.Label.Complete && n.advanceBootstrap(out) {
		n.saveLabelAndWait(out)
		return
	}
	if n.Phase == Refused {
		return
	}
	if n.Phase == Starting && !n.isForming() && n.mayStart() {
		n.startInner(now, out)
	}
	for i := range n.Peers {
		n.updatePeer(&n.Peers[i], out)
	}
}

// mayStart reports whether a starting node can stop waiting for its peers. The node asks them
// whether its disk has lost writes, as after a restore from a backup. The wait ends when every peer
// has answered or was unreachable, or after a timeout.
func (n *Node) mayStart() bool {
	return n.StartDelayOver || !slices.ContainsFunc(n.Peers, func(p Peer) bool { return !p.HasAnswered && !p.WasUnreachable })
}

// startInner starts the wrapped consensus node with the content of the disk. If this is not the
// disk with which the cluster first started, it also sets Disk.Serial to a nonzero value. That
// tells the wrapped node that its disk was replaced, and that it may have lost state.
func (n *Node) startInner(now time.Duration, out *protocols.Effects) {
	disk := n.Recovered
	disk.Serial = n.Label.ReplacementSerial(n.Self)
	n.Phase = Running
	n.Recovered = protocols.Disk{}
	n.StartDelayOver = true
	n.MissingMembers = nil
	for i := range n.Peers {
		n.Peers[i].HasAnswered = false
		n.Peers[i].WasUnreachable = false
	}
	out.CancelTimer(startTimer)
	out.CancelTimer(retryTimer)
	out.Note(protocols.Note{Kind: protocols.Started})
	n.stepInner(now, protocols.Recovered{Disk: disk}, out)
}

// stepInner passes an event to the wrapped consensus node, if that node is running, and then
// adjusts that node's outputs in out in three ways. Disk writes get new sequence numbers, because
// the wrapper writes to the same disk. Messages to a peer are held back until the handshake with
// that peer is complete. And if the disk's count of writes has changed, a message is preceded by
// the new count, so that the peer can later detect a rollback of the disk.
func (n *Node) stepInner(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Phase != Running {
		return
	}
	first := len(*out)
	heldAny := false
	n.Inner.Step(now, event, out)
	for i := first; i < len(*out); i++ {
		switch e := (*out)[i].(type) {
		case protocols.Persist:
			n.LastMark++
			n.Pending = append(n.Pending, PendingPersist{IsInner: true, InnerMark: e.Mark, Writes: countWrites(e.Writes)})
			if n.IsSaveDue {
				e.Writes = append(slices.Clip(e.Writes), n.addLabelToLastPersist(out))
			}
			(*out)[i] = protocols.Persist{Mark: n.LastMark, Writes: e.Writes}
		case protocols.Send:
			if n.isClient(e.To) {
				continue
			}
			if p := n.peer(e.To); !p.IsOpen {
				p.hold(now, e.Message)
				heldAny = true
				(*out)[i] = protocols.Note{Kind: protocols.SendDeferred, Value: e}
			} else if p.ReportedWrites != n.Writes {
				*out = slices.Insert(*out, i, n.reportProgress(p))
				i++
			}
		}
	}
	if heldAny {
		n.connectForHeldMessages(now, out)
	}
}

// countWrites returns how much the given writes add to the disk's write counter. Each write counts
// as one, except that snapshots which only compact the log count as none. Peers remember this
// counter: if it ever decreases, they know that the disk was restored from a backup.
func countWrites(writes []protocols.Write) (count uint64) {
	for _, write := range writes {
		if snapshot, ok := write.(protocols.SaveSnapshot); !ok || !snapshot.Redundant {
			count++
		}
	}
	return count
}

// saveLabel requests a write of the node's Label, the record that identifies its disk and says what
// it knows about its peers' disks. Writes reach the disk in order, so the Label is durable before
// any later write of the consensus protocol that n wraps.
func (n *Node) saveLabel(out *protocols.Effects) {
	n.LastMark++
	n.Pending = append(n.Pending, PendingPersist{})
	write := n.addLabelToLastPersist(out)
	out.Persist(n.LastMark, write)
}

// addLabelToLastPersist returns the write of the Label, which the caller must make part of the request LastMark.
func (n *Node) addLabelToLastPersist(out *protocols.Effects) protocols.Write {
	if n.LabelDirty {
		out.CancelTimer(saveTimer)
	}
	if n.hasCheckedAllPeers() {
		n.Label.trim(n.KeptIncarnations, n.Writes)
	}
	n.Label.Writes = n.Writes
	n.LabelDirty = false
	n.IsSaveDue = false
	label := n.Label.clone()
	last := &n.Pending[len(n.Pending)-1]
	last.IsLabel = true
	last.Observations = label.Observations
	return protocols.SetLabel{Label: label}
}

// hasCheckedAllPeers reports whether the node has compared its disk with the observations of every node that
// the cluster has had. Until then it needs all its incarnations, because a peer may have been away for any time.
func (n *Node) hasCheckedAllPeers() bool {
	for _, id := range n.Label.Nodes {
		isChecked := func(p Peer) bool { return p.ID == id && p.Hello.Complete && !n.isOtherCluster(p.Hello) }
		if id != n.Self && !slices.ContainsFunc(n.Peers, isChecked) {
			return false
		}
	}
	return n.Label.Complete
}

// saveLabelAndWait starts to write the node's Label, the record that identifies its disk and its
// cluster. Until that write is durable, the node sends no handshake messages, so that peers never
// learn of a state that a crash could erase.
func (n *Node) saveLabelAndWait(out *protocols.Effects) {
	n.saveLabel(out)
	n.BarrierMark = n.LastMark
	n.Round++
}

// onPersisted is called when disk writes have become durable; the parameter mark is the sequence
// number of the last of them. The wrapper n and the consensus node inside it share the disk.
// onPersisted tells the consensus node which of its writes are durable, and resumes any work that
// was waiting for the wrapper's own writes.
func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	completed := len(n.Pending) - int(n.LastMark-mark)
	var innerMark uint64
	hasInner := false
	for _, p := range n.Pending[:completed] {
		n.Writes += p.Writes
		if p.IsInner {
			innerMark = p.InnerMark
			hasInner = true
		}
		if len(p.Observations) > 0 {
			out.Note(protocols.Note{Kind: Observed, Value: p.Observations})
		}
	}
	n.Pending = slices.Delete(n.Pending, 0, completed)
	if n.IsSaveDue { // Only an idle disk syncs the label alone. The next write would have to wait for that.
		out.SetTimer(saveTimer, saveDelay/2, saveDelay/2)
	}
	if hasInner {
		n.stepInner(now, protocols.Persisted{Mark: innerMark}, out)
	}
	if n.BarrierMark == 0 || mark < n.BarrierMark {
		return
	}
	n.BarrierMark = 0
	if n.Phase == Halted {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk is an older copy"})
	}
	n.advance(now, out)
}
