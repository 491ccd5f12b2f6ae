package baddays

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

const seed = 1

// The cluster forms and n1 takes the lead. Then a lagging node goes down and misses writes, and then the measurement
// starts. The times are in seconds.
const leadAt, connectAt, lagFrom, lagUntil, start = 25, 28, 30, 35, 40

// measured is the side of the clients whose writes count.
const measured = "writer"

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// scenario returns the text of the cell's scenario. As on a real server, the protocol runs inside the bootstrap node, and a
// connection lasts for 3 s longer than the timeout.
func (c cell) scenario() string {
	var text strings.Builder
	list := func(key string, items []string) {
		if items != nil {
			fmt.Fprintf(&text, "%s:\n    - {%s}\n", key, strings.Join(items, "}\n    - {"))
		}
	}
	protocol := "bootstrap-" + c.protocol
	if c.protocol == "raft" {
		protocol = "bootstrap"
	}
	fmt.Fprintf(&text, "name: %s\nprotocol: %s\nparameters: {%s}\n", c.row.name, protocol, c.parameterList())
	fmt.Fprintf(&text, "cluster: {%s, tick: %v}\n", cmp.Or(c.cluster, "nodes: 3"), seconds(tick))
	fmt.Fprintf(&text, "links: {delay: 200us, stream-timeout: %v}\n", seconds(max(5, c.timeout+3)))
	if c.family == service {
		fmt.Fprintf(&text, "applications: {web: %d}\n", len(c.nodes()))
	}
	clients, generators, script := c.workload()
	list("clients", clients)
	list("workload:\n  random", generators)
	list("  script", script)
	list("timeline", c.timeline())
	fmt.Fprintf(&text, "until: %v\n", seconds(start+c.duration()))
	return text.String()
}

func (c cell) parameterList() string {
	parameters := maps.Clone(c.parameters)
	switch {
	case c.family == service: // The session lasts as long as the sample zoo.cfg allows, and the client sends no sync.
		parameters["minSessionTimeout"], parameters["reads"] = strconv.Itoa(int(4*c.timeout/tick)), "local"
	case c.family == commit && c.size > 0: // The measured keys belong to the next node, so that each value crosses a link.
		parameters["ranges"] = map[string]string{"n1": `"b,x"`, "n2": `"b,c"`}[c.at]
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		pairs = append(pairs, name+": "+parameters[name])
	}
	return strings.Join(pairs, ", ")
}

func (c cell) nodes() (names []string) {
	count := 3
	_, _ = fmt.Sscanf(c.cluster, "nodes: %d", &count)
	for i := range count {
		names = append(names, fmt.Sprint("n", i+1))
	}
	return names
}

// place returns where the clients of a node send their requests. Those of the ZooKeeper service use an application, which
// first connects to the server after the one with its own number.
func (c cell) place(node string) string {
	if c.family != service {
		return node
	}
	nodes := c.nodes()
	return fmt.Sprint("web", (slices.Index(nodes, node)+len(nodes)-1)%len(nodes)+1)
}

// numbered returns a list of the format with the numbers from 1 to count.
func numbered(format string, count int) string {
	var items []string
	for i := range count {
		items = append(items, fmt.Sprintf(format, i+1))
	}
	return strings.Join(items, ", ")
}

// workload returns the groups of clients, and their random and scripted operations.
func (c cell) workload() (clients, generators, script []string) {
	add := func(name string, l load, waitMax float64) {
		group, names := fmt.Sprintf("name: %s, side: %[1]s, at: %s, timeout: %v", name, c.place(l.at), seconds(waitMax)), name
		if l.clients > 1 {
			group, names = fmt.Sprint(group, ", count: ", l.clients), numbered(name+"%d", l.clients)
		}
		clients = append(clients, group)
		if l.operation != "" {
			script = append(script, fmt.Sprintf("at: %v, client: %s, %s", seconds(start+l.from), name, l.operation))
			return
		}
		generators = append(generators, fmt.Sprintf("from: %v, until: %v, %s, clients: [%s]", seconds(start+l.from), seconds(start+l.until), l.generator, names))
	}
	operations := fmt.Sprintf("size: %d, mix: {write: 1}", c.size)
	if c.family == commit && c.size == 0 {
		operations = "mix: {transaction: 1}"
	}
	generator := fmt.Sprintf("rate: %.0f/m, keys: %d, %s", 60*c.rate, cmp.Or(c.keys, 10_000), operations)
	add(measured, load{at: c.at, clients: c.clients, until: c.duration(), generator: generator}, c.clientTimeout())
	if c.lagging != "" {
		const size = 10_000
		generator := fmt.Sprintf("rate: %g/s, keys: 10000, size: %d, mix: {write: 1}", c.lacks/size/(lagUntil-lagFrom), size)
		add("earlier", load{at: "n1", clients: 1, from: lagFrom - start, until: lagUntil - start, generator: generator}, 10)
	}
	for i, l := range c.others {
		add(string(rune('a'+i)), l, 10)
	}
	return clients, generators, script
}

