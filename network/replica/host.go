package replica

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/privatefile"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// host keeps a node running. It is the part of a Replica that does not depend on the types of the state machine.
type host struct {
	config   Config
	identity realnode.Identity
	disk     wal.Options
	tls      *tcp.TLSIdentity
	client   *realnode.Client
	types    types
	guard    guardFunc
	// failureTimeout is how long the peers wait for a sign of life.
	failureTimeout time.Duration

	// leader and isRecovering are updated by the event loop, for Status.
	leader       atomic.Uint32
	isRecovering atomic.Bool
	// lastWarning is when a long step was last logged. It belongs to the event loop.
	lastWarning time.Time

	mu sync.Mutex
	// leading lasts for as long as the node leads, and is nil while it does not. endLeading cancels it.
	leading    context.Context
	endLeading context.CancelFunc
	// changed is closed and replaced when the node starts or begins to lead.
	changed chan struct{}
	// peerTypes holds the peers whose types are not the same as this replica's, and differing those whose state was not.
	peerTypes map[ID]peerTypes
	differing map[ID]bool

	stop context.CancelFunc
	// done is closed when the node has stopped for good. err is then the reason, or nil after stop.
	done chan struct{}
	err  error
}

// guardFunc returns a guardedNode around a node, which has the given peers.
type guardFunc func(h *host, node protocols.Node, nodes []ID) protocols.Node

// openHost returns once the node has read its folder and listens.
func openHost(config Config, protocol protocols.Protocol, own types, guard guardFunc) (_ *host, err error) {
	h := &host{
		config: config, types: own, guard: guard, peerTypes: map[ID]peerTypes{}, differing: map[ID]bool{},
		changed: make(chan struct{}), done: make(chan struct{}),
	}
	if h.identity, err = config.identity(protocol); err != nil {
		return nil, err
	}
	if h.tls, err = config.tlsIdentity(); err != nil {
		return nil, err
	}
	if h.disk, err = h.identity.DiskOptions(); err != nil {
		return nil, err
	}
	if err := privatefile.CheckFolder(config.Dir); errors.Is(err, privatefile.ErrForeign) || errors.Is(err, privatefile.ErrShared) {
		return nil, err
	}
	if err := own.checkFolder(config.Dir); err != nil {
		return nil, err
	}
	h.disk.Monitor = wal.NewMonitor(0, config.Log)
	h.disk.OnDamage = func(file, what string) { config.Log.Warn("a file "+what, "file", file) }
	h.failureTimeout, _ = protocol.Timeouts.Durations(h.identity.Parameters, config.Tick)
	h.client = realnode.NewClient(config.ID, realnode.ClientOptions{
		KnowsLeader: func() bool { return h.leader.Load() != 0 }, AttemptTimeout: 4 * h.failureTimeout,
	})

	var ctx context.Context
	ctx, h.stop = context.WithCancel(context.Background())
	recovered := make(chan struct{})
	go h.disk.Monitor.Run(ctx)
	go h.run(ctx, sync.OnceFunc(func() { close(recovered) }))
	select {
	case <-recovered:
		return h, nil
	case <-h.done:
		return nil, h.err
	}
}

// run runs the node until ctx is canceled or it fails.
func (h *host) run(ctx context.Context, onRecovered func()) {
	defer close(h.done)
	defer h.client.Close()
	defer h.stop()
	err := h.runOnce(ctx, onRecovered)
	for realnode.NeedsRestart(err) && tcp.Sleep(ctx, h.config.Tick) {
		h.config.Log.Warn("the replica restarts", "reason", err)
		err = h.runOnce(ctx, onRecovered)
	}
	if err != nil && !errors.Is(err, context.Canceled) && !realnode.NeedsRestart(err) {
		h.err = err
		h.config.Log.Error("the replica has stopped", "error", err)
	}
}

