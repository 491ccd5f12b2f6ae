package tcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/protocols"
)

// Errors of a request. Each says whether the request may have caused, or may yet cause, the
// command to be executed.
var (
	// ErrBusy: too many requests, or request bytes, are in progress. Definitely not
	// executed.
	ErrBusy = errors.New("too many requests are under way")
	// ErrStopped: the driver had stopped before it got the request. Definitely not
	// executed.
	ErrStopped = errors.New("the node has stopped")
	// ErrUnknown: the driver stopped while the request was in progress, or the caller
	// stopped waiting. The outcome is unknown.
	ErrUnknown = errors.New("no answer: the request may have been executed, or may yet be")
)

// HaltedError is the error of a driver whose node halted itself permanently.
type HaltedError struct{ Why string }

func (e *HaltedError) Error() string { return "the node halted: " + e.Why }

// Driver runs one life of a node. One goroutine calls Step; all others talk to it
// through the mailbox.
type Driver struct {
	config    Config
	log       *slog.Logger
	mailbox   *mailbox
	life      uint64 // drawn anew for each Driver, never 0
	peers     map[protocols.NodeID]*peer
	clients   clients
	scheduler scheduler
	reception reception
	// novel are the types of messages that were dropped because only a newer version of the
	// program knows them.
	novelMu sync.Mutex
	novel   []uint64

	// Owned by the loop. Now is what the clock read after everything being handled had
	// arrived, at an instant not before at.
	now     time.Duration
	at      time.Time
	ahead   time.Duration // see Config.Wall
	timers  timers
	effects protocols.Effects
	waiting map[call][]chan Answer
	dirty   []Client // with messages that no writer was told of
	batch   []letter

	burden burden
	steps  atomic.Uint64

	past past

	ctx    context.Context // ends when the driver stops
	cancel context.CancelFunc
	all    sync.WaitGroup // goroutines other than the loop
	done   chan struct{}
	err    error // why it stopped; to be read when done is closed
}

// Start recovers the disk and begins the node's life. The error says what is wrong
// with the configuration or the disk.
func Start(config Config) (*Driver, error) {
	config = config.defaults()
	if err := config.check(); err != nil {
		return nil, err
	}
	d := &Driver{
		config: config, log: config.Log, life: cmp.Or(config.Founding.present(), newSerial()), mailbox: newMailbox(config.Limits.Mailbox),
		peers: map[protocols.NodeID]*peer{}, waiting: map[call][]chan Answer{},
		past: past{label: config.Label, known: config.Founding}, done: make(chan struct{}),
	}
	d.clients = clients{all: map[protocols.NodeID]Client{}, least: math.MaxUint16}
	d.scheduler.wakeLoop = d.mailbox.wake
	d.reception = reception{config: &d.config, census: d.census, take: d.take}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	for id, address := range config.Peers {
		d.peers[id] = &peer{driver: d, id: id, address: address, out: outbox{frame: config.Limits.Frame, most: config.Limits.Queue}}
	}
	content, err := config.Disk.Recover(d.told)
	if err != nil {
		d.cancel()
		return nil, fmt.Errorf("the disk cannot be used: %w", err)
	}
	// If a disk's metadata is damaged, the node's promises on it are unknown.
	switch err := d.past.begin(content.MetaDamaged); {
	case errors.Is(err, ErrOlderCopy):
		d.log.Warn(err.Error())
	case err != nil:
		d.cancel()
		return nil, errors.Join(err, config.Disk.Close())
	}
	content.Serial = d.past.now().serial(config.Self)
	if damage := content.DescribeDamage(); damage != "" {
		d.log.Warn("the disk is damaged: the node needs the others for what it lacks", "damage", damage, "records", len(content.Damaged),
			"hint", "if no node serves, quorumlab cluster backup --help tells how to go on with what can be read")
	}
	go d.run(content)
	return d, nil
}

// told is what the disk says.
func (d *Driver) told(mark uint64, err error) {
	if err != nil {
		d.fail(fmt.Errorf("the disk failed: %w", err))
		return
	}
	d.mailbox.post(letter{event: protocols.Persisted{Mark: mark}})
}

