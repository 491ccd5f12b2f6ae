package jute

import (
	"errors"
	"fmt"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// eventXid is the xid of an Event.
const eventXid = -1

// passwordBytes is how long ZooKeeper's passwords are.
const passwordBytes = 16

// AppendHello appends the first packet of a client.
func AppendHello(to []byte, h zookeeper.Hello) []byte {
	c := writer(to)
	c.hello(&h)
	c.bool(&h.ReadOnly)
	return c.finish(len(to))
}

// DecodeHello reads a client's first packet. Older clients do not know about read-only
// servers: brief marks such a client, whose Welcome must omit that too.
func DecodeHello(packet []byte) (h zookeeper.Hello, brief bool, err error) {
	c := reader(packet)
	c.hello(&h)
	if brief = c.in == ""; !brief {
		c.bool(&h.ReadOnly)
	}
	return h, brief, c.err
}

func (c *coder) hello(h *zookeeper.Hello) {
	version, null := int32(0), false
	c.int(&version)
	c.long(&h.LastZxid)
	c.int(&h.Timeout)
	c.long(&h.Session)
	c.buffer(&h.Password, &null)
}

// AppendWelcome appends the answer to a Hello.
func AppendWelcome(to []byte, w zookeeper.Welcome, brief bool) []byte {
	if w.Session == 0 { // each client looks at another of these fields
		w.Timeout, w.Password = 0, string(make([]byte, passwordBytes))
	}
	c := writer(to)
	c.welcome(&w)
	if !brief {
		c.bool(&w.ReadOnly)
	}
	return c.finish(len(to))
}

// DecodeWelcome reads the answer to a Hello.
func DecodeWelcome(packet []byte) (w zookeeper.Welcome, err error) {
	c := reader(packet)
	if c.welcome(&w); c.in != "" {
		c.bool(&w.ReadOnly)
	}
	if w.Session == 0 {
		w = zookeeper.Welcome{ReadOnly: w.ReadOnly}
	}
	return w, c.err
}

func (c *coder) welcome(w *zookeeper.Welcome) {
	version, null := int32(0), false
	c.int(&version)
	c.int(&w.Timeout)
	c.long(&w.Session)
	c.buffer(&w.Password, &null)
}

// AppendCall appends a request.
func AppendCall(to []byte, call *zookeeper.Call) []byte {
	c := writer(to)
	c.int(&call.Xid)
	c.int((*int32)(&call.Operation.Op))
	c.request(call)
	return c.finish(len(to))
}

// ErrHeader means that a packet is too short to be a request at all.
var ErrHeader = errors.New("the packet has no xid and operation")

// DecodeCall reads a request. After an error other than ErrHeader its Xid and Op are known.
// An operation that clients cannot ask for has the Op 0.
func DecodeCall(packet []byte) (call zookeeper.Call, err error) {
	c := reader(packet)
	c.int(&call.Xid)
	c.int((*int32)(&call.Operation.Op))
	if c.err != nil {
		return call, ErrHeader
	}
	if c.request(&call); c.err != nil {
		err = fmt.Errorf("operation %d: %w", call.Operation.Op, c.err)
	}
	return call, err
}

// request is what follows the header of a Call.
func (c *coder) request(call *zookeeper.Call) {
	w := &call.Watching
	switch call.Operation.Op {
	case zookeeper.Ping, tree.CloseSession, tree.WhoAmI:
	case sasl: // no mechanism is served: so it is an Authenticate that proves nothing
		call.Operation = tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "sasl"}}}
	case tree.Check: // which clients can only ask for as a part of a Multi
		if !c.writing {
			call.Operation.Op = 0
		}
	case tree.Reconfigure:
		c.nullable(&call.Change.Joining)
		c.nullable(&call.Change.Leaving)
		c.nullable(&call.Change.Members)
		c.long(&call.Change.From)
	case zookeeper.AddWatch:
		c.text(&w.Path)
		c.int(&w.Kind)
	case zookeeper.CheckWatches, zookeeper.RemoveWatches:
		c.nullable(&w.Path)
		c.int(&w.Kind)
	case zookeeper.SetWatches, zookeeper.SetWatches2:
		c.long(&w.Since)
		c.texts(&w.Data)
		c.texts(&w.Exist)
		c.texts(&w.Children)
		if call.Operation.Op == zookeeper.SetWatches2 {
			c.texts(&w.Persistent)
			c.texts(&w.Recursive)
		}
	default:
		c.operation(&call.Operation, &call.Watch)
	}
}

// operation is an Operation without its Op.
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
	case tree.SetData, tree.SetACL, tree.Check, tree.GetEphemerals: // to which null is a path like ""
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

// sasl asks to prove an identity in several steps, of which this is one.
const sasl tree.Op = 102

// authentication has one identity, not yet verified; in the digest scheme it is the user
// name, a colon and the password.
func (c *coder) authentication(o *tree.Operation) {
	if !c.writing {
		o.Identities = make([]tree.Identity, 1)
	}
	kind, null := int32(0), false
	c.int(&kind)
	c.text(&o.Identities[0].Scheme)
	c.buffer(&o.Identities[0].ID, &null)
}

// part is the header of a part of a Multi, or of its result; the last has Op -1, and is done.
func (c *coder) part(op *tree.Op, code tree.Code, done bool) (last bool) {
	c.int((*int32)(op))
	c.bool(&done)
	c.int((*int32)(&code))
	return done || c.err != nil
}

// noOp stands where a part has no operation, and before an error.
const noOp tree.Op = -1

func (c *coder) parts(o *tree.Operation) {
	watch, end := false, noOp
	for i := 0; c.writing && i < len(o.Parts); i++ {
		c.part(&o.Parts[i].Op, -1, false)
		c.operation(&o.Parts[i], &watch)
	}
	if c.writing {
		c.part(&end, -1, true)
		return
	}
	for {
		var part tree.Operation
		if c.part(&part.Op, 0, false) {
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
