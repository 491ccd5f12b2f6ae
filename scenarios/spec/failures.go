package spec

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols/i18n"
)

// failure holds the entries that one of a scenario's `failures` adds to the timeline.
type failure []Entry

// maxFailures limits the failures of a scenario, each of which multiplies its runs.
const maxFailures = 12

func (f *failure) decode(d *decoder, t *tree) {
	*f = d.timeline(&tree{kind: kindSequence, position: t.position, items: d.items(t, true)})
}

// addRuns adds the run in an entry of `runs` to s, once for each of the failures if there are any.
func (s *Scenario) addRuns(d *decoder, root *tree, design *entry, failures, expect []*entry) {
	if len(failures) == 0 {
		s.Runs = append(s.Runs, d.decodeRun(Run{Name: design.key}, merge(root, design.value, true), expect))
	}
	for _, f := range failures {
		run := Run{Name: design.key + "-" + f.key, Design: design.key, Failure: f.key}
		if design.key == MainRun {
			run.Name = f.key
		}
		if slices.ContainsFunc(s.Runs, func(other Run) bool { return other.Name == run.Name }) {
			d.report(f.position, "two runs would be named "+run.Name, "rename the run or the failure")
		}
		document := merge(root, design.value, true)
		timeline := &tree{kind: kindSequence, position: f.position, items: d.items(f.value, true)}
		if common := child(document, "timeline"); common != nil {
			timeline.items = slices.Concat(common.items, timeline.items)
		}
		override := &tree{kind: kindMapping, position: document.position, entries: []*entry{{"timeline", f.position, timeline}}}
		run = d.decodeRun(run, merge(document, override, false), expect)
		run.FailureAt = d.startOf(f.value, run.Until)
		s.Runs = append(s.Runs, run)
	}
}

// startOf returns the earliest time of the faults in one of the `failures` of the run that was decoded last, but no later than end.
func (d *decoder) startOf(failure *tree, end time.Duration) time.Duration {
	for _, item := range d.items(failure, true) {
		for _, e := range d.decodeEntries(item) {
			if e.Action.Kind() != "" {
				end = min(end, e.At)
			}
		}
	}
	return end
}

// ServiceTargets holds what a design must achieve with every seed and under every failure. Each number but `served` is an upper limit.
type ServiceTargets struct {
	// ReadLatency limits the latency of reads at each place. A duration limits the median while nothing has failed.
	ReadLatency *LatencyTarget `yaml:"read-latency,omitempty"`
	// WriteLatency limits that of writes.
	WriteLatency *LatencyTarget `yaml:"write-latency,omitempty"`
	// Outage limits the time for which a failure leaves clients without reads or without writes. It does not
	// apply to clients whose nodes are all down, or whom `isolate` or `minority` has cut off.
	Outage *time.Duration `yaml:"outage,omitempty"`
	// LostWrites limits the acknowledged writes that one failure loses.
	LostWrites *int `yaml:"lost-writes,omitempty"`
	// Convergence limits the time from the end of a failure until the replicas agree again.
	Convergence *time.Duration `yaml:"convergence,omitempty"`
	// Consistency names a model that no run may violate.
	Consistency string `yaml:"consistency,omitempty" as:"linearizable|sequential|causal|read-your-writes|monotonic-reads|eventual"`
	// Isolation names the level of isolation that transactions must have. Half a transfer may be visible only up to read-committed.
	Isolation string `yaml:"isolation,omitempty" as:"strict-serializable|serializable|snapshot-isolation|repeatable-read|consistent-view|read-atomic|read-committed|read-uncommitted"`
	// TransferLatency limits the latency of transfers between accounts in different databases, as read-latency does that of reads.
	TransferLatency *LatencyTarget `yaml:"transfer-latency,omitempty"`
	// AllOrNothing demands that in the end a transfer has changed both accounts or neither, as its client was told. Default false.
	AllOrNothing bool `yaml:"all-or-nothing,omitempty"`
	// HalfVisible limits the time for which clients can read one account with a transfer, and the other without it.
	HalfVisible *time.Duration `yaml:"half-visible,omitempty"`
	// Locked limits the time for which a transaction keeps keys locked at a database that is running.
	Locked *time.Duration `yaml:"locked,omitempty"`
	// Served is the least share of the requests that must succeed during a partition, for the clients that are not cut off.
	Served *network.Probability `yaml:"served,omitempty"`
}

// LatencyTarget limits how long requests take from the time at which they are due. One that gets no answer takes for ever.
type LatencyTarget struct {
	// Limit is the longest time that the requests up to the percentile may take.
	Limit time.Duration `yaml:"limit" jsonschema:"required"`
	// Percentile is the share of the requests that must keep the limit, such as 99%. Default 50%.
	Percentile network.Probability `yaml:"percentile" above0:"a share"`
	// DuringFailure applies the limit to the requests during each failure too, at the places to which `outage` applies.
	// Default false.
	DuringFailure bool `yaml:"during-failure,omitempty"`
}

// Median is the default of LatencyTarget.Percentile.
const Median = network.Certain / 2

func (l *LatencyTarget) decode(d *decoder, t *tree) {
	if *l = (LatencyTarget{Percentile: Median}); t.kind == kindMapping {
		d.decodeStructs(t, l)
	} else {
		d.decodeInto(t, &l.Limit)
	}
}

// noteUncheckedTargets records that a single run says nothing about the targets.
func (r *Run) noteUncheckedTargets() {
	if r.Targets != (ServiceTargets{}) {
		r.Unchecked = append(r.Unchecked, Unchecked{Run: r.Name, Expectation: "targets", Reason: i18n.New("report.targets.unchecked")})
	}
}
