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
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// Configuration is a protocol, with parameters, that takes part in the contest: all suffer the
// same faults while doing the same work.
type Configuration struct {
	ID         string `json:"id"`
	Title      string `json:"title"`
	Protocol   string `json:"protocol"`
	Parameters string `json:"parameters"` // as in a scenario
	// About describes how it is set up.
	About string `json:"about"`
	// Struck is the node that the cut puts on the two-node side, and that crashes.
	Struck string `json:"struck"`
	// Data tells which nodes hold what.
	Data string `json:"data"`
	// Target names Struck in the scenario.
	Target string `json:"-"`
}

// contenders lists the contenders of all protocols, in catalog order. Faults strike the
// leader if there is one, otherwise a coordinator.
func contenders(lab *scenarios.Lab) []Configuration {
	var all []Configuration
	for _, p := range lab.Catalog {
		struck, target, data := "n1, which coordinates the requests of the clients next to it", "n1", "every node holds all keys"
		if p.HasLeader() {
			struck, target = "the leader", "leader"
		}
		if p.Sharded {
			data = "one node holds a key, without a copy; each node holds about a fifth"
		}
		if p.Lab.Variants == nil && p.NewMachine == nil && p.LabOnly == "" { // it stores keys, as the contest needs
			p.Lab.Variants = []protocols.Variant{{ID: p.Name, Title: p.Name, Description: p.Summary}}
		}
		for _, c := range p.Lab.Variants {
			all = append(all, Configuration{
				ID: c.ID, Title: c.Title, Protocol: p.Name, Parameters: c.Parameters, About: c.Description,
				Struck: struck, Target: target, Data: cmp.Or(c.Placement, data),
			})
		}
	}
	return all
}

// The runs of the contest.
const (
	PhasePartition = "partition"
	PhaseCrash     = "crash" // of the leader or a coordinator
	PhaseOwner     = "owner" // another node that holds data crashes
	PhaseSlow      = "slow"
	phaseSteady    = "steady-" // and the delay
)

// steadyDelays are the one-way delays in milliseconds at which latency is
// measured without faults; costs are counted at the one of costAt.
var steadyDelays = [...]int{1, 5, 10, 20, 40}

const costAt = "steady-5ms"

//go:embed contest.yaml.tmpl
var contestTemplate string

// item is something that a client (p…) puts aside and that is read at the end.
type item struct {
	Client, Key           string
	PutMillis, ReadMillis int
}

// The items of the contest: each client puts one aside every second from
// itemsFrom on, and at the end they are read one after another.
const (
	itemsOfEach  = 9
	itemsFrom    = 8200
	itemsRead    = 27000
	itemsReadGap = 40
	lastRead     = 29300
	lastReadGap  = 60
	// crossItem is the item that clients two nodes apart read at crossRead: each has put
	// its own aside, and looks for the other's. If both find nothing, no single order
	// explains it (Lamport's own example).
	crossItem    = 5
	crossRead    = 12600
	crossReadGap = 11
)

// crossReads has each putter look for the items of the putters two nodes away: whichever
// two nodes a cut isolates, at least one has such a partner on the other side.
func crossReads() []item {
	var list []item
	for n := range nodes {
		for _, away := range []int{2, nodes - 2} {
			list = append(list, item{
				Client: fmt.Sprintf("p%d", n+1), Key: fmt.Sprintf("i%d.%d", (n+away)%nodes+1, crossItem),
				ReadMillis: crossRead + crossReadGap*len(list),
			})
		}
	}
	return list
}

// lastReads has every putter read every register at the end.
func lastReads() []item {
	var list []item
	for i, key := range []string{"x1", "x2", "x3", "x4", "x5"} {
		for n := 1; n <= nodes; n++ {
			list = append(list, item{Client: fmt.Sprintf("p%d", n), Key: key, ReadMillis: lastRead + lastReadGap*i})
		}
	}
	return list
}

