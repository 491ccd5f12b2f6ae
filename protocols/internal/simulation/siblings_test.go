package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/scenarios"
	"quorumlab/sim/render"
)

// The property liveness notices a protocol that is stuck. One that is merely far too slow shows beside its siblings,
// which do the same job in the same scenario.

// sibling is a protocol, with the cost that its paper predicts, compared with the cheapest of its family.
type sibling struct {
	protocol string
	cost     float64
}

var (
	// Each commits a write after one round trip to a majority.
	replicatedLogs = []sibling{{"zab", 1}, {"raft", 1}, {"paxos", 1}}
	// 3PC has a further round trip and forced write (Skeen 1981). Paxos Commit has five message delays for four, and
	// about 5N messages for 3N if one acceptor may fail (Gray and Lamport 2006).
	commitProtocols = []sibling{{"twopc", 1}, {"threepc", 1.5}, {"paxoscommit", 5.0 / 3}}
)

// Beyond its predicted cost, a sibling may complete half as many requests as the best, and take three times as long.
const throughputFactor, latencyFactor = 2, 3

// service is what the clients got in a period.
type service struct {
	completed     int
	medianLatency time.Duration
}

// play runs a scenario, in which no property may be violated, and returns its history.
func play(t *testing.T, protocol, text string, seed uint64) history.History {
	t.Helper()
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	text = "name: siblings\nprotocol: " + protocol + "\nliveness: {within: 30s}\n" + text
	scenario, err := lab.Parse("siblings.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	report, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: seed, SkipHash: true, SkipEvents: true, MaxSearchSteps: 1000})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range report.Verdicts {
		if v.Fails() {
			t.Errorf("seed %d: %s\n%s", seed, render.English(v.Line()), text)
		}
	}
	return report.Runs[0].History
}

