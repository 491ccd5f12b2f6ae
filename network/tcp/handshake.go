package tcp

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/network/internal/socketio"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

// The dialer of a connection sends a hello, which says who it is and whom it wants to reach. The
// acceptor answers with a welcome or a refusal. If the dialer still wants the connection, it
// confirms it with an empty frame. The connection counts only from that confirmation on, so a
// delayed dial that was abandoned long ago breaks no current connection.
//
// Every handshake frame begins with a magic number and its kind, so a connection with some other
// program fails at once. Numbers are big-endian, with their sizes in bits shown below. A text is
// preceded by its length in one byte.
//
//	hello        "QLAB" 1  lowest version (16)  highest version (16)  from (16)  to (16)
//	                       cluster  format  process ID (64)  identity (64)  types  secret (128)
//	welcome      "QLAB" 2  version (16)  process ID (64)  types
//	refusal      "QLAB" 3  code (8)  text  identity (64)
//	probe        "QLAB" 4  the fields of a hello
//	probe reply  "QLAB" 5  duplicate ID (8)  number of nodes (16)  each node (16)  identity (64)
//	                       number of linked nodes (16)  each node (16)
//	                       number of named peers (16)  each node (16) and its addresses
//	callback     "QLAB" 6  the fields of a hello
//	its reply    "QLAB" 7  number of calls (16)  the hash of each secret (256)
//
// Types and addresses have a length of 32 bits. A later version may append fields to a frame, but must not change
// the existing ones.
const (
	magic = "QLAB"
	// maxHandshakeBytes is the largest first frame that is accepted. Config.Types may add maxTypesBytes, as may any answer.
	maxHandshakeBytes      = 4096
	maxTypesBytes          = 1 << 20
	kindHello         byte = 1
	kindWelcome       byte = 2
	kindRefusal       byte = 3
	kindProbe         byte = 4
	kindProbeReply    byte = 5
	kindCallback      byte = 6
	kindCallbackReply byte = 7
)

// A connection uses the highest version of the bytes on the wire that both its ends know.
const (
	// ProtocolVersion is the newest version. It must be raised when messages change in a way that older nodes would
	// misunderstand; see Versions in package codec.
	ProtocolVersion = 15
	// OldestProtocolVersion is that of the previous release, with which a cluster can be upgraded and downgraded.
	// The first release speaks only its own.
	OldestProtocolVersion = 15
)

// hello is the first frame that the dialer of a connection sends.
type hello struct {
	// VersionLow and VersionHigh are the range of protocol versions that the dialer supports.
	VersionLow, VersionHigh uint16
	// From is the dialer's ID, and To is the ID of the node that it wants to reach.
	From, To protocols.NodeID
	// Cluster is the name of the dialer's cluster, and Format names its protocol and the settings
	// on which all nodes must agree.
	Cluster, Format string
	// ProcessID is a random number that distinguishes the dialer from any other process that uses
	// its node ID. It is 0 if IsProbe is true.
	ProcessID uint64
	// IsProbe is true if the dialer wants no lasting connection, and only asks which nodes the
	// receiver knows and whether another process uses the dialer's ID.
	IsProbe bool
	// Identity is that of the dialer's cluster.
	Identity bootstrap.Identity
	// Types is the dialer's Config.Types.
	Types longText
	// Secret is that of the dialer's open call (callback.go). It is zero if IsCallback is true.
	Secret secret
	// IsCallback is true if the dialer only asks for the receiver's open calls to it.
	IsCallback bool
}

func (h *hello) sharesVersion() bool {
	return h.VersionLow <= ProtocolVersion && h.VersionHigh >= OldestProtocolVersion
}

// longText is a text in a handshake that may exceed maxTextBytes.
type longText string

// welcome is the answer of a node that accepts a connection.
type welcome struct {
	// Version is the protocol version that the connection will use.
	Version uint16
	// ProcessID is a random number that distinguishes the accepting process from any other that
	// uses its node ID.
	ProcessID uint64
	// Types is the acceptor's Config.Types.
	Types longText
}

// probeReply answers a probe. A probe is a one-off query in which the dialing node asks a peer
// which nodes the peer knows, and whether another process uses the dialer's node ID.
type probeReply struct {
	// DuplicateID is true if a live process other than the dialer is connected under the dialer's ID.
	DuplicateID bool
	// Nodes lists the nodes in the configuration of the answering node, including itself.
	Nodes []protocols.NodeID
	// Identity is that of the answering node's cluster.
	Identity bootstrap.Identity
	// Linked lists the nodes of that cluster to which the answering node is connected.
	Linked []protocols.NodeID
	// Named is the result of the answering node's Config.NamedPeers.
	Named map[protocols.NodeID]string
}

// callbackReply answers a callback.
type callbackReply struct {
	// Calls identifies the answering node's open calls to the dialer.
	Calls []secretHash
}

