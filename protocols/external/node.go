package external

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/external/streams"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/nodestate"
)

// programNode is a protocols.Node that forwards events to an external process and turns the process's
// output into effects. It also translates between its clients' requests and Maelstrom's messages.
type programNode struct {
	// Self is the node's own ID.
	Self protocols.NodeID
	// Phase says how far the program's startup handshake has progressed, or that it has been
	// halted.
	Phase string
	// IsPrepared is true if the process has answered `init` and `topology` before the run began.
	IsPrepared bool
	// NeedsPeers is true if a restarted program gets messages from its peers although it has not
	// answered `init` and `topology`, because it may be waiting for them.
	NeedsPeers bool
	// Inputs is the number of inputs that the process has received.
	Inputs uint64
	// Digest is a hash of all those inputs. It stands in for the state of the process.
	Digest protocols.Nonce
	// Position is a treePosition. It points to the recorded sequence of inputs that the process has
	// received, from which the process's state can be recreated.
	Position codec.Handle
	// Clock is the latest reading of the node's clock.
	Clock time.Duration
	// Uptime is the time since the process started.
	Uptime time.Duration
	// Wake is the Uptime at which the sleeping program wants to run again, or 0 if it waits only
	// for input.
	Wake time.Duration
	// Log holds the lines that the program wrote on standard error in its latest step.
	Log []string
	// PartialLine is the last line on standard output if its newline has not been written yet.
	PartialLine string
	// Queued holds the messages that are queued until the program is ready.
	Queued []maelstrom.Message
	// Loopback holds the undelivered messages that the program has sent to itself.
	Loopback []maelstrom.Message
	// Pending holds each client's unanswered request.
	Pending map[protocols.ClientID]pendingRequest
	// Offsets holds, for Maelstrom's kafka workload, the log offset at which each client's next
	// poll of each key begins.
	Offsets map[offsetKey]int64
	// Sent is the number of messages that the program has written.
	Sent int
	// SentToSelf is the number of those messages that the program has addressed to its own node.
	SentToSelf int
	// BytesWritten is the number of bytes that the program has written on standard output.
	BytesWritten int
	// Unsynced is the number of changes to the program's files that a power failure may lose.
	Unsynced int
	// Usage is the program's resource use in the current one-second window.
	Usage usageWindow
	// Preemption says how the program's goroutines pause.
	Preemption protocols.Preemption
	// Role is the role that the program has reported, or "".
	Role string
	// Term is the term that it has reported.
	Term uint64
	// Vote is the candidate for which it has voted in VoteTerm, or "".
	Vote     string
	VoteTerm uint64
	// ReportedLog is the replicated log that it has reported.
	ReportedLog nodestate.Log
	// Rounds infers whether the node leads, if Cluster.PresumesLeader is true.
	Rounds roundTracker
}

// usageWindow counts an external program's inputs, output lines, and executed calls and loop
// iterations over at most one second, so that a program that floods the network can be stopped.
type usageWindow struct {
	// From is the time since the program's start at which the counting began.
	From time.Duration
	// Inputs counts the program's inputs, Lines its lines of output, and Work its function calls
	// and loop iterations.
	Inputs, Lines, Work int
}

// These are the phases of a node that runs an external program: it starts, goes through Maelstrom's
// init and topology handshake, and is then ready, unless it has been halted for misbehaving.
const (
	starting     = "starting"
	initializing = "initializing" // waiting for init_ok
	configuring  = "configuring"  // waiting for topology_ok
	ready        = "ready"
	halted       = "halted"
)

// These are the timers of a node that runs an external program. They start the program, limit its
// startup handshake and the holding of its peers' messages, wake it from a sleep, and deliver the
// messages that it sends to itself.
var (
	startTimer    = protocols.Timer{Name: "start"}
	initTimer     = protocols.Timer{Name: "init timeout"}
	holdTimer     = protocols.Timer{Name: "hold timeout"}
	sleepTimer    = protocols.Timer{Name: "sleep"}
	loopbackTimer = protocols.Timer{Name: "message to itself"}
)