func (c cell) timeline() (entries []string) {
	add := func(at float64, format string, values ...any) {
		entries = append(entries, fmt.Sprintf("at: %v, ", seconds(at))+fmt.Sprintf(format, values...))
	}
	if c.family == service { // An application that started now would try one server after the other.
		for _, node := range c.nodes() {
			add(0, "crash: %s, for: %ds", c.place(node), connectAt)
		}
	}
	if c.family&elected != 0 {
		add(leadAt, "lead: n1")
	}
	if c.lagging != "" {
		add(lagFrom-1, "crash: %s", c.lagging)
	}
	if c.needsN2 && c.family&(elected|quorumStore) != 0 {
		add(lagFrom-1, "crash: n3")
	}
	if c.slowDisks != "" {
		add(start, "disk: [%s], slow: %v", c.slowDisks, seconds(c.fsync*c.timeout))
	}
	if c.stalledDisk != "" {
		add(start, "disk: %s, slow: %v", c.stalledDisk, seconds(10*c.timeout))
	}
	if c.delay > 0 || c.bandwidth > 0 {
		var pairs []string
		for i, from := range c.nodes() {
			for _, to := range c.nodes()[i+1:] {
				if c.farNode == "" || c.farNode == from || c.farNode == to {
					pairs = append(pairs, from+" <-> "+to)
				}
			}
		}
		conditions := fmt.Sprint("delay: ", max(seconds(c.delay), 200*time.Microsecond))
		if c.bandwidth > 0 {
			conditions += fmt.Sprintf(", bandwidth: %.0fB/s", c.bandwidth)
		}
		add(lagUntil, "links: {%s}, between: [%s]", conditions, strings.Join(pairs, ", "))
	}
	for _, e := range c.events {
		add(start+e.at, "%s", e.action)
	}
	return entries
}

// result is what a cell's clients got during the measurement.
type result struct {
	cell   cell
	writes int
	// outage is the longest time without a successful write, in seconds.
	outage float64
	// written counts the bytes of all disks.
	written int
}

func (r *result) missesLimit() bool { return float64(r.writes) < r.cell.limit()/2 }
func (r *result) missesFloor() bool { return r.outage > 2*r.cell.floor() }
func (r *result) misses() bool      { return r.missesLimit() || r.missesFloor() }

// Observe implements sim.Observer. It counts the bytes that the nodes write.
func (r *result) Observe(w *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		persist, _ := effect.(protocols.Persist)
		for _, write := range persist.Writes {
			var record protocols.Record
			switch write := write.(type) {
			case protocols.Append:
				record = write.Record
			case protocols.SetMeta:
				record = write.Meta
			case protocols.SaveSnapshot:
				record = write.Snapshot
			case protocols.SetLabel:
				record = write.Label
			}
			if record != nil && step.Time >= seconds(start) {
				r.written += len(w.Setup().Codec.Canonical(record))
			}
		}
	}
}

// play simulates the cell, in which no property may be violated.
func (c cell) play(t *testing.T) result {
	must := func(err error) {
		if err != nil {
			t.Fatalf("%v\n%s", err, c.scenario())
		}
	}
	lab, err := builtin.NewLab()
	must(err)
	scenario, err := lab.Parse("cell.yaml", strings.NewReader(c.scenario()))
	must(err)
	execution, err := lab.Prepare(scenario, &scenario.Runs[0], scenarios.RunOptions{Seed: seed, SkipHash: true, SkipEvents: true, MaxSearchSteps: 1000})
	must(err)
	got := result{cell: c}
	execution.Watch(&got)
	must(execution.Execute(t.Context()))
	run, err := execution.Check(t.Context())
	must(err)
	for _, v := range run.Verdicts {
		if v.Fails() {
			t.Error(render.English(v.Line()))
		}
	}
	for _, action := range run.Unplayed {
		t.Error(render.English(action))
	}
	end := seconds(start + c.duration())
	times := []time.Duration{seconds(start), end}
	for i := range run.History {
		if op := &run.History[i]; op.Side == measured && measure.IsServed(op) && time.Duration(op.Return) <= end {
			got.writes++
			times = append(times, time.Duration(op.Return))
		}
	}
	slices.Sort(times)
	for i := range times[1:] {
		got.outage = max(got.outage, (times[i+1] - times[i]).Seconds())
	}
	return got
}
