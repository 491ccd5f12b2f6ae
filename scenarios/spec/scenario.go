package spec

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Scenario is a parsed and validated scenario file. Omitted keys have their defaults, the names of
// nodes and clients are resolved to IDs, and every run is self-contained.
type Scenario struct {
	// Heading holds the scenario's name and description.
	Heading
	// Runs holds the runs in file order. A file without `runs` has one run, named MainRun.
	Runs []Run
	// Text is the file as it was read.
	Text string
	// Canonical is the document after all overrides, as JSON on one line. JSON is a subset of YAML,
	// so Parse turns Canonical back into an equal Scenario, except for Text. Traces embed Canonical
	// and can therefore be replayed without the scenario file.
	Canonical string
}

// HasSwarm reports whether at least one of the scenario's runs allows random faults to be added
// when it is repeated with many seeds (swarm testing).
func (s *Scenario) HasSwarm() bool {
	return slices.ContainsFunc(s.Runs, func(r Run) bool { return r.HasSwarm() })
}

// Heading holds the YAML keys that name and describe a scenario.
type Heading struct {
	// Name identifies the scenario, in-kebab-case. In the library it equals the file name.
	Name string `yaml:"name" jsonschema:"required"`
	// Title says in one line what the scenario shows.
	Title string `yaml:"title,omitempty"`
	// About explains the scenario to the reader.
	About string `yaml:"about,omitempty"`
	// Conclusion says in a sentence or two what a lesson has shown. The reader sees it after the last run,
	// unless that run has been changed.
	Conclusion string `yaml:"conclusion,omitempty"`
	// Source cites the paper, book or incident that the scenario is based on.
	Source string `yaml:"source,omitempty"`
	// Code lists the functions whose work a lesson has shown, such as "protocols/raft/election.go Node.campaign":
	// a path from the root of quorumlab's source, and a name. The reader sees them after the conclusion.
	Code []Function `yaml:"code,omitempty"`
	// Seed is the seed for a command that takes one, such as `run` or `step`, if its flag is not given. Default 1.
	Seed *uint64 `yaml:"seed,omitempty"`
	// Moment is the time at which the screen of `step` and the site open a run. A saved experiment has it. Default: the start.
	Moment time.Duration `yaml:"moment,omitempty"`
}

// document is the top level of a scenario file as it is written: the scenario's name, the defaults
// for all its runs, each run's own section, and the expected results.
type document struct {
	Heading
	Run
	// Runs lists the scenario's runs by name. Each run overrides the top level: mappings are merged
	// key by key, and other values are replaced. Default: one run, named main.
	Runs map[string]Run `yaml:"runs"`
	// Failures lists by name what each of the runs is to survive: an entry of a timeline, or a list of them. Each run is then
	// made once for each failure, under the name RUN-FAILURE.
	Failures map[string]failure `yaml:"failures"`
	// Expect holds the expected results by run name. The name `all` stands for every run.
	Expect map[string]Expectation `yaml:"expect"`
}

// MainRun is the name of a scenario's only run, if the scenario file does not list several variants
// under the key `runs`.
const MainRun = "main"