// serviceIn measures the operations that have succeeded between two times.
func serviceIn(operations history.History, from, until time.Duration) service {
	var latencies []time.Duration
	for i := range operations {
		if op := &operations[i]; measure.IsServed(op) && int64(from) <= op.Return && op.Return < int64(until) {
			latencies = append(latencies, time.Duration(op.Return-op.Invoke))
		}
	}
	if latencies == nil {
		return service{medianLatency: until}
	}
	slices.Sort(latencies)
	return service{completed: len(latencies), medianLatency: latencies[len(latencies)/2]}
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// The drawn scenarios are measured between these times.
const measuredFrom, measuredUntil = 15 * time.Second, 25 * time.Second

// drawLastingCuts keeps n1, n2 and n3 connected. Neither of the other two reaches a quorum, so all three must serve.
func drawLastingCuts(r *rand.Rand) string {
	names := []string{"n1", "n2", "n3", "n4", "n5"}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	cuts := []string{"n4 <-> n5"}
	for outsider := 4; outsider <= 5; outsider++ {
		for _, member := range r.Perm(3)[:2] {
			cuts = append(cuts, fmt.Sprintf(pick(r, "n%d <-> n%d", "n%d -> n%d", "n%[2]d -> n%[1]d"), outsider, member+1))
		}
	}
	return fmt.Sprintf(`cluster: {nodes: [%s]}
links: {delay: 2ms}
clients: [{at: n1}, {at: n2}, {at: n3}]
workload: {random: {from: 15s, rate: 2/s, keys: 20, mix: {write: 1}}}
timeline: [{at: 3s, lead: %s}, {at: 5s, partition: {cut: [%s]}}]
`, strings.Join(names, ", "), pick(r, "n1", "n4", "n5"), strings.Join(cuts, ", "))
}

// drawFullLinks offers every node several times what a link carries.
func drawFullLinks(r *rand.Rand) string {
	size := pick(r, 1000, 5000)
	return fmt.Sprintf(`cluster: {nodes: %d}
links: {delay: %s, bandwidth: %dB/s}
clients: [{count: %d, timeout: %s}]
workload: {random: {from: 13s, rate: 4/s, keys: 500, size: %d, mix: {write: 1}}}
`, pick(r, 3, 5), pick(r, "1ms", "20ms"), pick(r, 20, 40)*size, pick(r, 15, 30, 60), pick(r, "2s", "10s"), size)
}

// drawSlowDisks offers more requests than the disks can sync one by one.
func drawSlowDisks(r *rand.Rand) string {
	return fmt.Sprintf(`cluster: {nodes: 3, disk: {latency: %s}}
clients: [{count: %d, timeout: 10s}]
workload: {random: {from: 20s, rate: 10/s, keys: 500, mix: {write: 1}}}
`, pick(r, "10ms", "30ms"), pick(r, 12, 24))
}

// drawThinLink makes a node fetch about 1 MB over a link that needs several heartbeats' time for a part of a snapshot.
func drawThinLink(r *rand.Rand) string {
	return fmt.Sprintf(`cluster: {nodes: 3}
clients: [{name: writer, at: n1}, {name: reader, at: n3}]
workload:
  random:
    - {from: 3s, until: 5s, rate: 50/s, keys: 500, size: 10000, mix: {write: 1}, clients: [writer]}
    - {from: 15s, rate: 2/s, keys: [x], mix: {read: 1}, clients: [reader]}
timeline:
  - {at: 2s, lead: n1}
  - {at: 3s, crash: n3, for: 3s}
  - {at: 5500ms, links: {bandwidth: %s}, between: [n1 -> n3, n2 -> n3]}
`, pick(r, "200KB/s", "400KB/s"))
}

// drawSlowFollower lets two nodes serve more than the links to the third carry. Then the fast follower crashes, so that
// the leader depends on whatever has piled up in those links.
func drawSlowFollower(r *rand.Rand) string {
	return fmt.Sprintf(`cluster: {nodes: 3, tick: 100ms}
links: {delay: 200us}
clients: [{name: busy, at: n1}, {name: later, at: n3}]
workload:
  random:
    - {from: 4s, until: 8s, %s, clients: [busy]}
    - {from: 15s, rate: 2/s, keys: [x], mix: {write: 1}, clients: [later]}
timeline:
  - {at: 2s, lead: n1}
  - {at: 3s, links: {bandwidth: 5KB/s}, between: [n1 -> n3, n2 -> n3]}
  - {at: 8s, crash: n2}
  - {at: 17s, lead: n1} # There may have been an election, and the latency depends on who leads.
`, pick(r, "rate: 1000/s, keys: 500, mix: {read: 1}", "rate: 50/s, keys: 4, size: 100, mix: {write: 1}"))
}

// drawContention lets transactions compete for few keys or for many.
func drawContention(r *rand.Rand) string {
	return fmt.Sprintf(`cluster: {nodes: %d, disk: {latency: %s}}
links: {delay: %s}
clients: [{count: %d, timeout: 5s}]
workload: {random: {from: 20s, rate: 5/s, keys: %d, mix: {transaction: 1}}}
`, pick(r, 3, 5), pick(r, "1ms", "10ms"), pick(r, "1ms", "10ms"), pick(r, 6, 24), pick(r, 4, 20, 200))
}

// drawLossUnderLoad loses some messages of a coordinator, whose clients then keep the disks busy. The interrupted
// transactions must end although the load does not.
func drawLossUnderLoad(r *rand.Rand) string {
	var balances, cuts []string
	for i := range 500 {
		balances = append(balances, fmt.Sprintf("k%d: 5", i+1)) // Many transfers are declined, and so abort.
	}
	for i := range 8 {
		cuts = append(cuts, fmt.Sprintf("{at: %dms, partition: {cut: [n1 -> %s]}, for: 100ms}", 10000+200*i, pick(r, "n2", "n3")))
	}
	return fmt.Sprintf(`cluster: {nodes: 3, disk: {latency: %s}}
links: {delay: {uniform: [1ms, 3ms]}}
clients: [{count: 24, at: n1, timeout: 5s}]
initial: {%s}
workload: {random: {from: 9s, rate: 10/s, keys: 500, mix: {transfer: 1}}}
timeline: [%s]
`, pick(r, "20ms", "30ms"), strings.Join(balances, ", "), strings.Join(cuts, ", "))
}

func TestSiblingsServeAlike(t *testing.T) {
	smallLogs := map[string]string{"zab": "snapCount: 20, commitLogCount: 0", "raft": "snapshot: 20, retain: 0", "paxos": "snapshot: 20, retain: 0"}
	for name, test := range map[string]struct {
		family     []sibling
		draw       func(*rand.Rand) string
		parameters map[string]string
	}{
		"logs, lasting cuts":              {replicatedLogs, drawLastingCuts, nil},
		"logs, full links":                {replicatedLogs, drawFullLinks, nil},
		"logs, slow disks":                {replicatedLogs, drawSlowDisks, nil},
		"logs, entries over a thin link":  {replicatedLogs, drawThinLink, nil},
		"logs, snapshot over a thin link": {replicatedLogs, drawThinLink, smallLogs},
		"logs, slow follower":             {replicatedLogs, drawSlowFollower, nil},
		"commit, full links":              {commitProtocols, drawFullLinks, nil},
		"commit, slow disks":              {commitProtocols, drawSlowDisks, nil},
		"commit, contention":              {commitProtocols, drawContention, nil},
		"commit, loss under load":         {commitProtocols, drawLossUnderLoad, nil},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(effort.Of(1, 2, 20)) {
				text := test.draw(rand.New(rand.NewPCG(seed, 0))) + fmt.Sprintln("until:", measuredUntil)
				services := map[string]service{}
				best := service{completed: 1, medianLatency: measuredUntil}
				for _, s := range test.family {
					got := serviceIn(play(t, s.protocol, text+"parameters: {"+test.parameters[s.protocol]+"}", seed), measuredFrom, measuredUntil)
					services[s.protocol] = got
					best.completed = max(best.completed, got.completed)
					best.medianLatency = min(best.medianLatency, got.medianLatency)
				}
				for _, s := range test.family {
					got := services[s.protocol]
					if float64(got.completed)*s.cost*throughputFactor < float64(best.completed) || float64(got.medianLatency) > s.cost*latencyFactor*float64(best.medianLatency) {
						t.Errorf("seed %d: %s completes %d requests with a median latency of %v; the best are %d and %v\n%s",
							seed, s.protocol, got.completed, got.medianLatency, best.completed, best.medianLatency, text)
					}
				}
			}
		})
	}
}

