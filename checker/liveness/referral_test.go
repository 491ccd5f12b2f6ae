package liveness_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/raft"
	"quorumlab/scenarios/builtin"
)

// Unless a protocol forwards requests, a follower may leave them to the leader. Only if all nodes do is that a violation.
func TestReferralsCountOnlyIfEveryNodeRefers(t *testing.T) {
	lab, err := builtin.NewLab(
		refusingRaft("referring", refusingNode{Refusal: protocols.NotLeader}, protocols.Guarantees{}),
		refusingRaft("forwarding", refusingNode{Refusal: protocols.NotLeader}, protocols.Guarantees{ForwardsRequests: true}),
		refusingRaft("ignoring", refusingNode{}, protocols.Guarantees{ServesOnlyAtLeader: true}),
		refusingRaft("silent", refusingNode{}, protocols.Guarantees{}),
		refusingRaft("leaderless", refusingNode{Refusal: protocols.NotLeader, Always: true}, protocols.Guarantees{}),
		refusingRaft("read-only", refusingNode{Refusal: protocols.NotLeader, Always: true, ServesReads: true}, protocols.Guarantees{}),
		refusingRaft("dead", refusingNode{Always: true}, protocols.Guarantees{ServesOnlyAtLeader: true}),
	)
	if err != nil {
		t.Fatal(err)
	}
	const (
		everywhere = "[{at: n1, timeout: 400ms}, {at: n2, timeout: 400ms}, {at: n3, timeout: 400ms}]"
		followers  = "[{at: n2, timeout: 400ms}, {at: n3, timeout: 400ms}]"
	)
	for _, test := range []struct {
		protocol, clients, timeline string
		want                        verdict.Status
	}{
		{"referring", everywhere, "", verdict.Holds},
		{"referring", followers, "", verdict.Unknown},
		{"referring", everywhere, "{at: 10ms, fire: n2, timer: election}, {at: 3s, partition: {cut: [n1 -> n2, n2 -> n1]}}", verdict.Unknown}, // The leader is outside the core.
		{"ignoring", everywhere, "", verdict.Holds},
		{"ignoring", followers, "", verdict.Unknown},
		{"forwarding", everywhere, "", verdict.Violated},
		{"silent", everywhere, "", verdict.Violated},
		{"leaderless", everywhere, "", verdict.Violated},
		{"read-only", "[{at: n1, timeout: 400ms}]", "", verdict.Violated},
		{"read-only", followers, "", verdict.Unknown},
		{"dead", everywhere, "", verdict.Violated},
	} {
		text := "{name: referrals, protocol: " + test.protocol + ", clients: " + test.clients + `, until: 15s, liveness: {within: 5s},
			workload: {random: {rate: 4/s, keys: 1, mix: {write: 1, read: 1}}}, timeline: [` + cmp.Or(test.timeline, "{at: 10ms, fire: n1, timer: election}") + `], expect: {all: {final-reads: any}}}`
		if got := verdictOf(t, lab, strings.ReplaceAll(text, "\t", " "), 1); got.Status != test.want {
			t.Errorf("%s with the clients %s: %+v", test.protocol, test.clients, got)
		}
	}
}

// refusingNode is a Raft server that takes requests only while it leads, as users' protocols may.
type refusingNode struct {
	Inner protocols.Node
	// Refusal is "" if the node does not answer at all.
	Refusal string
	// Always is true if it takes none even then.
	Always bool
	// ServesReads is true if it takes reads all the same.
	ServesReads bool
}

func (n *refusingNode) Unwrap() protocols.Node { return n.Inner }

func (n *refusingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	server := n.Inner.(*raft.Node)
	e, isRequest := event.(protocols.Requested)
	if command, _ := e.Command.(kv.Command); !isRequest || n.ServesReads && command.Op == kv.Get || !n.Always && server.CurrentLeader() == server.Self.Node {
		n.Inner.Step(now, event, out)
	} else if n.Refusal != "" {
		out.Refuse(e.Client, e.Request, n.Refusal)
	}
}

func refusingRaft(name string, template refusingNode, guarantees protocols.Guarantees) protocols.Protocol {
	p := raft.Protocol()
	newServer := p.New
	p.Name, p.Types = name, p.Types.With(protocols.Types{"test.RefusingNode": (*refusingNode)(nil)})
	p.Lab.Mutants = nil
	p.Lab.Guarantees = func(protocols.Config) protocols.Guarantees { return guarantees }
	p.New = func(config protocols.Config) (protocols.Node, error) {
		server, err := newServer(config)
		return &refusingNode{server, template.Refusal, template.Always, template.ServesReads}, err
	}
	return p
}
