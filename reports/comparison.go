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
	"quorumlab/protocols/commit"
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
	// scenario names it: "leader", "n1" for a protocol without a leader, or "teller" for transfers. It is "" in any other
	// report.
	FaultTarget string `json:"fault_target,omitempty"`
	// Placement says which nodes store a key in the built-in scenario that compares protocols.
	Placement i18n.Message `json:"placement,omitzero"`
	// IsCommitProtocol is true if the protocol commits transactions across nodes that each store
	// different keys, instead of replicating them. A report does not rank it against replicated stores.
	IsCommitProtocol bool `json:"commit_protocol"`

	// question is the Question.Name under which it is compared. For a scenario, Collect chooses that.
	question string
}

// isInComparison reports whether this protocol configuration is measured with the built-in scenario
// that puts all protocols through the same faults, as opposed to a user's scenario or a recorded
// history.
func (c *Configuration) isInComparison() bool { return c.FaultTarget != "" }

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
	for _, p := range lab.Protocols() {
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
			c := Configuration{ID: v.ID, Title: i18n.Lookup(id+".title", v.Title), Protocol: p.Name, Parameters: v.Parameters, FaultTarget: target, Placement: placement, question: questionReplicas}
			if comparesTransfers(p) {
				c.FaultTarget, c.Placement, c.question = "teller", i18n.New("report.placement.databases"), questionTransfers
			}
			if v.Description != "" {
				c.Description = i18n.Lookup(id+".about", v.Description)
			}
			if v.Placement != "" {
				c.Placement = i18n.Lookup(id+".placement", v.Placement)
			}
			all = append(all, c)
		}
	}
	slices.SortStableFunc(all, func(a, b Configuration) int { return cmp.Compare(a.question, b.question) })
	return all
}

// comparesTransfers reports whether the built-in comparison can place accounts on a protocol's nodes, and follow its transactions.
func comparesTransfers(p protocols.Protocol) bool {
	hasRanges := slices.ContainsFunc(p.Parameters, func(p protocols.Parameter) bool { return p.Name == commit.RangesParameter().Name })
	return hasRanges && hasTransactionsAcrossNodes(p)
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
	// Phases lists the situations in which the protocol is simulated. All rows of a report have the same ones.
	Phases []Phase

	// experiments lists the phases that the report adds by itself. They check only linearizability.
	experiments []Phase
	// aimed lists the runs of a single transfer, each with a failure at one of its steps and one sample.
	aimed []Phase
}

// everyPhase returns all runs of the row. The aimed ones come first, because they make the shortest counterexamples.
func (r *Row) everyPhase() []Phase { return slices.Concat(r.aimed, r.Phases, r.experiments) }

// samplesOf returns the measurements of all runs of the given phases.
func samplesOf(phases []Phase) (samples []sample) {
	for _, p := range phases {
		samples = append(samples, p.samples...)
	}
	return samples
}

// Phase is a run of a row's scenario, which is repeated with every seed and every place of the leader.
type Phase struct {
	// Name is a key of the scenario's `failures`, or "main" if it has none.
	Name string
	// Run is nil for a recorded history.
	Run *spec.Run

	samples []sample
	// isUnaimed is true if some of its faults wait for events of their own, and so cannot be aimed at each step of a transfer.
	isUnaimed bool
	// aim is nil except in Row.aimed.
	aim *aim
}

// hasFaults reports whether the timeline has more than set-up.
func (p Phase) hasFaults() bool { return p.Run != nil && failureStart(p.Run) < p.Run.Until }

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
		row := ScenarioRows(scenario, nil)[0]
		row.Configuration = c
		rows = append(rows, row)
	}
	return rows, nil
}

// ScenarioRows returns the rows for a report that compares the runs of one scenario, with one row
// for each key of its section `runs`. If any protocol names are given, it returns only the runs of those protocols.
func ScenarioRows(scenario *spec.Scenario, protocols []string) []Row {
	var rows []Row
	for i := range scenario.Runs {
		run := &scenario.Runs[i]
		if len(protocols) > 0 && !slices.Contains(protocols, run.Protocol) && !slices.Contains(protocols, cmp.Or(run.Design, run.Name)) {
			continue
		}
		var parameters []string
		for name, value := range run.Parameters {
			parameters = append(parameters, name+": "+value)
		}
		slices.Sort(parameters)
		id := cmp.Or(run.Design, run.Name)
		c := Configuration{ID: id, Title: i18n.Plain(id), Protocol: run.Protocol, Parameters: strings.Join(parameters, ", ")}
		switch {
		case id == spec.MainRun:
			c.Title = i18n.Plain(run.Protocol)
		case run.Title != "" && run.Title != scenario.Title:
			c.Title = i18n.Plain(run.Title)
		}
		row := findOrAppend(&rows, func(r *Row) bool { return r.ID == id }, Row{Configuration: c, Scenario: scenario})
		row.Phases = append(row.Phases, Phase{Name: cmp.Or(run.Failure, phaseMain), Run: run})
	}
	return rows
}

