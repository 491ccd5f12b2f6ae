package scenarios_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// flawedNode is a Raft server with one flaw, which no property of safety notices.
type flawedNode struct {
	Inner protocols.Node
	Flaw  string
	// Seen grows with the flaw "leak".
	Seen []uint64
}

func (f *flawedNode) Unwrap() protocols.Node { return f.Inner }

func (f *flawedNode) Repaired() bool {
	return f.Flaw != "unrepaired" && f.Inner.(*raft.Node).Repaired()
}

func (f *flawedNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	_, isMessage := event.(protocols.Received)
	if f.Flaw == "halt" && now > 5*time.Second || f.Flaw == "relapse" && now > 20*time.Second && f.Inner.(*raft.Node).Self.Node == 1 {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "on a whim"})
	}
	if f.withholds(now, event, out) || f.Flaw == "hiccup" && isMessage && now > 30*time.Second && now < 32*time.Second {
		return
	}
	f.Inner.Step(now, event, out)
	copies := map[string]int{"chatter": 30, "crescendo": int(now / time.Second)}[f.Flaw]
	for _, effect := range *out {
		send, _ := effect.(protocols.Send)
		if m, ok := send.Message.(raft.AppendEntries); ok && len(m.Entries) == 0 {
			for range copies {
				out.Send(send.To, m)
			}
		}
	}
}

// withholds reports whether the flaw keeps an event from the server.
func (f *flawedNode) withholds(now time.Duration, event protocols.Event, out *protocols.Effects) bool {
	n := f.Inner.(*raft.Node)
	isVictim := n.Self.Node == 4 // It never votes, so the others make progress.
	switch e := event.(type) {
	case protocols.Received:
		m, isAppend := e.Message.(raft.AppendEntries)
		return isVictim && (f.Flaw == "deaf" || f.Flaw == "lag" && (!isAppend || len(m.Entries) > 0))
	case protocols.Requested:
		if _, isChange := e.Command.(protocols.Reconfigure); isChange && f.Flaw == "conflict" {
			out.Refuse(e.Client, e.Request, protocols.Conflict)
			return true
		}
		if _, isChange := e.Command.(protocols.Reconfigure); isChange && f.Flaw == "other-members" {
			e.Command = protocols.Reconfigure{Members: []protocols.NodeID{1}}
			f.Inner.Step(now, e, out)
			return true
		}
		if f.Flaw == "referrals" && isVictim {
			out.Refuse(e.Client, e.Request, protocols.NotLeader)
			return true
		}
		if f.Flaw == "one-refusal" && e.Client == 1 && e.Request == 60 {
			out.Refuse(e.Client, e.Request, protocols.NoQuorum)
			return true
		}
		if f.Flaw == "grudge" && e.Client == 2 && e.Request == 1 {
			return true
		}
		if f.Flaw == "leak" {
			f.Seen = append(f.Seen, e.Request)
		}
		command, isData := e.Command.(kv.Command)
		if f.Flaw == "declined-reads" && isData && command.Op == kv.Get {
			out.Refuse(e.Client, e.Request, protocols.Declined)
			return true
		}
		return isVictim && isData && (f.Flaw == "no-reads" && command.Op == kv.Get || f.Flaw == "no-writes" && command.Op != kv.Get)
	}
	return false
}

// verdictWithFlaw returns the verdict on a property after a run without faults, which has the given length.
func verdictWithFlaw(t *testing.T, flaw, name string, until time.Duration, overrides ...string) verdict.Verdict {
	p := raft.Protocol()
	newServer := p.New
	p.Name, p.Types = "flawed", p.Types.With(protocols.Types{"test.FlawedNode": (*flawedNode)(nil)})
	p.Lab.Mutants = nil
	if flaw == "heartbeats" { // Raft's are correct, but not for a protocol that promises silence.
		p.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
			return protocols.Guarantees{IsSilentWhenIdle: true, ForwardsRequests: true}
		}
	}
	if flaw == "ignored-file" {
		p.Lab.WantedVoters = func([]protocols.Node, []protocols.NodeID, []protocols.NodeID) []protocols.NodeID {
			return []protocols.NodeID{1}
		}
	}
	p.New = func(config protocols.Config) (protocols.Node, error) {
		server, err := newServer(config)
		return &flawedNode{Inner: server, Flaw: flaw}, err
	}
	lab := newLab(t, p)
	scenario := parseScenario(t, lab, `
name: flawed
protocol: flawed
parameters: {snapshot: 5, retain: 2}
cluster: {nodes: 4, members: [n1, n2, n3]}
clients: [{name: c1, at: n1, timeout: 400ms}, {name: c4, at: n4, timeout: 400ms}]
workload: {random: {from: 2s, until: `+until.String()+`, rate: 2/s, keys: [x], mix: {read: 1, write: 1}}}
timeline: [{at: 3s, reconfigure: {members: [n1, n2]}}]
until: `+until.String()+`
liveness: {within: 10s}
expect: {all: {liveness: holds, bounded-cost: holds}}
`, overrides...)
	verdicts := verdictsOf(t, lab, scenario, runner.Options{Seed: 1})
	return verdicts[slices.IndexFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == name })]
}

