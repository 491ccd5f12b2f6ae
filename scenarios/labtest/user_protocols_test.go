package labtest

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/scenarios/testdata/lwt"
	"quorumlab/scenarios/testdata/shards"
	"quorumlab/scenarios/testdata/ssr"
	"quorumlab/scenarios/testdata/synod"
)

// These protocols were written from the tutorial alone, and differ in their habits from ours and from each other.

func TestUserProtocolsPass(t *testing.T) {
	for _, protocol := range []protocols.Protocol{
		lwt.Protocol(""), ssr.Protocol("ssr", true, false), ssr.Protocol("ssr-reporting", true, true), synod.Protocol(synod.Correct), shards.Protocol(shards.Correct),
	} {
		t.Run(protocol.Name, func(t *testing.T) {
			Sweep(t, protocol, SweepOptions{Seeds: uint64(effort.Of(5, 15, 300))})
			Check(t, Space{Protocol: protocol})
			if effort.Long() {
				ModelCheck(t, protocol, 150_000) // A read after a write needs 132,000 in lwt.
			}
		})
	}
}

// pickyNode is a Raft server that refuses transactions, and ignores requests unless it leads.
type pickyNode struct{ ssr.Node }

func (n *pickyNode) Unwrap() protocols.Node { return &n.Node }

func (n *pickyNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	request, isRequest := event.(protocols.Requested)
	if _, isTransaction := request.Command.(kv.Transaction); isTransaction {
		out.Refuse(request.Client, request.Request, protocols.Unsupported)
	} else if !isRequest || n.Leader == n.Self {
		n.Node.Step(now, event, out)
	}
}

func (n *pickyNode) CachedResult(client protocols.ClientID, request uint64) (protocols.Result, bool, bool) {
	return n.Sessions.CachedResult(client, request)
}

func TestPickyUserProtocolPasses(t *testing.T) {
	protocol := ssr.Protocol("picky", true, true)
	newNode := protocol.New
	protocol.Types = protocol.Types.With(protocols.Types{"test.Picky": (*pickyNode)(nil)})
	protocol.Lab.SummaryFields = nil
	protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{ServesOnlyAtLeader: true} }
	protocol.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := newNode(config)
		if err != nil {
			return nil, err
		}
		return &pickyNode{*node.(*ssr.Node)}, nil
	}
	Sweep(t, protocol, SweepOptions{Seeds: uint64(effort.Of(5, 40, 500))})
}

// relayNode reports no applied entries, like a node of a chain other than its tail.
type relayNode struct{ Inner protocols.Node }

func (n *relayNode) Unwrap() protocols.Node { return n.Inner }

func (n *relayNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Inner.Step(now, event, out)
	*out = slices.DeleteFunc(*out, func(effect protocols.Effect) bool {
		note, _ := effect.(protocols.Note)
		return note.Kind == protocols.Delivered
	})
}

func TestNotEveryNodeMustApplyEntries(t *testing.T) {
	protocol := synod.Protocol(synod.Correct)
	newNode := protocol.New
	protocol.Types = protocol.Types.With(protocols.Types{"test.Relay": (*relayNode)(nil)})
	protocol.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := newNode(config)
		if config.Self == 1 {
			node = &relayNode{node}
		}
		return node, err
	}
	Sweep(t, protocol, SweepOptions{Seeds: 5})
}

// readOnlyNode refuses to write a value.
type readOnlyNode struct {
	Inner  protocols.Node
	Reason string
}

func (n *readOnlyNode) Unwrap() protocols.Node { return n.Inner }

func (n *readOnlyNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	request, isRequest := event.(protocols.Requested)
	if command, _ := request.Command.(kv.Command); isRequest && command.Op == kv.Put {
		out.Refuse(request.Client, request.Request, n.Reason)
	} else {
		n.Inner.Step(now, event, out)
	}
}

func TestReadsAloneShowNoLivenessIfNoWriteIsServed(t *testing.T) {
	const text = `{name: reads, protocol: synod, until: 10s, liveness: {within: 5s}, clients: [{name: a, at: n1}],
  workload: {script: [{at: 1s, client: a, write: x, value: A}, {at: 2s, client: a, delete: y}, {at: 3s, client: a, read: x}]}}`
	for _, reason := range []string{protocols.Unsupported, protocols.Declined, protocols.Aborted, protocols.NotLeader} {
		protocol := synod.Protocol(synod.Correct)
		newNode := protocol.New
		protocol.Types = protocol.Types.With(protocols.Types{"test.ReadOnly": (*readOnlyNode)(nil)})
		protocol.New = func(config protocols.Config) (protocols.Node, error) {
			node, err := newNode(config)
			return &readOnlyNode{node, reason}, err
		}
		if got := verdictOn(t, protocol, text, "liveness"); got.Status != verdict.Unknown {
			t.Errorf("%s: %+v", reason, got)
		}
	}
}

