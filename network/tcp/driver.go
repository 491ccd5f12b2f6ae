package tcp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// The errors in a Response. Each says whether the request's command may have been executed.
var (
	// ErrBusy means that too many client requests, or too many bytes of requests, are in flight.
	// The rejected request was not executed.
	ErrBusy = errors.New("too many requests are in flight")
	// ErrStopped means that the server stopped before the consensus node got a client's request.
	// The request was not executed.
	ErrStopped = errors.New("the node has stopped")
	// ErrUnknown means that the server stopped, or the caller gave up, while a client's request was
	// in flight. The request may or may not be executed.
	ErrUnknown = errors.New("no answer: the request may have been executed, or may yet be")
)

// HaltedError is the error with which a driver stops if its node has decided that it cannot safely
// continue.
type HaltedError struct {
	// Reason is the node's explanation of why it halted.
	Reason string
}

// Error implements error.
func (e *HaltedError) Error() string { return "the node halted: " + e.Reason }

// Driver runs a protocol's node with real sockets, a real disk and a real clock, from one start
// until it stops. One goroutine, the event loop, calls the node's Step, and all other goroutines
// pass their work to it through a queue.
type Driver struct {
	config  Config
	log     *slog.Logger
	mailbox *mailbox
	// processID is a random, nonzero number by which peers tell this driver from another process that
	// uses the same node ID.
	processID uint64
	// identity holds the result of the method Identity.
	identity atomic.Uint64
	// generation holds the result of the method Generation.
	generation atomic.Uint64
	// hasReportedCall is true once the bootstrap node has been passed a bootstrap.Call.
	hasReportedCall atomic.Bool
	// foreignLog reports connections with nodes of other clusters.
	foreignLog *LimitedLog
	// peers holds the connection state of every other node, by ID. The map is never modified; it is
	// replaced when a node is added, with peersMu held.
	peers     atomic.Pointer[map[protocols.NodeID]*peer]
	peersMu   sync.Mutex
	clients   clientTable
	scheduler scheduler
	acceptor  acceptor
	// requestLimiter counts the requests of clients, and operatorLimiter those of operators.
	requestLimiter, operatorLimiter requestLimiter
	// steps counts the events that the consensus node has handled.
	steps atomic.Uint64
	// backlogPauses counts how often the driver has stopped reading from its peers to wait for the disk.
	backlogPauses atomic.Uint64

	// unknownTypesMu guards unknownTypes.
	unknownTypesMu sync.Mutex
	// unknownTypes holds the tags of the unknown message types that have been logged.
	unknownTypes []uint64

	// The next fields are used only by the event loop.

	// root is the outermost wrapper around the consensus node, to which the event loop passes every
	// event. In a real server it is the bootstrap.Node that forms the cluster. If the driver was
	// created by Start, it is a wrapper that only notifies the observers.
	root protocols.Node
	// bootstrap wraps the consensus node in order to form the cluster and detect rolled-back disks.
	// It is nil if the driver was created by Start.
	bootstrap *bootstrap.Node
	// node is the consensus node. If the driver was started by the function Bootstrap, it is nil
	// until the cluster's membership is known.
	node protocols.Node
	// newNode creates the consensus node once the cluster's membership is known. It is nil if the
	// driver was created by Start.
	newNode NodeFactory
	// stopping is true once the protocol's node must get no more events.
	stopping bool
	// now is the reading of the monotonic clock that the node gets with the events being handled.
	// It is read after those events have arrived.
	now time.Duration
	// wallTime is the wall-clock time, read just before now.
	wallTime time.Time
	// wallOffset is the wall-clock time minus the monotonic time, as last reported to the node.
	wallOffset time.Duration
	timers     timerSet
	backlog    diskBacklog
	// effects and nodeEffects are reused buffers for the actions (sends, writes, timers) that are
	// requested in response to one event. nodeEffects is filled by the consensus node, and effects
	// by the wrapper around it (root).
	effects, nodeEffects protocols.Effects
	// waiters maps each client request in flight to the channels on which callers wait for its
	// response.
	waiters map[requestID][]chan Response
	// unflushed holds the peers and clients with newly queued messages whose Flush has not
	// been called yet.
	unflushed []Client
	// batch holds the work items that the event loop has taken from its queue and is handling.
	batch []mailboxEntry

	// ctx ends when the driver stops.
	ctx    context.Context
	cancel context.CancelFunc
	// goroutines counts all goroutines of the driver except the event loop.
	goroutines sync.WaitGroup
	// idIsUnique is closed once the check that no other process uses this node's ID is over. Until
	// then the driver makes no connection with a peer.
	idIsUnique chan struct{}
	// started is closed once the consensus node has handled its first event, which gives it the
	// content of its disk.
	started chan struct{}
	// done is closed when the driver has stopped.
	done chan struct{}
	// err is the reason why the driver stops. Other goroutines may read it once done is closed.
	err error
}

