package spec

import (
	"slices"
	"time"

	"quorumlab/protocols/i18n"
)

// Scenario is one scenario file, checked. Everything that the file leaves out has its
// default, names of nodes and clients are resolved to ids, and every run is self-contained.
type Scenario struct {
	Heading
	// Runs are in the order of the file; a file without `runs` has one run,
	// named MainRun.
	Runs []Run
	// Text is the file as it was read.
	Text string
	// Canonical is the document after all overrides, as JSON on one line.
	// Since JSON is YAML, Parse reads it back to an equal Scenario (Text
	// apart): a trace that embeds it is replayed without the file.
	Canonical string
}

// HasSwarm reports whether a sweep may add faults to some run.
func (s *Scenario) HasSwarm() bool {
	return slices.ContainsFunc(s.Runs, func(r Run) bool { return r.HasSwarm() })
}

// Heading is a scenario's description of itself.
type Heading struct {
	// The scenario's name, in-kebab-case; in the library that of the file.
	Name string `yaml:"name" jsonschema:"required"`
	// One line: what it shows.
	Title string `yaml:"title,omitempty"`
	// An explanation for the reader.
	About string `yaml:"about,omitempty"`
	// The source of what it shows.
	Source string `yaml:"source,omitempty"`
}

// document is a scenario file as it is written.
type document struct {
	Heading
	Run
	// Runs of the scenario by name. Each overrides the top level: a section that is a
	// mapping key by key, any other as a whole. Without runs there is one, named main.
	Runs map[string]Run `yaml:"runs"`
	// What each run must show, by the run's name; `all` stands for every run.
	Expect map[string]Expectation `yaml:"expect"`
}

// MainRun names the only run of a scenario that has no `runs`.
const MainRun = "main"

// Run is one run of a scenario: the file's top level with the run's own
// section laid over it (mappings merge, everything else is replaced).
//
// Parameters holds only what the file sets; the rest are the protocol's defaults. Initial
// is not an operation: the runner puts it into every node's fresh state machine and into
// the model that judges the history. Script and Timeline are ordered by At, then by the
// file's order. Deadline is the time limit for the availability figure; clients wait their
// own Timeout.
type Run struct {
	Name string
	// One line: what this run shows.
	Title string `yaml:"title,omitempty"`
	// The protocol that the nodes run; `quorumlab list protocols` lists them. `none`:
	// there are only applications. Or your own program: {program: node.wasm}.
	Protocol string   `yaml:"protocol" as:"protocol"`
	Program  *Program // nil if the nodes run none
	// Parameters of the protocol; see `quorumlab list protocols`.
	Parameters map[string]string `yaml:"parameters"`
	// Nodes that use the others, by kind (see `quorumlab list applications`): a name, a
	// list of names, or how many. Their parameters are given with the protocol's.
	Applications Applications `yaml:"applications,omitempty"`
	// The machines. Default: three nodes, n1 to n3.
	Cluster Cluster `yaml:"cluster"`
	// The network between the nodes.
	Links Links `yaml:"links"`
	// The client sessions. Default: one at each node.
	Clients []Client `yaml:"clients"`
	// Values that keys have before the run begins.
	Initial map[string]string `yaml:"initial"`
	// What the clients do.
	Workload `yaml:"workload"`
	// Faults and narration.
	Timeline []Entry `yaml:"timeline"`
	// Virtual time at which the run ends. Default 30s.
	Until time.Duration `yaml:"until" above0:"the end of the run"`
	// An operation answered later than this counts as unavailable. Default 1s.
	Deadline time.Duration `yaml:"deadline" above0:"the deadline"`
	// What is required once all faults are over.
	Recovery `yaml:"liveness,omitempty"`
	// Faults that `quorumlab sweep` may add, chosen by the seed.
	Swarm Swarm `yaml:"swarm"`
	// Bounds within which `quorumlab check` explores the run, such as {from: 5s, crashes:
	// 1}, and the protocol's parameters that differ there; `quorumlab check SCENARIO`
	// prints them all.
	Check map[string]string `yaml:"check"`
	// What it teaches about the systems and claims in the project's original lecture notes,
	// keyed by name; `quorumlab list rows` lists them.
	Topics Topics `yaml:"topics,omitempty"`

	Expect Expectation
	// Sometimes holds conditions that are counted but not required of this run: a sweep
	// must reach them. They appear in no file: see scenarios.Swarm.
	Sometimes []Condition
	// Required describes the expectations that were given on the command line. It appears in
	// no file: see scenarios.Require.
	Required []string
	// Unchecked lists the expectations that were taken out of the run. It appears in no file.
	Unchecked []Unchecked
	// Episodic is true if the faults are drawn with pauses for recovery. It appears in no
	// file: see scenarios.SwarmInEpisodes.
	Episodic bool
}

// Unchecked is an expectation that was not checked.
type Unchecked struct {
	// Run names the run; a sweep writes it as scenario/run.
	Run string `json:"run"`
	// Expectation describes what was expected, with its bound.
	Expectation string `json:"expectation"`
	// Reason says why it was not checked.
	Reason i18n.Message `json:"reason"`
}

// has leaves out a swarm that draws nothing.
func (r *Run) has(key string) bool { return key != "swarm" || r.HasSwarm() }

// HasSwarm reports whether faults may be drawn for the run.
func (r *Run) HasSwarm() bool { return len(r.Swarm.Faults) > 0 }

// Recovery is what is demanded once all faults are over.
type Recovery struct {
	// How long after the end of the last fault operations must succeed again.
	Liveness time.Duration `yaml:"within" jsonschema:"required" above0:"the bound of liveness"`
}

// OneMillion is 100% in parts per million.
const OneMillion = 1_000_000