const (
	// initTimeout is how long Maelstrom waits for init_ok.
	initTimeout = 10 * time.Second
	// minSleep is the shortest sleep. It keeps a program that sleeps for nanoseconds from taking a
	// step every nanosecond.
	minSleep = time.Millisecond
	// maxLinesPerSecond limits the messages that a program sends in one second.
	maxLinesPerSecond = 50_000
	// maxWorkPerSecond limits Output.Work in one second. A node on Maelstrom's Go library needs about
	// 16,000 for each message, and a real processor handles thousands of those in a second.
	maxWorkPerSecond = 4 * MaxWork
	// maxBytesWritten limits the total standard output of one process.
	maxBytesWritten = 256 << 20
)

// Step handles one event. It passes a client's request, a peer's message or the passing of time to
// the external program, and turns the program's output into effects. A halted program ignores all
// events.
func (n *programNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Phase == halted {
		return
	}
	if n.Phase != starting {
		n.Uptime += max(0, now-n.Clock)
	}
	n.Clock = now
	switch e := event.(type) {
	case protocols.Recovered:
		n.adoptStartup(e.Disk)
		n.mount(e.Disk, out)
		// Start the program after all nodes have booted, so that its first messages are not lost.
		out.SetTimer(startTimer, 0, 0)
	case protocols.Requested:
		n.onRequest(e, out)
	case protocols.Received:
		switch m := e.Message.(type) {
		case maelstrom.Message:
			if c := n.cluster(); c.PresumesLeader && int(e.From) <= len(c.Names) && maelstrom.ClientNumber(m.Dest) < 0 {
				n.Rounds.onReceive(e.From)
			}
			n.onMessage(m, out)
		case streams.Segment:
			n.run(machineEvent{peer: e.From, segment: m}, nil, out)
		}
	case protocols.Disconnected:
		if n.cluster().Streams {
			n.run(machineEvent{peer: e.Peer}, nil, out)
		}
	case protocols.Persisted:
		n.run(machineEvent{synced: e.Mark}, nil, out)
	case protocols.SyncFailed:
		failure := machineEvent{synced: e.Mark, syncResult: errno.IO}
		if e.Full {
			failure.syncResult = errno.NoSpace
		}
		n.run(failure, nil, out)
	case protocols.TimerFired:
		n.onTimer(e.Timer, out)
	}
}

// cluster returns the configuration and the processes that are shared by all simulated nodes which
// run the same user-supplied program as n.
func (n *programNode) cluster() *Cluster { return n.Position.Value().(treePosition).cluster }

// name returns the name by which Maelstrom messages address this node, such as "n1".
func (n *programNode) name() string { return n.cluster().Names[n.Self-1] }

// onMessage handles a Maelstrom message from another node. If the message is addressed to one of
// this node's clients, it is treated as a reply to that client. Otherwise it is input for the
// external program that this node runs.
func (n *programNode) onMessage(m maelstrom.Message, out *protocols.Effects) {
	client := maelstrom.ClientNumber(m.Dest)
	switch {
	case client >= 0:
		n.onClientMessage(protocols.ClientID(client), m, out)
	case n.Phase == starting || n.holdsMessage(m):
		n.Queued = append(n.Queued, m)
	default:
		n.deliver(m, out)
	}
}

// onTimer handles a timer of a node that runs an external program. It starts the program, wakes it
// from a sleep, delivers the messages that it sent to itself, or halts it if its startup handshake
// has timed out.
func (n *programNode) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch timer {
	case startTimer:
		if n.IsPrepared {
			n.joinRun(out)
			return
		}
		n.sendInit(out)
		if n.cluster().StartTogether && n.Phase != ready && n.Phase != halted {
			out.SetTimer(holdTimer, holdTimeout, holdTimeout)
		}
	case holdTimer:
		n.releasePeerMessages(out)
	case initTimer:
		unanswered := map[string]string{initializing: "init", configuring: "topology"}[n.Phase]
		if n.PartialLine != "" {
			n.halt(out, "does not answer %s within %v: it has written `%s`, but no newline", unanswered, initTimeout, maelstrom.Abridge(n.PartialLine, 120))
			return
		}
		n.halt(out, "does not answer %s within %v; it may have to flush its output", unanswered, initTimeout)
	case sleepTimer:
		n.Uptime, n.Wake = max(n.Uptime, n.Wake), 0
		n.run(machineEvent{}, nil, out)
	case loopbackTimer:
		own := n.Loopback
		n.Loopback = nil
		for _, m := range own {
			n.deliver(m, out)
		}
	}
}