// Run describes one execution within a scenario: a cluster, its client operations, its faults and
// the expected results. It consists of the scenario file's top level, overridden by the run's own
// section. YAML mappings are merged, and all other values are replaced.
type Run struct {
	// Name is the run's key in `runs`, or MainRun.
	Name string
	// Scenario is the name of the scenario to which the run belongs.
	Scenario string
	// Design is the key in `runs` from which this run comes, if the file has `failures`. Otherwise it is "".
	Design string
	// Failure is the run's key in `failures`, or "". Render keeps neither this nor Design.
	Failure string
	// FailureAt is the earliest time of that failure's faults, or Until if it has none. Render does not keep it.
	FailureAt time.Duration
	// Title says in one line what this run shows.
	Title string `yaml:"title,omitempty"`
	// Protocol names the protocol that the nodes run; `quorumlab list protocols` lists the names.
	// `none` means that there are only applications. {program: node.wasm} runs your own program.
	Protocol string `yaml:"protocol" as:"protocol"`
	// Program describes the external program that the nodes run, or is nil.
	Program *Program
	// Service is the protocol's protocols.Lab.Service, or nil if the clients use a key-value store or a program.
	Service *protocols.Service
	// Parameters sets parameters of the protocol; see `quorumlab list protocols`. All other
	// parameters keep their defaults.
	Parameters map[string]string `yaml:"parameters"`
	// Applications adds nodes that use the cluster as a service, by kind (see `quorumlab list
	// applications`). Each kind takes a name, a list of names or a count. Their parameters go under
	// `parameters`.
	Applications Applications `yaml:"applications,omitempty"`
	// Regions places the nodes. Each region has a number of them, such as east: 2 for east1 and east2, or a list of names.
	// A region's name then stands for its nodes in faults and in `members`, and places a client.
	Regions Regions `yaml:"regions,omitempty"`
	// RoundTrips gives the round-trip time between each two regions, such as {east <-> west: 64ms}. Within a region
	// `links.delay` applies, whose default is then 250us.
	RoundTrips RoundTrips `yaml:"round-trips,omitempty"`
	// Cluster describes the machines. Default: three nodes, n1 to n3.
	Cluster Cluster `yaml:"cluster"`
	// Links describes the network between the nodes.
	Links Links `yaml:"links"`
	// Clients lists the client sessions. Default: one client at each node.
	Clients []Client `yaml:"clients"`
	// Initial holds the values that keys have before the run begins. They are loaded into every
	// node's state machine and do not appear as operations in the history.
	Initial map[string]string `yaml:"initial"`
	// Workload describes the operations that the clients perform.
	Workload `yaml:"workload"`
	// Timeline lists faults and narration. Entries take effect in order of time, and in file order
	// at equal times. If any entry waits for an event or claims one, all take effect in file order.
	Timeline []Entry `yaml:"timeline"`
	// Until is the virtual time at which the run ends. Default 30s.
	Until time.Duration `yaml:"until" above0:"the end of the run"`
	// MaxSteps is the number of simulator steps at which the run fails with a message storm, which
	// violates `no-failure`. One tick may have a hundredth of them, or 50,000 if that is more.
	// Default: no limit.
	MaxSteps int `yaml:"max-steps,omitempty" above0:"a number of steps"`
	// Deadline is the latency above which an operation counts as unavailable. It does not change
	// how long clients wait. Default 1s.
	Deadline time.Duration `yaml:"deadline" above0:"the deadline"`
	// Recovery says how soon the cluster must recover after a fault begins or ends.
	Recovery `yaml:"liveness,omitempty"`
	// Targets says what `quorumlab report` demands of a design.
	Targets ServiceTargets `yaml:"targets,omitempty"`
	// Swarm describes the random faults that `quorumlab sweep` may add.
	Swarm Swarm `yaml:"swarm"`
	// Check sets the bounds within which `quorumlab check` explores the run, such as {from: 5s,
	// crashes: 1}, and may override protocol parameters for the exploration. `quorumlab check
	// SCENARIO` prints all bounds.
	Check map[string]string `yaml:"check"`
	// Level is the level of detail at which the stepper opens the run: `values` shows each node's value and the
	// requests, and `messages` adds the protocol. Default: messages.
	Level Level `yaml:"level,omitempty"`
	// Beside names another run, which the stepper shows beside this one on the same timeline.
	Beside string `yaml:"beside,omitempty"`
	// Topics says what the run teaches about systems and claims of the course, by topic name;
	// `quorumlab list rows` lists the names.
	Topics Topics `yaml:"topics,omitempty"`

	// Expect holds the expected results: the section `expect.all`, overridden by the run's own.
	Expect Expectation
	// Sometimes holds events that need not occur in this run, but should occur with some seed when
	// the run is repeated with random faults. The field has no YAML key of its own.
	Sometimes []expect.Condition
	// Required describes the expected results that the user gave on the command line. They are
	// enforced even under random faults. A scenario file cannot set this field.
	Required []string
	// Unchecked lists the expected results that were removed from the run, with the reasons. A
	// scenario file cannot set this field.
	Unchecked []Unchecked
	// IsTimelineWaived is true if the run has been changed so that the narration in its Timeline
	// need not be true. The narration is then not checked against what happens. A scenario file
	// cannot set this field.
	IsTimelineWaived bool
	// Described is the run as its file defines it, if overrides have changed the run and kept its narration.
	// It is nil otherwise. A scenario file cannot set this field.
	Described *Run
	// Episodic is true if random faults come in bursts, with pauses for recovery between them. It
	// cannot be set in a scenario file.
	Episodic bool
	// Subject is what the run tests. It is nil for a protocol in Go. A scenario file cannot set this field.
	Subject Subject
}

// Level is a level of detail of the stepper.
type Level string

// These are the levels of detail.
const (
	Values   Level = "values"
	Messages Level = "messages"
)

func (Level) choices() []string { return toStrings(Values, Messages) }

// RunIndex returns the index of the run with the given name, or -1.
func (s *Scenario) RunIndex(name string) int {
	return slices.IndexFunc(s.Runs, func(r Run) bool { return r.Name == name })
}

// Unchecked records that one of a scenario's expected results was not checked, and why.
type Unchecked struct {
	// Run is the name of the run. In a report on many seeds it has the form scenario/run.
	Run string `json:"run"`
	// Expectation describes what was expected, including any limit on a measured value, such as ">=
	// 99%".
	Expectation string `json:"expectation"`
	// Description is Expectation as a message that can be translated. It is empty if there is no
	// such message, and in a report that was read from JSON.
	Description i18n.Message `json:"-"`
	// Reason says why it was not checked.
	Reason i18n.Message `json:"reason"`
}

