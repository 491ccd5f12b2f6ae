package refine

import (
	"fmt"
	"strings"

	"quorumlab/protocols/zab"
)

var stageNames = [...]string{
	Connected: "CEPOCH sent", Accepting: "NEWEPOCH came", Accepted: "ACKEPOCH sent", Loading: "a snapshot comes in",
	Receiving: "NEWLEADER comes in", Recording: "NEWLEADER came", Adopted: "ACKLD sent", Broadcasting: "COMMITLD came",
}

// describe tells the server in words.
func (x *step) describe() string {
	var told []string
	add := func(format string, values ...any) { told = append(told, fmt.Sprintf(format, values...)) }
	add("%v", x.State)
	add("acceptedEpoch %d, currentEpoch %d (on disk)", x.Stable.Accepted, x.Stable.Current)
	onDisk, sure := x.stable()
	add("history up to %v%s", x.last(), tellStable(onDisk, sure))
	add("lastCommitted %v", x.Committed)
	switch x.State {
	case Following:
		add("connected to %s, %s", x.name(x.Session.Leader), stageNames[x.Session.Stage])
	case Leading:
		add("epoch %d, committed %v in it", x.Reign.Epoch, x.Reign.Committed)
		add("cepochRecv %s, ackeRecv %s, ackldRecv %s", x.members(func(p *Peer) bool { return p.Informed }),
			x.members(func(p *Peer) bool { return p.Promised }), x.members(func(p *Peer) bool { return p.Synced }))
	}
	return strings.Join(told, "; ")
}

// members lists the servers in a set that a leader keeps.
func (x *step) members(in func(p *Peer) bool) string {
	var told []string
	for at := range x.Reign.Peers {
		if in(&x.Reign.Peers[at]) {
			told = append(told, x.name(x.Nodes[at]))
		}
	}
	return "{" + strings.Join(told, ", ") + "}"
}

// tellStable describes how much of the history is on disk.
func tellStable(zxid zab.Zxid, sure bool) string {
	if !sure {
		return ", of which the disk may still hold another"
	}
	return fmt.Sprintf(", on disk up to %v", zxid)
}

func tellNext(next *Txn) string {
	if next == nil {
		return "nothing"
	}
	return next.Zxid.String()
}

// tellOp describes the next permitted change to the log.
func tellOp(op *Op) string {
	switch {
	case op == nil:
		return "the log is to stay as it is"
	case op.Kind == Appends:
		return fmt.Sprintf("the log is to go on with %v", op.Txn.Zxid)
	case op.Kind == Cuts:
		return fmt.Sprintf("the log is to be cut from record %d on first", op.From)
	case op.Kind == Installs:
		return fmt.Sprintf("the snapshot after %v is to take the place of the log first", op.Zxid)
	}
	return "the log is to be emptied first"
}

// tellAcks lists the servers that have a transaction on disk.
func (x *step) tellAcks(z zab.Zxid) string {
	var told []string
	for at, id := range x.Nodes {
		if x.ackedBy(at) >= z {
			told = append(told, x.name(id))
		}
	}
	if len(told) == 0 {
		return "nobody has"
	}
	return "only " + strings.Join(told, " and ")
}
