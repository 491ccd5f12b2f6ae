package narrate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// Narrator says what happens among nodes and clients, by their names.
type Narrator struct {
	Node func(protocols.NodeID) string
	Who  func(protocols.ClientID) string // of clients
	// Most is how many characters of a value are shown; 0 means all, including nonces, so
	// that different values look different.
	Most int
}

// Short is a good Most for a value that shares a line with others.
const Short = 160

// Of returns a Narrator that takes the names from a setup. Nodes and clients without a name
// there, as in a real cluster, are called by number.
func Of(setup *sim.Setup) *Narrator {
	return &Narrator{
		Most: Short,
		Node: func(id protocols.NodeID) string {
			if id == 0 {
				return "nobody"
			}
			return cmp.Or(setup.Name(id), display.PeerName(id))
		},
		Who: func(id protocols.ClientID) string {
			if id >= 1 && int(id) <= len(setup.Clients) {
				return setup.Clients[id-1].Name
			}
			return fmt.Sprintf("client %d", id)
		},
	}
}

// Step describes a step in one line: what happened, and what a node did about it.
func (n *Narrator) Step(s *sim.Step) string {
	text := strings.Join(append([]string{n.Event(s)}, n.Effects(s.Effects)...), "; ")
	if s.Lost > 0 && s.Event != nil {
		text += fmt.Sprintf("; messages lost: %d", s.Lost)
	}
	return text
}

// Brief labels a step in a diagram, where the lanes already show which nodes take part.
func (n *Narrator) Brief(s *sim.Step) string {
	switch e := s.Event.(type) {
	case protocols.Received:
		return n.Gist(e.Message)
	case protocols.TimerFired:
		return "timer: " + display.TimerText(e.Timer)
	case protocols.Persisted:
		return fmt.Sprintf("write %d is on disk", e.Mark)
	case protocols.Recovered:
		if !e.Disk.IsEmpty() {
			return n.Node(s.Node) + " restarts from its disk"
		}
	case protocols.Disconnected:
		return "disconnected from " + n.Node(e.Peer)
	}
	return n.Event(s)
}

// Event describes what happened in a step, in one sentence.
func (n *Narrator) Event(s *sim.Step) string {
	at := n.Node(s.Node)
	switch e := s.Event.(type) {
	case protocols.Recovered:
		if e.Disk.IsEmpty() {
			return at + " starts with an empty disk"
		}
		return at + " starts from its disk: " + n.disk(&e.Disk)
	case protocols.Received:
		return at + " receives from " + n.Node(e.From) + ": " + n.Value(e.Message)
	case protocols.Requested:
		return at + " receives from " + n.Who(e.Client) + ": " + n.Value(e.Command)
	case protocols.TimerFired:
		return at + "'s timer fires: " + display.TimerText(e.Timer)
	case protocols.Persisted:
		return fmt.Sprintf("%s has on its disk: write %d", at, e.Mark)
	case protocols.Disconnected:
		return at + ": disconnected from " + n.Node(e.Peer)
	}
	switch {
	case s.Words != "":
		return s.Words
	case s.Client.Client == 0:
		return n.Change(s)
	}
	return n.Client(&s.Client)
}

// timeouts say what it means that a timer fires, by its name; "" if the timer only drives routine work.
var timeouts = map[string]string{
	"look": "", "work": "", "done": "", "due": "", "turn": "",
	"stale":     "has seen no sign of life from the owner for too long, and takes it for dead",
	"sessions":  "ends the sessions of clients that have been silent for too long",
	"takeover":  "has not heard from the primary for too long",
	"silence":   "has not heard from a backup for too long",
	"transfer":  "has waited too long for an answer about a transfer",
	"heuristic": "has been in doubt for too long",
}

// Timeout says what it means that a node's timer fires, for a summary; "" if that is routine.
func (n *Narrator) Timeout(node protocols.NodeID, timer protocols.Timer) string {
	meaning, known := timeouts[timer.Name]
	if known && meaning == "" {
		return ""
	}
	return n.Node(node) + " " + cmp.Or(meaning, "times out ("+display.TimerText(timer)+")")
}

