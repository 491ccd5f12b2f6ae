package external

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Node is a running program, together with the connections of the clients that ask it.
type Node struct {
	Self  protocols.NodeID
	Phase string
	// Inputs counts what the process was given, and Digest is the hash of it all.
	Inputs uint64
	Digest protocols.Nonce
	Place  codec.Handle
	// Clock is the latest reading of the node's clock. Uptime and Wake are as in Input and Output.
	Clock, Uptime, Wake time.Duration
	// Log is what the program wrote on standard error when it last ran, Unfinished the line that it
	// has begun on standard output.
	Log        []string
	Unfinished string
	// Held are messages that wait until the program is ready; Own those that it has sent to itself.
	Held, Own []Message
	// Open has the request for whose answer each client waits.
	Open map[protocols.ClientID]Open
	// Positions has the offset at which each client's next poll of each key begins.
	Positions map[Position]int64
	// Sent counts messages, and Written their bytes.
	Sent, Written int
	Second        Second
}

// Second is what a program has done since an Uptime, less than a second ago.
type Second struct {
	From                time.Duration
	Inputs, Lines, Work int
}

// The phases of a node.
const (
	starting     = "starting"
	initializing = "initializing" // it has been sent init
	arranging    = "arranging"    // it has been sent topology
	ready        = "ready"
	halted       = "halted"
)

// The timers of a node.
var (
	startTimer    = protocols.Timer{Name: "start"}
	patienceTimer = protocols.Timer{Name: "init timeout"}
	sleepTimer    = protocols.Timer{Name: "sleep"}
	ownTimer      = protocols.Timer{Name: "message to itself"}
)

const (
	// patience is how long Maelstrom waits for init_ok.
	patience = 10 * time.Second
	// waitLeast keeps a program that sleeps for nanoseconds from taking as many steps.
	waitLeast = time.Millisecond
	// What a program may send in a second, in messages, and in its life, in bytes.
	burstMost   = 50_000
	writtenMost = 256 << 20
)

// Step implements protocols.Node.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Phase == halted {
		return
	}
	if n.Phase != starting {
		n.Uptime += max(0, now-n.Clock)
	}
	n.Clock = now
	switch e := event.(type) {
	case protocols.Recovered:
		// What the program sends at its start must not be lost because others boot after it.
		out.SetTimer(startTimer, 0, 0)
	case protocols.Requested:
		n.onRequest(e, out)
	case protocols.Received:
		n.onMessage(e.Message.(Message), out)
	case protocols.TimerFired:
		n.onTimer(e.Timer, out)
	}
}

func (n *Node) cluster() *Cluster { return n.Place.Value().(place).cluster }

func (n *Node) name() string { return n.cluster().Names[n.Self-1] }

func (n *Node) onMessage(m Message, out *protocols.Effects) {
	switch client := clientNumber(m.Dest); {
	case client >= 0:
		n.answer(protocols.ClientID(client), m.Body, out)
	case n.Phase == starting:
		n.Held = append(n.Held, m)
	default:
		n.give(m, out)
	}
}

func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch timer {
	case startTimer:
		n.Phase = initializing
		out.SetTimer(patienceTimer, patience, patience)
		body := fmt.Sprintf(`{"type":"init","node_id":%q,"node_ids":%s,"msg_id":1}`, n.name(), encoded(n.cluster().Names))
		n.give(Message{"c0", n.name(), body}, out)
	case patienceTimer:
		unanswered := map[string]string{initializing: "init", arranging: "topology"}[n.Phase]
		if n.Unfinished != "" {
			n.halt(out, "does not answer %s within %v: it has written `%s`, but no newline", unanswered, patience, Abridged(n.Unfinished, 120))
			return
		}
		n.halt(out, "does not answer %s within %v; it may have to flush its output", unanswered, patience)
	case sleepTimer:
		n.Uptime, n.Wake = max(n.Uptime, n.Wake), 0
		n.run("", out)
	case ownTimer:
		own := n.Own
		n.Own = nil
		for _, m := range own {
			n.give(m, out)
		}
	}
}

func (n *Node) give(m Message, out *protocols.Effects) { n.run(m.line(n.Inputs), out) }

// run lets the process take one step, and carries out what it did.
func (n *Node) run(line string, out *protocols.Effects) {
	if n.Phase == halted {
		return
	}
	p := n.Place.Value().(place)
	p.at = p.cluster.histories[n.Self-1].step(p.at, Input{Clock: n.Clock, Uptime: n.Uptime, Stdin: line})
	digest := fnv.New64a()
	fmt.Fprint(digest, uint64(n.Digest), int64(n.Clock), int64(n.Uptime), line)
	n.Inputs, n.Digest, n.Place, n.Log = n.Inputs+1, protocols.Nonce(digest.Sum64()), codec.HandleOf(p), p.at.log
	for i := 0; p.cluster.Logs && i < len(n.Log); i++ {
		out.Note(protocols.Note{Kind: Logged, Text: n.Log[i]})
	}
	did, before := &p.at.output, n.Phase
	n.charge(did, out)
	n.read(did.Stdout, out)
	switch {
	case n.Phase == halted:
	case did.Failure != "" && len(n.Log) > 0:
		n.halt(out, "%s; its log says: %s", did.Failure, lastWords(n.Log))
	case did.Failure != "":
		n.halt(out, "%s", did.Failure)
	default:
		n.sleep(did.Wake, out)
		if n.Phase != before {
			n.proceed(out)
		}
	}
}