// Done is closed when the driver has stopped.
func (d *Driver) Done() <-chan struct{} { return d.done }

// Close stops the driver, if it still runs, and waits until it has stopped. It returns why it
// stopped: nil if it was closed, a HaltedError, or what the disk said.
func (d *Driver) Close() error {
	d.cancel()
	<-d.done
	return d.err
}

// Look has the loop call a function between two steps, with the node's clock. It
// must not change the node, nor keep anything of it that changes. It reports
// false, without having called it, if the driver has stopped or the context ends
// before its turn comes.
func (d *Driver) Look(ctx context.Context, look func(node protocols.Node, now time.Duration)) (looked bool) {
	var turn sync.Once
	finished := make(chan struct{})
	d.mailbox.post(letter{do: func() {
		turn.Do(func() {
			look(d.config.Node, d.config.Clock())
			looked = true
		})
		close(finished)
	}})
	select {
	case <-finished:
	case <-ctx.Done():
	case <-d.done:
	}
	turn.Do(func() {}) // calls it off, or waits until it is over
	return looked
}

// run is the life of the node.
func (d *Driver) run(content protocols.Disk) {
	d.all.Go(func() { d.reception.run(d.ctx) })
	if d.config.Label != nil {
		d.all.Go(d.remember)
	}
	d.readClock()
	d.step(protocols.Recovered{Disk: content})
	d.tellWall()
	d.wakeWriters()
	d.loop()
	d.end()
}

// rememberEvery is how often a disk records how many writes the peers' disks hold.
const rememberEvery = 10 * time.Second

// remember records on disk what the peers say about their disks, until the driver stops. So
// an older copy of one is noticed even if all nodes were down in between.
func (d *Driver) remember() {
	for Rest(d.ctx, rememberEvery) {
		d.count()
	}
}

// count records on disk how many writes the peers' disks hold.
func (d *Driver) count() {
	said := map[protocols.NodeID]met{}
	for id, p := range d.peers {
		said[id] = p.last()
	}
	err := d.past.updatePeers(func(f *Founding) (news bool) {
		for id, heard := range said {
			news = f.count(id, heard) || news
		}
		return news
	})
	if err != nil {
		d.log.Error("the disk does not take what the peers say of theirs", "error", err)
	}
}

// forced returns how many writes the disk holds durably, or notCounted.
func (d *Driver) forced() uint64 {
	if d.config.Label == nil {
		return notCounted
	}
	return d.config.Label.Forced()
}

// end lets go of everything.
func (d *Driver) end() {
	d.cancel()
	d.mailbox.close()
	if d.config.Listener != nil {
		d.config.Listener.Close()
	}
	for _, p := range d.peers {
		p.shut()
	}
	d.all.Wait()
	d.count()
	d.past.background.Wait()
	if err := d.config.Disk.Close(); err != nil && d.err == nil {
		d.err = fmt.Errorf("the disk could not be closed: %w", err)
	}
	close(d.done)
}

// loop handles events until it is told to stop or has to.
func (d *Driver) loop() {
	alarm := time.NewTimer(time.Hour)
	defer alarm.Stop()
	for d.err == nil && d.ctx.Err() == nil {
		d.fire()
		// Goroutines that are about to post more go first: output in a few large pieces is cheaper
		// for the node and its peers.
		runtime.Gosched()
		handled := d.empty()
		if served := d.serveClients(Bulk); !handled && !served && d.err == nil {
			d.wait(alarm)
		}
	}
}

// empty handles what is in the mailbox, and reports whether there was anything. After each time
// slice, the writers, the timers and the clients' pings have their turn. The node's clock is read
// once for a slice: a system call for each letter would cost more than most steps.
func (d *Driver) empty() bool {
	letters := d.mailbox.take(d.batch)
	d.batch = letters
	if len(letters) == 0 {
		return false
	}
	d.readClock()
	d.tellWall()
	for i := 0; i < len(letters) && d.err == nil; i++ {
		if i > 0 && time.Since(d.at) >= timeSlice {
			d.fire()
			d.serveClients(Urgent)
			if d.err != nil {
				break
			}
			d.readClock()
			d.tellWall()
		}
		if l := &letters[i]; l.do != nil {
			l.do()
		} else {
			d.step(l.event)
		}
	}
	return true
}