// writesKey reports whether a YAML key is written when the run is encoded. The section `swarm` is
// omitted if the run allows no random faults.
func (r *Run) writesKey(key string) bool { return key != "swarm" || r.HasSwarm() }

// HasSwarm reports whether random faults may be added to the run when it is repeated with many
// seeds (swarm testing).
func (r *Run) HasSwarm() bool { return len(r.Swarm.Faults) > 0 }

// HasFaults reports whether the run's timeline has any fault.
func (r *Run) HasFaults() bool {
	return slices.ContainsFunc(r.Timeline, func(e Entry) bool { return e.Action.Kind() != "" })
}

// HasNarration reports whether the run has a line of commentary or a question.
func (r *Run) HasNarration() bool {
	return slices.ContainsFunc(r.Timeline, func(e Entry) bool { return e.IsNarration() })
}

// Recovery is a scenario's liveness requirement: how soon client operations must succeed again
// after a fault has begun or ended, if a quorum is healthy.
type Recovery struct {
	// Liveness is the time after the beginning or end of a fault within which operations must succeed
	// again.
	Liveness time.Duration `yaml:"within" jsonschema:"required" above0:"the bound of liveness"`
}

// OneMillion is 100% in parts per million, the unit of shares and clock drifts.
const OneMillion = 1_000_000

// Topics maps the name of a topic in the built-in course on distributed systems, such as "2PC", to
// one sentence on what a run teaches about that topic.
type Topics map[string]string

// TopicNames returns the topics of the built-in course on distributed systems, in the order in
// which `quorumlab list rows` prints them.
func TopicNames() []string {
	return []string{
		"from one application to distributed services",
		"sticky sessions", "session replication", "central session cache",
		"configuration centre", "disconf", "diamond", "doozer", "etcd", "zookeeper",
		"transfer from A to B", "XA", "TCC and Saga", "messages", "compensation",
		"lock by MySQL", "lock by Redis or memcached", "lock by ZooKeeper", "local mutex",
		"strong, weak and eventual consistency", "availability", "an unstable tier", "partition tolerance and scaling",
		"CAP proof, no partition", "CAP proof, stale answer", "CAP proof, no answer", "at most two of three",
		"CA without P", "Spanner", "CP without A", "Redis, HBase and ZooKeeper are CP", "AP without C",
		"BASE, basically available", "BASE, soft state", "BASE, eventual consistency", "2PC, 3PC, Paxos and Zab come out of BASE",
		"2PC", "3PC", "Paxos", "Zab",
		"crontab", "distributed scheduler", "Quartz", "Elastic-Job", "ZooKeeper solves data consistency",
	}
}

// decode reads from the YAML mapping t what a run teaches about each topic of the built-in course,
// and rejects unknown topics.
func (topics *Topics) decode(d *decoder, t *tree) {
	if d.decodeInto(t, (*map[string]string)(topics)); t.kind == kindMapping {
		d.validateKeys(t, "topic", TopicNames())
	}
}

// Translation maps the texts of a scenario to another language. The key for a line of commentary is
// its English text. Other keys are "title", "about" and "conclusion", and the
// key for the title of a run is "run NAME".
type Translation map[string]string

// Line translates one line of the commentary that a scenario shows to its reader. It returns the
// text unchanged if there is no translation.
func (t Translation) Line(text string) string { return cmp.Or(t[text], text) }

// Translate returns a copy of s with translated titles, introduction and narration. The copy runs
// identically and produces the same traces.
func (t Translation) Translate(s *Scenario) *Scenario {
	translated := *s
	translated.Title, translated.About = cmp.Or(t["title"], s.Title), cmp.Or(t["about"], s.About)
	translated.Conclusion = cmp.Or(t["conclusion"], s.Conclusion)
	translated.Runs = slices.Clone(s.Runs)
	for i := range translated.Runs {
		run := &translated.Runs[i]
		run.Title, run.Timeline = cmp.Or(t["run "+run.Name], run.Title), slices.Clone(run.Timeline)
		for k := range run.Timeline {
			entry := &run.Timeline[k]
			switch a := entry.Action.(type) {
			case Say:
				entry.Action = Say{t.Line(a.Text)}
			case Ask:
				choices := make([]Choice, len(a.Choices))
				for i, choice := range a.Choices {
					choices[i] = Choice{t.Line(choice.Text), choice.Correct, t.Line(choice.Why)}
				}
				entry.Action = Ask{t.Line(a.Question), choices}
			}
		}
	}
	return &translated
}
