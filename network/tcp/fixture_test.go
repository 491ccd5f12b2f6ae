package tcp

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network"
	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

// fixture runs the driver of node 2 in virtual time. The test plays its peers, nodes 1 and 3, over
// pipes, so it decides the order of all steps of a handshake. The fixture is also the driver's node.
type fixture struct {
	t        *testing.T
	config   Config
	driver   *Driver
	disk     manualDisk
	listener pipeListener
	// dials gets the peer's end of each connection that the driver opens.
	dials chan *peerEnd
	// peersAreDown makes every dial fail.
	peersAreDown atomic.Bool
	// callersAreAnonymous makes the driver call back. Otherwise they count as logged in.
	callersAreAnonymous bool
	// openConns counts the connections that the driver has yet to close.
	openConns atomic.Int64
	// events gets the node's events, such as "1:a" for a message and "1:-" for a disconnection.
	events chan string
}

// withFixture runs a test whose driver has not started yet. It then checks that the driver stops at
// once and releases everything. Package synctest fails the test if a goroutine remains.
func withFixture(t *testing.T, test func(f *fixture)) {
	t.Helper()
	types, err := codec.NewCodec(bootstrap.Types(), protocols.Types{"numbers": numbers(nil)})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		f, origin := &fixture{t: t, dials: make(chan *peerEnd, 100), events: make(chan string, 1000)}, time.Now()
		f.listener.conns, f.listener.closed = make(chan net.Conn), make(chan struct{})
		f.config = Config{
			Cluster: "test", Self: 2, Peers: map[protocols.NodeID]string{1: "one", 3: "three"}, Links: protocols.Stream,
			Node: f, Codec: types, Disk: &f.disk, Listener: &f.listener, Dial: f.dial,
			Clock: func() time.Duration { return time.Hour + time.Since(origin) },
		}.withDefaults()
		defer f.checkReleased()
		test(f)
	})
}

// withDriver is like withFixture, but starts the driver first.
func withDriver(t *testing.T, test func(f *fixture)) {
	t.Helper()
	withFixture(t, func(f *fixture) {
		f.start()
		test(f)
	})
}

func (f *fixture) start() {
	var err error
	f.driver, err = Start(f.config)
	expect(f, "the error of Start", err, nil)
	synctest.Wait()
}

func (f *fixture) checkReleased() {
	if d := f.driver; d != nil {
		expect(f, "the time to stop", timeOf(func() { d.Close() }), 0)
		expect(f, "the number of handshakes", d.acceptor.unauthenticated.conns.Len(), 0)
		synctest.Wait()
		stats := d.Stats()
		expect(f, "the number of requests and events", stats.Requests+stats.Mailbox, 0)
		for _, p := range stats.Peers {
			expect(f, "the number of ended connections", p.Breaks, p.Connects)
		}
	}
	f.expectOpenConns(0)
	expect(f, "the number of calls of Disk.Close", f.disk.closes.Load(), 1)
}

// expect ends the test unless got equals want.
func expect[T comparable](f *fixture, what string, got, want T) {
	f.t.Helper()
	if got != want {
		f.t.Fatalf("%s is %+v, want %+v", what, got, want)
	}
}

// timeOf returns how long a call takes.
func timeOf(call func()) time.Duration {
	start := time.Now()
	call()
	return time.Since(start)
}

// advance lets virtual time pass, and waits until all goroutines are blocked.
func advance(d time.Duration) {
	virtualtime.Sleep(d)
	synctest.Wait()
}

// inBackground starts a call, and returns a channel for its result once the call has blocked or ended.
func inBackground[T any](call func() T) <-chan T {
	result := make(chan T, 1)
	go func() { result <- call() }()
	synctest.Wait()
	return result
}

