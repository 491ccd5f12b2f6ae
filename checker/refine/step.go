package refine

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// TakenAction is a specification action that a step performed: by Server, with Peer, or alone if
// Peer is 0. Zxid is the transaction it concerns, along with all earlier ones not yet
// covered, or 0.
type TakenAction struct {
	Action       Action
	Server, Peer protocols.NodeID
	Zxid         zab.Zxid
}

// Options is what a step is seen by.
type Options struct {
	// Names are the nodes' names, in order; by default node 1 is n1.
	Names []string
	// OnAction, if not nil, is called for each action.
	OnAction func(TakenAction)
}

// name returns what a node is called.
func (v Options) name(id protocols.NodeID) string {
	if i := int(id) - 1; i >= 0 && i < len(v.Names) {
		return v.Names[i]
	}
	return fmt.Sprintf("n%d", id)
}

// step is one step of a node.
type step struct {
	*Server
	Options
	event     protocols.Event
	deviation string
	// due is what the follower must have delivered by the end of the step, unless it
	// leaves; dueBy is the action requiring it.
	due   zab.Zxid
	dueBy Action
	// left: the node gave up what it did.
	left bool
}

// Follow is Judge without a View.
func (s *Server) Follow(event protocols.Event, effects protocols.Effects) (deviation i18n.Message) {
	return i18n.Plain(s.CheckStep(event, effects, Options{}))
}

// CheckStep advances the server by a step of its node. It returns "", or how the step deviates
// from the specification; after that the server's state is unknown.
func (s *Server) CheckStep(event protocols.Event, effects protocols.Effects, view Options) (deviation string) {
	if s.State == Halted {
		if _, boots := event.(protocols.Recovered); !boots {
			return ""
		}
	}
	x := &step{Server: s, Options: view, event: event}
	x.intake()
	for i := range effects {
		if x.deviation != "" {
			break
		}
		switch e := effects[i].(type) {
		case protocols.Send:
			x.sent(&e)
		case protocols.Note:
			x.noted(&e)
		case protocols.Persist:
			x.persist(&e)
		}
	}
	x.finish()
	return x.deviation
}

// deviate records the first deviation: what the node did, which action that would have to
// be, why that is not enabled, and the server as it was to take it.
func (x *step) deviate(action Action, did, why string, values ...any) {
	if x.deviation == "" {
		x.deviation = fmt.Sprintf("%s: that would be %s, which is not enabled: %s. The server then: %s",
			did, action, fmt.Sprintf(why, values...), x.describe())
	}
}

func (x *step) take(action Action, peer protocols.NodeID, zxid zab.Zxid) {
	if x.OnAction != nil {
		x.OnAction(TakenAction{action, x.Self, peer, zxid})
	}
}

// intake handles the event: what is in flight to the server, and what is on its disk.
func (x *step) intake() {
	switch e := x.event.(type) {
	case protocols.Received:
		x.received(e.From, e.Message)
	case protocols.Persisted:
		x.persisted(e.Mark)
	case protocols.Recovered:
		x.restart(&e.Disk)
	case protocols.Disconnected:
		x.disconnected(e.Peer)
	}
}

func (x *step) received(from protocols.NodeID, message protocols.Message) {
	at, known := x.position(from)
	if !known {
		return
	}
	switch m := message.(type) {
	case zab.Notification, zab.Ping, zab.Pong:
	case zab.FollowerInfo:
		x.onInfo(at, m)
	case zab.ObserverInfo:
		x.onInfo(at, zab.FollowerInfo(m))
	case zab.Close:
		x.closed(at, m.Attempt)
	default:
		if x.State == Leading {
			x.leaderReceived(at, message)
		} else if x.State == Following && x.Session.Leader == from {
			x.followerReceived(message)
		}
	}
}

// noted takes up a milestone.
func (x *step) noted(note *protocols.Note) {
	switch note.Kind {
	case zab.Elected:
		x.leave()
	case protocols.Role:
		switch note.Text {
		case zab.Looking.String():
			x.leave()
		case zab.LeadingFollowers.String():
			x.lead()
		}
	case protocols.Leading:
		x.establish(zab.Epoch(note.Term))
	case protocols.Broadcast:
		x.request(note)
	case protocols.Delivered:
		x.deliver(note)
	case protocols.Restored:
		x.restored(zab.Zxid(note.Slot))
	case protocols.MembershipChanged:
		x.configured(note)
	case protocols.Halted:
		x.leave()
		x.State = Halted
	}
}

