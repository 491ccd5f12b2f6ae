package reports

import (
	"strings"
	"testing"
)

// Each design has its class, whether or not the scenario has a partition with clients on both sides.
func TestEveryDesignHasItsClass(t *testing.T) {
	const designs = `{name: classes, workload: {random: {from: 3s, rate: 3/s}}, until: 14s, runs: {
		raft: {protocol: raft},
		local: {protocol: zab, parameters: {reads: local}, links: {delay: 20ms}},
		async: {protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}}}, `
	for _, rest := range []string{
		"timeline: [{at: 2s, say: Nothing fails.}]}",
		"timeline: [{at: 5s, partition: {isolate: n1}, for: 8s}]}",
		"clients: [{at: n3}], timeline: [{at: 5s, partition: {isolate: n1}, for: 8s}]}",
	} {
		for i, row := range summarizeScenario(t, designs+rest, 1).Rows {
			want := [][2]string{{capCP, "PC/EC"}, {capNeither, "P–/EL"}, {capAP, "PA/EL"}}[i]
			if row.CAP != want[0] || row.PACELC.Label != want[1] && !strings.HasPrefix(rest, "clients") { // One client sees no stale read.
				t.Errorf("with %s, %s is %s and %s", rest, row.ID, row.CAP, row.PACELC.Label)
			}
		}
	}
}

// Every kind of scenario can be written, with a replay of each row.
func TestReportsOnOtherScenarios(t *testing.T) {
	for _, text := range []string{
		`{name: one-node, protocol: raft, cluster: {nodes: 1}, workload: {random: {from: 3s, rate: 2/s}}, until: 6s}`,
		`{name: instant, protocol: raft, workload: {random: {from: 3s, rate: 2/s}}, timeline: [{at: 5s, clock: n1, jump: 1s}], until: 6s}`,
		`{name: script, workload: {script: [{at: 3s, client: c1, write: x, value: a}]}, until: 6s, runs: {a: {protocol: zab}, b: {protocol: twopc}}}`,
		`{name: other-nodes, protocol: raft, regions: {a: 2, b: 1}, round-trips: {a <-> b: 9ms}, workload: {random: {from: 3s, rate: 2/s}}, until: 8s,
			failures: {cut: {at: 5s, partition: {isolate: a}}, none: []}, runs: {three: {}, five: {regions: {b: 3}}}}`,
	} {
		lab, m := collectScenario(t, text, 1)
		r, files := m.Summarize("", ""), memoryFiles{}
		if err := m.Write(t.Context(), lab, r, files.create); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		for _, row := range r.Rows {
			if files[row.ReplayPage] == nil {
				t.Errorf("%s: %s has no replay", text, row.ID)
			}
		}
	}
}