func (r *callbackReply) fields() []any { return []any{&r.Calls} }

func (r callbackReply) encode() []byte { return encodeHandshake(kindCallbackReply, r.fields()) }

// refusal is the handshake frame with which a node rejects an incoming connection. It also serves
// as an error.
type refusal struct {
	// Code says why the connection was refused, such as refuseVersion. A node that does not know
	// the code only logs Text.
	Code byte
	// Text explains the refusal to an operator.
	Text string
	// Identity is that of the refusing node's cluster.
	Identity bootstrap.Identity
}

// These codes say why a node refuses a peer's connection during the handshake. The values are part
// of the format on the wire.
const (
	// refuseVersion means that the two nodes have no protocol version in common.
	refuseVersion byte = 1
	// refuseCluster means that the nodes differ in their cluster's name or identity, their protocol,
	// or a setting on which they must agree.
	refuseCluster byte = 2
	// refuseNode means that the dialer is not a known peer, or has reached another node than it wanted.
	refuseNode byte = 3
	// refuseDialing means that both nodes are dialing, and the acceptor's own connection wins.
	refuseDialing byte = 4
	// refuseDuplicateID means that another process is connected under the dialer's ID.
	refuseDuplicateID byte = 5
	// refuseUnverified means that the acceptor has not found the dialer at its address.
	refuseUnverified byte = 6
)

// Error implements error.
func (r *refusal) Error() string { return "the peer refuses the connection: " + r.Text }

// errNoHandshake means that the other end of a connection does not speak this package's handshake.
var errNoHandshake = errors.New("the other end is not a quorumlab node")

// errNoAddress is the result of dialing a node whose address is not known.
var errNoAddress = errors.New("the configuration does not list it among the peers")

// fields returns pointers to the fields of a dialer's first handshake frame, in their order on the
// wire.
func (h *hello) fields() []any {
	return []any{&h.VersionLow, &h.VersionHigh, &h.From, &h.To, &h.Cluster, &h.Format, &h.ProcessID, &h.Identity, &h.Types, &h.Secret}
}

// fields returns pointers to the fields of the handshake frame that accepts a connection, in their
// order on the wire.
func (w *welcome) fields() []any { return []any{&w.Version, &w.ProcessID, &w.Types} }

// fields returns pointers to the fields of the handshake frame that refuses a connection, in their
// order on the wire.
func (r *refusal) fields() []any { return []any{&r.Code, &r.Text, &r.Identity} }

// fields returns pointers to the fields of r, in their order on the wire. r is a peer's reply to a
// probe, a one-off query for the peer's configuration.
func (r *probeReply) fields() []any {
	return []any{&r.DuplicateID, &r.Nodes, &r.Identity, &r.Linked, &r.Named}
}

// encode returns the wire form of a dialer's first handshake frame. That frame either opens a
// lasting connection or makes a one-off query (a probe).
func (h hello) encode() []byte {
	if h.IsProbe {
		return encodeHandshake(kindProbe, h.fields())
	} else if h.IsCallback {
		return encodeHandshake(kindCallback, h.fields())
	}
	return encodeHandshake(kindHello, h.fields())
}

// encode returns the wire form of the handshake frame that accepts a connection.
func (w welcome) encode() []byte { return encodeHandshake(kindWelcome, w.fields()) }

// encode returns the wire form of the handshake frame that refuses a connection.
func (r *refusal) encode() []byte { return encodeHandshake(kindRefusal, r.fields()) }

// encode returns the wire form of the reply to a probe. A probe is a one-off connection with which
// a peer asks which nodes this node knows, and whether the peer's ID is already in use.
func (r probeReply) encode() []byte { return encodeHandshake(kindProbeReply, r.fields()) }

// maxTextBytes is the maximum length of a string in the handshake between two nodes. A longer
// string is truncated.
const maxTextBytes = 255

// encodeHandshake returns the payload of a handshake frame with the given kind and fields.
func encodeHandshake(kind byte, fields []any) []byte {
	b := append([]byte(magic), kind)
	put := func(values ...any) {
		for _, value := range values {
			b, _ = binary.Append(b, binary.BigEndian, value) // It cannot fail for values of a fixed size.
		}
	}
	for _, field := range fields {
		switch f := field.(type) {
		case *string:
			length := min(len(*f), maxTextBytes)
			put(uint8(length), []byte(*f)[:length])
		case *longText:
			put(uint32(len(*f)), []byte(*f))
		case *[]secretHash:
			put(uint16(len(*f)), *f)
		case *map[protocols.NodeID]string:
			put(uint16(len(*f)))
			for _, id := range slices.Sorted(maps.Keys(*f)) {
				put(id, uint32(len((*f)[id])), []byte((*f)[id]))
			}
		case *[]protocols.NodeID:
			put(uint16(len(*f)), *f)
		default:
			put(f)
		}
	}
	return b
}