// Client describes what a client did or learned.
func (n *Narrator) Client(c *sim.ClientStep) string {
	switch {
	case c.Invoked:
		return n.Who(c.Client) + " asks " + n.Node(c.Node) + ": " + n.Value(c.Command)
	case c.Returned && c.Outcome == sim.OK:
		return strings.TrimSuffix(n.Who(c.Client)+" receives from "+n.Node(c.Node)+": "+n.Answer(c), ": ")
	case c.Returned:
		return n.Who(c.Client) + "'s request ends: " + n.Answer(c)
	}
	return n.Who(c.Client) + " now asks " + n.Node(c.Node)
}

func (n *Narrator) disk(d *protocols.Disk) string {
	kept := []string{fmt.Sprintf("records: %d", len(d.Log))}
	if d.Meta != nil {
		kept = append(kept, n.Value(d.Meta))
	}
	if d.Snapshot != nil {
		kept = append(kept, "snapshot "+n.Value(d.Snapshot))
	}
	if damage := d.DescribeDamage(); damage != "" {
		kept = append(kept, damage)
	}
	return strings.Join(kept, ", ")
}

// Change describes what happened to nodes, links or messages in a step: a fault, or its end.
func (n *Narrator) Change(s *sim.Step) string {
	c := &s.Choice
	node, way := n.Node(c.Node), n.Node(c.Node)+"→"+n.Node(c.Peer)
	switch {
	case s.Fault != nil:
		return n.Fault(s.Fault)
	case s.Stopped != 0 && c.Kind == sim.FailSync:
		return n.Node(s.Stopped) + " stops: its disk fails"
	case s.Stopped != 0 && c.Kind == sim.Restart:
		return n.Node(s.Stopped) + " does not start: " + s.Refusal
	case s.Stopped != 0:
		return n.Node(s.Stopped) + " crashes"
	}
	switch c.Kind {
	case sim.Restart:
		return node + " restarts"
	case sim.Pause:
		return node + " is paused"
	case sim.Resume:
		return node + " resumes"
	case sim.Deliver, sim.Drop:
		return "a message is lost: " + way
	case sim.Duplicate:
		return "a message is duplicated: " + way
	case sim.Corrupt:
		return "a message is corrupted: " + way
	case sim.Break:
		return "the connection breaks: " + node + "↔" + n.Node(c.Peer)
	case sim.Lose, sim.Arrive:
		if s.Lost > 0 {
			return "a client's request or its answer is lost"
		} else if len(s.Calls) > 0 {
			return "a request reaches a node that is down"
		}
		return "a request or an answer arrives too late"
	}
	return c.Kind.String()
}

// Answer describes the outcome of a client's request.
func (n *Narrator) Answer(c *sim.ClientStep) string {
	switch c.Outcome {
	case sim.Fail:
		return "refused: " + c.Reason
	case sim.Info:
		return "unknown: " + c.Reason
	}
	return n.result(c.Command, c.Result)
}

// Effects describes what a node did, except for timers: one line per effect, and one for a
// message to several nodes.
func (n *Narrator) Effects(effects protocols.Effects) []string {
	var lines []string
	for i := 0; i < len(effects); i++ {
		switch e := effects[i].(type) {
		case protocols.Send:
			to := n.Node(e.To)
			for i+1 < len(effects) {
				next, sends := effects[i+1].(protocols.Send)
				if !sends || !reflect.DeepEqual(next.Message, e.Message) {
					break
				}
				to += ", " + n.Node(next.To)
				i++
			}
			lines = append(lines, "sends to "+to+": "+n.Value(e.Message))
		case protocols.Persist:
			writes := make([]string, len(e.Writes))
			for i, w := range e.Writes {
				writes[i] = n.write(w)
			}
			lines = append(lines, fmt.Sprintf("starts write %d: %s", e.Mark, strings.Join(writes, ", ")))
		case protocols.Reply:
			if e.Refusal != "" {
				lines = append(lines, "refuses "+n.Who(e.Client)+": "+e.Refusal)
			} else {
				lines = append(lines, strings.TrimSuffix("answers "+n.Who(e.Client)+": "+n.result(nil, e.Result), ": "))
			}
		case protocols.Note:
			lines = append(lines, n.Note(&e))
		}
	}
	return lines
}