// sendInit starts the program with the message `init`.
func (n *programNode) sendInit(out *protocols.Effects) {
	n.Phase = initializing
	out.SetTimer(initTimer, initTimeout, initTimeout)
	body := fmt.Sprintf(`{"type":"init","node_id":%q,"node_ids":%s,"msg_id":1}`, n.name(), maelstrom.MustMarshal(n.cluster().Names))
	n.deliver(maelstrom.Message{Src: "c0", Dest: n.name(), Body: n.cluster().completeInit(body)}, out)
}

// sendTopology gives the program the message `topology`.
func (n *programNode) sendTopology(out *protocols.Effects) {
	c := n.cluster()
	body := `{"type":"topology","topology":` + maelstrom.MustMarshal(maelstrom.Neighbours(c.Topology, c.Names)) + `,"msg_id":2}`
	n.deliver(maelstrom.Message{Src: "c0", Dest: n.name(), Body: body}, out)
}

// deliver writes a message to the standard input of the external program that implements this node,
// and lets the program run.
func (n *programNode) deliver(m maelstrom.Message, out *protocols.Effects) {
	n.run(machineEvent{}, &m, out)
}

// run lets an event happen to the external program's machine, gives the program a message, and
// lets it run until it waits again. The event may be zero, and the message nil. It turns the program's
// output into the node's effects, such as messages and timers.
func (n *programNode) run(event machineEvent, message *maelstrom.Message, out *protocols.Effects) {
	if n.Phase == halted {
		return
	}
	p := n.Position.Value().(treePosition)
	line := ""
	previous := p.at
	known := len(p.at.children)
	if message != nil {
		line = message.Line(n.Inputs)
	}
	p.at = p.cluster.trees[n.Self-1].step(p.at, event, Input{Clock: n.Clock + p.cluster.wallClockOffset(), Uptime: n.Uptime, Stdin: line, Preemption: n.Preemption})
	n.Digest = hashAfter(n.Digest, int64(n.Clock), int64(n.Uptime), line, event.key())
	n.Inputs = n.Inputs + 1
	n.Position = codec.HandleOf(p)
	n.Log = p.at.log
	n.Unsynced = p.at.requests.unsynced
	for i := 0; p.cluster.Logs && i < len(n.Log); i++ {
		out.Note(protocols.Note{Kind: logNote, Text: n.Log[i]})
	}
	for _, pause := range p.at.output.Pauses {
		n.Digest = hashAfter(n.Digest, pause)
		out.Note(protocols.Note{Kind: guest.Preempted, Value: pause})
	}
	// A copy of the node that repeats a recorded step must not report its messages again.
	isReported := p.cluster.OnMessage != nil && len(previous.children) > known
	if isReported && message != nil {
		n.reportInput(*message)
	}
	output, before := &p.at.output, n.Phase
	n.enforceLimits(output, out)
	n.processStdout(output.Stdout, isReported, out)
	if n.Phase == halted {
		return
	}
	for _, s := range p.at.requests.segments {
		out.Send(s.To, s.Segment)
	}
	for _, s := range p.at.requests.syncs {
		out.Persist(s.Mark, s.Writes...)
	}
	switch {
	case event.syncResult != errno.Success: // The program may exit, because the node is about to be stopped.
	case output.Failure != "":
		if log := p.at.recentLog(); len(log) > 0 {
			n.halt(out, "%s; its log says: %s", output.Failure, crashMessage(log))
		} else {
			n.halt(out, "%s", output.Failure)
		}
	default:
		n.sleep(output.Wake, out)
		if n.Phase != before {
			n.continueStartup(out)
		}
	}
}

