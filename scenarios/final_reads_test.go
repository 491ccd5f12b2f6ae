package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios"
)

// cheater is a store on a single node. It is honest until it restarts, and then does what its parameter says.
type cheater struct {
	Cheat        string
	HasRestarted bool
	Sessions     kv.Sessions
	Writes       uint64
}

// cheaterRecord is a request on the disk of a cheater.
type cheaterRecord struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Step implements protocols.Node. It answers before its fsync, so a crash must keep all writes.
func (n *cheater) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		n.HasRestarted = len(e.Disk.Log) > 0
		kept := map[string]int{"forgets": 0, "reverts": len(e.Disk.Log) / 2}
		for i, record := range e.Disk.Log {
			if limit, isLimited := kept[n.Cheat]; !isLimited || i < limit {
				r := record.(cheaterRecord)
				n.Sessions.Apply(r.Client, r.Request, r.Command)
			}
		}
	case protocols.Requested:
		if n.HasRestarted && n.Cheat == "falls-silent" {
			return
		}
		if n.HasRestarted && (n.Cheat == "stays-down" || n.Cheat == "starts-late" && now < 15*time.Second) {
			out.Refuse(e.Client, e.Request, protocols.NoQuorum)
			return
		}
		result, _ := n.Sessions.Apply(e.Client, e.Request, e.Command)
		if n.HasRestarted && n.Cheat == "withholds" {
			result = kv.Result{Error: kv.ResultTooLarge}
		}
		n.Writes++
		out.Persist(n.Writes, protocols.Append{Record: cheaterRecord{e.Client, e.Request, e.Command}})
		out.Reply(e.Client, e.Request, result)
	}
}

func cheaterLab(t *testing.T) *scenarios.Lab {
	t.Helper()
	cheats := []string{"none", "forgets", "reverts", "stays-down", "starts-late", "falls-silent", "withholds"}
	parameters := []protocols.Parameter{{Name: "cheat", Default: "none", Choices: cheats}}
	return newLab(t, protocols.Protocol{
		Name: "cheater", Links: protocols.Datagram, Parameters: parameters,
		Types: protocols.Types{"cheater.Node": (*cheater)(nil), "cheater.Record": cheaterRecord{}},
		New: func(c protocols.Config) (protocols.Node, error) {
			read := c.ReadParameters(parameters)
			return read.Result(&cheater{Cheat: c.Parameters["cheat"], Sessions: kv.SessionsFromConfig(read)})
		},
	})
}

// The scenario's own clients stop before the crash, so only the final reads can notice anything.
func TestFinalReadsInTheSimulator(t *testing.T) {
	const text = `{name: cheat, protocol: cheater, cluster: {nodes: 1}, until: 6s,
		workload: {random: {until: 3s, rate: 20/s, keys: 3, mix: {write: 1}}}, timeline: [{at: 4s, crash: n1, keep: all, for: 1s}]}`
	const lists = "workload.random.mix={transaction: 1}"
	lab := cheaterLab(t)
	for _, test := range []struct {
		overrides []string
		want      verdict.Status
		why       string
	}{
		{nil, verdict.Holds, ""},
		{[]string{lists}, verdict.Holds, ""},
		{[]string{"workload.random.mix={write: 1, delete: 1}"}, verdict.Holds, ""},
		{[]string{"parameters.cheat=starts-late"}, verdict.Holds, ""},
		{[]string{"parameters.cheat=starts-late", "liveness.within=9500ms"}, verdict.Holds, ""},
		{[]string{"parameters.cheat=forgets"}, verdict.Violated, "lost"},
		{[]string{"parameters.cheat=reverts"}, verdict.Violated, "lost"},
		{[]string{"parameters.cheat=reverts", lists}, verdict.Violated, "lost"},
		{[]string{"parameters.cheat=reverts", "expect.all={linearizable: any, final-reads: holds}"}, verdict.Violated, "lost"},
		{[]string{"parameters.cheat=stays-down"}, verdict.Violated, "unanswered"},
		{[]string{"parameters.cheat=stays-down", "expect.all.liveness=any"}, verdict.Unknown, "unanswered"},
		{[]string{"parameters.cheat=withholds"}, verdict.Unknown, "unread"},
		{[]string{"timeline=[{at: 4s, crash: n1}]"}, verdict.Unknown, "none"},
	} {
		scenario := parseScenario(t, lab, text, test.overrides...)
		report, err := lab.Run(t.Context(), scenario, scenarios.Seed(1))
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.FinalReads })
		if i < 0 || report.Verdicts[i].Status != test.want || test.why != "" && !report.Verdicts[i].Detail.Has("check.final-reads."+test.why) {
			t.Errorf("%v: want %s (%s), got %+v", test.overrides, test.want, test.why, report.Verdicts)
		}
	}
}

// A final reader that gets no answer at all must not read through another node.
func TestSilentNodeRefersNoFinalReader(t *testing.T) {
	const text = `{name: silent, protocol: cheater, cluster: {nodes: 2}, parameters: {cheat: falls-silent}, until: 6s, clients: [{at: n1}],
		workload: {random: {until: 3s, rate: 5/s, mix: {write: 1}}}, timeline: [{at: 4s, crash: n1, keep: all, for: 1s}]}`
	lab := cheaterLab(t)
	scenario := parseScenario(t, lab, text)
	report, err := lab.Run(t.Context(), scenario, scenarios.Seed(1))
	if err != nil {
		t.Fatal(err)
	}
	var outcomes []history.Outcome
	for _, op := range report.Runs[0].History {
		if op.Client == "final-n1" {
			outcomes = append(outcomes, op.Outcome)
		}
	}
	if len(outcomes) == 0 || slices.Contains(outcomes, history.OK) {
		t.Errorf("the final reads at n1 end with %v", outcomes)
	}
}
