package reports

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"text/template"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// Configuration is a protocol with a choice of parameters. A report compares several
// configurations, one in each row of its tables.
type Configuration struct {
	// ID identifies the configuration on the command line, and names its folder in the report.
	ID string `json:"id"`
	// Title is the name that the report shows.
	Title i18n.Message `json:"title"`
	// Protocol is the name of the protocol.
	Protocol string `json:"protocol"`
	// Parameters holds the protocol's parameters in YAML, such as "n: 3, r: 2".
	Parameters string `json:"parameters"`
	// Description explains how the protocol works in this configuration. It may be empty.
	Description i18n.Message `json:"description,omitzero"`
	// FaultTarget is the node that the built-in comparison of protocols isolates and crashes, as a
	// scenario names it: "leader", or "n1" for a protocol without a leader. It is "" in any other
	// report.
	FaultTarget string `json:"fault_target,omitempty"`
	// Placement says which nodes store a key in the built-in scenario that compares protocols.
	Placement i18n.Message `json:"placement,omitzero"`
	// IsCommitProtocol is true if the protocol commits transactions across nodes that each store
	// different keys, instead of replicating them. A report does not rank it against replicated stores.
	IsCommitProtocol bool `json:"commit_protocol"`
}

// isInComparison reports whether this protocol configuration is measured with the built-in scenario
// that puts all protocols through the same faults, as opposed to a user's scenario or a recorded
// history.
func (c *Configuration) isInComparison() bool { return c.FaultTarget != "" }

// shortName returns the name of this protocol configuration in plots and summary tables. In the
// built-in comparison of protocols, that is its title. A configuration from a scenario is named by
// its ID, because its title is a whole sentence.
func (c *Configuration) shortName() i18n.Message {
	if c.isInComparison() {
		return c.Title
	}
	return i18n.Plain(c.ID)
}

// describeFaultTarget returns a phrase for the node that is isolated and crashed when protocols are
// compared: the leader or, without one, a fixed coordinator.
func (c *Configuration) describeFaultTarget() i18n.Message {
	if c.FaultTarget == leaderRole {
		return i18n.New("report.target.leader")
	}
	return i18n.New("report.target.coordinator", "Node", c.FaultTarget)
}

// leaderRole is the name by which a scenario's schedule of faults refers to whichever node is the
// leader at the time.
const leaderRole = "leader"

// configurations returns all protocol configurations that a report can compare: the parameter sets
// that each protocol declares for this purpose. A key-value protocol that declares none is included
// with its default parameters.
func configurations(lab *scenarios.Lab) []Configuration {
	var all []Configuration
	for _, p := range lab.Catalog {
		target, placement := "n1", i18n.New("report.placement.replicated")
		if p.HasLeader() {
			target = leaderRole
		}
		if p.Sharded {
			placement = i18n.New("report.placement.sharded")
		}
		if p.Lab.Variants == nil && p.NewMachine == nil && p.LabOnly == "" {
			p.Lab.Variants = []protocols.Variant{{ID: p.Name, Title: p.Name, Description: p.Summary}}
		}
		for _, v := range p.Lab.Variants {
			id := "report.variant." + v.ID
			c := Configuration{ID: v.ID, Title: i18n.Lookup(id+".title", v.Title), Protocol: p.Name, Parameters: v.Parameters, FaultTarget: target, Placement: placement}
			c.IsCommitProtocol = p.Sharded
			if v.Description != "" {
				c.Description = i18n.Lookup(id+".about", v.Description)
			}
			if v.Placement != "" {
				c.Placement = i18n.Lookup(id+".placement", v.Placement)
			}
			all = append(all, c)
		}
	}
	return all
}

// ConfigurationNames returns the names by which a user can select what a report compares: the IDs
// of all protocol configurations, and the names of their protocols.
func ConfigurationNames(lab *scenarios.Lab) []string {
	var names []string
	for _, c := range configurations(lab) {
		names = append(names, c.ID)
		if !slices.Contains(names, c.Protocol) {
			names = append(names, c.Protocol)
		}
	}
	return names
}

// Row is one row of the tables in a report that compares protocols. It holds a protocol with a
// choice of parameters, and the situations, such as a partition or a crash, in which that protocol
// is simulated.
type Row struct {
	// Configuration identifies the protocol and its parameters.
	Configuration
	// Scenario defines the simulations to run. It is nil if the row shows a history of client
	// operations that was read from a file instead.
	Scenario *spec.Scenario
	// Phases names the situations, such as "partition", in which the protocol is simulated. Each is
	// a run of Scenario, and is repeated with every seed.
	Phases []string

	// samples holds the measurements of the runs, indexed by phase and then by seed.
	samples [][]sample
}

// findRun returns the scenario's run that defines the named phase. A phase is one of the
// situations, such as a partition, in which a report simulates this protocol configuration.
func (r *Row) findRun(phase string) *spec.Run {
	return find(r.Scenario.Runs, func(run *spec.Run) bool { return run.Name == phase })
}

