package recipes

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Host stands for the process around a server of the coordination service. It submits the commands of an Operator, and
// loads the server's copy of ZooKeeper's data if that is chosen. It also reports the tree to the invariants.
type Host struct {
	// Service is the server.
	Service protocols.Node
	// Slot is the last log entry that the server has applied.
	Slot uint64
	// Reported is the procedure in the last TreeReport.
	Reported tree.Procedure
	// Parts holds those parts of the copy that have yet to be loaded.
	Parts []restore.Part
}

// senderShift is the position of the sender's node ID in the number of a request to a Host. As at a real admin port,
// the requests have no client ID.
const senderShift = 32

// operatorTimeoutTicks replaces zookeeper.OperatorTimeout, which would outlast most runs.
const operatorTimeoutTicks = 10

// timerLoad fires when a Host submits the next part of its copy, or repeats the last.
var timerLoad = protocols.Timer{Name: "load"}

// Unwrap returns the server.
func (h *Host) Unwrap() protocols.Node { return h.Service }

// Step handles one event.
func (h *Host) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	server, _ := protocols.As[*zookeeper.Server](h.Service)
	switch e := event.(type) {
	case protocols.Received:
		if request, ok := e.Message.(ServiceRequest); ok {
			event = protocols.Requested(request)
		}
	case protocols.TimerFired:
		if e.Timer == timerLoad {
			if !server.IsCopyChosen() {
				h.Parts = nil
				return
			}
			event = protocols.Requested{Request: uint64(server.Self)<<senderShift | uint64(h.Parts[0].Number), Command: h.Parts[0]}
			out.SetTimer(timerLoad, server.Options.Tick, 4*server.Options.Tick)
		}
	}
	var effects protocols.Effects
	h.Service.Step(now, event, &effects)
	server, isStarted := protocols.As[*zookeeper.Server](h.Service)
	slot := h.Slot
	for _, effect := range effects {
		if reply, ok := effect.(protocols.Reply); ok && reply.Client == 0 && reply.Request>>senderShift != 0 {
			h.onReply(server, reply, out)
			continue
		}
		*out = append(*out, effect)
		if note, ok := effect.(protocols.Note); ok {
			h.onNote(server, &note, out)
		}
	}
	if isStarted && (h.Slot != slot || server.Procedure() != h.Reported) {
		server.Options.OperatorTimeout = operatorTimeoutTicks * server.Options.Tick
		h.Reported = server.Procedure()
		out.Note(protocols.Note{Kind: treeReported, Slot: h.Slot, Value: newTreeReport(server)})
	}
}

// onReply passes a reply on to its operator, or goes on with the copy. server is nil until it has started.
func (h *Host) onReply(server *zookeeper.Server, reply protocols.Reply, out *protocols.Effects) {
	if sender := protocols.NodeID(reply.Request >> senderShift); server == nil || sender != server.Self {
		out.Send(sender, ServiceResponse(reply))
		return
	}
	status, isExecuted := reply.Result.(restore.Result)
	if !isExecuted || len(h.Parts) == 0 || int(uint32(reply.Request)) != h.Parts[0].Number {
		return
	}
	h.Parts = h.Parts[1:]
	if status.Refusal != "" && status.Refusal != restore.Completed && server.IsCopyChosen() {
		h.Parts = partsOfCopy(server.Options.Offer.Zxid)
	}
	if len(h.Parts) == 0 {
		out.CancelTimer(timerLoad)
	}
}

func (h *Host) onNote(server *zookeeper.Server, note *protocols.Note, out *protocols.Effects) {
	switch note.Kind {
	case protocols.Delivered, protocols.Restored:
		h.Slot = note.Slot
	case zookeeper.TakeoverChosen:
		h.Parts = partsOfCopy(server.Options.Offer.Zxid)
		out.SetTimer(timerLoad, 0, server.Options.Tick)
	}
}

// partsOfCopy returns the commands that load the copy with the given zxid. It has a session whose client is gone.
func partsOfCopy(zxid int64) []restore.Part {
	const session, partBytes = 1 << 56, 150
	head := restore.Head{ID: fmt.Sprintf(tree.TakeoverBackup, zxid), Zxid: zxid}
	draft := tree.NewDraft()
	draft.OpenSession(tree.LoadedSession{ID: session, Password: tree.DerivedPassword(session), Timeout: 500})
	err := draft.Put(append(subtree(loadedRoot, head.ID), tree.Znode{Path: "/ephemeral", Session: session}), zxid)
	protocols.Assert(err == nil, "the znodes of a simulated copy are valid")
	return slices.Collect(draft.Parts(head, partBytes))
}
