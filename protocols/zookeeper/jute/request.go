package jute

import (
	"errors"
	"fmt"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// eventXid is the xid in the header of every watch event.
const eventXid = -1

// passwordBytes is the length of ZooKeeper's session passwords.
const passwordBytes = 16

// AppendConnectRequest appends the packet for a client's ConnectRequest and returns the extended
// slice.
func AppendConnectRequest(to []byte, h zookeeper.ConnectRequest) []byte {
	c := newEncoder(to)
	c.connectRequest(&h)
	c.bool(&h.ReadOnly)
	return c.finish(len(to))
}

// DecodeConnectRequest decodes a client's first packet. The result omitsReadOnly is true for old
// clients that send no read-only flag; their ConnectResponse must omit that flag too.
func DecodeConnectRequest(packet []byte) (h zookeeper.ConnectRequest, omitsReadOnly bool, err error) {
	c := newDecoder(packet)
	c.connectRequest(&h)
	if omitsReadOnly = c.in == ""; !omitsReadOnly {
		c.bool(&h.ReadOnly)
	}
	return h, omitsReadOnly, c.err
}

// connectRequest encodes or decodes a ConnectRequest without its optional read-only flag.
func (c *coder) connectRequest(h *zookeeper.ConnectRequest) {
	version, null := int32(0), false
	c.int(&version)
	c.long(&h.LastZxid)
	c.int(&h.Timeout)
	c.long(&h.Session)
	c.buffer(&h.Password, &null)
}

// AppendConnectResponse appends the packet for a ConnectResponse and returns the extended slice. It
// leaves out the read-only flag if omitsReadOnly is true.
func AppendConnectResponse(to []byte, w zookeeper.ConnectResponse, omitsReadOnly bool) []byte {
	if w.Session == 0 { // Client libraries detect expiry by different fields.
		w.Timeout, w.Password = 0, string(make([]byte, passwordBytes))
	}
	c := newEncoder(to)
	c.connectResponse(&w)
	if !omitsReadOnly {
		c.bool(&w.ReadOnly)
	}
	return c.finish(len(to))
}

// DecodeConnectResponse decodes a server's first packet.
func DecodeConnectResponse(packet []byte) (w zookeeper.ConnectResponse, err error) {
	c := newDecoder(packet)
	if c.connectResponse(&w); c.in != "" {
		c.bool(&w.ReadOnly)
	}
	if w.Session == 0 {
		w = zookeeper.ConnectResponse{ReadOnly: w.ReadOnly}
	}
	return w, c.err
}

// connectResponse encodes or decodes a ConnectResponse without its optional read-only flag.
func (c *coder) connectResponse(w *zookeeper.ConnectResponse) {
	version, null := int32(0), false
	c.int(&version)
	c.int(&w.Timeout)
	c.long(&w.Session)
	c.buffer(&w.Password, &null)
}

// AppendRequest appends the packet for a client's request and returns the extended slice.
func AppendRequest(to []byte, request *zookeeper.Request) []byte {
	c := newEncoder(to)
	c.int(&request.Xid)
	c.int((*int32)(&request.Operation.Op))
	c.request(request)
	return c.finish(len(to))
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
	if c.request(&request); c.err != nil {
		err = fmt.Errorf("operation %d: %w", request.Operation.Op, c.err)
	}
	return request, err
}

// request encodes or decodes the body of a request, which follows the xid and the opcode.
func (c *coder) request(request *zookeeper.Request) {
	w := &request.WatchRequest
	switch request.Operation.Op {
	case zookeeper.Ping, tree.CloseSession, tree.WhoAmI:
	case opSASL: // SASL is not supported, so it becomes an Authenticate that fails.
		request.Operation = tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "sasl"}}}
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

// opSASL is ZooKeeper's opcode for one step of a SASL login.
const opSASL tree.Op = 102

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

// multiHeader encodes or decodes the header that precedes each part of a Multi request or response.
// It returns true after an error, or for the final header, which has opcode -1 and the done flag.
func (c *coder) multiHeader(op *tree.Op, code tree.Code, done bool) (last bool) {
	c.int((*int32)(op))
	c.bool(&done)
	c.int((*int32)(&code))
	return done || c.err != nil
}

// noOp is the opcode in the final header of a Multi, and in the header of a part that failed.
const noOp tree.Op = -1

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
	for {
		var part tree.Operation
		if c.multiHeader(&part.Op, 0, false) {
			return
		}
		switch part.Op {
		case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL, tree.Delete, tree.SetData, tree.Check,
			tree.GetData, tree.GetChildren:
		default:
			c.fail("operation %d as a part", part.Op)
			return
		}
		c.operation(&part, &watch)
		o.Parts = append(o.Parts, part)
	}
}