// Each client offers two writes a second. A change of leader would violate liveness. See TestCommitUnderOverload for
// the commit protocols, whose clients could use keys that need no link.
func TestTenfoldLoadKeepsTheThroughput(t *testing.T) {
	const scenario = `cluster: {nodes: 3}
links: {delay: 1ms, bandwidth: 40KB/s}
clients: [{count: %d, at: n1, timeout: %s}]
workload: {random: {from: 3s, rate: 2/s, keys: 1000, size: 2000, mix: {write: 1}}}
until: 20s
`
	for _, protocol := range []string{"zab", "raft", "paxos", "primarybackup", "quorumstore"} {
		t.Run(protocol, func(t *testing.T) {
			perSecond := func(clients int, timeout string) float64 {
				return float64(serviceIn(play(t, protocol, fmt.Sprintf(scenario, clients, timeout), 1), 10*time.Second, 20*time.Second).completed) / 10
			}
			best := max(perSecond(12, "20s"), perSecond(30, "20s"))
			for _, timeout := range []string{"20s", "2s"} {
				overloaded := perSecond(max(60, int(10*best/2)), timeout)
				t.Logf("%.1f writes a second at best, and %.1f if ten times as many are offered by clients that wait for %s", best, overloaded, timeout)
				if best == 0 || overloaded < 0.7*best {
					t.Error("that is less than 70%")
				}
			}
		})
	}
}