func (n *Narrator) write(w protocols.Write) string {
	switch w := w.(type) {
	case protocols.Append:
		return n.Value(w.Record)
	case protocols.SetMeta:
		return n.Value(w.Meta)
	case protocols.Truncate:
		return fmt.Sprintf("log cut from %d on", w.From)
	case protocols.SaveSnapshot:
		text := "snapshot " + n.Value(w.Snapshot)
		if w.Before > 0 {
			text += fmt.Sprintf(", log cut before %d", w.Before)
		}
		return text
	}
	return n.Value(w)
}

// verbs describe each kind of note. Kinds that are missing here read "notes KIND".
var verbs = map[protocols.NoteKind]string{
	protocols.Role: "is now", protocols.Leading: "leads", protocols.Broadcast: "broadcasts", protocols.Delivered: "delivers",
	protocols.Restored: "restores its state:", protocols.Synchronized: "synchronizes by", protocols.Diverged: "discards its own history",
	protocols.Halted: "halts:", notes.TxnStarted: "asks for votes", notes.Voted: "votes", notes.Decided: "decides",
	notes.Blocked: "has a request blocked by a lock, which", notes.Heuristic: "decides alone:",
	notes.HeuristicDamage: "learns of heuristic damage: a participant went against the decision to", notes.Proposed: "proposes",
	notes.Accepted: "accepts", notes.Chosen: "learns the chosen value", notes.Promised: "promises",
	protocols.VotesLost: "reports that", notes.LeaseAcquired: "holds the lease", notes.LeaseExpired: "gives up the lease",
	notes.LockAcquired: "acquires", notes.LockReleased: "releases", notes.TokenAccepted: "admits a request to",
	grayfailure.DiskStalled: "stays out because its fsync has stalled", grayfailure.DiskRecovered: "rejoins because its disk has recovered",
	grayfailure.GivingWay: "gives way:",
	notes.ConfigPublished: "publishes", notes.ConfigLearned: "uses",
	notes.JobDue: "waits for", notes.JobDone: "performs", protocols.MembershipChanged: "has new members",
}

// Note describes a milestone, without the node: "leads, term 3". A value with a method Deed says that itself.
func (n *Narrator) Note(note *protocols.Note) string {
	if deed, ok := note.Value.(interface{ Deed() string }); ok && verbs[note.Kind] != "" {
		return deed.Deed()
	}
	text := cmp.Or(verbs[note.Kind], "notes "+string(note.Kind)+":")
	if note.Text == "" {
		text = strings.TrimSuffix(text, ":")
	} else {
		text += " " + note.Text
	}
	switch {
	case note.Kind == notes.JobDue || note.Kind == notes.JobDone:
		return fmt.Sprintf("%s, due at %v", text, time.Duration(note.Slot)*time.Millisecond)
	case note.Kind == notes.ConfigPublished || note.Kind == notes.ConfigLearned:
		return fmt.Sprint(text, " version ", note.Slot)
	case note.Term == 0:
	case note.Kind == notes.LockAcquired || note.Kind == notes.TokenAccepted:
		text += fmt.Sprint(" with token ", note.Term)
	default:
		text += ", term " + display.TermText(note.Term)
	}
	if slices.Contains([]protocols.NoteKind{notes.TxnStarted, notes.Voted, notes.Decided, notes.Heuristic, notes.HeuristicDamage}, note.Kind) {
		text += ", transaction " + display.SlotText(note.Slot)
	} else if note.Slot != 0 {
		text += ", slot " + display.SlotText(note.Slot)
	}
	switch value := note.Value.(type) {
	case nil:
	case protocols.Reconfigure:
		text += ": " + n.Value(value.Members) // it is in force, and nobody's command
	default:
		text += ": " + n.Value(value)
	}
	return text
}