// Step implements protocols.Node. The node emits a command that is a list of effects, and it takes
// a whole time slice for the message "slow".
func (f *fixture) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		if effects, ok := e.Command.(protocols.Effects); ok {
			*out = append(*out, effects...)
			out.Reply(e.Client, e.Request, "done")
		}
	case protocols.Receiving:
		f.events <- fmt.Sprintf("%d:...", e.From)
	case protocols.Received:
		f.events <- fmt.Sprintf("%d:%v", e.From, e.Message)
		if e.Message == "slow" {
			virtualtime.Sleep(timeSlice)
		}
	case protocols.Disconnected:
		f.events <- fmt.Sprintf("%d:-", e.Peer)
	case protocols.TimerFired:
		f.events <- e.Timer.Name
	case protocols.Persisted:
		f.events <- fmt.Sprint("mark ", e.Mark)
	}
}

// emit asks the node to emit effects.
func (f *fixture) emit(effects ...protocols.Effect) <-chan Response {
	return inBackground(func() Response { return f.driver.Request(f.t.Context(), 1, 1, protocols.Effects(effects)) })
}

func (f *fixture) send(to protocols.NodeID, text string) {
	f.emit(protocols.Send{To: to, Message: text})
}

// whileBusy calls a function while the event loop is blocked.
func (f *fixture) whileBusy(call func()) {
	gate := make(chan struct{})
	defer synctest.Wait()
	defer close(gate)
	f.driver.mailbox.post(mailboxEntry{do: func() { <-gate }})
	synctest.Wait()
	call()
}

// expectEvents checks the node's events since the last call.
func (f *fixture) expectEvents(want ...string) {
	f.t.Helper()
	var got []string
	for synctest.Wait(); len(f.events) > 0; {
		got = append(got, <-f.events)
	}
	if !slices.Equal(got, want) {
		f.t.Fatalf("the node got %q, want %q", got, want)
	}
}

func (f *fixture) expectOpenConns(want int64) {
	f.t.Helper()
	synctest.Wait()
	expect(f, "the number of open connections", f.openConns.Load(), want)
}

// manualDisk is a Disk whose delays and errors a test chooses.
type manualDisk struct {
	content protocols.Disk
	report  func(mark uint64, err error)
	// delay is the duration of a write.
	delay    time.Duration
	closeErr error
	closes   atomic.Int64
}

func (d *manualDisk) Recover(report func(uint64, error)) (protocols.Disk, error) {
	d.report = report
	return d.content, nil
}

func (d *manualDisk) Persist(p protocols.Persist) {
	if d.delay == 0 {
		d.report(p.Mark, nil)
		return
	}
	time.AfterFunc(d.delay, func() { d.report(p.Mark, nil) })
}

func (d *manualDisk) Close() error {
	d.closes.Add(1)
	return d.closeErr
}

// pipeListener accepts the connections that are sent to conns. For nil it returns a temporary error.
type pipeListener struct {
	net.Listener
	conns  chan net.Conn
	closed chan struct{}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		if conn == nil {
			return nil, syscall.EMFILE
		}
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	close(l.closed)
	return nil
}

// driverEnd is the driver's end of a connection.
type driverEnd struct {
	net.Conn
	onClose     func()
	isAnonymous bool
}

func (c *driverEnd) IsLoggedIn() bool { return !c.isAnonymous }

func (c *driverEnd) Close() error {
	c.onClose()
	return c.Conn.Close()
}

// peerEnd is the test's end of a connection.
type peerEnd struct {
	net.Conn
	f *fixture
	// address is the one that the driver has dialed, if it has.
	address string
}

func (f *fixture) newPipe() (*driverEnd, *peerEnd) {
	near, far := net.Pipe()
	far.SetDeadline(time.Now().Add(time.Hour)) // Keep-alives would let a failing test run forever.
	f.openConns.Add(1)
	return &driverEnd{near, sync.OnceFunc(func() { f.openConns.Add(-1) }), f.callersAreAnonymous}, &peerEnd{Conn: far, f: f}
}

func (f *fixture) dial(_ context.Context, address string) (net.Conn, error) {
	if f.peersAreDown.Load() {
		return nil, syscall.ECONNREFUSED
	}
	near, far := f.newPipe()
	far.address = address
	f.dials <- far
	return near, nil
}

