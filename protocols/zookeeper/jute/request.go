package jute

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// eventXid is the value that a watch event has in the header field xid, where a response has the
// number of the request that it answers.
const eventXid = -1

// PasswordBytes is the length of ZooKeeper's session passwords.
const PasswordBytes = 16

// AppendConnectRequest appends the packet for a client's ConnectRequest and returns the extended
// slice.
func AppendConnectRequest(dst []byte, request zookeeper.ConnectRequest) []byte {
	c := newEncoder(dst)
	c.connectRequest(&request)
	c.bool(&request.ReadOnly)
	return c.finish(len(dst))
}

// DecodeConnectRequest decodes a client's first packet. The result omitsReadOnly is true for old
// clients that send no read-only flag; their ConnectResponse must omit that flag too.
func DecodeConnectRequest(packet []byte) (request zookeeper.ConnectRequest, omitsReadOnly bool, err error) {
	c := newDecoder(packet)
	c.connectRequest(&request)
	omitsReadOnly = c.in == ""
	if !omitsReadOnly {
		c.bool(&request.ReadOnly)
	}
	return request, omitsReadOnly, c.err
}

// connectRequest encodes or decodes a ConnectRequest without its optional read-only flag.
func (c *coder) connectRequest(request *zookeeper.ConnectRequest) {
	version, null := int32(0), false
	c.int(&version)
	c.long(&request.LastZxid)
	c.int(&request.Timeout)
	c.long(&request.Session)
	c.buffer(&request.Password, &null)
}

// AppendConnectResponse appends the packet for a ConnectResponse and returns the extended slice. It
// leaves out the read-only flag if omitsReadOnly is true.
func AppendConnectResponse(dst []byte, response zookeeper.ConnectResponse, omitsReadOnly bool) []byte {
	if response.Session == 0 { // Client libraries detect expiry by different fields.
		response.Timeout, response.Password = 0, string(make([]byte, PasswordBytes))
	}
	c := newEncoder(dst)
	c.connectResponse(&response)
	if !omitsReadOnly {
		c.bool(&response.ReadOnly)
	}
	return c.finish(len(dst))
}

// DecodeConnectResponse decodes the first packet that a ZooKeeper server sends on a connection,
// which answers the client's request for a session.
func DecodeConnectResponse(packet []byte) (response zookeeper.ConnectResponse, err error) {
	c := newDecoder(packet)
	c.connectResponse(&response)
	if c.in != "" {
		c.bool(&response.ReadOnly)
	}
	if response.Session == 0 {
		response = zookeeper.ConnectResponse{ReadOnly: response.ReadOnly}
	}
	return response, c.err
}

// connectResponse encodes or decodes a ConnectResponse without its optional read-only flag.
func (c *coder) connectResponse(response *zookeeper.ConnectResponse) {
	version, null := int32(0), false
	c.int(&version)
	c.int(&response.Timeout)
	c.long(&response.Session)
	c.buffer(&response.Password, &null)
}

// AppendRequest appends the packet for a client's request and returns the extended slice.
func AppendRequest(dst []byte, request *zookeeper.Request) []byte {
	c := newEncoder(dst)
	c.int(&request.Xid)
	c.int((*int32)(&request.Operation.Op))
	c.request(request)
	return c.finish(len(dst))
}

// ErrHeader is the error of DecodeRequest for a packet that is too short to hold an xid and an
// opcode.
var ErrHeader = errors.New("the packet has no xid and operation")

// DecodeRequest decodes a client's request. After any error other than ErrHeader, the Xid and the
// opcode are still valid. An opcode that clients may not use is decoded as 0.
func DecodeRequest(packet []byte) (request zookeeper.Request, err error) {
	c := newDecoder(packet)
	c.int(&request.Xid)
	c.int((*int32)(&request.Operation.Op))
	if c.err != nil {
		return request, ErrHeader
	}
	c.request(&request)
	if c.err != nil {
		return request, fmt.Errorf("operation %d: %w", request.Operation.Op, c.err)
	}
	if len(c.in) > maxKeptPaddingBytes {
		return DecodeRequest(packet[:len(packet)-len(c.in)])
	}
	return request, nil
}

// maxKeptPaddingBytes limits the ignored bytes at the end of a packet that a request keeps in memory. Its
// strings share one copy of the packet, and queues and the log count only their lengths.
const maxKeptPaddingBytes = 64

// request encodes or decodes the body of a request, which follows the xid and the opcode.
func (c *coder) request(request *zookeeper.Request) {
	w := &request.WatchRequest
	switch request.Operation.Op {
	case zookeeper.Ping, tree.CloseSession, tree.WhoAmI:
	case SASL:
		c.buffer(&request.Operation.Data, &request.Operation.NoData)
	case tree.Check: // Clients may use Check only as part of a Multi.
		if !c.writing {
			request.Operation.Op = 0
		}
	case tree.Reconfigure:
		c.nullable(&request.Reconfig.Joining)
		c.nullable(&request.Reconfig.Leaving)
		c.nullable(&request.Reconfig.Members)
		c.long(&request.Reconfig.FromVersion)
	case zookeeper.AddWatch:
		c.text(&w.Path)
		c.int(&w.Kind)
	case zookeeper.CheckWatches, zookeeper.RemoveWatches:
		c.nullable(&w.Path)
		c.int(&w.Kind)
	case zookeeper.SetWatches, zookeeper.SetWatches2:
		c.long(&w.RelativeZxid)
		c.texts(&w.Data)
		c.texts(&w.Exist)
		c.texts(&w.Children)
		if request.Operation.Op == zookeeper.SetWatches2 {
			c.texts(&w.Persistent)
			c.texts(&w.Recursive)
		}
	default:
		c.operation(&request.Operation, &request.Watch)
		c.firstChildren(&request.Operation)
	}
}