// hashAfter returns a hash of an earlier hash and of the given values.
func hashAfter(earlier protocols.Nonce, values ...any) protocols.Nonce {
	digest := fnv.New64a()
	fmt.Fprint(digest, uint64(earlier), " ")
	fmt.Fprint(digest, values...)
	return protocols.Nonce(digest.Sum64())
}

// sleep sets the timer that wakes the external program at wakeAt, which is measured from the
// program's start. If wakeAt is 0, it cancels the timer.
func (n *programNode) sleep(wakeAt time.Duration, out *protocols.Effects) {
	wait := max(wakeAt-n.Uptime, minSleep)
	switch {
	case wakeAt == n.Wake:
	case wakeAt == 0:
		out.CancelTimer(sleepTimer)
	default:
		out.SetTimer(sleepTimer, wait, wait)
	}
	n.Wake = wakeAt
}

// continueStartup is called when the program has answered a message of Maelstrom's startup
// handshake. It sends the topology if that comes next, and otherwise delivers the messages that
// were queued during the startup.
func (n *programNode) continueStartup(out *protocols.Effects) {
	switch {
	case n.Phase == configuring && n.cluster().isStarting(): // The topology follows when all nodes have answered.
		out.CancelTimer(initTimer)
	case n.Phase == configuring:
		n.sendTopology(out)
	default:
		out.CancelTimer(initTimer)
		if n.Role == "" {
			out.Note(protocols.Note{Kind: protocols.Role, Text: ready})
		}
		n.deliverQueued(out)
	}
}

// deliverQueued gives the program the messages that were queued until it was ready.
func (n *programNode) deliverQueued(out *protocols.Effects) {
	queued := n.Queued
	n.Queued = nil
	for _, m := range queued {
		n.deliver(m, out)
	}
}

// enforceLimits adds the external program's latest output and computation to its totals, and halts
// the program if it exceeds a limit. Computation takes no simulated time, so nothing else would
// stop a message storm.
func (n *programNode) enforceLimits(output *Output, out *protocols.Effects) {
	s := &n.Usage
	if n.Uptime-s.From >= time.Second {
		*s = usageWindow{From: n.Uptime}
	}
	s.Inputs = s.Inputs + 1
	s.Lines = s.Lines + strings.Count(output.Stdout, "\n")
	s.Work = s.Work + output.Work
	n.BytesWritten += len(output.Stdout)
	switch {
	case s.Lines > maxLinesPerSecond:
		n.halt(out, "floods the network: it writes more than %d lines within a second, the last of type %q",
			maxLinesPerSecond, lastType(output.Stdout))
	case s.Work > maxWorkPerSecond:
		n.halt(out, "floods or is flooded: within a second it handles %d events and sends %d messages, which is more than a processor can compute",
			s.Inputs, s.Lines)
	case n.BytesWritten > maxBytesWritten:
		n.halt(out, "floods the network: it has written more than %d MiB", maxBytesWritten>>20)
	case len(n.PartialLine) > guest.MaxOutput:
		n.halt(out, "floods its output: it writes more than %d MiB without a newline", guest.MaxOutput>>20)
	}
}

// lastType returns the type of the last message in a program's output, or "" if that is no message.
func lastType(stdout string) string {
	stdout = strings.TrimSuffix(stdout, "\n")
	m, _ := maelstrom.Parse(stdout[strings.LastIndexByte(stdout, '\n')+1:])
	return maelstrom.Abridge(maelstrom.ParseHeader(m.Body).Type, 40)
}

// processStdout sends each complete line of the program's output as a message, and halts the
// program if a line is not a message. If isReported is true, Cluster.OnMessage gets each message.
func (n *programNode) processStdout(written string, isReported bool, out *protocols.Effects) {
	for rest := n.PartialLine + written; n.Phase != halted; {
		line, after, complete := strings.Cut(rest, "\n")
		if !complete {
			n.PartialLine = rest
			return
		}
		if m, ok := maelstrom.Parse(line); ok {
			if isReported {
				n.reportOutput(m)
			}
			n.send(m, out)
		} else {
			n.halt(out, "writes `%s`, which is not a JSON message with src, dest and body; logs belong on standard error", maelstrom.Abridge(line, 120))
		}
		rest = after
	}
}

