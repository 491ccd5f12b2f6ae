package tcp

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// The dialer says who it is and whom it wants (hello); the other end says welcome, or why
// not (refusal); and the dialer, if it still wants the connection, confirms it with an
// empty frame. Until that arrives the connection does not count: a dial abandoned long ago
// and delayed by the network breaks no connection, and is reported to nobody.
//
// The first two begin with the magic number and a kind, so that whoever dials a
// wrong port, or is dialed by something else, finds out at once. Numbers have the
// most significant byte first, texts have their length before them in one byte.
//
//	hello    "QLAB" 1  version, lowest and highest (16 bits each)  from, to (16)
//	                   cluster  format  life (64)  founding (64)  disk (64)  known (768)  probe (8)
//	welcome  "QLAB" 2  version (16)  life (64)  disk (64)  known (768)
//	refusal  "QLAB" 3  code (8)  text
//	census   "QLAB" 4  as hello
//	founding "QLAB" 5  disk (64)  begun (8)  founders (8): each a node (16), a disk (64)
//	                   life (64)  known (768)  nodes that it is told of (16), and each (16)
//	                   nodes that it ever was told of (16), and each (16)  twin (8)
//
// The version has to be raised when messages change in a way that older nodes would
// misunderstand: see Versions in the documentation of package state.
//
// A life is a number that is drawn when a process starts. It distinguishes a restarted node from a
// second one that was given the same id by mistake. The founding of a hello is a number shared by
// nodes whose cluster began together. A node that does not know how its cluster began asks for a
// census instead of a connection (founding.go). Known are the other node's last lives that the
// sender has heard of, one for each disk, with the writes that it held.
const (
	magic              = "QLAB"
	handshakeMost      = 4096 // bytes of a frame
	kindHello     byte = 1
	kindWelcome   byte = 2
	kindRefusal   byte = 3
	kindCensus    byte = 4
	kindFounding  byte = 5
)

// ProtocolVersion is the version of what nodes send one another.
const ProtocolVersion = 5

type hello struct {
	VersionLow, VersionHigh uint16
	From, To                protocols.NodeID
	Cluster, Format         string
	Life                    uint64
	Founding                uint64 // 0: not known
	Disk                    uint64 // of the sender
	Known                   memory
	Asks                    bool // it is a census
	Probe                   bool // the census only looks for a twin, and is not to be remembered
}

type welcome struct {
	Version    uint16
	Life, Disk uint64
	Known      memory
}

// refusal is the answer of a node that does not take a connection.
type refusal struct {
	Code byte
	Text string
}

// The codes of a refusal. A node that does not know a code reads the text.
const (
	refuseOther   byte = iota
	refuseVersion      // no version in common
	refuseCluster      // another cluster, or another format
	refuseNode         // the node is not one of the cluster, or not the one meant
	refuseDialing      // the node is dialing itself, and that stands
	refuseTwin         // another process is connected under the dialer's id
)

func (r *refusal) Error() string { return "the peer refuses: " + r.Text }

var (
	errNoHandshake = errors.New("this is not the handshake of a node")
	errNotNamed    = errors.New("the configuration does not name it among the peers")
)

// The fields of each kind of frame, in their order on the wire.

func (h *hello) fields() []any {
	return []any{&h.VersionLow, &h.VersionHigh, &h.From, &h.To, &h.Cluster, &h.Format, &h.Life, &h.Founding, &h.Disk, &h.Known, &h.Probe}
}
func (w *welcome) fields() []any { return []any{&w.Version, &w.Life, &w.Disk, &w.Known} }
func (r *refusal) fields() []any { return []any{&r.Code, &r.Text} }
func (f *Founding) fields() []any {
	return []any{&f.Disk, &f.Begun, &f.Founders, &f.life, &f.known, &f.told, &f.Nodes, &f.twin}
}

func (h hello) encode() []byte {
	if h.Asks {
		return encode(kindCensus, h.fields())
	}
	return encode(kindHello, h.fields())
}
func (w welcome) encode() []byte  { return encode(kindWelcome, w.fields()) }
func (r *refusal) encode() []byte { return encode(kindRefusal, r.fields()) }
func (f Founding) encode() []byte { return encode(kindFounding, f.fields()) }

// textMost is how many bytes of a text are sent.
const textMost = 255

// encode returns the payload of a frame.
func encode(kind byte, fields []any) []byte {
	b := append([]byte(magic), kind)
	put := func(values ...any) {
		for _, value := range values {
			b, _ = binary.Append(b, binary.BigEndian, value) // all have a fixed size
		}
	}
	for _, field := range fields {
		switch f := field.(type) {
		case *string:
			length := min(len(*f), textMost)
			put(uint8(length), []byte(*f)[:length])
		case *[]protocols.NodeID:
			put(uint16(len(*f)), *f)
		case *map[protocols.NodeID]uint64:
			put(uint8(len(*f)))
			for _, id := range slices.Sorted(maps.Keys(*f)) {
				put(id, (*f)[id])
			}
		default:
			put(f)
		}
	}
	return b
}