// decodeFields decodes b, the bytes of a handshake frame, into the pointers in fields, and reports
// whether b held a valid value for each. It ignores further bytes, which a later version may have
// appended.
func decodeFields(b []byte, fields []any) bool {
	r, ok := bytes.NewReader(b), true
	get := func(into any) { ok = ok && binary.Read(r, binary.BigEndian, into) == nil }
	getCount := func() (count uint16) {
		get(&count)
		if ok = ok && int(count) <= r.Len(); !ok {
			return 0
		}
		return count
	}
	getLongText := func() string {
		var length uint32
		get(&length)
		if ok = ok && int64(length) <= int64(r.Len()); !ok {
			return ""
		}
		text := make([]byte, length)
		get(text)
		return string(text)
	}
	for _, field := range fields {
		switch f := field.(type) {
		case *bool:
			var value uint8
			get(&value)
			*f, ok = value == 1, ok && value <= 1
		case *string:
			var length uint8
			get(&length)
			text := make([]byte, length)
			get(text)
			*f = string(text)
		case *[]protocols.NodeID:
			*f = make([]protocols.NodeID, getCount())
			get(*f)
		case *[]secretHash:
			*f = make([]secretHash, getCount())
			get(*f)
		case *longText:
			*f = longText(getLongText())
		case *map[protocols.NodeID]string:
			*f = map[protocols.NodeID]string{}
			var last, id protocols.NodeID
			for count := getCount(); count > 0 && ok; count, last = count-1, id {
				get(&id)
				(*f)[id] = getLongText()
				ok = ok && id > last
			}
		default:
			get(f)
		}
	}
	return ok
}

// parseHandshake decodes the payload of a handshake frame. Depending on the frame's kind, the
// result has the type hello, welcome, *refusal, probeReply or callbackReply.
func parseHandshake(frame []byte) (parsed any, err error) {
	rest, hasMagic := bytes.CutPrefix(frame, []byte(magic))
	if !hasMagic || len(rest) == 0 {
		return nil, errNoHandshake
	}
	ok := false
	switch kind, rest := rest[0], rest[1:]; kind {
	case kindHello, kindProbe, kindCallback:
		h := hello{IsProbe: kind == kindProbe, IsCallback: kind == kindCallback}
		ok = decodeFields(rest, h.fields()) || h.From != 0 && !h.sharesVersion() // A refusal of the version needs no other field.
		parsed = h
	case kindWelcome:
		var w welcome
		ok = decodeFields(rest, w.fields())
		parsed = w
	case kindRefusal:
		r := new(refusal)
		parsed, ok = r, decodeFields(rest, r.fields())
	case kindProbeReply:
		var r probeReply
		ok = decodeFields(rest, r.fields())
		parsed = r
	case kindCallbackReply:
		var r callbackReply
		ok = decodeFields(rest, r.fields())
		parsed = r
	default:
		return nil, fmt.Errorf("%w: its handshake has the unknown kind %d", errNoHandshake, kind)
	}
	if !ok {
		return nil, fmt.Errorf("%w: its handshake is malformed", errNoHandshake)
	}
	return parsed, nil
}

// readHandshake reads and parses one handshake frame. It reads no byte beyond that frame.
func readHandshake(r io.Reader, mayBeLong bool) (any, error) {
	limit := uint32(maxHandshakeBytes)
	if mayBeLong {
		limit += maxTypesBytes
	}
	frame, err := network.ReadFrame(r, nil, limit)
	switch {
	case errors.Is(err, network.ErrFrameCorrupt), errors.Is(err, network.ErrFrameLimit):
		return nil, fmt.Errorf("%w: %w", errNoHandshake, err)
	case err != nil:
		return nil, err
	}
	return parseHandshake(frame)
}

// writeHandshake writes an encoded handshake message to w as one checksummed frame.
func writeHandshake(w io.Writer, payload []byte) error {
	_, err := w.Write(network.AppendFrame(nil, payload))
	return err
}

// codecFor calls c.CodecFor, if there is one.
func (c *Config) codecFor(peer protocols.NodeID, types longText) (*codec.Codec, error) {
	if c.CodecFor == nil {
		return c.Codec, nil
	}
	return c.CodecFor(peer, string(types))
}