// Start recovers the disk and runs config.Node on it. It trusts the disk: a wiped or rolled-back
// disk goes unnoticed, so a real server uses Bootstrap instead. The error describes a problem with
// the configuration or the disk.
func Start(config Config) (*Driver, error) {
	if config.Node == nil {
		return nil, errors.New("tcp: Start needs a node")
	}
	d, content, err := newDriver(config)
	if err != nil {
		return nil, err
	}
	go d.run(content)
	return d, nil
}

// newDriver checks the configuration and recovers the disk. It returns a driver that does not run
// yet, and the content of the disk.
func newDriver(config Config) (*Driver, protocols.Disk, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, protocols.Disk{}, err
	}
	d := &Driver{
		config: config, log: config.Log, processID: randomID(), mailbox: newMailbox(config.Limits.MaxMailboxBytes),
		node: config.Node, waiters: map[requestID][]chan Response{},
		idIsUnique: make(chan struct{}), started: make(chan struct{}), done: make(chan struct{}),
	}
	d.root = observedNode{d}
	d.clients.all = map[protocols.NodeID]Client{}
	d.scheduler.wakeLoop = d.mailbox.wake
	d.acceptor.driver, d.acceptor.namesWanted = d, make(chan struct{}, 1)
	d.foreignLog = NewLimitedLog(d.log, slog.LevelWarn, "a peer belongs to another cluster, and is ignored", 1)
	content, err := config.Disk.Recover(d.onSynced)
	if err != nil {
		return nil, content, fmt.Errorf("the disk cannot be used: %w", err)
	}
	if damage := content.DescribeDamage(); damage != "" {
		d.log.Warn("the disk is damaged: the node needs the other nodes to repair it", "damage", damage, "records", len(content.Damaged),
			"hint", "if no node is serving, see network/server/runbooks/damaged-log.md")
	}
	if config.OnRecovered != nil {
		config.OnRecovered()
	}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.peers.Store(&map[protocols.NodeID]*peer{})
	d.setAddresses(config.Peers)
	return d, content, nil
}

// hasStarted reports whether the consensus node has handled its first event, which gives it the
// content of its disk.
func (d *Driver) hasStarted() bool { return IsClosed(d.started) }

// onSynced tells the node that its disk writes up to the sequence number mark are durable. If err
// is not nil, the disk has failed, and the driver stops instead.
func (d *Driver) onSynced(mark uint64, err error) {
	if err != nil {
		d.fail(fmt.Errorf("the disk failed: %w", err))
		return
	}
	d.mailbox.post(mailboxEntry{event: protocols.Persisted{Mark: mark}})
}

// Done returns a channel that is closed when the driver has stopped.
func (d *Driver) Done() <-chan struct{} { return d.done }

// Close stops the driver if it is still running, and waits until it has stopped. It returns nil if
// the driver stopped because of Close, and otherwise the reason: a *HaltedError, ErrRolledBack,
// ErrDuplicateID, or an error of the disk.
func (d *Driver) Close() error {
	d.cancel()
	<-d.done
	return d.err
}

// Inspect gives other goroutines safe access to the consensus node. The event loop calls the given
// function between two events, with the node and the current reading of the node's clock. The
// function must not change the node or keep references into it. The result is false if the function
// was never called, because the driver stopped or ctx ended first.
func (d *Driver) Inspect(ctx context.Context, inspect func(node protocols.Node, now time.Duration)) (called bool) {
	var once sync.Once
	finished := make(chan struct{})
	d.mailbox.post(mailboxEntry{do: func() {
		once.Do(func() {
			inspect(d.node, d.config.Clock())
			called = true
		})
		close(finished)
	}})
	select {
	case <-finished:
	case <-ctx.Done():
	case <-d.done:
	}
	once.Do(func() {}) // This prevents the call, or waits for a call that has begun.
	return called
}

// run is the goroutine of the event loop. It boots the node from the disk's content, handles events
// until the driver stops, and then shuts the driver down.
func (d *Driver) run(content protocols.Disk) {
	defer d.shutDown()
	defer d.haltOnFailedAssertion()
	d.goroutines.Go(func() { d.acceptor.run(d.ctx) })
	if d.bootstrap != nil {
		if d.probeUntilIDIsFree(); d.ctx.Err() != nil {
			return
		}
	}
	close(d.idIsUnique)
	d.readClock()
	d.step(protocols.Recovered{Disk: content})
	d.flushQueues()
	d.loop()
	d.saveLabelBeforeStop()
}

// haltOnFailedAssertion, when deferred, makes a failed protocols.Assert the reason why the driver stops.
// Any other panic goes on.
func (d *Driver) haltOnFailedAssertion() {
	switch r := recover().(type) {
	case nil:
	case protocols.AssertionError:
		d.err = &HaltedError{Reason: r.Error()}
	default:
		panic(r)
	}
}