func items() []item {
	var list []item
	for i := range itemsOfEach {
		for n := 1; n <= nodes; n++ {
			list = append(list, item{
				Client: fmt.Sprintf("p%d", n), Key: fmt.Sprintf("i%d.%d", n, i+1),
				PutMillis: itemsFrom + 1000*i + 37*n, ReadMillis: itemsRead + itemsReadGap*len(list),
			})
		}
	}
	return list
}

// nodes is the number of nodes in the contest, clientsEach the number of clients per node
// that read and write registers.
const (
	nodes       = 5
	clientsEach = 4
)

// setting holds the values that fill in the contest's template.
type setting struct {
	Configuration
	Clients []client
	Items   []item
	Cross   []item // reads, while a fault lasts
	Last    []item // reads, when all has long been quiet
	Delays  []int
}

// client is a session beside a node.
type client struct {
	Name, Timeout string
	Node          int
}

// clientsOf lists the clients. Those that read and write pause about as long as their
// timeout, so that an unanswered client delays few of its own operations.
func clientsOf() []client {
	var list []client
	for _, kind := range []struct {
		letter, timeout string
		each            int // beside each node
	}{{"c", "1s", clientsEach}, {"p", "1s", 1}, {"t", "2s", 1}, {"l", "2s", 1}} {
		for i := range kind.each * nodes {
			list = append(list, client{fmt.Sprintf("%s%d", kind.letter, i+1), kind.timeout, i%nodes + 1})
		}
	}
	return list
}

// Names joins the names of the clients that begin with a letter.
func (s setting) Names(letter string) string {
	var names []string
	for _, c := range s.Clients {
		if strings.HasPrefix(c.Name, letter) {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, ", ")
}

// Row is one line of a report's tables: something that is run in some phases.
type Row struct {
	Configuration
	// Scenario is nil for a recorded history.
	Scenario *spec.Scenario
	Phases   []string // the names of its runs

	samples [][]sample // by phase and seed, once they are collected
}

func (r *Row) run(phase string) *spec.Run {
	return find(r.Scenario.Runs, func(run *spec.Run) bool { return run.Name == phase })
}

// ComparisonRows returns the rows of the contest: of all contenders, or of those that
// are named, by their own name or by that of their protocol.
func ComparisonRows(lab *scenarios.Lab, names []string) ([]Row, error) {
	var rows []Row
	for _, c := range contenders(lab) {
		if len(names) > 0 && !slices.Contains(names, c.ID) && !slices.Contains(names, c.Protocol) {
			continue
		}
		var text bytes.Buffer
		err := template.Must(template.New("contest").Parse(contestTemplate)).Execute(&text, setting{c, clientsOf(), items(), crossReads(), lastReads(), steadyDelays[:]})
		scenario, invalid := lab.Parse("contest-"+c.ID+".yaml", &text)
		if err = cmp.Or(err, invalid); err != nil {
			return nil, fmt.Errorf("reports: the contest: %w", err)
		}
		row := Row{Configuration: c, Scenario: scenario}
		for i := range scenario.Runs {
			row.Phases = append(row.Phases, scenario.Runs[i].Name)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// ScenarioRows returns a row for each run of a scenario, or for those of the protocols
// that are named.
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
		rows = append(rows, Row{
			Configuration: Configuration{ID: run.Name, Title: cmp.Or(run.Title, run.Name), Protocol: run.Protocol, Parameters: strings.Join(parameters, ", ")},
			Scenario:      scenario, Phases: []string{run.Name},
		})
	}
	return rows
}

// ConfigurationNames returns the names that Contest accepts.
func ConfigurationNames(lab *scenarios.Lab) []string {
	var names []string
	for _, c := range contenders(lab) {
		names = append(names, c.ID)
		if !slices.Contains(names, c.Protocol) {
			names = append(names, c.Protocol)
		}
	}
	return names
}