// runOnce starts the node from its disk, and returns when it has stopped.
func (h *host) runOnce(ctx context.Context, onRecovered func()) error {
	c := &h.config
	listener, err := tcp.Listen("tcp", c.Listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	if h.tls == nil && !listener.Addr().(*net.TCPAddr).IP.IsLoopback() {
		c.Log.Warn("anybody on the way between the replicas can read and change everything", "address", listener.Addr().String(), "hint", "set Config.TLS")
	}
	peers := maps.Clone(c.Peers)
	delete(peers, c.ID)
	defer h.setLeading(false)
	defer h.leader.Store(0)
	driver, err := realnode.Open(ctx, realnode.Config{
		Identity: h.identity, Dir: c.Dir, Disk: h.disk, Voters: c.Members, NewNode: h.newNode,
		Driver: tcp.Config{
			Peers: peers, Listener: listener, TLS: h.tls, Log: c.Log, Observers: []func(tcp.Step){h.observe}, OnRecovered: onRecovered,
			Types: h.types.encode(), CodecFor: h.codecFor,
		},
	})
	if err != nil {
		return err
	}
	h.client.SetDriver(driver)
	h.announceChange()
	select {
	case <-ctx.Done():
		h.client.TransferLeadership()
	case <-driver.Done():
	}
	return driver.Close()
}

// newNode is called once the replica belongs to a cluster, so a first start that the peers refuse leaves no description.
func (h *host) newNode(members, nodes []ID) (protocols.Node, error) {
	node, err := newNode(&h.identity, members, nodes)
	if err != nil {
		return nil, err
	}
	h.client.SetInitialMembers(members)
	return haltingNode{h.guard(h, node, nodes)}, h.types.store(h.config.Dir)
}

// haltingNode turns a panic of a node, or of its state machine, into a halt. None of that step's effects is performed.
type haltingNode struct{ protocols.Node }

// Unwrap lets protocols.As find the node's other methods.
func (n haltingNode) Unwrap() protocols.Node { return n.Node }

// Step implements protocols.Node.
func (n haltingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	before := len(*out)
	defer func() {
		if r := recover(); r != nil {
			*out = (*out)[:before]
			out.Note(protocols.Note{Kind: protocols.Halted, Text: fmt.Sprintf("panic: %v\n  hint: no command is lost; "+
				"if the state machine is the cause, correct it, and open the replica again\n\n%s", r, debug.Stack())})
		}
	}()
	n.Node.Step(now, event, out)
}

// observe is called by the event loop after each step.
func (h *host) observe(step tcp.Step) {
	for _, effect := range step.Effects {
		note, isNote := effect.(protocols.Note)
		if !isNote {
			continue
		}
		h.client.Observe(note)
		if note.Kind == protocols.VotesLost {
			h.config.Log.Warn("a replica has no vote until a majority accepts its folder", "reason", note.Text, "hint", "if most folders are lost, see replica.Salvage")
		}
		if note.Kind == protocols.Role || note.Kind == protocols.Leading {
			h.setLeading(note.Kind == protocols.Leading)
		}
	}
	node, _ := protocols.As[protocols.Replicator](step.Node)
	if leader := uint32(node.CurrentLeader()); leader != h.leader.Load() {
		h.leader.Store(leader)
		h.config.Log.Info("the leader has changed", "leader", leader, "epoch", h.client.Role().Epoch)
	}
	if isRecovering := !node.(protocols.Repairable).Repaired(); isRecovering != h.isRecovering.Load() {
		h.isRecovering.Store(isRecovering)
	}
	if took := time.Since(step.At); took > h.failureTimeout/2 && time.Since(h.lastWarning) > time.Minute {
		h.lastWarning = time.Now()
		h.config.Log.Warn("the replica has been busy with one step for so long that its peers may take it for failed", "took", took, "timeout", h.failureTimeout,
			"hint", "make Apply, Snapshot and the functions passed to Read quicker, or raise Config.Tick")
	}
}

func (h *host) setLeading(isLeading bool) {
	h.mu.Lock()
	if h.leading != nil {
		h.endLeading()
		h.leading = nil
	}
	if isLeading {
		h.leading, h.endLeading = context.WithCancel(context.Background())
	}
	h.mu.Unlock()
	h.announceChange()
}

func (h *host) announceChange() {
	h.mu.Lock()
	defer h.mu.Unlock()
	close(h.changed)
	h.changed = make(chan struct{})
}

// await returns nil as soon as isReady, which is called with h.mu held, is true.
func (h *host) await(ctx context.Context, isReady func() bool) error {
	for {
		if err := h.checkUsable(ctx); err != nil {
			return err
		}
		h.mu.Lock()
		changed, ready := h.changed, isReady()
		h.mu.Unlock()
		if ready {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-h.done:
		}
	}
}

// awaitDriver returns the event loop of the node, once that belongs to a cluster and runs.
func (h *host) awaitDriver(ctx context.Context) (driver *tcp.Driver, err error) {
	err = h.await(ctx, func() bool {
		driver = h.client.Driver()
		return driver != nil && !tcp.IsClosed(driver.Done())
	})
	return driver, err
}
