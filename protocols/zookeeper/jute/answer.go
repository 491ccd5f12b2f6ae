package jute

import (
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// connected is the session state that every Event reports.
const connected = 3

// AppendAnswer appends an answer.
func AppendAnswer(to []byte, a *zookeeper.Answer) []byte {
	c := writer(to)
	c.header(&a.Xid, &a.Zxid, &a.Result.Code)
	if a.Result.Code == tree.OK {
		c.result(&a.Result)
	}
	return c.finish(len(to))
}

// AppendEvent appends an event.
func AppendEvent(to []byte, e zookeeper.Event) []byte {
	c := writer(to)
	xid, code := int32(eventXid), tree.OK
	c.header(&xid, &e.Zxid, &code)
	c.change(&e.Change)
	return c.finish(len(to))
}

// Reply is a server packet after the Welcome, up to its call-dependent part.
type Reply struct {
	// Xid is that of the Call being answered. IsEvent means there is none.
	Xid     int32
	IsEvent bool

	zxid int64
	code tree.Code
	rest coder
}

// DecodeReply reads the beginning of a server's packet.
func DecodeReply(packet []byte) (Reply, error) {
	r := Reply{rest: reader(packet)}
	r.rest.header(&r.Xid, &r.zxid, &r.code)
	r.IsEvent = r.Xid == eventXid
	return r, r.rest.err
}

// Event reads the rest of an event.
func (r Reply) Event() (zookeeper.Event, error) {
	e := zookeeper.Event{Zxid: r.zxid}
	r.rest.change(&e.Change)
	return e, r.rest.err
}

// Answer reads the rest of an answer to a Call with this Op.
func (r Reply) Answer(op tree.Op) (zookeeper.Answer, error) {
	a := zookeeper.Answer{Xid: r.Xid, Zxid: r.zxid, Result: tree.Result{Op: op, Code: r.code}}
	if r.code == tree.OK {
		r.rest.result(&a.Result)
	}
	return a, r.rest.err
}

func (c *coder) header(xid *int32, zxid *int64, code *tree.Code) {
	c.int(xid)
	c.long(zxid)
	c.int((*int32)(code))
}

func (c *coder) change(change *tree.Change) {
	state := int32(connected)
	c.int((*int32)(&change.Kind))
	c.int(&state)
	c.text(&change.Path)
}

// result is what follows the header of an Answer without an error.
func (c *coder) result(r *tree.Result) {
	switch r.Op {
	case tree.Create, tree.Sync:
		c.text(&r.Path)
	case tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		c.text(&r.Path)
		c.stat(&r.Stat)
	case tree.Exists, tree.SetData, tree.SetACL:
		c.stat(&r.Stat)
	case tree.GetData, tree.Reconfigure:
		c.buffer(&r.Data, &r.NoData)
		c.stat(&r.Stat)
	case tree.GetACL:
		c.acl(&r.ACL)
		c.stat(&r.Stat)
	case tree.GetChildren, tree.GetEphemerals:
		c.texts(&r.Children)
	case tree.GetChildrenStat:
		c.texts(&r.Children)
		c.stat(&r.Stat)
	case tree.CountChildren, zookeeper.AddWatch: // a client waits for the number, which is 0
		c.int(&r.Count)
	case tree.WhoAmI:
		c.identities(&r.Identities)
	case tree.Multi, tree.MultiRead:
		c.results(r)
	}
}

// results are those of a Multi. If one part failed, the others did nothing and are errors
// too; those before it have code 0.
func (c *coder) results(r *tree.Result) {
	if !c.writing {
		c.readResults(r)
		return
	}
	failed := r.Op == tree.Multi && r.Failed()
	for i := range r.Parts {
		part := &r.Parts[i]
		if op := noOp; failed || part.Code != tree.OK || part.Op == noOp {
			c.part(&op, part.Code, false)
			c.int((*int32)(&part.Code))
			continue
		}
		op := part.Op
		if op == tree.CreateContainer || op == tree.CreateTTL {
			op = tree.CreateStat
		}
		c.part(&op, tree.OK, false)
		c.result(part)
	}
	end := noOp
	c.part(&end, -1, true)
}

func (c *coder) readResults(r *tree.Result) {
	for {
		var part tree.Result
		if c.part(&part.Op, 0, false) {
			return
		}
		switch part.Op {
		case noOp:
			c.int((*int32)(&part.Code))
		case tree.Multi, tree.MultiRead:
			c.fail("a result of operation %d as a part", part.Op)
		default:
			c.result(&part)
		}
		r.Parts = append(r.Parts, part)
	}
}