// verdictOn runs the scenario with the given text, and returns its verdict on a property.
func verdictOn(t *testing.T, protocol protocols.Protocol, text, property string) verdict.Verdict {
	t.Helper()
	lab := newLab(t, protocol)
	scenario, err := lab.Parse("test.yaml", strings.NewReader(text))
	must(t, err)
	report, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})
	must(t, err)
	return report.Verdicts[slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == property })]
}

// hastyNode answers one kind of command at once, and wrongly.
type hastyNode struct {
	Inner  protocols.Node
	Op     kv.Op
	Result kv.Result
}

func (n *hastyNode) Unwrap() protocols.Node { return n.Inner }

func (n *hastyNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	request, _ := event.(protocols.Requested)
	if command, _ := request.Command.(kv.Command); command.Op == n.Op {
		out.Reply(request.Client, request.Request, n.Result)
	} else {
		n.Inner.Step(now, event, out)
	}
}

func hastyShards(op kv.Op, result kv.Result) protocols.Protocol {
	protocol := shards.Protocol(shards.Correct)
	newNode := protocol.New
	protocol.Name, protocol.Types = "hasty-"+string(op), protocol.Types.With(protocols.Types{"test.Hasty": (*hastyNode)(nil)})
	protocol.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := newNode(config)
		return &hastyNode{node, op, result}, err
	}
	return protocol
}

// sweepUntilFailure returns the report of a sweep that ends at its first failure.
func sweepUntilFailure(t *testing.T, lab *scenarios.Lab, protocol string, seeds uint64) *scenarios.SweepReport {
	t.Helper()
	report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Protocols: []string{protocol}, From: 1, To: seeds, Jobs: runtime.GOMAXPROCS(0), Budget: time.Hour})
	must(t, err)
	return report
}

func TestBugsOfUserProtocolsAreFoundAndShrunk(t *testing.T) {
	const seedsMax, faultsMax = 8000, 10 // That is about two CPU minutes.
	for _, test := range []struct {
		protocol protocols.Protocol
		// properties lists those that may show the bug first.
		properties string
		isRare     bool
	}{
		{lwt.Protocol(lwt.RetriesUnknownOutcome), "linearizable", false},
		{lwt.Protocol(lwt.OneBallot), "linearizable", false},
		{ssr.Protocol("ssr", false, false), "leader-has-committed", true},
		{synod.Protocol(synod.VolatilePromise), "promise", false},
		{synod.Protocol(synod.CountsDuplicates), "p2c committed-by-quorum", false},
		{synod.Protocol(synod.AdoptsLast), "p2c", false},
		{shards.Protocol(shards.EarlyVote), "strict-serializable", false},
		{shards.Protocol(shards.UnilateralAbort), "ac1", false},
		{shards.Protocol(shards.EarlyCommit), "ac1", false},
	} {
		if test.isRare && !effort.Long() {
			continue
		}
		t.Run(test.protocol.Name, func(t *testing.T) {
			lab := newLab(t, test.protocol)
			failed := sweepUntilFailure(t, lab, test.protocol.Name, seedsMax).Failed
			if len(failed) == 0 || !slices.Contains(strings.Fields(test.properties), failed[0].Property) {
				t.Fatalf("the failures are %+v", failed)
			}
			if !effort.Long() {
				return
			}
			shrunk, err := lab.Shrink(t.Context(), failed[0], nil)
			if must(t, err); shrunk.Faults > faultsMax {
				t.Errorf("%d faults remain", shrunk.Faults)
			}
		})
	}
}

func TestModelCheckWidensEveryBound(t *testing.T) {
	for _, test := range []struct {
		protocol protocols.Protocol
		property string
	}{
		{lwt.Protocol(lwt.RetriesUnknownOutcome), "linearizable"},  // It needs a second client.
		{shards.Protocol(shards.EarlyVote), "strict-serializable"}, // It needs a crash, and then a read.
		{hastyShards(kv.Put, kv.Result{}), "linearizable"},         // It needs commands on one key.
	} {
		message := fatalMessage(t, func(t rapid.TB) { ModelCheck(t, test.protocol, uint64(effort.Of(50_000, 50_000, 0))) })
		if !strings.HasPrefix(message, "violated: "+test.property) {
			t.Errorf("%s ends with %q", test.protocol.Name, message)
		}
	}
}

// A comparison with a value that the key does not have may fail, but it must not report a value that nobody wrote.
func TestValueOfFailedComparisonIsChecked(t *testing.T) {
	const text = `{name: found, protocol: hasty-cas, until: 3s, clients: [{name: a, at: n1}],
  workload: {script: [{at: 1s, client: a, write: x, value: A}, {at: 2s, client: a, cas: x, from: B, to: C}]}}`
	for found, want := range map[string]verdict.Status{"A": verdict.Holds, "invented": verdict.Violated} {
		if got := verdictOn(t, hastyShards(kv.CAS, kv.Result{Found: true, Value: found}), text, "linearizable"); got.Status != want {
			t.Errorf("with %s: %+v", found, got)
		}
	}
}