// jitter returns a random duration between d/2 and d.
func jitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// Sleep waits for d or until ctx ends, and reports whether ctx is still active.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Notify wakes the goroutine that waits on the channel `wake`, which has a buffer of one. It never
// blocks: if a wake-up is already pending, it does nothing.
func Notify(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// IsClosed reports whether a channel on which nothing is ever sent has been closed.
func IsClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

// connect dials the peer and performs the handshake, except for the final empty frame with which
// the dialer confirms the connection. It also returns the peer's answer.
func (p *peer) connect(ctx context.Context) (net.Conn, welcome, error) {
	d := p.driver
	ctx, cancel := context.WithTimeout(ctx, d.config.Limits.HandshakeTimeout)
	defer cancel()
	conn, answer, err := d.config.dialAndGreet(ctx, p.id, p.currentAddress(), hello{ProcessID: d.processID, Identity: d.Identity()})
	if err != nil {
		return nil, welcome{}, err
	}
	switch w, ok := answer.(welcome); {
	case !ok:
		err = errNoHandshake
	case w.Version < OldestProtocolVersion || w.Version > ProtocolVersion:
		err = fmt.Errorf("the peer chose version %d, which this node did not offer", w.Version)
	default:
		return conn, w, nil
	}
	conn.Close()
	return nil, welcome{}, err
}

// SplitAddresses returns the addresses in an entry of Config.Peers. The result has at least one element.
func SplitAddresses(addresses string) []string { return strings.Split(addresses, "|") }

// JoinAddresses returns an entry of Config.Peers that has each address in the given entries once.
func JoinAddresses(entries ...string) string {
	var all []string
	for _, address := range SplitAddresses(strings.Join(entries, "|")) {
		if address != "" && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return strings.Join(all, "|")
}

// dialedNodeKey is the key of the peer's ID in the context of Config.Dial.
type dialedNodeKey struct{}

// DialedNode returns the peer that a call of Config.Dial with ctx is to reach, or 0 for another context.
func DialedNode(ctx context.Context) protocols.NodeID {
	id, _ := ctx.Value(dialedNodeKey{}).(protocols.NodeID)
	return id
}

// dialAndGreet dials a peer at its addresses, and sends h, the first handshake frame, to each that
// accepts until one of them turns out to be the peer. It returns the connection, wrapped in TLS if that
// is configured, and the peer's answer. If the peer refuses the connection, its refusal is the error.
func (c *Config) dialAndGreet(ctx context.Context, id protocols.NodeID, addresses string, h hello) (net.Conn, any, error) {
	if addresses == "" {
		return nil, nil, errNoAddress
	}
	var errs []error
	all := SplitAddresses(addresses)
	for dialed := range c.dialInTurn(context.WithValue(ctx, dialedNodeKey{}, id), all) {
		conn, err := dialed.conn, dialed.err
		var answer any
		if err == nil {
			// An address that accepts and stays silent must leave time for the others.
			attempt, cancel := withShareOfTime(ctx, len(all)-len(errs))
			conn, answer, err = c.greet(attempt, conn, id, dialed.address, h)
			cancel()
		}
		refused, _ := errors.AsType[*refusal](err)
		if err == nil || refused != nil && refused.Code != refuseNode && refused.Code != refuseCluster {
			return conn, answer, err
		}
		errs = append(errs, err)
	}
	return nil, nil, errors.Join(errs...)
}

// greet sends h to the node that has been dialed at address, and returns the results of exchangeHello.
// It closes conn if that fails, or ctx ends first.
func (c *Config) greet(ctx context.Context, conn net.Conn, id protocols.NodeID, address string, h hello) (net.Conn, any, error) {
	// Closing the connection when ctx ends interrupts a read or write in flight.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	agreed, answer, err := c.exchangeHello(socketio.Wrap(conn), id, address, h)
	if !stop() {
		return nil, nil, fmt.Errorf("the handshake timed out: %w", cmp.Or(err, ctx.Err()))
	} else if err != nil {
		conn.Close()
	}
	return agreed, answer, err
}

// exchangeHello sends the first frame of the handshake over conn to the node with the given ID, and
// reads the answer. h is that frame, in which exchangeHello first fills in the protocol versions,
// the node IDs and the cluster's description. The results are the connection, wrapped in TLS if
// that is configured, and the answer. If the node refuses the connection, its refusal is the error.
func (c *Config) exchangeHello(conn net.Conn, id protocols.NodeID, address string, h hello) (net.Conn, any, error) {
	if c.TLS != nil {
		conn = c.TLS.client(conn, id, c.Cluster, address)
	}
	h.VersionLow, h.VersionHigh, h.From, h.To = OldestProtocolVersion, ProtocolVersion, c.Self, id
	h.Cluster, h.Format, h.Types = c.Cluster, c.Format, longText(c.Types)
	if !h.IsCallback {
		var endCall func()
		h.Secret, endCall = c.calls.open(id)
		defer endCall()
	}
	if err := writeHandshake(conn, h.encode()); err != nil {
		return nil, nil, err
	}
	answer, err := readHandshake(conn, true)
	if refused, ok := answer.(*refusal); ok {
		return nil, nil, refused
	}
	return conn, answer, err
}
