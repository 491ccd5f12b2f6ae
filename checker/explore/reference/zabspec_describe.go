package reference

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// These are the names of Zab's server roles, phases and message types, for describing states.
var (
	zabStateNames = [...]string{zabLooking: "looking", zabFollowing: "following", zabLeading: "leading"}
	zabPhaseNames = [...]string{
		zabElection: "election", zabDiscovery: "discovery", zabSynchronization: "synchronization", zabBroadcast: "broadcast",
	}
	zabMessageNames = [...]string{
		zabCEPOCH: "CEPOCH", zabNEWEPOCH: "NEWEPOCH", zabACKEPOCH: "ACKEPOCH", zabNEWLEADER: "NEWLEADER", zabACKLD: "ACKLD",
		zabCOMMITLD: "COMMITLD", zabPROPOSE: "PROPOSE", zabACK: "ACK", zabCOMMIT: "COMMIT",
	}
)

// String formats the zxid as "epoch.counter".
func (z zxid) String() string { return fmt.Sprintf("%d.%d", z.epoch, z.counter) }

// describeHistory formats a Zab server's history, which is its log of transactions, with the
// servers that acknowledged each transaction. id is the number under which that history is
// interned.
func (m *ZabSpec) describeHistory(id uint32) string {
	var parts []string
	for _, t := range m.histories.At(id) {
		text := fmt.Sprintf("%s=%d", t.zxid, t.value)
		if t.ackSid != 0 {
			text += " acked by " + formatSet("s", uint32(t.ackSid))
		}
		parts = append(parts, text)
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// describeMessage formats a Zab message for showing a counterexample, as in "NEWEPOCH(2)".
func (m *ZabSpec) describeMessage(msg zabMessage) string {
	switch name := zabMessageNames[msg.kind]; msg.kind {
	case zabCEPOCH, zabNEWEPOCH:
		return fmt.Sprintf("%s(%d)", name, msg.epoch)
	case zabACKEPOCH, zabNEWLEADER:
		return fmt.Sprintf("%s(%d, %s)", name, msg.epoch, m.describeHistory(msg.history))
	case zabPROPOSE:
		return fmt.Sprintf("%s(%s=%d)", name, msg.zxid, msg.value)
	default:
		return fmt.Sprintf("%s(%s)", name, msg.zxid)
	}
}

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
func (m *ZabSpec) DescribeState(words []uint32) []string {
	var s zabState
	m.decode(words, &s)
	var lines []string
	for i := range m.n {
		server := &s.servers[i]
		line := fmt.Sprintf("s%d: %s, %s, accepted epoch %d, current epoch %d, history %s, committed %d",
			i+1, zabStateNames[server.state], zabPhaseNames[server.phase], server.acceptedEpoch, server.currentEpoch,
			m.describeHistory(server.history), server.committedIndex)
		if server.connectInfo != 0 {
			line += fmt.Sprintf(", connected to s%d", server.connectInfo)
		}
		if server.state == zabLeading {
			line += fmt.Sprintf(", learners %s, heard epochs of %s, histories of %s, acknowledgements of %s",
				formatSet("s", uint32(server.learners)), formatSet("s", uint32(sids(&server.cepochRecv))),
				formatSet("s", uint32(sids(&server.ackeRecv))), formatSet("s", uint32(sids(&server.ackldRecv))))
		}
		lines = append(lines, line)
		for j := range m.n {
			if i == j {
				continue
			}
			var inFlight []string
			for _, msg := range m.channels.At(s.channels[i][j]) {
				inFlight = append(inFlight, m.describeMessage(msg))
			}
			lines = append(lines, fmt.Sprintf("s%d → s%d: [%s]", i+1, j+1, strings.Join(inFlight, ", ")))
		}
	}
	return append(lines, fmt.Sprintf("oracle: s%d", s.leaderOracle),
		fmt.Sprintf("counted: %d timeouts, %d restarts, %d transactions, impossible: %05b", s.timeouts, s.restarts, s.txns, s.violatedInvariants))
}

// DescribeStep describes the transition that label identifies. It returns the name and the
// arguments of the matching action in the TLA+ specification.
func (m *ZabSpec) DescribeStep(label explore.Label) i18n.Message {
	name, i, j := zabActions[label.Kind()], label>>8&0xff, label>>16
	if j == 0 {
		return i18n.Plain(fmt.Sprintf("%s(s%d)", name, i+1))
	}
	return i18n.Plain(fmt.Sprintf("%s(s%d, s%d)", name, i+1, j))
}
