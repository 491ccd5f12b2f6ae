package tcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Config describes the node that a Driver runs, its disk and its peers.
type Config struct {
	// Cluster is the name of the cluster. Nodes with another name are refused.
	Cluster string
	// Format names the protocol and the settings on which all nodes must agree. A peer with a
	// different Format is refused.
	Format string
	// Types describes the types of an application, which may differ between the nodes. The handshake passes it to the peers.
	Types string
	// CodecFor, if not nil, returns the codec for the messages of a peer with the given Types, or why the peer is refused.
	// Any goroutine may call it.
	CodecFor func(peer protocols.NodeID, types string) (*codec.Codec, error)
	// Self is the ID of this node.
	Self protocols.NodeID
	// Peers holds the address of each other node, as host:port, or several that are separated by "|".
	Peers map[protocols.NodeID]string
	// PeersAfter, if not nil, is called by the event loop whenever the node reports other members.
	// Its result takes the place of Peers.
	PeersAfter func(change protocols.Reconfigure) map[protocols.NodeID]string
	// AdmitsUnknown is true if a node that Peers lacks may connect. With TLS, its certificate is compared with the
	// address from which it connects, as in ZooKeeper. Without TLS or a login, the NamedPeers of this node or of a
	// peer must have its address.
	AdmitsUnknown bool
	// NamedPeers, if not nil, returns further addresses at which callers may listen, in the form of Peers. They are
	// dialed only to call back. Any goroutine may call it.
	NamedPeers func() map[protocols.NodeID]string
	// Links says whether the protocol expects reliable, ordered streams or datagrams between nodes.
	Links protocols.LinkKind
	// ReceivingInterval is how often the node gets protocols.Receiving while a long message arrives, or 0 for never.
	ReceivingInterval time.Duration
	// Node is the consensus node that the function Start runs. It must not have received any event.
	Node protocols.Node
	// Codec encodes and decodes messages. It must know every type that can occur in one.
	Codec *codec.Codec
	// Disk is the node's stable storage. The driver closes it.
	Disk Disk
	// Listener accepts the connections of peers. The driver closes it. It may be nil if there are no
	// peers.
	Listener net.Listener
	// Dial opens a connection to a peer's address. The default uses the operating system's TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// TLS, if not nil, makes both ends of every peer connection present a certificate. Without it,
	// a caller must log in (see LoginConn), or listen at its address.
	TLS *TLSIdentity
	// Clock reads the node's monotonic clock, whose rate must be as exact as the protocol's leases
	// require. Its origin does not matter. The default is BootTime.
	Clock func() time.Duration
	// WallClockCommand, if not nil, creates a state machine command that tells the node what time
	// it is. offset is the wall-clock time since 1970 minus the reading of the node's monotonic
	// clock. The node gets such a command at its start and whenever offset changes.
	WallClockCommand func(offset time.Duration) protocols.Command
	// Observers are called in order each time the consensus node has handled an event, before the
	// actions that it requests (its effects) are carried out. They may keep the event and the
	// individual effects, but not the slice that holds the effects.
	Observers []func(Step)
	// OnRecovered, if not nil, is called once the disk has been read and found usable.
	OnRecovered func()
	// OnWaiting, if not nil, is called by the event loop whenever a new cluster begins to wait for
	// another set of its initial members and observers.
	OnWaiting func(missing []protocols.NodeID)
	// HasFixedNodes is bootstrap.Node.HasFixedNodes.
	HasFixedNodes bool
	// AwaitsData is bootstrap.Node.AwaitsData at the start.
	AwaitsData bool
	// OnAwaitsData, if not nil, is called by the event loop if the node forms or joins a cluster that awaits
	// data. The node's disk records that cluster only after the call has returned.
	OnAwaitsData func()
	// Limits bounds the memory and the time that peers and clients can use.
	Limits Limits
	// Log receives the driver's log lines. If it is nil, they are discarded.
	Log *slog.Logger

	calls *openCalls
}

// Step describes to an observer, such as a trace recorder, how the consensus node has handled one
// event.
type Step struct {
	// Now is the reading of the monotonic clock that the node was given with the event.
	Now time.Duration
	// At is the wall-clock time of the event. It is read just before the node's monotonic clock.
	At time.Time
	// Event is the input that the node has handled, such as a message or a timer.
	Event protocols.Event
	// Effects are the actions that the node requests in response to the event, such as sending
	// messages and writing to disk. They have not been carried out yet.
	Effects protocols.Effects
	// Node is the consensus node after it has handled the event. The observer must not change or
	// keep it.
	Node protocols.Node
}