func TestFairCyclesNeedSessions(t *testing.T) {
	sharded := splitProtocol()
	sharded.Sharded = true
	for _, protocol := range []protocols.Protocol{lwt.Protocol(""), sharded} {
		lab := newLab(t, protocol)
		model, err := lab.ColdModel(protocol.Name, "")
		must(t, err)
		_, err = lab.CheckModel(t.Context(), model, scenarios.CheckOptions{Settings: map[string]string{"eventually": "on"}})
		if err == nil || !strings.Contains(err.Error(), "sessions") {
			t.Errorf("%s: the error is %v", protocol.Name, err)
		}
	}
	lab, file := newLab(t, lwt.Protocol("")), filepath.Join(t.TempDir(), "write.yaml")
	must(t, os.WriteFile(file, []byte("{name: write, protocol: lwt-fixed, cluster: {nodes: 1}, until: 3s, clients: [{name: a, at: n1}], "+
		"workload: {script: [{at: 1s, client: a, write: x, value: A}]}}"), 0o600))
	scenario, err := lab.Load(file)
	must(t, err)
	_, err = lab.Check(t.Context(), scenario, scenarios.CheckOptions{Settings: map[string]string{"eventually": "on", "from": "900ms"}})
	if err == nil || !strings.Contains(err.Error(), "sessions") {
		t.Errorf("a scenario: the error is %v", err)
	}
}

func TestSweepsSayWhatToAdd(t *testing.T) {
	unlisted := synod.Protocol(synod.Correct)
	unlisted.Name, unlisted.Lab.OtherNotes = "unlisted", []protocols.NoteKind{protocols.Promised, protocols.Proposed, protocols.Accepted}
	converging := lwt.Protocol("")
	converging.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
		return protocols.Guarantees{Extra: []string{"convergence"}}
	}
	for _, test := range []struct {
		protocol protocols.Protocol
		want     string
	}{
		{lwt.Protocol(""), "retries rules"},
		{converging, "replica retries rules"},
		{ssr.Protocol("ssr", true, false), "members retries"},
		{unlisted, "convergence disk-loss unlisted-note"},
	} {
		var got []string
		for _, hint := range sweepUntilFailure(t, newLab(t, test.protocol), test.protocol.Name, 3).Hints {
			got = append(got, strings.TrimPrefix(hint.ID, "capability."))
		}
		if slices.Sort(got); strings.Join(got, " ") != test.want {
			t.Errorf("%s gets the hints %v", test.protocol.Name, got)
		}
	}
}

func TestStalledMajorityGetsAHint(t *testing.T) {
	protocol := skeleton.Protocol()
	protocol.Lab.CanProgress = nil
	report := sweepUntilFailure(t, newLab(t, protocol), protocol.Name, 100)
	if !slices.ContainsFunc(report.Hints, i18n.New("capability.progress").Equal) {
		t.Errorf("after %d failures, the hints are %v", len(report.Failed), report.Hints)
	}
}

func TestUndeclaredInitialValuesAreRefused(t *testing.T) {
	options := SweepOptions{Seeds: 1, Overrides: []string{"initial.k1=5"}}
	if _, err := options.run(newLab(t, splitProtocol()), "split"); err == nil || !strings.Contains(err.Error(), "SupportsInitialValues") {
		t.Errorf("the error is %v", err)
	}
}

// splitNode serves writes only at the first node, like the head of a chain. Another node serves reads once it has
// been restarted, and has none of the data.
type splitNode struct{ IsFirst, IsRestarted bool }

type splitStart struct{}

func (n *splitNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch event := event.(type) {
	case protocols.Recovered:
		n.IsRestarted = len(event.Disk.Log) > 0
		out.Persist(1, protocols.Append{Record: splitStart{}})
	case protocols.Requested:
		command, _ := event.Command.(kv.Command)
		if n.IsFirst && command.Op == kv.Put || !n.IsFirst && n.IsRestarted && command.Op == kv.Get {
			out.Reply(event.Client, event.Request, new(kv.KV).Execute(command))
		} else {
			out.Refuse(event.Client, event.Request, protocols.NotLeader)
		}
	}
}

func splitProtocol() protocols.Protocol {
	return protocols.Protocol{
		Name: "split", Links: protocols.Datagram, Types: protocols.Types{"split.Node": (*splitNode)(nil), "split.Start": splitStart{}},
		New: func(config protocols.Config) (protocols.Node, error) {
			return &splitNode{IsFirst: config.Self == 1}, nil
		},
	}
}

// A client without a session may not repeat a request after a crash, but must still follow a referral.
func TestCheckFollowsReferralsAfterACrash(t *testing.T) {
	lab := newLab(t, splitProtocol())
	model, err := lab.ColdModel("split", "")
	must(t, err)
	result, err := lab.CheckGrowing(t.Context(), model, scenarios.CheckOptions{})
	if must(t, err); result.Counterexample() == nil || result.Settings["crashes"] != "1" || result.Settings["clients"] != "1" {
		t.Errorf("%s with %v", result.Status(), result.Settings)
	}
}
