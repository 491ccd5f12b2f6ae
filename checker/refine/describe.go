package refine

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// effectDescription returns a phrase for something that a node did, such as "delivered 1:7". It is
// a function so that the phrase is built only when it is needed to report a violation of the
// specification.
type effectDescription func() i18n.Message

// stageIDs holds, for each stage of a follower's handshake with its leader, the ID of the
// translatable message that describes it.
var stageIDs = [...]string{
	SentCEPOCH: "refine.stage.sent-cepoch", ReceivedNEWEPOCH: "refine.stage.received-newepoch",
	SentACKEPOCH: "refine.stage.sent-ackepoch", LoadingSnapshot: "refine.stage.loading-snapshot",
	ReceivingHistory: "refine.stage.receiving-history", ReceivedNEWLEADER: "refine.stage.received-newleader",
	SentACKLD: "refine.stage.sent-ackld", ReceivedCOMMITLD: "refine.stage.received-commitld",
}

// describeServer returns the current values of the Zab.tla variables for the node being checked,
// for use in an error message.
func (x *stepChecker) describeServer() i18n.Message {
	common := i18n.New("refine.server.common", "State", x.State, "Accepted", x.Durable.Accepted, "Current", x.Durable.Current,
		"Last", x.lastZxid(), "Durable", x.describeDurableHistory(), "Committed", x.LastCommitted)
	switch x.State {
	case Following:
		return i18n.Clauses(common, i18n.New("refine.server.following",
			"Leader", x.nodeName(x.Follower.Leader), "Stage", i18n.New(stageIDs[x.Follower.Stage])))
	case Leading:
		return i18n.Clauses(common, i18n.New("refine.server.leading", "Epoch", x.Leader.Epoch, "Committed", x.Leader.Committed,
			"CepochRecv", x.formatServers(func(at int) bool { return x.Leader.Peers[at].InCepochRecv }),
			"AckeRecv", x.formatServers(func(at int) bool { return x.Leader.Peers[at].InAckeRecv }),
			"AckldRecv", x.formatServers(func(at int) bool { return x.Leader.Peers[at].InAckldRecv })))
	}
	return common
}

// formatServers returns a set of servers in TLA+ notation, such as "{n1, n2}". The set contains
// x.Nodes[i] if include(i) is true.
func (x *stepChecker) formatServers(include func(at int) bool) string {
	var names []string
	for at, id := range x.Nodes {
		if include(at) {
			names = append(names, x.nodeName(id))
		}
	}
	return "{" + strings.Join(names, ", ") + "}"
}

// formatAckSet lists the servers that have the transaction with the given zxid on disk, as far as
// the leader knows. The result looks like "{n1, n2}".
func (x *stepChecker) formatAckSet(z zab.Zxid) string {
	return x.formatServers(func(at int) bool { return x.lastAckedBy(at) >= z })
}

// describeDurableHistory returns a clause for an error message that says how much of the server's
// transaction log is durable.
func (s *Server) describeDurableHistory() i18n.Message {
	if end, ok := s.durableZxid(); ok {
		return i18n.New("refine.durable.up-to", "Zxid", end)
	}
	return i18n.New("refine.durable.stale")
}

// describeSend returns a phrase for an error message, which says that the node sent a certain
// message to receiver. format and values spell that message in ZooKeeper's notation, such as
// "ACK(1:7)".
func (x *stepChecker) describeSend(receiver protocols.NodeID, format string, values ...any) i18n.Message {
	return i18n.New("refine.did.send", "Message", fmt.Sprintf(format, values...), "To", x.nodeName(receiver))
}

// describeNextTxn returns the zxid of the given transaction for an error message, or the word
// "none" if it is nil.
func describeNextTxn(next *Txn) i18n.Message {
	if next == nil {
		return i18n.New("refine.none")
	}
	return i18n.Plain(next.Zxid.String())
}

// describeExpectedOp returns a clause for an error message that says which write to the log the
// specification requires next. A nil op means that no write is expected.
func describeExpectedOp(op *LogOp) i18n.Message {
	switch {
	case op == nil:
		return i18n.New("refine.why.expect-no-write")
	case op.Kind == OpAppend:
		return i18n.New("refine.why.expect-append", "Zxid", op.Txn.Zxid)
	case op.Kind == OpTruncate:
		return i18n.New("refine.why.expect-truncate", "Index", op.From)
	case op.Kind == OpInstallSnapshot:
		return i18n.New("refine.why.expect-snapshot", "Zxid", op.Zxid)
	}
	return i18n.New("refine.why.expect-clear")
}