func TestLivenessAndCostOfEachNode(t *testing.T) {
	for _, test := range []struct{ flaw, property, want string }{
		{"deaf", property.Liveness, "check.liveness.no-leader"},
		{"lag", property.Liveness, "check.liveness.behind"},
		{"no-reads", property.Liveness, "check.liveness.no-read"},
		{"no-writes", property.Liveness, "check.liveness.no-write"},
		{"conflict", property.Liveness, "check.liveness.no-change"},
		{"ignored-file", property.Liveness, "check.liveness.wrong-voters"},
		{"halt", property.Liveness, "check.liveness.halted"},
		{"relapse", property.Liveness, "check.liveness.halted"},
		{"other-members", property.Liveness, "check.liveness.no-vote"},
		{"referrals", property.Liveness, "check.liveness.no-read"},
		{"hiccup", property.Liveness, "check.liveness.leader-lost"},
		{"one-refusal", property.Liveness, "check.liveness.no-cause"},
		{"unrepaired", property.Liveness, "check.liveness.not-repaired"},
		{"chatter", property.Liveness, "check.liveness.busy"},
		{"grudge", property.Liveness, "check.liveness.starved"},
		{"heartbeats", property.Liveness, "check.liveness.not-silent"},
		{"leak", property.BoundedCost, "check.bounded-cost.length"},
		{"crescendo", property.BoundedCost, "check.bounded-cost.messages"},
	} {
		overrides := map[string][]string{
			"lag":        {"clients=[{name: c1, at: n1}]"}, // The victim's client would notice first.
			"grudge":     {"clients=[{name: c1, at: n1}, {name: c2, at: n1, timeout: 1s, retry: [" + strings.Repeat("n1, ", 30) + "n1]}]"},
			"unrepaired": {"timeline=[{at: 3s, disk: n1, lost: true}, {at: 4s, restart: n1}]"},
			"relapse":    {"timeline=[{at: 3s, disk: n1, lost: true}, {at: 4s, restart: n1}]"},
			"deaf":       {"clients=[{name: c1, at: n1}]"},
			"heartbeats": {"workload.random.until=5s"},
		}[test.flaw]
		if v := verdictWithFlaw(t, test.flaw, test.property, 90*time.Second, overrides...); v.Status != verdict.Violated || !v.Detail.Has(test.want) {
			t.Errorf("%s: %s is %v, want %s: %s", test.flaw, test.property, v.Status, test.want, render.English(v.Detail))
		}
	}
}

func TestEditExplainsAHaltOnlyOnceItIsRead(t *testing.T) {
	for restart, isViolated := range map[string]bool{"": true, ", {at: 12s, crash: n1, for: 1s}": false} {
		v := verdictWithFlaw(t, "relapse", property.Liveness, 30*time.Second, "timeline=[{at: 10s, edit: n1, tick: 90ms}"+restart+"]")
		if v.Detail.Has("check.liveness.halted") != isViolated {
			t.Errorf("with the restart %q it is %v: %s", restart, v.Status, render.English(v.Detail))
		}
	}
}

// A node behind slow links must still catch up, but the verdict is not "holds", since its clients are excused.
func TestLivenessBehindSlowLinks(t *testing.T) {
	for _, test := range []struct {
		flaw, delay string
		want        verdict.Status
	}{
		{"lag", "20ms", verdict.Violated},
		{"lag", "2s", verdict.Unknown},
		{"no-writes", "20ms", verdict.Unknown},
		{"", "20ms", verdict.Unknown},
	} {
		timeline := "timeline=[{at: 1s, between: [n4 <-> n1, n4 <-> n2, n4 <-> n3], links: {delay: " + test.delay + "}}]"
		if v := verdictWithFlaw(t, test.flaw, property.Liveness, 40*time.Second, timeline); v.Status != test.want {
			t.Errorf("%+v: it is %v: %s", test, v.Status, render.English(v.Detail))
		}
	}
}