// firstChildren encodes or decodes tree.FirstChildren. It follows the request, where ZooKeeper ignores any bytes.
func (c *coder) firstChildren(o *tree.Operation) {
	switch {
	case o.Op != tree.GetChildren:
	case c.writing && o.Data == tree.FirstChildren:
		c.out = append(c.out, o.Data...)
	case !c.writing && c.in == tree.FirstChildren:
		o.Data, c.in = tree.FirstChildren, ""
	}
}

// operation encodes or decodes the arguments of a tree operation whose opcode is already known, and
// the watch flag if the operation has one.
func (c *coder) operation(o *tree.Operation, watch *bool) {
	switch o.Op {
	case tree.Multi, tree.MultiRead:
		c.parts(o)
		return
	case tree.Authenticate:
		c.authentication(o)
		return
	case tree.Create, tree.Delete, tree.Exists, tree.GetData, tree.GetACL, tree.GetChildren, tree.Sync,
		tree.GetChildrenStat, tree.CreateStat, tree.CreateContainer, tree.CreateTTL, tree.CountChildren:
		c.text(&o.Path)
	case tree.SetData, tree.SetACL, tree.Check, tree.GetEphemerals: // These treat a null path as "".
		c.nullable(&o.Path)
	default:
		if !c.writing {
			o.Op = 0
		}
		return
	}
	switch o.Op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		c.buffer(&o.Data, &o.NoData)
		c.acl(&o.ACL)
		c.int((*int32)(&o.Flags))
		if o.Op == tree.CreateTTL {
			c.long(&o.TTL)
		}
	case tree.Delete, tree.Check:
		c.int(&o.Version)
	case tree.Exists, tree.GetData, tree.GetChildren, tree.GetChildrenStat:
		c.bool(watch)
	case tree.SetData:
		c.buffer(&o.Data, &o.NoData)
		c.int(&o.Version)
	case tree.SetACL:
		c.acl(&o.ACL)
		c.int(&o.Version)
	}
}

// SASL is ZooKeeper's opcode for one step of a SASL login. The field Data of the operation and of the
// result holds the token. Such a request is for the code that serves the socket, not for the node.
const SASL tree.Op = 102

// authentication encodes or decodes the body of an Authenticate request, which holds one unverified
// identity. In the digest scheme its ID is "user:password".
func (c *coder) authentication(o *tree.Operation) {
	if !c.writing {
		o.Identities = make([]tree.Identity, 1)
	}
	kind, null := int32(0), false
	c.int(&kind)
	c.text(&o.Identities[0].Scheme)
	c.buffer(&o.Identities[0].ID, &null)
}

// multiHeader encodes or decodes the header that precedes each operation in a Multi request or
// response. The header holds an opcode, an error code and the flag done. A header with done set has
// no operation after it, and ends the list. The result last is true for such a header, and after a
// decoding error.
func (c *coder) multiHeader(op *tree.Op, code tree.Code, done bool) (last bool) {
	c.int((*int32)(op))
	c.bool(&done)
	c.int((*int32)(&code))
	return done || c.err != nil
}

// noOp is a placeholder opcode in the wire format of a Multi, ZooKeeper's atomic batch of
// operations. Each operation has a header with its opcode. noOp appears in the header of a failed
// operation, and in the extra header that ends the batch.
const noOp tree.Op = -1

// manyParts is the length at which the remaining operations of a multi are counted before they are decoded.
// A list that grows step by step would take five times its final memory.
const manyParts = 256

// countParts returns the number of operations that remain in a multi, without consuming them.
func (c *coder) countParts() (count int) {
	var part tree.Operation // It escapes, so the loop reuses it.
	var watch bool
	for ahead := *c; ; count++ {
		part = tree.Operation{}
		if ahead.multiHeader(&part.Op, 0, false) || !isPart(part.Op) {
			return count
		}
		ahead.operation(&part, &watch)
	}
}

// isPart reports whether a Multi or a MultiRead may contain an operation with this opcode.
func isPart(op tree.Op) bool {
	switch op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL, tree.Delete, tree.SetData, tree.Check,
		tree.GetData, tree.GetChildren:
		return true
	}
	return false
}

// parts encodes or decodes the operations of a Multi or MultiRead request.
func (c *coder) parts(o *tree.Operation) {
	watch, end := false, noOp
	for i := 0; c.writing && i < len(o.Parts); i++ {
		c.multiHeader(&o.Parts[i].Op, -1, false)
		c.operation(&o.Parts[i], &watch)
	}
	if c.writing {
		c.multiHeader(&end, -1, true)
		return
	}
	var part tree.Operation // It escapes, so the loop reuses it.
	for {
		part = tree.Operation{}
		if c.multiHeader(&part.Op, 0, false) {
			return
		}
		if !isPart(part.Op) {
			c.fail("operation %d as a part", part.Op)
			return
		}
		c.operation(&part, &watch)
		if len(o.Parts) == manyParts {
			o.Parts = slices.Grow(o.Parts, 1+c.countParts())
		}
		o.Parts = append(o.Parts, part)
	}
}

// IsMulti reports whether a client's packet is a Multi or a MultiRead. Such a request may take 17 times the
// size of its packet once it is decoded.
func IsMulti(packet []byte) bool {
	if len(packet) < 8 {
		return false
	}
	op := tree.Op(binary.BigEndian.Uint32(packet[4:]))
	return op == tree.Multi || op == tree.MultiRead
}
