package tcp

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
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
//	                   cluster  format  life (64)  founding (64)  disk (64)  known (768)
//	welcome  "QLAB" 2  version (16)  life (64)  disk (64)  known (768)
//	refusal  "QLAB" 3  code (8)  text
//	census   "QLAB" 4  as hello
//	founding "QLAB" 5  disk (64)  begun (8)  founders (8): each a node (16), a disk (64)
//	                   life (64)  known (768)  nodes that it is told of (16), and each (16)
//	                   nodes that it ever was told of (16), and each (16)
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

func (h hello) encode() []byte {
	kind := kindHello
	if h.Asks {
		kind = kindCensus
	}
	b := append([]byte(magic), kind)
	b = binary.BigEndian.AppendUint16(b, h.VersionLow)
	b = binary.BigEndian.AppendUint16(b, h.VersionHigh)
	b = binary.BigEndian.AppendUint16(b, uint16(h.From))
	b = binary.BigEndian.AppendUint16(b, uint16(h.To))
	b = appendText(b, h.Cluster)
	b = appendText(b, h.Format)
	return h.Known.append(appendNumbers(b, h.Life, h.Founding, h.Disk))
}

func (w welcome) encode() []byte {
	b := binary.BigEndian.AppendUint16(append([]byte(magic), kindWelcome), w.Version)
	return w.Known.append(appendNumbers(b, w.Life, w.Disk))
}

func (r *refusal) encode() []byte {
	return appendText(append([]byte(magic), kindRefusal, r.Code), r.Text)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, number := range numbers {
		b = binary.BigEndian.AppendUint64(b, number)
	}
	return b
}

func (m memory) append(b []byte) []byte {
	for _, one := range m {
		b = appendNumbers(b, one.Life, one.Disk, one.Forced)
	}
	return b
}

func (f *fields) memory() (m memory) {
	for i := range m {
		m[i] = met{f.added(), f.added(), f.added()}
	}
	return m
}

// appendText appends a text, truncated to 255 bytes.
func appendText(b []byte, text string) []byte {
	text = text[:min(len(text), 255)]
	return append(append(b, byte(len(text))), text...)
}

// fields takes a handshake's frame apart. Reading past the end gives zeros, and
// short is set.
type fields struct {
	rest  []byte
	short bool
}

func (f *fields) take(n int) []byte {
	if len(f.rest) < n {
		f.short, f.rest = true, nil
		return make([]byte, n)
	}
	taken := f.rest[:n]
	f.rest = f.rest[n:]
	return taken
}

func (f *fields) u16() uint16 { return binary.BigEndian.Uint16(f.take(2)) }
func (f *fields) u64() uint64 { return binary.BigEndian.Uint64(f.take(8)) }

// added reads a number that earlier versions omit; it is then 0.
func (f *fields) added() uint64 {
	if len(f.rest) < 8 {
		return 0
	}
	return f.u64()
}

func (f *fields) text() string { return string(f.take(int(f.take(1)[0]))) }

// parse returns the hello, welcome, *refusal or Founding that a frame holds. What a later
// version appends is left alone.
func parse(frame []byte) (any, error) {
	f := fields{rest: frame}
	if !bytes.Equal(f.take(len(magic)), []byte(magic)) {
		return nil, errNoHandshake
	}
	var parsed any
	switch kind := f.take(1)[0]; kind {
	case kindHello, kindCensus:
		parsed = hello{
			Asks:       kind == kindCensus,
			VersionLow: f.u16(), VersionHigh: f.u16(),
			From: protocols.NodeID(f.u16()), To: protocols.NodeID(f.u16()),
			Cluster: f.text(), Format: f.text(), Life: f.u64(), Founding: f.u64(), Disk: f.added(), Known: f.memory(),
		}
	case kindWelcome:
		parsed = welcome{Version: f.u16(), Life: f.u64(), Disk: f.added(), Known: f.memory()}
	case kindRefusal:
		parsed = &refusal{Code: f.take(1)[0], Text: f.text()}
	case kindFounding:
		parsed = f.founding()
	default:
		return nil, fmt.Errorf("%w: its kind is %d", errNoHandshake, kind)
	}
	if f.short {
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
func jitter(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return d/2 + time.Duration(rand.Int64N(int64(d/2)+1))
}

// rest waits, and reports false if the context ends first.
func rest(ctx context.Context, d time.Duration) bool {
	if d == 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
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
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, nil, err
	}
	// The context's end makes whatever is under way on the connection fail.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	agreed, answer, err := c.greet(ctx, conn, id, h)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		conn.Close()
		if ctx.Err() != nil {
			err = fmt.Errorf("no handshake in time: %w", err)
		}
		return nil, nil, err
	}
	return agreed, answer, nil
}

// greet is the dialer's part of the handshake.
func (c *Config) greet(ctx context.Context, conn net.Conn, id protocols.NodeID, h hello) (net.Conn, any, error) {
	if c.TLS != nil {
		secured := tls.Client(conn, c.TLS.client(id, c.Cluster))
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, nil, err
		}
		conn = secured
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