// A message that a fault has delayed blocks its stream long after the fault has ended.
func TestLivenessWaitsForDelayedMessages(t *testing.T) {
	for _, faults := range []string{
		"links: {delay: 30s}}",
		"links: {delay: {exponential: 8s}}}",
		"links: {delay: 30s}}, {at: 8s, pause: [n1, n2, n3], for: 100ms}",
		"links: {delay: 30s}}, {at: 8s, crash: [n1, n2, n3], for: 100ms}",
	} {
		timeline := "timeline=[{at: 3s, for: 2s, between: [n4 -> n1, n4 -> n2, n4 -> n3], " + faults + "]"
		if v := verdictWithFlaw(t, "", property.Liveness, 90*time.Second, "links.kind=stream", "clients=[{name: c4, at: n4, timeout: 400ms}]", timeline); v.Status != verdict.Holds {
			t.Errorf("after %s, it is %v: %s", timeline, v.Status, render.English(v.Detail))
		}
	}
}

// A commit protocol takes no step once it has finished its work, so the monitor gets no step to check.
func TestLivenessHoldsForAnIdleCommitProtocol(t *testing.T) {
	lab := newLab(t)
	for _, timeline := range []string{"[]", "[{at: 3s, links: {delay: 15s}, for: 2s}]"} {
		scenario := parseScenario(t, lab, `
name: idle
protocol: twopc
workload: {random: {from: 1s, until: 5s, rate: 5/s, keys: 6}, script: [{at: 40s, client: c1, read: k1}]}
timeline: `+timeline+`
until: 60s
liveness: {within: 10s}
expect: {all: {liveness: holds}}
`)
		for _, v := range verdictsOf(t, lab, scenario, runner.Options{Seed: 1}) {
			if v.Property == property.Liveness && v.Status != verdict.Holds {
				t.Errorf("with the faults %s it is %v: %s", timeline, v.Status, render.English(v.Detail))
			}
		}
	}
}

func TestCostHoldsOnlyAfterEnoughTime(t *testing.T) {
	for until, want := range map[time.Duration]verdict.Status{8 * time.Second: verdict.Unknown, 90 * time.Second: verdict.Holds} {
		if v := verdictWithFlaw(t, "", property.BoundedCost, until); v.Status != want {
			t.Errorf("after %v, it is %v, want %v: %s", until, v.Status, want, render.English(v.Detail))
		}
	}
}

// A leak can show one period before the run is long enough for "holds".
func TestEarliestLeakIsAViolation(t *testing.T) {
	v := verdictWithFlaw(t, "leak", property.BoundedCost, 90*time.Second, "workload.random.from=0s", "workload.random.rate=10/s")
	if v.Status != verdict.Violated {
		t.Errorf("it is %v: %s", v.Status, render.English(v.Detail))
	}
}

// A log that the settings never let a node compact says nothing about leaks.
func TestCostIsUnknownWithoutCompaction(t *testing.T) {
	v := verdictWithFlaw(t, "", property.BoundedCost, 90*time.Second, "parameters.snapshot=10000")
	if v.Status != verdict.Unknown || !v.Detail.Has("check.bounded-cost.still-growing") {
		t.Errorf("it is %v: %s", v.Status, render.English(v.Detail))
	}
}