// reportInput tells Cluster.OnMessage that the program receives m. If m comes from a client of this
// node, it first reports that the client has sent it.
func (n *programNode) reportInput(m maelstrom.Message) {
	if n.isOwnClient(m.Src) {
		n.cluster().OnMessage(maelstrom.Sent, m)
	}
	n.cluster().OnMessage(maelstrom.Received, m)
}

// reportOutput tells Cluster.OnMessage that the program has sent m. If m is for a client of this
// node, it also reports that the client receives it.
func (n *programNode) reportOutput(m maelstrom.Message) {
	n.cluster().OnMessage(maelstrom.Sent, m)
	if n.isOwnClient(m.Dest) {
		n.cluster().OnMessage(maelstrom.Received, m)
	}
}

// isOwnClient reports whether name is that of a client which sends its requests to this node.
func (n *programNode) isOwnClient(name string) bool {
	return maelstrom.ClientNumber(name) >= 0 && n.route(name) == n.Self
}

// send delivers m, a message that the external program wrote, to its receiver: another node, a
// client, one of Maelstrom's built-in services, or the program itself. It halts the program if the
// sender's or the receiver's name is unknown.
func (n *programNode) send(m maelstrom.Message, out *protocols.Effects) {
	n.Sent++
	to := n.route(m.Dest)
	switch {
	case m.Dest == maelstrom.LabName:
		n.onReport(m.Body, out)
	case n.cluster().NoServices && maelstrom.IsService(m.Dest):
		n.halt(out, "sends a message to %s, but the lab's services are off: the nodes must keep the data themselves", m.Dest)
	case to == 0 || n.route(m.Src) == 0:
		n.halt(out, "sends %s from %s to %s, but the nodes are %s (in a scenario, `cluster: {nodes: [n0, n1, n2]}` names them)",
			maelstrom.Abridge(m.Body, 120), strconv.Quote(maelstrom.Abridge(m.Src, 40)), strconv.Quote(maelstrom.Abridge(m.Dest, 40)), strings.Join(n.cluster().Names, ", "))
	case to != n.Self:
		if n.holdsMessage(m) && !maelstrom.IsService(m.Dest) && expectsReply(m) {
			n.NeedsPeers = true
		}
		out.Send(to, m)
		if maelstrom.ClientNumber(m.Dest) < 0 {
			n.trackRounds(to, out)
		}
	case maelstrom.ClientNumber(m.Dest) >= 0:
		n.onClientMessage(protocols.ClientID(maelstrom.ClientNumber(m.Dest)), m, out)
	default:
		n.SentToSelf++
		n.Loopback = append(n.Loopback, m)
		if len(n.Loopback) == 1 {
			out.SetTimer(loopbackTimer, minSleep, minSleep)
		}
	}
}

// route returns the ID of the simulated node that handles Maelstrom messages addressed to the given
// name, or 0 if the name is unknown. The name may be that of a node, a client or a built-in
// service.
func (n *programNode) route(name string) protocols.NodeID {
	c := n.cluster()
	client := maelstrom.ClientNumber(name)
	switch {
	case maelstrom.IsService(name):
		return protocols.NodeID(len(c.Names) + 1)
	case client == 0:
		return n.Self
	case client > 0 && client <= len(c.Homes):
		return cmp.Or(c.Homes[client-1], n.Self)
	}
	return protocols.NodeID(slices.Index(c.Names, name) + 1)
}

// halt stops the external program permanently, and reports that to the checkers. The formatted text
// gives the reason, and completes the sentence "the program …".
func (n *programNode) halt(out *protocols.Effects, format string, args ...any) {
	n.cluster().trees[n.Self-1].stop()
	n.Phase = halted
	n.PartialLine = ""
	n.Queued = nil
	n.Loopback = nil
	for _, timer := range []protocols.Timer{initTimer, sleepTimer, loopbackTimer} {
		out.CancelTimer(timer)
	}
	out.Note(protocols.Note{Kind: protocols.Halted, Text: "the program " + fmt.Sprintf(format, args...)})
}