// wallSlack is how far the wall clock may move against the node's before the node is told. The
// two are not read at the same instant.
const wallSlack = 5 * time.Millisecond

// tellWall tells the node of the wall clock, if it wants to know and somebody has set that clock.
func (d *Driver) tellWall() {
	if ahead := time.Duration(d.at.UnixNano()) - d.now; d.config.Wall != nil && (ahead-d.ahead).Abs() > wallSlack {
		d.ahead = ahead
		d.step(protocols.Requested{Command: d.config.Wall(ahead)})
	}
}

// readClock tells the steps to come what time it is.
func (d *Driver) readClock() { d.at, d.now = time.Now(), d.config.Clock() }

// wait returns when there may be something to do.
func (d *Driver) wait(alarm *time.Timer) {
	if _, first := d.timers.first(); first != never {
		alarm.Reset(first - d.config.Clock())
	} else {
		alarm.Stop()
	}
	select {
	case <-d.mailbox.wake:
	case <-alarm.C:
	case <-d.ctx.Done():
	}
}

// fire lets all timers fire that are due.
func (d *Driver) fire() {
	if _, first := d.timers.first(); first == never {
		return
	}
	d.readClock()
	for d.err == nil {
		timer, due := d.timers.due(d.now)
		if !due {
			return
		}
		d.step(protocols.TimerFired{Timer: timer})
	}
}

// fail has the node stop: its disk failed or is an older copy, it has a twin, or it runs too old a version.
func (d *Driver) fail(why error) { d.mailbox.post(letter{do: func() { d.err = why }}) }

// step has the node handle an event, and carries out its effects. The node's clock is read
// after the event arrived: whatever a lease allows then, it also allowed when the client
// asked. Observers are called first: whatever they record is written before anybody can
// learn of the step.
func (d *Driver) step(event protocols.Event) {
	now := d.now
	d.effects = d.effects[:0]
	d.config.Node.Step(now, event, &d.effects)
	d.steps.Add(1)
	for _, observe := range d.config.Observe {
		observe(Step{Now: now, At: d.at, Event: event, Effects: d.effects, Node: d.config.Node})
	}
	for _, effect := range d.effects {
		switch e := effect.(type) {
		case protocols.Send:
			d.send(e)
		case protocols.SetTimer:
			d.timers.set(now, e)
		case protocols.CancelTimer:
			d.timers.cancel(e.Timer)
		case protocols.Persist:
			d.config.Disk.Persist(e)
		case protocols.Reply:
			d.reply(e)
		case protocols.Note:
			if e.Kind == protocols.Halted {
				d.err = &HaltedError{Why: e.Text}
			}
		}
	}
	clear(d.effects) // lets go of what they hold
}

func (d *Driver) send(e protocols.Send) {
	var to Client
	if p := d.peers[e.To]; p != nil {
		to = p
	} else if client, gone := d.clients.get(e.To); client != nil {
		to = client
	} else if gone {
		return
	} else {
		panic(fmt.Sprintf("tcp: node %d sends to %d, which is itself or nobody", d.config.Self, e.To))
	}
	if to.Send(e.Message) {
		d.dirty = append(d.dirty, to)
	}
}

// novelMost bounds how many types are logged: a hostile peer can make up any number.
const novelMost = 100

// dropped logs messages that only a newer version knows, once for each type.
func (d *Driver) dropped(from protocols.NodeID, tag uint64) {
	d.novelMu.Lock()
	defer d.novelMu.Unlock()
	if len(d.novel) < novelMost && !slices.Contains(d.novel, tag) {
		d.novel = append(d.novel, tag)
		d.log.Warn("messages of a newer version of quorumlab are dropped", "peer", from, "type", tag)
	}
}

// wakeWriters notifies the writers of messages sent since the last call.
func (d *Driver) wakeWriters() {
	for _, p := range d.dirty {
		p.Ring()
	}
	clear(d.dirty)
	d.dirty = d.dirty[:0]
}