func TestNothingHoldsWithoutEvidence(t *testing.T) {
	const twoReads = "workload={script: [{at: 5s, client: c4, read: x}, {at: 9s, client: c4, read: x}]}"
	for what, test := range map[string]struct{ flaw, property, want, override string }{
		"a leak at slow nodes":      {"leak", property.BoundedCost, "check.bounded-cost.too-short", "timeline=[{at: 1s, slow: [n1, n2, n3, n4], by: 1us}]"},
		"a leak at one slow node":   {"leak", property.BoundedCost, "check.bounded-cost.still-growing", "clients=[{name: c4, at: n4, timeout: 400ms}]; timeline=[{at: 1s, slow: n4, by: 1us}]"},
		"growth before a restart":   {"", property.BoundedCost, "check.bounded-cost.still-growing", "parameters.snapshot=10000; timeline=[{at: 85s, crash: all, for: 1s}]"},
		"no request while calm":     {"", property.Liveness, "check.liveness.no-request", "workload.random.until=5s; expect.all.final-reads=any; timeline=[{at: 8s, crash: all, for: 1s}]"},
		"lossy links at the end":    {"", property.Liveness, "check.liveness.links-degraded", "timeline=[{at: 30s, links: {loss: 1%}}]"},
		"a delay that is rare":      {"no-reads", property.Liveness, "check.liveness.excuse.gave-up-early", "links.delay={exponential: 10ms}"},
		"all links a little slower": {"no-reads", property.Liveness, "check.liveness.excuse.degraded-links", "timeline=[{at: 1s, for: 87s, links: {delay: 20ms}}]"},
		"a cut between followers":   {"no-reads", property.Liveness, "check.liveness.excuse.outside-core", "cluster.members=[n1, n2, n4]; timeline=[{at: 3s, lead: n1}, {at: 5s, partition: {cut: [n2 <-> n4]}}]"},
		"faults of another node":    {"declined-reads", property.Liveness, "check.liveness.excuse.declined", "liveness.within=50s; timeline=[{at: 45s, pause: n3, for: 1s}]"},
		"reads that are declined":   {"declined-reads", property.Liveness, "check.liveness.excuse.declined", "timeline=[]"},
		"a run below the limit":     {"declined-reads", property.Liveness, "check.liveness.excuse.declined", "liveness.within=100s"},
		"a few unserved reads":      {"no-reads", property.Liveness, "check.liveness.unfinished", twoReads},
		"the same before a fault":   {"no-reads", property.Liveness, "check.liveness.interrupted", twoReads + "; timeline=[{at: 40s, crash: n1, for: 1s}]"},
	} {
		if v := verdictWithFlaw(t, test.flaw, test.property, 90*time.Second, strings.Split(test.override, "; ")...); v.Status != verdict.Unknown || !v.Detail.Has(test.want) {
			t.Errorf("%s: it is %v: %s", what, v.Status, render.English(v.Detail))
		}
	}
}

func TestLivenessFailureDescribesEachNode(t *testing.T) {
	text := render.English(verdictWithFlaw(t, "deaf", property.Liveness, 20*time.Second).Detail)
	for _, want := range []string{"n1: ", "n4: ", "leader; term", "its voters are n1 and n2"} {
		if !strings.Contains(text, want) {
			t.Errorf("the failure does not say %q: %s", want, text)
		}
	}
}

// These runs once got a false verdict.
func TestLivenessIsNeitherBlindNorUnfair(t *testing.T) {
	const starvedReads = `protocol: paxos, parameters: {reads: index}, links: {delay: 20ms}, until: 26s, liveness: {within: 30s},
		clients: [{name: r, at: n2, timeout: 1s}, {name: w, at: n1, count: 3}],
		workload: {random: [{from: 4s, rate: 2/s, mix: {read: 1}, clients: [r]}, {from: 4s, rate: 10/s, mix: {write: 1}, clients: [w1, w2, w3]}]},
		timeline: [{at: 3s, lead: n1}, {at: 6s, partition: {cut: [n2 -> n1]}, for: 450ms}`
	lab := newLab(t)
	for name, test := range map[string]struct {
		scenario, mutant string
		want             verdict.Status
	}{
		"reads starve under ordinary load": {starvedReads + "]", "paxos-read-index-not-repeated", verdict.Violated},
		"a restart cures them in time":     {starvedReads + ", {at: 13s, crash: n2, for: 1s}]", "paxos-read-index-not-repeated", verdict.Unknown},
		"a fault follows an idle time": {`protocol: twopc, links: {delay: 10ms}, until: 210s, liveness: {within: 60s}, timeline: [{at: 200s, crash: n1, for: 1s}],
			workload: {random: {until: 3s, rate: 10/s, mix: {transaction: 1}}, script: [{at: 205s, client: c1, read: x}]}`, "", verdict.Holds},
		"an fsync outlasts its fault": {`protocol: twopc, until: 60s, liveness: {within: 10s}, timeline: [{at: 3s, for: 3s, disk: n1, slow: 25s}],
			workload: {random: {until: 50s, rate: 2/s, keys: 6}}`, "", verdict.Holds},
		"clients give up too soon": {`protocol: raft, links: {delay: 60ms}, until: 30s, liveness: {within: 10s},
			clients: [{timeout: 100ms}], workload: {random: {rate: 2/s, mix: {read: 1}}}`, "", verdict.Unknown},
		"a repair needs a node that is cut off": {`protocol: quorumstore, cluster: {nodes: 5}, parameters: {n: 5}, until: 30s, liveness: {within: 10s},
			timeline: [{at: 3s, disk: n4, lost: true}, {at: 3s, partition: [[n5], [rest]]}, {at: 4s, restart: n4}],
			clients: [{at: n1}], workload: {random: {rate: 2/s, mix: {write: 1}}}`, "", verdict.Holds},
		"another write begins when one is late": {`protocol: zookeeper, applications: {web: [w1, w2]}, until: 70s, liveness: {within: 1800ms},
			parameters: {minSessionTimeout: 491, maxSessionTimeout: 491, syncLimit: 100, initLimit: 400}, links: {delay: 1ms},
			cluster: {tick: 50ms, disk: {latency: 1s}}, timeline: [{at: 1ms, links: {corrupt: 1ppm}, for: 39s}],
			clients: [{at: w1, timeout: 60s}, {at: w2, timeout: 1ms}], workload: {script: [{at: 40100ms, client: c1, read: x},
			{at: 50s, client: c1, write: x, value: v}, {at: 52005ms, client: c2, write: y, value: v}]}`, "", verdict.Unknown},
		"clients are far away": {`protocol: raft, links: {client-delay: {uniform: [1ms, 300ms]}}, until: 30s, liveness: {within: 10s},
			clients: [{timeout: 500ms}], workload: {random: {until: 25s, rate: 2/s}}`, "", verdict.Holds},
	} {
		scenario := parseScenario(t, lab, "{name: once, "+test.scenario+"}")
		verdicts := verdictsOf(t, lab, scenario, runner.Options{Seed: 1, Mutant: test.mutant})
		if v := verdicts[slices.IndexFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == property.Liveness })]; v.Status != test.want {
			t.Errorf("%s: it is %v: %s", name, v.Status, render.English(v.Detail))
		}
	}
}