// ComparisonRows returns the rows for a report that compares protocols: one for each protocol
// configuration, all with the same workload and the same faults. If any names are given, it returns
// only the configurations whose ID or protocol is among them.
func ComparisonRows(lab *scenarios.Lab, names []string) ([]Row, error) {
	var rows []Row
	for _, c := range configurations(lab) {
		if len(names) > 0 && !slices.Contains(names, c.ID) && !slices.Contains(names, c.Protocol) {
			continue
		}
		scenario, err := comparisonScenario(lab, c)
		if err != nil {
			return nil, fmt.Errorf("cannot build the comparison scenario for %s: %w", c.ID, err)
		}
		row := Row{Configuration: c, Scenario: scenario}
		for i := range scenario.Runs {
			row.Phases = append(row.Phases, scenario.Runs[i].Name)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// ScenarioRows returns the rows for a report that compares the runs of one scenario, with one row
// for each run. If any protocol names are given, it returns only the runs of those protocols.
func ScenarioRows(scenario *spec.Scenario, protocols []string) []Row {
	var rows []Row
	for i := range scenario.Runs {
		run := &scenario.Runs[i]
		if len(protocols) > 0 && !slices.Contains(protocols, run.Protocol) {
			continue
		}
		var parameters []string
		for name, value := range run.Parameters {
			parameters = append(parameters, name+": "+value)
		}
		slices.Sort(parameters)
		c := Configuration{ID: run.Name, Title: i18n.Plain(cmp.Or(run.Title, run.Name)), Protocol: run.Protocol, Parameters: strings.Join(parameters, ", ")}
		rows = append(rows, Row{Configuration: c, Scenario: scenario, Phases: []string{run.Name}})
	}
	return rows
}

// These are the names of the phases, the situations in which every protocol is simulated for the
// built-in comparison report. Each is a run in comparison.yaml.tmpl.
const (
	phasePartition = "partition" // Two nodes, including any leader, are isolated.
	phaseCrash     = "crash"     // The leader, or else the first node, crashes.
	// phaseOwnerCrash crashes a node that stores data, but not the one that phaseCrash crashes.
	phaseOwnerCrash = "owner"
	phaseSlow       = "slow"       // Messages take ten times as long.
	phaseCost       = "steady-5ms" // The phase without faults in which costs are counted.
	// phaseJitter has no faults, but delays that vary widely. It measures how soon writes become
	// visible, and shows whether a protocol prefers a quick answer to a consistent one.
	phaseJitter = "jitter"
	// steadyPrefix begins the name of each phase with a constant network delay, which follows it.
	steadyPrefix = "steady-"
	// phaseNoFault stands for all experiments without faults together, when violations are counted.
	phaseNoFault = "no-fault"
)

// steadyDelays lists the one-way network delays, in milliseconds, at which protocols are measured
// without faults.
var steadyDelays = []int{1, 5, 10, 20, 40}

// steadyDelay extracts the one-way network delay from the name of a simulation without faults, such
// as 5 from "steady-5ms". It returns false for any other name.
func steadyDelay(phase string) (millis int, ok bool) {
	_, err := fmt.Sscanf(phase, steadyPrefix+"%dms", &millis)
	return millis, err == nil
}

// comparisonTemplate is the text template of the scenario that puts every protocol through the same
// workload and faults.
//
//go:embed comparison.yaml.tmpl
var comparisonTemplate string

// comparisonData holds the values that are filled into the scenario template for comparing
// protocols: one protocol configuration, the clients, and their scheduled requests.
type comparisonData struct {
	Configuration
	// FaultTargetPhrase names the node that is isolated or crashed, for the scenario's commentary.
	FaultTargetPhrase i18n.Message
	// Clients lists all clients.
	Clients []comparisonClient
	// Probes lists the keys that are written once during the fault and read at the end.
	Probes []probe
	// CrossReads lists the reads, during the fault, of keys that other clients have written once.
	CrossReads []probe
	// FinalReads lists the reads of all keys of the random workload, long after the last write.
	// They test eventual consistency.
	FinalReads []probe
	// Delays lists the one-way network delays, in milliseconds, of the simulations without faults.
	Delays []int
	// VisibilityClients lists the clients of the phase that measures how soon writes become visible.
	VisibilityClients []comparisonClient
	// VisibilityWrites lists the writes of that phase, and VisibilityReads its reads.
	VisibilityWrites, VisibilityReads []probe
}

// comparisonScenario returns the scenario that puts one protocol configuration through the workload
// and the faults that are common to all compared protocols.
func comparisonScenario(lab *scenarios.Lab, c Configuration) (*spec.Scenario, error) {
	t := template.Must(template.New("comparison").Funcs(template.FuncMap{"english": render.English}).Parse(comparisonTemplate))
	writes, reads := visibilitySchedule()
	data := comparisonData{
		c, c.describeFaultTarget(), comparisonClients(), probes(), crossReads(), finalReads(), steadyDelays, visibilityClients(), writes, reads,
	}
	var text bytes.Buffer
	if err := t.Execute(&text, data); err != nil {
		return nil, err
	}
	return lab.Parse("comparison-"+c.ID+".yaml", &text)
}

// ClientNames returns the comma-separated names of the simulated clients whose name has the given
// prefix, for use in the scenario template.
func (d comparisonData) ClientNames(prefix string) string {
	var names []string
	for _, c := range d.Clients {
		if strings.HasPrefix(c.Name, prefix) {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, ", ")
}

// comparisonNodes is the number of nodes in the scenario with which a report compares protocols.
const comparisonNodes = 5

// comparisonClient describes one simulated client in the scenario with which a report compares
// protocols.
type comparisonClient struct {
	Name    string
	Timeout string // Timeout is a duration in the syntax of scenarios.
	Node    int    // Node is the number, from 1, of the only node that the client contacts.
}

// comparisonClients returns the clients of the scenario with which a report compares protocols. The
// first letter of a client's name gives its workload: c reads and writes registers, p writes keys
// once to detect lost writes, t makes bank transfers, and l runs list-append transactions. Each c
// client pauses between requests for about as long as its timeout, so an unanswered request delays
// few later ones.
func comparisonClients() []comparisonClient {
	var clients []comparisonClient
	for _, group := range []struct {
		prefix, timeout string
		perNode         int
	}{{"c", "1s", 4}, {"p", "1s", 1}, {"t", "2s", 1}, {"l", "2s", 1}} {
		for i := range group.perNode * comparisonNodes {
			clients = append(clients, comparisonClient{fmt.Sprintf("%s%d", group.prefix, i+1), group.timeout, i%comparisonNodes + 1})
		}
	}
	return clients
}

// probe schedules a client's read of a key, and optionally the only write that the key ever gets.
// Because nothing overwrites such a key, a final read that finds no value proves that the write was
// lost.
type probe struct {
	Client, Key             string
	WriteMillis, ReadMillis int // These are times since the start of the run.
}

// These constants give the schedule of the clients that test for lost writes. During a partition or
// crash, each client writes probesPerClient new keys (its probes), and it reads them back near the
// end of the run. A "cross read" reads another client's probe during the fault. The "final reads"
// fetch the keys x1 to x5 through every node at the very end. Times and intervals are in
// milliseconds.
const (
	probesPerClient   = 9
	firstProbeWrite   = 8200
	firstProbeRead    = 27000
	probeReadInterval = 40
	firstFinalRead    = 29300
	finalReadInterval = 60
	firstCrossRead    = 12600
	crossReadInterval = 11
	// crossReadProbe says which of a client's keys, counted from 1, other clients read during the
	// fault.
	crossReadProbe = 5
)

// probes returns the writes and reads with which a report's comparison of protocols tests for lost
// writes. While a partition or crash lasts, one client at each node writes a new key every second.
// The keys are read one after another at the end of the run.
func probes() []probe {
	var list []probe
	for i := range probesPerClient {
		for n := 1; n <= comparisonNodes; n++ {
			list = append(list, probe{
				Client: fmt.Sprintf("p%d", n), Key: fmt.Sprintf("i%d.%d", n, i+1),
				WriteMillis: firstProbeWrite + 1000*i + 37*n, ReadMillis: firstProbeRead + probeReadInterval*len(list),
			})
		}
	}
	return list
}

// crossReads returns a schedule of reads that tests sequential consistency during a partition. Each
// node has one client, which has just written a key. With the nodes arranged in a ring, each client
// reads the keys of the clients two positions away. Whichever two nodes are cut off, some pair of
// clients that read each other's keys is split by the partition. If both miss the other's write,
// the history is not sequentially consistent (Lamport, 1979).
func crossReads() []probe {
	var list []probe
	for n := range comparisonNodes {
		for _, distance := range []int{2, comparisonNodes - 2} {
			list = append(list, probe{
				Client: fmt.Sprintf("p%d", n+1), Key: fmt.Sprintf("i%d.%d", (n+distance)%comparisonNodes+1, crossReadProbe),
				ReadMillis: firstCrossRead + crossReadInterval*len(list),
			})
		}
	}
	return list
}

// finalReads returns the reads that end the scenario with which a report compares protocols: one
// client at each node reads every key. These reads test eventual consistency.
func finalReads() []probe {
	var list []probe
	for i, key := range []string{"x1", "x2", "x3", "x4", "x5"} {
		for n := 1; n <= comparisonNodes; n++ {
			list = append(list, probe{Client: fmt.Sprintf("p%d", n), Key: key, ReadMillis: firstFinalRead + finalReadInterval*i})
		}
	}
	return list
}