// These are the names of phases that the code refers to.
const (
	// phaseMain is the only phase of a scenario without `failures`.
	phaseMain = spec.MainRun
	// phasePartition is the failure in comparison.yaml.tmpl that real servers play too.
	phasePartition = "partition"
	// These are the report's own experiments. No failure can have such a name.
	phaseHealthy        = "no failure"
	phaseVisibility     = "fresh reads"
	phaseAddedPartition = "added partition"
)

// comparisonTemplate is the text template of the scenario that puts every protocol through the same
// workload and faults.
//
//go:embed comparison.yaml.tmpl
var comparisonTemplate string

// transfersTemplate is like comparisonTemplate, for the designs that move money between databases.
//
//go:embed transfers.yaml.tmpl
var transfersTemplate string

// comparisonData holds the values that are filled into the scenario template for comparing
// protocols: one protocol configuration, the clients, and their scheduled requests.
type comparisonData struct {
	Configuration
	// FaultTargetPhrase names the node that is isolated or crashed, for the scenario's commentary.
	FaultTargetPhrase i18n.Message
	// Clients lists all clients.
	Clients []comparisonClient
	// Markers lists the keys that are written once during the fault and read at the end.
	Markers []marker
	// CrossReads lists the reads, during the fault, of keys that other clients have written once.
	CrossReads []marker
	// FinalReads lists the reads of all keys of the random workload, long after the last write.
	// They test eventual consistency.
	FinalReads []marker
}

// comparisonScenario returns the scenario that puts one protocol configuration through the workload
// and the faults that are common to all compared protocols.
func comparisonScenario(lab *scenarios.Lab, c Configuration) (*spec.Scenario, error) {
	source := comparisonTemplate
	if c.question == questionTransfers {
		source = transfersTemplate
	}
	t := template.Must(template.New("comparison").Funcs(template.FuncMap{"english": render.English}).Parse(source))
	data := comparisonData{c, c.describeFaultTarget(), comparisonClients(), markers(), crossReads(), finalReads()}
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

// comparisonClients returns the clients of the scenario with which a report compares protocols, four at each node. The
// first letter of a client's name gives its workload: c reads and writes registers, p writes keys
// once to detect lost writes, t makes bank transfers, and l runs list-append transactions.
func comparisonClients() []comparisonClient {
	var clients []comparisonClient
	for _, group := range []struct{ prefix, timeout string }{{"c", "1s"}, {"p", "1s"}, {"t", "2s"}, {"l", "2s"}} {
		for node := 1; node <= comparisonNodes; node++ {
			clients = append(clients, comparisonClient{fmt.Sprint(group.prefix, node), group.timeout, node})
		}
	}
	return clients
}

// marker schedules a client's read of a key, and optionally the only write that the key ever gets.
// Because nothing overwrites such a key, a final read that finds no value proves that the write was
// lost.
type marker struct {
	Client, Key             string
	WriteMillis, ReadMillis int // These are times since the start of the run.
}

// These constants give the schedule of the clients that test for lost writes. During a partition or
// crash, each client writes markersPerClient new keys (its markers), and it reads them back near the
// end of the run. A "cross read" reads another client's marker during the fault. The "final reads"
// fetch the keys x1 to x5 through every node at the very end. Times and intervals are in
// milliseconds.
const (
	markersPerClient   = 9
	firstMarkerWrite   = 8200
	firstMarkerRead    = 27000
	markerReadInterval = 40
	firstFinalRead     = 29300
	finalReadInterval  = 60
	firstCrossRead     = 12600
	crossReadInterval  = 11
	// crossReadMarker says which of a client's keys, counted from 1, other clients read during the
	// fault.
	crossReadMarker = 5
)

// markers returns the writes and reads with which a report's comparison of protocols tests for lost
// writes. While a partition or crash lasts, one client at each node writes a new key every second.
// The keys are read one after another at the end of the run.
func markers() []marker {
	var list []marker
	for i := range markersPerClient {
		for n := 1; n <= comparisonNodes; n++ {
			list = append(list, marker{
				Client: fmt.Sprintf("p%d", n), Key: fmt.Sprintf("i%d.%d", n, i+1),
				WriteMillis: firstMarkerWrite + 1000*i + 37*n, ReadMillis: firstMarkerRead + markerReadInterval*len(list),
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
func crossReads() []marker {
	var list []marker
	for n := range comparisonNodes {
		for _, distance := range []int{2, comparisonNodes - 2} {
			list = append(list, marker{
				Client: fmt.Sprintf("p%d", n+1), Key: fmt.Sprintf("i%d.%d", (n+distance)%comparisonNodes+1, crossReadMarker),
				ReadMillis: firstCrossRead + crossReadInterval*len(list),
			})
		}
	}
	return list
}

// finalReads returns the reads that end the scenario with which a report compares protocols: one
// client at each node reads every key. These reads test eventual consistency.
func finalReads() []marker {
	var list []marker
	for i, key := range []string{"x1", "x2", "x3", "x4", "x5"} {
		for n := 1; n <= comparisonNodes; n++ {
			list = append(list, marker{Client: fmt.Sprintf("p%d", n), Key: key, ReadMillis: firstFinalRead + finalReadInterval*i})
		}
	}
	return list
}