// closedServer is a ZooKeeper server that ignores every request for a connection.
type closedServer struct{ Inner protocols.Node }

func (c *closedServer) Unwrap() protocols.Node { return c.Inner }

func (c *closedServer) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	received, _ := event.(protocols.Received)
	if _, isConnect := received.Message.(zookeeper.ConnectRequest); !isConnect {
		c.Inner.Step(now, event, out)
	}
}

func TestServerMustAcceptConnections(t *testing.T) {
	p := zookeeper.Protocol("zookeeper-closed", zab.Protocol())
	p.Types = p.Types.With(protocols.Types{"test.ClosedServer": (*closedServer)(nil)})
	newServer := p.New
	p.New = func(config protocols.Config) (protocols.Node, error) {
		server, err := newServer(config)
		return &closedServer{server}, err
	}
	lab := newLab(t, p)
	for settings, messageID := range map[string]string{
		"":                           "check.liveness.no-connection",
		", parameters: {ttl: 10000}": "check.liveness.late", // The application never asks again.
	} {
		text := "{name: closed, protocol: zookeeper-closed, applications: {lock: [a]}, until: 60s, liveness: {within: 20s}" + settings + "}"
		scenario := parseScenario(t, lab, text)
		isFound := func(v verdict.Verdict) bool { return v.Status == verdict.Violated && v.Detail.Has(messageID) }
		if verdicts := verdictsOf(t, lab, scenario, runner.Options{Seed: 1}); !slices.ContainsFunc(verdicts, isFound) {
			t.Errorf("%s: the verdicts are %+v", text, verdicts)
		}
	}
}

func TestBriefDelayDoesNotHideALeak(t *testing.T) {
	lab := newLab(t)
	scenario := parseScenario(t, lab, `{name: delay, protocol: raft, parameters: {snapshot: 5, retain: 2}, until: 240s,
		clients: [{at: n1, retry: all}], workload: {random: {rate: 30/m, mix: {write: 1}}}, expect: {all: {bounded-cost: holds}},
		timeline: [{at: 3s, crash: a-follower, for: 135s}, {at: 79s, links: {delay: 20ms}, for: 4s}]}`)
	for _, mutant := range []string{"", "raft-keeps-log-for-absent-follower"} {
		for _, v := range verdictsOf(t, lab, scenario, runner.Options{Seed: 1, Mutant: mutant}) {
			if v.Property == property.BoundedCost && (v.Status == verdict.Holds) != (mutant == "") {
				t.Errorf("with the mutant %q it is %v: %s", mutant, v.Status, render.English(v.Detail))
			}
		}
	}
}