// shutDown closes the listener, all connections and the disk, and waits for the driver's
// goroutines.
func (d *Driver) shutDown() {
	d.cancel()
	d.mailbox.close()
	if d.config.Listener != nil {
		d.config.Listener.Close()
	}
	d.closePeers()
	d.goroutines.Wait()
	if err := d.config.Disk.Close(); err != nil && d.err == nil {
		d.err = fmt.Errorf("the disk could not be closed: %w", err)
	}
	close(d.done)
}

// loop is the event loop. It handles timers, peers' messages, disk completions and clients'
// messages until the driver is closed or fails.
func (d *Driver) loop() {
	alarm := time.NewTimer(time.Hour)
	defer alarm.Stop()
	for d.err == nil && d.ctx.Err() == nil {
		d.fireTimers()
		// Yielding lets other goroutines post more work first. A few large batches are cheaper, for
		// this node and its peers, than many small ones.
		runtime.Gosched()
		select {
		case <-d.mailbox.wake: // This round does the work that has been announced so far.
		default:
		}
		d.drainMailbox()
		if d.serveClients(Bulk); !d.scheduler.hasQueuedLinks() && d.err == nil {
			d.waitForWork(alarm)
		}
	}
}

// drainMailbox handles all work that other goroutines have queued for the event loop. After each
// time slice it also fires timers, flushes outgoing messages and serves the clients' urgent
// messages. It reads the clock once per slice, because a system call for each item would cost more
// than handling most of them.
func (d *Driver) drainMailbox() {
	entries := d.mailbox.take(d.batch)
	d.batch = entries
	if len(entries) == 0 {
		return
	}
	d.readClock()
	d.reportWallClock()
	for i := 0; i < len(entries) && d.err == nil; i++ {
		if i > 0 && time.Since(d.wallTime) >= timeSlice {
			d.fireTimers()
			d.serveClients(Urgent)
			if d.err != nil {
				break
			}
			d.readClock()
			d.reportWallClock()
		}
		if l := &entries[i]; l.do != nil {
			l.do()
		} else {
			d.addToBacklog(l.frameBytes)
			d.step(l.event)
		}
	}
}

// wallClockTolerance is how much the offset between the wall clock and the monotonic clock may
// change before the consensus node is told the new offset. It must exceed the time between the
// readings of the two clocks.
const wallClockTolerance = 5 * time.Millisecond

// reportWallClock tells the node the difference between the wall clock and the node's monotonic
// clock, so that it can compute timestamps. It does so only if the node's protocol needs wall-clock
// time, and the difference has changed.
func (d *Driver) reportWallClock() {
	if ahead := time.Duration(d.wallTime.UnixNano()) - d.now; d.config.WallClockCommand != nil && d.node != nil && (ahead-d.wallOffset).Abs() > wallClockTolerance {
		d.wallOffset = ahead
		d.step(protocols.Requested{Command: d.config.WallClockCommand(ahead)})
	}
}

// readClock reads the wall clock and the monotonic clock. The node is given these readings with the
// following events.
func (d *Driver) readClock() { d.wallTime, d.now = time.Now(), d.config.Clock() }

// estimateTimeUntil returns how long it takes until the node's clock reads t. It adds Go's monotonic
// time to the last reading, because reading the node's clock costs a system call.
func (d *Driver) estimateTimeUntil(t time.Duration) time.Duration {
	return t - d.now - time.Since(d.wallTime)
}

// waitForWork blocks the event loop until another goroutine queues work for it, the node's next
// timer is due, or the driver stops. It resets and reuses alarm for the wait.
func (d *Driver) waitForWork(alarm *time.Timer) {
	if _, first := d.timers.earliest(); first != never {
		alarm.Reset(d.estimateTimeUntil(first))
	} else {
		alarm.Stop()
	}
	select {
	case <-d.mailbox.wake:
	case <-alarm.C:
	case <-d.ctx.Done():
	}
}

// fireTimers gives the node an event for each of its timers that has expired.
func (d *Driver) fireTimers() {
	if _, first := d.timers.earliest(); first == never || d.estimateTimeUntil(first) > 0 {
		return
	}
	d.readClock()
	for d.err == nil {
		timer, due := d.timers.popDue(d.now)
		if !due {
			return
		}
		d.step(protocols.TimerFired{Timer: timer})
	}
}

// fail makes the event loop stop with the given error. Any goroutine may call it.
func (d *Driver) fail(reason error) { d.mailbox.post(mailboxEntry{do: func() { d.err = reason }}) }

// observedNode wraps the consensus node, and reports each event that the node handles to
// Config.Observers. Observers and traces see only the consensus protocol's events. The messages
// with which nodes check each other's disks at startup (package bootstrap) are handled before they
// get here.
type observedNode struct{ driver *Driver }