// nextDial waits until the driver dials, and reads its hello.
func (f *fixture) nextDial() *peerEnd {
	p := <-f.dials
	readAs[hello](p)
	return p
}

// open opens a connection to the driver.
func (f *fixture) open() *peerEnd {
	near, far := f.newPipe()
	f.listener.conns <- near
	return far
}

// greet opens a connection to the driver and sends a hello, or a probe if processID is 0.
func (f *fixture) greet(from protocols.NodeID, processID uint64) *peerEnd {
	return f.greetFrom(bootstrap.Unstated, from, processID)
}

// greetFrom is like greet for a peer that states its cluster.
func (f *fixture) greetFrom(cluster bootstrap.Identity, from protocols.NodeID, processID uint64) *peerEnd {
	return f.open().write(hello{
		VersionLow: ProtocolVersion, VersionHigh: ProtocolVersion, From: from, To: 2, Cluster: "test",
		ProcessID: processID, IsProbe: processID == 0, Identity: cluster,
	}.encode())
}

// These are the IDs of two processes of a peer.
const firstProcess, secondProcess = 11, 12

// connect completes a handshake in which the peer dials.
func (f *fixture) connect(from protocols.NodeID) *peerEnd {
	return f.greet(from, firstProcess).confirm()
}

// confirm reads the driver's welcome and confirms it.
func (p *peerEnd) confirm() *peerEnd {
	expect(p.f, "the welcome", readAs[welcome](p), welcome{ProtocolVersion, p.f.driver.processID, ""})
	return p.write(nil)
}

// accept welcomes the driver and reads its confirmation.
func (p *peerEnd) accept() *peerEnd {
	p.write(welcome{ProtocolVersion, firstProcess, ""}.encode()).expectFrame()
	return p
}

// readAs reads a handshake frame that must have the type T.
func readAs[T any](p *peerEnd) T {
	p.f.t.Helper()
	frame, err := readHandshake(p, false)
	typed, ok := frame.(T)
	if !ok {
		p.f.t.Fatalf("the driver sent %+v (error: %v), want a %T", frame, err, typed)
	}
	return typed
}

// write sends one frame, and waits until the driver has reacted.
func (p *peerEnd) write(payload []byte) *peerEnd {
	p.f.t.Helper()
	start := time.Now()
	expect(p.f, "the error of a write", writeHandshake(p, payload), nil)
	expect(p.f, "the time until the driver reads", time.Since(start), 0)
	synctest.Wait()
	return p
}

// encode returns the payload of a frame with the given messages.
func (f *fixture) encode(messages ...string) (payload []byte) {
	for _, message := range messages {
		encoded, err := f.config.Codec.AppendCanonical(nil, message)
		expect(f, "the error of the codec", err, nil)
		payload = append(append(payload, 0, 0, 0, byte(len(encoded))), encoded...)
	}
	return payload
}

func (p *peerEnd) send(messages ...string) *peerEnd { return p.write(p.f.encode(messages...)) }

// expectFrame checks that a frame with the given messages arrives without delay.
func (p *peerEnd) expectFrame(messages ...string) {
	p.f.t.Helper()
	start := time.Now()
	frame, err := network.ReadFrame(p, nil, DefaultMaxFrameBytes)
	if err != nil || !slices.Equal(frame, p.f.encode(messages...)) || time.Since(start) > 0 {
		p.f.t.Fatalf("after %v the driver sent %q (error: %v), want %q at once", time.Since(start), frame, err, messages)
	}
	synctest.Wait()
}

// expectClosedAfter checks how long the driver takes to close the connection.
func (p *peerEnd) expectClosedAfter(want time.Duration) {
	p.f.t.Helper()
	expect(p.f, "the time until the connection is closed", timeOf(func() { io.Copy(io.Discard, p) }), want)
	synctest.Wait()
}

func (p *peerEnd) disconnect() {
	p.Close()
	synctest.Wait()
}
