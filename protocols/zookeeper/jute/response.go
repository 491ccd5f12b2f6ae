package jute

import (
	"encoding/binary"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// stateConnected is ZooKeeper's KeeperState SyncConnected, which every watch event reports.
const stateConnected = 3

// AppendResponse appends the packet for a response and returns the extended slice.
func AppendResponse(dst []byte, response *zookeeper.Response) []byte {
	c := newEncoder(dst)
	c.response(response)
	return c.finish(len(dst))
}

// ResponseHeaderBytes is the size of the header of an encoded response: the packet's length, the
// xid, the zxid and the error code. The rest of the packet is the same for all responses with the
// same result.
const ResponseHeaderBytes = 20

// SplitDataResponse encodes a successful response to GetData, and returns the bytes that come
// before and after the znode's data. A caller can thus write large data without copying it.
func SplitDataResponse(response *zookeeper.Response) (head, tail []byte) {
	empty, dataBytes := *response, len(response.Result.Data)
	empty.Result.Data = ""
	packet := AppendResponse(nil, &empty)
	binary.BigEndian.PutUint32(packet, uint32(len(packet)-lengthBytes+dataBytes))
	binary.BigEndian.PutUint32(packet[ResponseHeaderBytes:], uint32(dataBytes))
	return packet[:ResponseHeaderBytes+lengthBytes], packet[ResponseHeaderBytes+lengthBytes:]
}

// AppendEvent appends the packet for a watch event and returns the extended slice.
func AppendEvent(dst []byte, e zookeeper.WatchEvent) []byte {
	c := newEncoder(dst)
	c.event(&e)
	return c.finish(len(dst))
}

// IsEvent reports whether a packet that a server sent after the ConnectResponse is a WatchEvent
// rather than a Response.
func IsEvent(packet []byte) bool { return hasXid(packet, eventXid) }

// IsHeartbeat reports whether a packet that a server sent after the ConnectResponse is the response
// to a ping.
func IsHeartbeat(packet []byte) bool { return hasXid(packet, zookeeper.HeartbeatXid) }

// hasXid reports whether a packet begins with the given xid.
func hasXid(packet []byte, xid int32) bool {
	return len(packet) >= 4 && int32(binary.BigEndian.Uint32(packet)) == xid
}

// DecodeEvent decodes a watch event.
func DecodeEvent(packet []byte) (e zookeeper.WatchEvent, err error) {
	c := newDecoder(packet)
	c.event(&e)
	return e, c.err
}

// DecodeResponse decodes the response to a request with the given opcode, which the packet itself
// does not contain.
func DecodeResponse(packet []byte, op tree.Op) (response zookeeper.Response, err error) {
	c := newDecoder(packet)
	response.Result.Op = op
	c.response(&response)
	return response, c.err
}

// response encodes or decodes a response. It has a body only if its code is OK, except that a failed
// SASL step is encoded with a null token: the Java client reads the token and ignores the code.
func (c *coder) response(response *zookeeper.Response) {
	c.int(&response.Xid)
	c.long(&response.Zxid)
	c.int((*int32)(&response.Result.Code))
	if response.Result.Code == tree.OK || response.Result.Op == SASL && (c.writing || c.in != "") {
		c.result(&response.Result)
	}
}

// event encodes or decodes a watch event, which has the same header as a response.
func (c *coder) event(e *zookeeper.WatchEvent) {
	xid := int32(eventXid)
	code := int32(tree.OK)
	state := int32(stateConnected)
	c.int(&xid)
	c.long(&e.Zxid)
	c.int(&code)
	c.int((*int32)(&e.Change.Kind))
	c.int(&state)
	c.text(&e.Change.Path)
}

// result encodes or decodes the body of a successful response, whose layout depends on r.Op.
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
	case SASL:
		c.buffer(&r.Data, &r.NoData)
	case tree.GetACL:
		c.acl(&r.ACL)
		c.stat(&r.Stat)
	case tree.GetChildren, tree.GetEphemerals:
		c.texts(&r.Children)
	case tree.GetChildrenStat:
		c.texts(&r.Children)
		c.stat(&r.Stat)
	case tree.CountChildren, zookeeper.AddWatch: // Clients expect a number after AddWatch too; it is 0.
		c.int(&r.Count)
	case tree.WhoAmI:
		c.identities(&r.Identities)
	case tree.Multi, tree.MultiRead:
		c.results(r)
	}
}

// results encodes or decodes the results of a Multi or MultiRead. If a part of a Multi failed,
// every part is encoded as an error, and the parts before the failed one have code 0.
func (c *coder) results(r *tree.Result) {
	if !c.writing {
		c.readResults(r)
		return
	}
	failed := r.Op == tree.Multi && r.Failed()
	for i := range r.Parts {
		part := &r.Parts[i]
		if op := noOp; failed || part.Code != tree.OK || part.Op == noOp {
			c.multiHeader(&op, part.Code, false)
			c.int((*int32)(&part.Code))
			continue
		}
		op := part.Op
		if op == tree.CreateContainer || op == tree.CreateTTL {
			op = tree.CreateStat
		}
		c.multiHeader(&op, tree.OK, false)
		c.result(part)
	}
	end := noOp
	c.multiHeader(&end, -1, true)
}

// readResults decodes the results of a Multi or MultiRead and appends them to r.Parts.
func (c *coder) readResults(r *tree.Result) {
	for {
		var part tree.Result
		if c.multiHeader(&part.Op, 0, false) {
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
