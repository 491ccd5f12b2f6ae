package mutant

import (
	"time"

	"quorumlab/protocols"
)

// Generic returns the deliberate bugs that mutation testing can plant in any protocol.
func Generic() []protocols.Mutant { return Of[generic]() }

// generic provides the deliberate bugs that mutation testing can plant in any protocol.
type generic struct{}

// Mutants returns the deliberate bugs that mutation testing can plant in any protocol.
func (generic) Mutants() []protocols.Mutant { return genericMutants }

// genericMutants lists the deliberate bugs that mutation testing can plant in any protocol.
var genericMutants = []protocols.Mutant{{
	Name: "canary-1-percent", Property: "linearizable",
	Bug:      "in one run out of a hundred, a node gives each client the previous client's answer",
	Source:   "made up, to prove that a sweep finds a rare failure",
	Scenario: "zab-partition", Seeds: 1000,
	// With this skew, the clock reaches one of the instants that trigger the bug after two ticks.
	Check: protocols.MutantCheck{Protocol: "zab", Violates: "linearizable", Steps: 12, Bounds: protocols.ParseSettings("start=leader asks=turns ticks=2 skew=91% crashes=0 breaks=0")},
	Rule:  swapResults,
}, {
	Name: "members-from-file", Property: "prefix",
	Bug:      "a node takes the peers in its edited configuration file for the members, and forms quorums among them",
	Source:   "Apache ZooKeeper before 3.5, whose members were changed by editing each server's file",
	Scenario: "edited-configurations", Seeds: 100,
	Check:           protocols.MutantCheck{Protocol: "zab", Violates: "durability", Steps: 7, Bounds: protocols.ParseSettings("edits=1 losses=0 breaks=0")},
	SkipConfigCheck: true,
	Rule: func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		m.Inner.Step(now, event, out)
	},
}, {
	Name: "unexpected-message-deafens", Property: "liveness",
	Bug:      "after a message that only a newer version sends, a node reads nothing more from that peer",
	Source:   "Zhang et al., Understanding and Detecting Software Upgrade Failures in Distributed Systems (SOSP 2021)",
	Scenario: "edited-configurations", Seeds: 100,
	Check: protocols.MutantCheck{Protocol: "twopc", Violates: "ac5", Steps: 16, Bounds: protocols.ParseSettings("nodes=2 edits=1 losses=0 eventually=on")},
	Rule:  dropAfterUnknown,
}}

// dropAfterUnknown plants a bug for mutation testing: once a peer has sent a message of a type that
// only a newer version knows, the node ignores all messages from that peer.
func dropAfterUnknown(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, ok := event.(protocols.Received); ok {
		if _, unexpected := e.Message.(protocols.UnknownMessage); unexpected {
			m.Numbers[0] |= 1 << e.From
		}
		if m.Numbers[0]&(1<<e.From) != 0 {
			return
		}
	}
	m.Inner.Step(now, event, out)
}

// swapResults plants a rare bug for mutation testing: a node gives each client the result that was
// meant for the previous client. The bug is active in about one simulation of a hundred, chosen by
// a hash of the time of client 1's first request.
func swapResults(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	const runs = 100
	crossed := &m.Numbers[0]
	if e, ok := event.(protocols.Requested); ok && e.Client == 1 && e.Request == 1 && mix(uint64(now))%runs == 0 {
		*crossed = 1
	}
	first := len(*out)
	m.Inner.Step(now, event, out)
	for i := first; i < len(*out); i++ {
		reply, ok := (*out)[i].(protocols.Reply)
		if !ok || reply.Refusal != "" {
			continue
		}
		result := reply.Result
		if *crossed != 0 && m.Value != nil {
			reply.Result = m.Value
			(*out)[i] = reply
		}
		m.Value = result
	}
}

// mix hashes z with the finalizer of SplitMix64. It turns a clock reading, which is often a round
// number, into a number that looks random.
func mix(z uint64) uint64 {
	z += 0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