// Step passes an event to the consensus node, which it creates if necessary, and then calls the
// configured observers. They are called before the node's messages are sent and its writes are
// made, so a trace records the event before anybody else can learn of it.
func (o observedNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	d := o.driver
	if e, ok := event.(protocols.Disconnected); d.stopping || ok && d.config.Links == protocols.Datagram && e.Peer <= protocols.MaxNodeID {
		return
	}
	if d.node == nil {
		if d.err = d.createNode(); d.err != nil {
			d.node, d.stopping = nil, true
			return
		}
	}
	d.nodeEffects = d.nodeEffects[:0]
	d.node.Step(now, event, &d.nodeEffects)
	d.steps.Add(1)
	for _, observe := range d.config.Observers {
		observe(Step{Now: now, At: d.wallTime, Event: event, Effects: d.nodeEffects, Node: d.node})
	}
	*out = append(*out, d.nodeEffects...)
	clear(d.nodeEffects)
}

// step passes an event to the node and carries out the sends, disk writes, timer changes and
// replies that the node requests. The time that the node is given was read after the event arrived.
// So if the node finds its lease valid, the lease was also valid when the client sent its request.
func (d *Driver) step(event protocols.Event) {
	isFirst := d.steps.Load() == 0
	d.updateBacklog(event)
	d.effects = d.effects[:0]
	d.root.Step(d.now, event, &d.effects)
	if b := d.bootstrap; b != nil && b.BarrierMark == 0 && b.Generation != d.generation.Load() {
		d.generation.Store(b.Generation)
	}
	for _, effect := range d.effects {
		switch e := effect.(type) {
		case protocols.Send:
			d.send(e)
		case protocols.SetTimer:
			d.timers.set(d.now, e)
		case protocols.CancelTimer:
			d.timers.cancel(e.Timer)
		case protocols.Persist:
			d.persist(e)
		case protocols.Reply:
			d.reply(e)
		case protocols.Note:
			d.onNote(e)
		}
	}
	clear(d.effects) // This lets the garbage collector free what the effects refer to.
	if isFirst && d.steps.Load() > 0 {
		d.reportWallClock()
		close(d.started)
	}
}

// onNote handles a note, an event that the node reports about itself. If the note says that the
// node has halted, the driver stops. New members may bring new addresses. Notes about forming a new
// cluster, which come from package bootstrap, are logged.
func (d *Driver) onNote(note protocols.Note) {
	switch {
	case note.Kind == protocols.Halted && d.bootstrap != nil && d.bootstrap.Phase == bootstrap.Halted:
		d.err = ErrRolledBack
	case note.Kind == protocols.Halted:
		d.err = &HaltedError{Reason: note.Text}
	case note.Kind == protocols.MembershipChanged && d.config.PeersAfter != nil:
		d.setAddresses(d.config.PeersAfter(note.Value.(protocols.Reconfigure)))
	case d.bootstrap != nil:
		d.onBootstrapNote(note)
	}
}

// send queues a message for a peer or a client. A message to a client that has disconnected is
// dropped. A node that the log or a vote names, but whose address is unknown, is unreachable. send
// panics if the receiver is no other node, which is a bug in the sender.
func (d *Driver) send(e protocols.Send) {
	var to Client
	if e.To > protocols.MaxNodeID {
		if to = d.clients.get(e.To); to == nil {
			return
		}
	} else if e.To != 0 && e.To != d.config.Self {
		to = d.peerWithID(e.To)
	} else {
		panic(fmt.Sprintf("tcp: node %d sends to node %d, which is not one of its peers", d.config.Self, e.To))
	}
	if to.Send(e.Message) {
		d.unflushed = append(d.unflushed, to)
	}
}

// maxLoggedUnknownTypes limits how many unknown message types are logged, because a hostile peer
// can invent any number of them.
const maxLoggedUnknownTypes = 100

// logUnknownMessage logs that a message was dropped because only a newer version knows its type. It
// logs each type once.
func (d *Driver) logUnknownMessage(from protocols.NodeID, tag uint64) {
	d.unknownTypesMu.Lock()
	defer d.unknownTypesMu.Unlock()
	if len(d.unknownTypes) < maxLoggedUnknownTypes && !slices.Contains(d.unknownTypes, tag) {
		d.unknownTypes = append(d.unknownTypes, tag)
		d.log.Warn("messages of a newer version of quorumlab are dropped", "peer", from, "type", tag)
	}
}

// flushQueues starts the writing to all peers and clients for which messages were queued since the
// last call. It never waits for a socket.
func (d *Driver) flushQueues() {
	for _, p := range d.unflushed {
		p.Flush()
	}
	clear(d.unflushed)
	d.unflushed = d.unflushed[:0]
}