// decode fills in fields, and reports whether there were bytes for all. An earlier version may
// have sent only the required ones; what a later version appends is left alone. So a version may add
// fields at the end, but must not change the size of one.
func decode(b []byte, fields []any, required int) (whole bool) {
	r, whole := bytes.NewReader(b), true
	get := func(into any) { whole = whole && binary.Read(r, binary.BigEndian, into) == nil }
	for i, field := range fields {
		if i >= required && r.Len() < max(1, binary.Size(field)) {
			break
		}
		var few uint8
		var many uint16
		switch f := field.(type) {
		case *string:
			get(&few)
			text := make([]byte, few)
			get(text)
			*f = string(text)
		case *[]protocols.NodeID:
			get(&many)
			*f = make([]protocols.NodeID, many)
			get(*f)
		case *map[protocols.NodeID]uint64:
			if get(&few); few > 0 {
				*f = map[protocols.NodeID]uint64{}
			}
			for range few {
				var founder struct {
					ID   protocols.NodeID
					Disk uint64
				}
				get(&founder)
				(*f)[founder.ID] = founder.Disk
			}
		default:
			get(f)
		}
	}
	return whole
}

// parse returns the hello, welcome, *refusal or Founding that a frame holds.
func parse(frame []byte) (parsed any, err error) {
	rest, ours := bytes.CutPrefix(frame, []byte(magic))
	if !ours || len(rest) == 0 {
		return nil, errNoHandshake
	}
	whole := false
	switch kind, rest := rest[0], rest[1:]; kind {
	case kindHello, kindCensus:
		h := hello{Asks: kind == kindCensus}
		whole = decode(rest, h.fields(), 8)
		parsed = h
	case kindWelcome:
		var w welcome
		whole = decode(rest, w.fields(), 2)
		parsed = w
	case kindRefusal:
		r := new(refusal)
		parsed, whole = r, decode(rest, r.fields(), 2)
	case kindFounding:
		var f Founding
		whole = decode(rest, f.fields(), 3)
		parsed = f
	default:
		return nil, fmt.Errorf("%w: its kind is %d", errNoHandshake, kind)
	}
	if !whole {
		return nil, fmt.Errorf("%w: it is too short", errNoHandshake)
	}
	return parsed, nil
}

// readHandshake reads one frame of a handshake, and nothing after it.
func readHandshake(r io.Reader) (any, error) {
	frame, err := network.ReadFrame(r, nil, handshakeMost)
	switch {
	case errors.Is(err, network.ErrFrameCorrupt), errors.Is(err, network.ErrFrameLimit):
		return nil, fmt.Errorf("%w: %w", errNoHandshake, err)
	case err != nil:
		return nil, err
	}
	return parse(frame)
}

func writeHandshake(w io.Writer, payload []byte) error {
	_, err := w.Write(network.AppendFrame(nil, payload))
	return err
}

// jitter returns a duration between d/2 and d.
func jitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// Rest waits, and reports false if the context ends first.
func Rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// connect dials the peer and does the handshake. It also returns who the peer is.
func (p *peer) connect(ctx context.Context) (net.Conn, met, error) {
	d := p.driver
	ctx, cancel := context.WithTimeout(ctx, d.config.Limits.Handshake)
	defer cancel()
	founding := p.told()
	conn, answer, err := d.config.call(ctx, p.id, p.address, hello{Life: d.life, Founding: founding.cluster(), Disk: founding.Disk, Known: founding.known})
	if err != nil {
		return nil, met{}, err
	}
	if w, ok := answer.(welcome); !ok {
		err = errNoHandshake
	} else if w.Version != ProtocolVersion {
		err = fmt.Errorf("the peer chose version %d, which was not on offer", w.Version)
	} else if err = d.recall(p.id, w.Known); err == nil {
		now := met{Life: w.Life, Disk: w.Disk}
		d.meets(p.id, now)
		return conn, now, nil
	}
	conn.Close()
	return nil, met{}, err
}

// call dials a peer, says hello and returns the connection to use from then on, and what
// the peer answered; a refusal is an error.
func (c *Config) call(ctx context.Context, id protocols.NodeID, address string, h hello) (net.Conn, any, error) {
	if address == "" {
		return nil, nil, errNotNamed
	}
	conn, err := dialPeer(ctx, address)
	if err != nil {
		return nil, nil, err
	}
	// The context's end makes whatever is under way on the connection fail.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	agreed, answer, err := c.greet(conn, id, h)
	if !stop() {
		return nil, nil, fmt.Errorf("no handshake in time: %w", cmp.Or(err, ctx.Err()))
	} else if err != nil {
		conn.Close()
	}
	return agreed, answer, err
}

// greet is the dialer's part of the handshake.
func (c *Config) greet(conn net.Conn, id protocols.NodeID, h hello) (net.Conn, any, error) {
	if c.TLS != nil {
		conn = tls.Client(conn, c.TLS.client(id, c.Cluster)) // its handshake comes with the first write
	}
	h.VersionLow, h.VersionHigh, h.From, h.To = ProtocolVersion, ProtocolVersion, c.Self, id
	h.Cluster, h.Format = c.Cluster, c.Format
	if err := writeHandshake(conn, h.encode()); err != nil {
		return nil, nil, err
	}
	answer, err := readHandshake(conn)
	if refused, ok := answer.(*refusal); ok {
		return nil, nil, refused
	}
	return conn, answer, err
}
