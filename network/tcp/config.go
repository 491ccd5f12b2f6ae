package tcp

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Config is what a Driver runs, and with whom.
type Config struct {
	// Cluster names the cluster: nodes of another one are turned away. Format
	// names what the peers' bytes mean, such as the protocol and its terms.
	Cluster, Format string
	Self            protocols.NodeID
	// Peers holds where the other nodes can be reached, as host:port; "" marks a node that
	// is gone for good but that this node may still know of (Founding.Gone).
	Peers map[protocols.NodeID]string
	Links protocols.LinkKind
	// Node is fresh: it has yet to be given Recovered.
	Node protocols.Node
	// Codec knows all messages, and what they may carry.
	Codec *codec.Codec
	Disk  Disk
	// Founding is what Found returned; its zero value stands for a node that never had a
	// different disk. Label is where it is kept, nil if nowhere.
	Founding Founding
	Label    Label
	// Listener is where peers reach this node. The driver closes it. It may be
	// nil if there are no peers.
	Listener net.Listener
	// TLS has both ends of every connection between nodes show a certificate;
	// nil: neither does, and whoever can reach Listener can speak as a peer.
	TLS *Identity
	// Clock is the node's own: it grows with true time, at a rate as exact as
	// the protocol demands, as long as the driver lives, and nobody sets it.
	// nil stands for the machine's clock since it was booted. Where it begins
	// does not matter: a protocol keeps no reading from one life to the next.
	Clock func() time.Duration
	// Wall, if not nil, makes the command that tells the node how far the wall clock, counted
	// from 1970, is ahead of Clock. The node gets it at the start and whenever that changes.
	Wall func(ahead time.Duration) protocols.Command
	// Observe is called by the loop after every step, in order, before any effect is
	// carried out, and may keep the event and the effects but not the slice.
	Observe []func(Step)
	Limits  Limits
	Log     *slog.Logger
}

// Step is one step of the node, reported before its effects are carried out.
type Step struct {
	// Now is what the node's clock read, at the instant At or right after it.
	Now     time.Duration
	At      time.Time
	Event   protocols.Event
	Effects protocols.Effects
	// Node is as the step left it. It must not be changed, or kept.
	Node protocols.Node
}

// Limits bound what peers and clients can make a driver do. A field that is 0
// stands for its default.
type Limits struct {
	// Frame is the maximum size in bytes of a frame between nodes, and so of a message.
	Frame int
	// Queue is the most bytes that may wait for one peer. Exceeding it breaks the stream (a
	// datagram is dropped).
	Queue int
	// Mailbox is the most bytes of peers' messages that wait for the loop.
	Mailbox int
	// Requests is the maximum number of client requests in progress.
	Requests int
	// RequestBytes bounds the bytes of their commands, including abandoned ones that the
	// node may still hold. A single command may be larger.
	RequestBytes int
	// Strangers is the most connections that have yet to say who they are. If
	// one more comes the oldest is closed.
	Strangers int
	// Handshake is how long it may take to connect: to reach the peer, and to
	// agree with it.
	Handshake time.Duration
	// KeepAlive is how often a sign of life is sent on an idle stream; Silence is how long
	// the peer's machine may send nothing, or accept nothing, before the stream is broken.
	KeepAlive, Silence time.Duration
	// RetryMin and RetryMax bound how long a peer that could not be reached is
	// left alone: it doubles with every failure.
	RetryMin, RetryMax time.Duration
}

// defaults fills in what is 0.
func (l Limits) defaults() Limits {
	return Limits{
		Frame: cmp.Or(l.Frame, FrameBytes), Queue: cmp.Or(l.Queue, 64<<20), Mailbox: cmp.Or(l.Mailbox, 16<<20),
		Requests: cmp.Or(l.Requests, 4096), RequestBytes: cmp.Or(l.RequestBytes, RequestBytes),
		Strangers: cmp.Or(l.Strangers, 64), Handshake: cmp.Or(l.Handshake, 2*time.Second),
		KeepAlive: cmp.Or(l.KeepAlive, time.Second), Silence: cmp.Or(l.Silence, 5*time.Second),
		RetryMin: cmp.Or(l.RetryMin, 10*time.Millisecond), RetryMax: cmp.Or(l.RetryMax, time.Second),
	}
}

// RequestBytes is the default of Limits.RequestBytes.
const RequestBytes = 64 << 20

// FrameBytes is the default of Limits.Frame.
const FrameBytes = 16 << 20

// defaults fills in what is not given.
func (c Config) defaults() Config {
	c.Limits = c.Limits.defaults()
	if c.Clock == nil {
		c.Clock = BootTime
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return c
}

// check returns what is wrong with the parts that the program supplies. Those that an operator
// writes are checked where they are read, with their place in the file.
func (c *Config) check() error {
	switch {
	case c.Self == 0:
		return errors.New("tcp: the node has no id")
	case c.Node == nil || c.Codec == nil || c.Disk == nil:
		return errors.New("tcp: a node, a codec and a disk are needed")
	case c.Cluster == "" || max(len(c.Cluster), len(c.Format)) > textMost:
		return fmt.Errorf("tcp: the name of the cluster has 1 to %d bytes, that of the format at most %[1]d", textMost)
	case c.Links != protocols.Stream && c.Links != protocols.Datagram:
		return fmt.Errorf("tcp: links of kind %q", c.Links)
	}
	return nil
}

// ReadSettings reads a file that configures a node. It refuses devices and pipes, which may never
// end and cannot be read again at a reload, and files of more than 1 MiB.
func ReadSettings(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > 1<<20) {
		return nil, &fs.PathError{Op: "read", Path: name, Err: errors.New("not a regular file of at most 1 MiB")}
	}
	return os.ReadFile(name)
}