// leave ends whatever the server was doing. In the specification both ends of a connection
// learn of a timeout at once; here each does so by itself.
func (x *step) leave() {
	if x.State == Following || x.State == Leading {
		x.take(Timeout, x.Session.Leader, 0)
	}
	x.State, x.Session, x.Reign, x.left = Looking, Session{}, Reign{}, true
}

// finish checks for anything the step left undone that the specification does in the same
// step.
func (x *step) finish() {
	if x.deviation != "" || x.left || x.due <= x.Committed {
		return
	}
	x.deviate(x.dueBy, fmt.Sprintf("it goes on with transactions delivered up to %v", x.Committed),
		"that action sets lastCommitted to %v", x.due)
}

// disconnected records that messages in flight to and from a peer are lost.
func (x *step) disconnected(peer protocols.NodeID) {
	at, known := x.position(peer)
	if !known {
		return
	}
	x.Infos[at] = Info{}
	if x.State == Leading {
		x.drop(at)
	}
}

// closed takes note that a connection is over.
func (x *step) closed(at int, attempt uint64) {
	if x.Infos[at].Attempt == attempt {
		x.Infos[at] = Info{}
	}
	if x.State == Leading && x.Reign.Peers[at].Attempt == attempt {
		x.drop(at)
	}
}

// deliver records that the node delivers a transaction.
func (x *step) deliver(note *protocols.Note) {
	z := zab.Zxid(note.Slot)
	did := fmt.Sprintf("it delivers %v", z)
	action := FollowerProcessCOMMIT
	if x.State == Leading {
		action = LeaderProcessACK
		if !x.commit(z, did) {
			return
		}
	}
	next := x.after(x.Committed)
	got, ok := txnOf(note.Value)
	switch {
	case next == nil || next.Zxid != z:
		x.deviate(action, did, "the history goes on with %s behind %v, which was delivered last", tellNext(next), x.Committed)
	case !ok || !got.same(next):
		x.deviate(action, did, "the history has another transaction there")
	case x.State != Leading && x.Session.Stage < Broadcasting:
		x.deviate(FollowerProcessCOMMITLD, did, "no COMMITLD has come")
	case x.State != Leading && z > x.due:
		x.deviate(action, did, "no COMMIT or COMMITLD that has come goes so far")
	}
	x.Committed = z
}

// restored records that a snapshot has replaced what was delivered.
func (x *step) restored(z zab.Zxid) {
	if _, boots := x.event.(protocols.Recovered); boots {
		if z != x.Saved {
			x.deviate(Restart, fmt.Sprintf("it begins with the state after %v", z), "the snapshot on its disk is that after %v", x.Saved)
		}
		return
	}
	if x.Session.Stage != Loading || z != x.Session.Snap {
		x.deviate(FollowerProcessNEWLEADER, fmt.Sprintf("it takes over the state after %v", z), "no such snapshot has come")
		return
	}
	x.History, x.Later, x.Base = nil, nil, z
	x.Ops = append(x.Ops, Op{Kind: Installs, Zxid: z}, Op{Kind: Empties})
	x.Committed = z
	x.Session.Stage, x.Session.Snap = Receiving, 0
}

// configured records that the node uses a new membership.
func (x *step) configured(note *protocols.Note) {
	version := zab.Zxid(note.Slot)
	now, _ := note.Value.(protocols.Reconfigure)
	received, _ := x.event.(protocols.Received)
	_, heard := received.Message.(zab.Notification)
	_, loaded := received.Message.(zab.SnapPart)
	if _, boots := x.event.(protocols.Recovered); !boots && !heard && !loaded && version > x.Committed {
		x.deviate(LeaderProcessACK, fmt.Sprintf("it goes by the members of %v", version), "that is not committed")
		return
	}
	for i := range x.Later {
		if t := &x.Later[i]; t.Zxid == version && !slices.Equal(t.Members, now.Members) {
			x.deviate(LeaderProcessRequest, fmt.Sprintf("it goes by the members %v of %v", now.Members, version), "the history has %v", t.Members)
			return
		}
	}
	x.activate(Txn{Zxid: version, Members: now.Members, Disks: now.Disks})
}