// sleep sets the timer for the time at which the process wants to wake.
func (n *Node) sleep(wake time.Duration, out *protocols.Effects) {
	switch wait := max(wake-n.Uptime, waitLeast); {
	case wake == n.Wake:
	case wake == 0:
		out.CancelTimer(sleepTimer)
	default:
		out.SetTimer(sleepTimer, wait, wait)
	}
	n.Wake = wake
}

// proceed gives the program what was waiting for the phase that it has just reached.
func (n *Node) proceed(out *protocols.Effects) {
	if c := n.cluster(); n.Phase == arranging {
		n.give(Message{"c0", n.name(), `{"type":"topology","topology":` + encoded(neighbours(c.Topology, c.Names)) + `,"msg_id":2}`}, out)
		return
	}
	out.CancelTimer(patienceTimer)
	out.Note(protocols.Note{Kind: protocols.Role, Text: ready})
	held := n.Held
	n.Held = nil
	for _, m := range held {
		n.give(m, out)
	}
}

// charge halts a program that does too much. Computing takes no virtual time, so nothing else
// would slow down a storm of messages.
func (n *Node) charge(did *Output, out *protocols.Effects) {
	s := &n.Second
	if n.Uptime-s.From >= time.Second {
		*s = Second{From: n.Uptime}
	}
	s.Inputs, s.Lines, s.Work = s.Inputs+1, s.Lines+strings.Count(did.Stdout, "\n"), s.Work+did.Work
	n.Written += len(did.Stdout)
	switch {
	case s.Lines > burstMost:
		n.halt(out, "floods the network: it writes more than %d lines within a second", burstMost)
	case s.Work > WorkMost:
		n.halt(out, "floods or is flooded: within a second it handles %d events and sends %d messages, which is more than a processor can compute",
			s.Inputs, s.Lines)
	case n.Written > writtenMost:
		n.halt(out, "floods the network: it has written more than %d MiB", writtenMost>>20)
	case len(n.Unfinished) > OutputMost:
		n.halt(out, "floods its output: it writes more than %d MiB without a newline", OutputMost>>20)
	}
}

// read takes what the program wrote on standard output.
func (n *Node) read(written string, out *protocols.Effects) {
	for rest := n.Unfinished + written; n.Phase != halted; {
		line, after, whole := strings.Cut(rest, "\n")
		if !whole {
			n.Unfinished = rest
			return
		}
		if m, ok := parse(line); ok {
			n.send(m, out)
		} else {
			n.halt(out, "writes `%s`, which is not a JSON message with src, dest and body; logs belong on standard error", Abridged(line, 120))
		}
		rest = after
	}
}

// send routes a message that the program wrote.
func (n *Node) send(m Message, out *protocols.Effects) {
	n.Sent++
	switch to := n.route(m.Dest); {
	case to == 0 || n.route(m.Src) == 0:
		n.halt(out, "sends %s from %s to %s, but the nodes are %s (in a scenario, `cluster: {nodes: [n0, n1, n2]}` names them)",
			Abridged(m.Body, 120), strconv.Quote(Abridged(m.Src, 40)), strconv.Quote(Abridged(m.Dest, 40)), strings.Join(n.cluster().Names, ", "))
	case to != n.Self:
		out.Send(to, m)
	case clientNumber(m.Dest) >= 0:
		n.answer(protocols.ClientID(clientNumber(m.Dest)), m.Body, out)
	default:
		if n.Own = append(n.Own, m); len(n.Own) == 1 {
			out.SetTimer(ownTimer, waitLeast, waitLeast)
		}
	}
}

// route returns the node to which messages for a name go, 0 if nobody has the name.
func (n *Node) route(name string) protocols.NodeID {
	c := n.cluster()
	switch client := clientNumber(name); {
	case isService(name):
		return protocols.NodeID(len(c.Names) + 1)
	case client == 0:
		return n.Self
	case client > 0 && client <= len(c.Homes):
		return c.Homes[client-1]
	}
	return protocols.NodeID(slices.Index(c.Names, name) + 1)
}

// halt ends the program for good. The text has the program as its subject.
func (n *Node) halt(out *protocols.Effects, format string, args ...any) {
	n.cluster().histories[n.Self-1].stop()
	n.Phase, n.Unfinished, n.Held, n.Own = halted, "", nil, nil
	for _, timer := range []protocols.Timer{patienceTimer, sleepTimer, ownTimer} {
		out.CancelTimer(timer)
	}
	out.Note(protocols.Note{Kind: protocols.Halted, Text: "the program " + fmt.Sprintf(format, args...)})
}