// Limits bounds the memory and the time that peers and clients can make a driver use. A field that
// is 0 has its default.
type Limits struct {
	// MaxFrameBytes is the largest frame between nodes, and so the largest message. The default is
	// DefaultMaxFrameBytes.
	MaxFrameBytes int
	// MaxQueueBytes is how many bytes may be queued for one peer. A further message breaks a stream
	// link, and is dropped on a datagram link. On an established stream, the messages of the node's
	// largest step in the queue do not count. The default is 64 MiB.
	MaxQueueBytes int
	// MaxMailboxBytes is how many bytes of the peers' messages may wait for the event loop. The
	// default is 16 MiB.
	MaxMailboxBytes int
	// MaxBacklogBytes is how many bytes of messages and requests the node takes in during one fsync.
	// Beyond that, the peers' messages wait until the fsync returns. The default is 32 MiB.
	MaxBacklogBytes int
	// MaxRequests is how many client requests may be in flight. The default is 4096.
	MaxRequests int
	// MaxRequestBytes limits the total size of the client commands in flight. That includes
	// commands whose clients have stopped waiting, which the node may still hold. A single command
	// may exceed the limit. The default is DefaultMaxRequestBytes.
	MaxRequestBytes int
	// MaxUnauthenticated is how many incoming connections may be in their handshake. A further one
	// closes the oldest. The default is 64.
	MaxUnauthenticated int
	// HandshakeTimeout is how long dialing a peer and completing the handshake may take. The
	// default is 2 s.
	HandshakeTimeout time.Duration
	// KeepAlive is how often an empty frame is sent on an idle connection with a peer. The default
	// is 1 s.
	KeepAlive time.Duration
	// SilenceTimeout is how long a peer may send nothing before its connection is
	// broken. The default is 5 s.
	SilenceTimeout time.Duration
	// MinBackoff is the pause after the first failed dial. It doubles with every further failure. The
	// default is 10 ms.
	MinBackoff time.Duration
	// MaxBackoff is the longest pause between two dials. The default is 1 s.
	MaxBackoff time.Duration
}

// withDefaults returns the limits with the default in every field that is 0.
func (l Limits) withDefaults() Limits {
	return Limits{
		MaxFrameBytes: cmp.Or(l.MaxFrameBytes, DefaultMaxFrameBytes), MaxQueueBytes: cmp.Or(l.MaxQueueBytes, 64<<20), MaxMailboxBytes: cmp.Or(l.MaxMailboxBytes, 16<<20),
		MaxBacklogBytes: cmp.Or(l.MaxBacklogBytes, 32<<20), MaxRequests: cmp.Or(l.MaxRequests, 4096), MaxRequestBytes: cmp.Or(l.MaxRequestBytes, DefaultMaxRequestBytes),
		MaxUnauthenticated: cmp.Or(l.MaxUnauthenticated, 64), HandshakeTimeout: cmp.Or(l.HandshakeTimeout, 2*time.Second),
		KeepAlive: cmp.Or(l.KeepAlive, time.Second), SilenceTimeout: cmp.Or(l.SilenceTimeout, 5*time.Second),
		MinBackoff: cmp.Or(l.MinBackoff, 10*time.Millisecond), MaxBackoff: cmp.Or(l.MaxBackoff, time.Second),
	}
}

// DefaultMaxRequestBytes is the default limit on the total size of the client commands in flight.
const DefaultMaxRequestBytes = 64 << 20

// DefaultMaxFrameBytes is the default limit on the size of a frame between nodes, and so of a
// message.
const DefaultMaxFrameBytes = 16 << 20

// withDefaults returns the configuration with defaults for its limits, its dialer, its clock and its log.
func (c Config) withDefaults() Config {
	c.Limits = c.Limits.withDefaults()
	c.calls = new(openCalls)
	if c.NamedPeers == nil {
		c.NamedPeers = func() map[protocols.NodeID]string { return nil }
	}
	if c.Dial == nil {
		c.Dial = dialTCP
	}
	if c.Clock == nil {
		c.Clock = MachineClock
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return c
}

// validate returns an error if a field that the calling code fills in is invalid. Fields that come
// from an operator's configuration file are checked when that file is read instead, so that the
// error can name their place in it.
func (c *Config) validate() error {
	switch {
	case c.Self == 0:
		return errors.New("tcp: the node has no id")
	case c.Codec == nil || c.Disk == nil:
		return errors.New("tcp: a codec and a disk are needed")
	case c.Cluster == "" || max(len(c.Cluster), len(c.Format)) > maxTextBytes:
		return fmt.Errorf("tcp: the name of the cluster must have 1 to %d bytes, and the format at most %[1]d", maxTextBytes)
	case c.Links != protocols.Stream && c.Links != protocols.Datagram:
		return fmt.Errorf("tcp: links of kind %q are unknown", c.Links)
	}
	return nil
}

// Disk is the stable storage of one node, as a Driver uses it. wal.Store implements it. A Disk
// belongs to one Driver, which calls Recover once, before any other method.
type Disk interface {
	// Recover opens the disk and returns its content, which then belongs to the node. An error
	// means that the disk cannot be used, for example because it is locked or belongs to another
	// node. Damaged records are not an error, but are flagged in the content.
	//
	// From then on the disk announces completed writes through the callback `report`, from any
	// goroutine; the callback does not block. A call with a nil err means that all Persist requests
	// up to the sequence number `mark` are durable. A call with an error means that the disk has
	// failed; the outcome of the remaining writes is unknown, and no further call follows.
	Recover(report func(mark uint64, err error)) (protocols.Disk, error)

	// Persist queues writes behind all earlier ones. It never waits: if too much is queued, the
	// disk fails. After a failure it does nothing. A crash keeps a prefix of the writes, and keeps
	// each write completely or not at all.
	Persist(persist protocols.Persist)

	// Close waits for an fsync in flight and releases the disk. Any prefix of the queued writes may
	// become durable, as in a crash. Nothing is reported after Close returns, and a second call
	// does nothing.
	Close() error
}
