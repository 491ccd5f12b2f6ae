package reports

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// schemaVersion is the version of the format of report.json.
const schemaVersion = 4

// Report compares several protocol configurations, or several client histories loaded from files.
// It gives their consistency, availability, latency and cost, aggregated over all runs. Its JSON
// form is report.json.
type Report struct {
	// Lang is the code of the language of the pages and plots. "" means English.
	Lang string `json:"-"`
	// Schema is the version of the JSON format.
	Schema int `json:"schema"`
	// Command is the command line that reproduces the report.
	Command string `json:"command"`
	// CodeVersion is the version of the program that made the report.
	CodeVersion string `json:"code_version"`
	// Seeds is the range of seeds with which each experiment was run.
	Seeds SeedRange `json:"seeds"`
	// Recorded is true if the report is about client histories loaded from files instead of
	// simulated runs.
	Recorded bool `json:"recorded"`
	// Steps is the total number of simulated steps.
	Steps uint64 `json:"steps"`
	// Runs is the total number of runs.
	Runs int `json:"runs"`
	// Models lists the consistency models and isolation levels that were checked, strongest first.
	Models []Model `json:"models"`
	// Conclusion is that of the first question.
	Conclusion
	// Questions holds the one question of a scenario, or the two of the built-in comparison.
	Questions []*Question `json:"questions"`
	// Rows holds the results of each configuration.
	Rows []RowReport `json:"rows"`
	// Partition puts real servers beside the simulated stores. It is empty unless some were measured.
	Partition []PartitionRow `json:"partition,omitempty"`
	// Bugs describes the results that point to a bug: a violated invariant, or an outcome that
	// theory rules out.
	Bugs []i18n.Message `json:"bugs"`
	// Failure is the first unexpected panic or nondeterminism of a node, with its stack, or nil.
	Failure *sim.Failure `json:"-"`
	// Unchecked lists the expected results that the user's scenario file declares. A report only
	// measures, so it checks none of them.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
}

// SeedRange describes the seeds of a report's runs.
type SeedRange struct {
	// First is the first seed.
	First uint64 `json:"first"`
	// Last is the last seed.
	Last uint64 `json:"last"`
	// N is the number of seeds.
	N int `json:"n"`
}

// RowReport is one row in the tables of a report that compares protocols. It holds the results of
// one protocol configuration, or of one history of client operations that was read from a file
// instead of simulated.
type RowReport struct {
	// Configuration identifies the protocol and its parameters.
	Configuration
	// ScenarioFile is the path of the scenario within the report's folder, or "" for a recorded history.
	ScenarioFile string `json:"scenario_file,omitempty"`
	// Scenario is the name of the scenario, or "" for a recorded history.
	Scenario string `json:"scenario,omitempty"`
	// Nodes is the number of servers, or 0 for a recorded history.
	Nodes int `json:"nodes"`
	// Leaders names the nodes that led when a failure began.
	Leaders []string `json:"leaders,omitempty"`
	// CAP is "CP", "AP" or "neither", or "" if the runs do not show it.
	CAP string `json:"cap"`
	// Family is "ACID" if transactions are meant to be isolated, and "BASE" if they are not. It is "" if
	// neither fits, and in the question on replicas.
	Family string `json:"family,omitempty"`
	// Outcomes says what happens to one transfer if each failure comes at each of its stages.
	Outcomes []Outcome `json:"outcomes,omitempty"`
	// PACELC is the classification that follows from the measurements.
	PACELC PACELC `json:"pacelc"`
	// Cells holds the worst figure of all runs for each measure.
	Cells []Cell `json:"worst"`
	// Targets is nil unless the scenario states some.
	Targets *TargetReport `json:"targets,omitempty"`
	// ReplayPage is the path of a page that plays a few requests on this design beside the best other one.
	ReplayPage string `json:"replay_page,omitempty"`
	// Unsupported lists the kinds of operation that the protocol rejects. No figure counts them.
	Unsupported []history.Kind `json:"unsupported,omitempty"`
	// Explanations describes the design, and says what its figures do not.
	Explanations []i18n.Message `json:"explanations"`
	// Phases holds the results in each simulated situation, such as a partition.
	Phases []PhaseReport `json:"phases"`
	// Verdicts holds the verdict over all runs on each of the consistency models in Report.Models,
	// in the same order.
	Verdicts []VerdictReport `json:"verdicts"`
	// Connected counts the runs with enough reads in which no fault has done more than change the links' conditions, and those
	// of them that were not linearizable.
	Connected PhaseCount `json:"connected_runs"`
	// Visibility gives the probability that a read sees a write, by the time since the write was
	// acknowledged (t-visibility). It is measured without faults, and only for a random workload.
	Visibility []VisibilityBucket `json:"t_visibility"`
	// Cost holds the cost of one read and of one write.
	Cost []CostReport `json:"cost"`
	// BackgroundMessages is the number of messages per second that no request caused.
	BackgroundMessages *Figure `json:"background_messages_per_second"`
	// ViolatedInvariants names the protocol's invariants that a run violated unexpectedly.
	ViolatedInvariants []string `json:"invariants_violated"`
}

// PACELC classifies a protocol configuration as in Abadi, "Consistency Tradeoffs in Modern
// Distributed Database System Design" (2012): during a partition (P) it keeps availability (A) or
// consistency (C); else (E) it prefers low latency (L) or consistency (C).
type PACELC struct {
	// Label is the whole classification, such as "PA/EL".
	Label string `json:"label"`
	// Partition is "A", "C", "–" if the configuration kept neither, or "?" if that is unknown.
	Partition string `json:"partition"`
	// Else is "L", "C", or "?" if the runs do not show it.
	Else string `json:"else"`
}

// PhaseReport holds one protocol configuration's results in one phase. A phase is a situation, such
// as a partition or a crash, that is simulated once with each random seed.
type PhaseReport struct {
	// Name is that of the Phase.
	Name string `json:"name"`
	// Title describes the phase. It is empty except in the built-in comparison.
	Title i18n.Message `json:"title"`
	// Runs is the number of runs, one for each seed and place of the leader.
	Runs int `json:"runs"`
	// RunsWithFault counts the runs in which a fault took effect.
	RunsWithFault int `json:"runs_with_fault"`
	// HasPartition is true if a partition has cut links in some run.
	HasPartition bool `json:"partition"`
	// HasCrash is true if a node has crashed in some run.
	HasCrash bool `json:"crash"`
	// Sides holds the availability and latency at each place, such as a region or the majority side of a partition.
	Sides []SideReport `json:"sides"`
	// Timeline shows who was served in the worst run.
	Timeline Timeline `json:"timeline"`
	// Staleness says how many reads were stale, and by how much.
	Staleness StalenessReport `json:"staleness"`
	// Replicas says how far replicas diverged. It is nil if keys are not replicated or not observable.
	Replicas *ReplicaReport `json:"replicas"`
	// LostWrites counts the acknowledged writes that were lost.
	LostWrites LostWritesReport `json:"lost_updates"`
	// InDoubt says how long participants were blocked. It is nil without an atomic commit protocol.
	InDoubt *InDoubtReport `json:"in_doubt"`
	// DecidedTxns counts the transactions that some node committed or aborted.
	DecidedTxns int `json:"transactions_decided"`
	// ExpectedViolations names the invariants that were violated as the scenario expects.
	ExpectedViolations []string `json:"expected_violations,omitempty"`
	// MixedTxns counts the transactions that one node committed and another aborted.
	MixedTxns int `json:"transactions_mixed"`
	// Verdicts holds the result in this situation for each of the consistency models in
	// Report.Models. Linearizability is first.
	Verdicts []verdict.Status `json:"verdicts"`

	samples []sample
}

// SideReport holds what the clients at one place saw during a fault, such as those in a region, on the minority side of
// a partition, or at a crashed node.
type SideReport struct {
	// Side is the name of the group of clients, such as "majority".
	Side string `json:"side"`
	// Total is the availability of all supported kinds of operation together.
	Total Availability `json:"total"`
	// Outage is the time without service (see measure.Outages).
	Outage *Figure `json:"outage"`
	// LostWrites is the number of these clients' acknowledged writes that a run has lost.
	LostWrites *Figure `json:"lost_writes"`
	// Kinds holds the results for each kind of operation that the clients requested.
	Kinds []KindReport `json:"kinds"`
}

// KindReport holds the availability and latency of one kind of operation, such as reads, for one
// group of clients during a fault.
type KindReport struct {
	// Kind is the kind of operation.
	Kind history.Kind `json:"kind"`
	// Availability is the share of operations that succeeded within the deadline.
	Availability Availability `json:"availability"`
	// Latency is the latency of the operations that succeeded, however late.
	Latency Latency `json:"latency"`
	// LatencyBefore is the latency before the first fault.
	LatencyBefore Latency `json:"latency_before"`
}

// StalenessReport describes the stale reads of one protocol configuration in one simulated
// situation, such as a partition. A read is stale if it misses a write that was acknowledged before
// the read began.
type StalenessReport struct {
	// Reads is the number of reads that were examined.
	Reads int `json:"reads"`
	// Stale counts the reads that the clients' history shows to be stale.
	Stale int `json:"stale"`
	// MaxMissedWrites is the largest number of acknowledged writes that one read missed.
	MaxMissedWrites int `json:"k_max"`
	// AgeP50 is the median age of the stale reads in milliseconds, or nil if no age is known. A
	// read's age is how long its result had been out of date when the read began.
	AgeP50 *float64 `json:"t_p50_ms"`
	// AgeP99 is the 99th percentile of the ages of the stale reads in milliseconds, or nil.
	AgeP99 *float64 `json:"t_p99_ms"`
	// AgeMax is the largest age of a stale read in milliseconds, or nil.
	AgeMax *float64 `json:"t_max_ms"`
	// Percent is the percentage of stale reads in a run.
	Percent *Figure `json:"percent"`
	// PercentInFault is that percentage among the reads that were answered while the faults lasted.
	PercentInFault *Figure `json:"percent_in_fault"`
}

// VisibilityBucket is one point of the curve that shows how soon writes become visible. It counts
// the reads that began within one range of times after a write was acknowledged, and how many of
// them returned the written value.
type VisibilityBucket struct {
	// FromMillis is the exclusive lower bound of the time from the acknowledgement to the read.
	FromMillis float64 `json:"from_ms"`
	// ToMillis is the inclusive upper bound of the time from the acknowledgement to the read.
	ToMillis float64 `json:"to_ms"`
	// Reads is the number of reads in the range.
	Reads int `json:"reads"`
	// Fresh counts the reads that returned the written value.
	Fresh int `json:"fresh"`
}

// ReplicaReport says how far the replicas of a key diverged, and how soon they agreed again.
type ReplicaReport struct {
	// DivergentKeys is the largest percentage of the keys on which the replicas differed at one time.
	DivergentKeys *Figure `json:"divergent_keys"`
	// HealedRuns counts the runs whose faults have all ended. Only they have a time of convergence.
	HealedRuns int `json:"healed_runs"`
	// Divergence is the longest time for which they differed on one key.
	Divergence *Figure `json:"divergence"`
	// IsDivergenceOpen is true if a long divergence had not ended when a run did.
	IsDivergenceOpen bool `json:"divergence_open"`
	// Convergence is the time from the end of the fault until the replicas agree.
	Convergence *Figure `json:"convergence"`
}

// LostWritesReport counts the acknowledged writes that were lost.
type LostWritesReport struct {
	// Acknowledged is the number of acknowledged writes.
	Acknowledged int `json:"acknowledged"`
	// Lost counts the writes that the nodes have thrown away; see record.GroundTruth.
	Lost int `json:"lost"`
	// PerRun is that number in a single run, or LostByReads if the nodes could not be inspected.
	PerRun *Figure `json:"per_run"`
	// UnsettledRuns counts the runs in which more may be lost: they ended before the replicas had met again or had recovered, or
	// their values do not identify the writes.
	UnsettledRuns int `json:"unsettled_runs"`
	// InspectedRuns counts the runs in which the state of the nodes could be inspected. Lost covers only those runs.
	InspectedRuns int `json:"inspected_runs"`
	// LostByReads counts the writes that the clients' final reads show to be lost.
	LostByReads int `json:"lost_by_reads"`
	// CheckedByReads counts the writes whose loss the final reads would have revealed.
	CheckedByReads int `json:"checked_by_reads"`
}

// isMeasured reports whether a loss could have been noticed.
func (l *LostWritesReport) isMeasured() bool { return l.InspectedRuns > 0 || l.CheckedByReads > 0 }

// InDoubtReport measures the blocking in an atomic commit protocol. A participant is in doubt from
// its YES vote until it learns the outcome, and keeps its locks meanwhile.
type InDoubtReport struct {
	// Branches is the number of pairs of a transaction and a participant that were in doubt in a
	// run.
	Branches *Figure `json:"branches"`
	// Longest is the longest time for which a participant was in doubt about a transaction in a
	// run.
	Longest *Figure `json:"longest"`
	// WorstMillis is the longest time for which a participant was in doubt in any run.
	WorstMillis float64 `json:"worst_ms"`
	// LockSeconds is the sum over all locks of the time for which they were held in doubt.
	LockSeconds *Figure `json:"lock_seconds"`
	// BlockedRequests is the number of requests that needed a lock held by an in-doubt transaction.
	BlockedRequests *Figure `json:"blocked_requests"`
	// Unresolved counts the pairs of a transaction and a participant that were still in doubt at
	// the end of their run.
	Unresolved int `json:"unresolved"`
}

// VerdictReport aggregates the verdicts of all runs on one consistency model or isolation level.
type VerdictReport struct {
	// Model is the name of the model or level.
	Model string `json:"model"`
	// Status is violated if any run violated the model, else unknown if any run was undecided or none
	// exercised the model, and else holds.
	Status verdict.Status `json:"status"`
	// Runs counts the runs that exercised the model.
	Runs int `json:"runs"`
	// Violated counts the runs that violated the model.
	Violated int `json:"violated"`
	// Unknown counts the runs for which the checker could not decide.
	Unknown int `json:"unknown"`
	// Exercised counts the operations or dependencies that could have violated the model.
	Exercised int `json:"exercised"`
	// ViolatedIn lists the simulated situations, such as a partition, in which the model was
	// violated, each with the number of violating runs.
	ViolatedIn []PhaseCount `json:"violated_in"`
	// Counterexample is nil unless the model was violated.
	Counterexample *Counterexample `json:"counterexample"`
	// UnknownReason explains a Status of unknown.
	UnknownReason i18n.Message `json:"unknown_reason,omitzero"`
}

// PhaseCount says how many runs violated a consistency model in one phase. A phase is a situation,
// such as a partition, that is simulated once with each random seed.
type PhaseCount struct {
	// Phase is the name of the phase.
	Phase string `json:"phase,omitempty"`
	// Violated counts the runs that violated the model.
	Violated int `json:"violated"`
	// Runs counts the runs that exercised the model.
	Runs int `json:"runs"`
}

// Counterexample is a small set of client operations that violates a consistency model, with the
// files that show it. Their paths are relative to the report's folder. Step and the fields after it
// are set when the report is written, and only for simulated runs.
type Counterexample struct {
	// Phase names the simulated situation, such as a partition, in which the violation occurred.
	Phase string `json:"phase"`
	// Seed is the seed of the run.
	Seed uint64 `json:"seed"`
	// Leader is the number of the node at which the report has placed the leader, or 0.
	Leader protocols.NodeID `json:"leader,omitempty"`
	// Explanation describes the anomaly.
	Explanation i18n.Message `json:"explanation"`
	// Operations holds the IDs of the operations in the run's history.
	Operations []int `json:"operations"`
	// Key is the key on which the violation occurred, or "" if the checker names none.
	Key string `json:"key,omitempty"`
	// Step is the simulation step in which the last of the counterexample's operations returned.
	Step uint64 `json:"step,omitempty"`
	// Trace is the path of the run's trace.
	Trace string `json:"trace,omitempty"`
	// ReplayPage is the path of the HTML page that shows the run at Step.
	ReplayPage string `json:"replay_page,omitempty"`
	// HistoryPage is the path of the page on which the linearizability checker Porcupine draws the
	// operations on Key. It is set only for violations of linearizability.
	HistoryPage string `json:"history_page,omitempty"`
	// Command is the command line that opens the trace at Step.
	Command string `json:"command,omitempty"`

	phase *Phase
}

// CostReport holds the average number of messages, bytes and fsyncs that one successful read, or
// one successful write, costs.
type CostReport struct {
	// Kind is cost.Read or cost.Write. Transfers count as writes.
	Kind string `json:"kind"`
	// Answered is the number of successful operations in all runs.
	Answered int64 `json:"answered"`
	// Messages is the number of messages between nodes per operation.
	Messages *Figure `json:"messages"`
	// Bytes is the total size of the messages between nodes per operation.
	Bytes *Figure `json:"bytes"`
	// Fsyncs is the number of fsyncs per operation.
	Fsyncs *Figure `json:"fsyncs"`
	// MessageDelays is the number of successive messages for which an operation waits.
	MessageDelays *Figure `json:"message_delays"`
}

// HasEvidence reports whether the scenario's own clients made any request that says something about the consistency or
// availability of this protocol configuration.
func (r *RowReport) HasEvidence() bool {
	return slices.ContainsFunc(r.Phases, func(p PhaseReport) bool { return len(p.Sides) > 0 })
}

// linearizability returns this protocol configuration's verdict on linearizability, over all its
// runs.
func (r *RowReport) linearizability() *VerdictReport { return &r.Verdicts[0] }

// partitionPhase returns the first phase with a partition, or nil.
func (r *RowReport) partitionPhase() *PhaseReport {
	return find(r.Phases, func(p *PhaseReport) bool { return p.HasPartition })
}

// mainPhase returns the phase that the plots show: the first with a partition, or else with any fault, or else the first.
func (r *RowReport) mainPhase() *PhaseReport {
	return cmp.Or(r.partitionPhase(), find(r.Phases, func(p *PhaseReport) bool { return p.RunsWithFault > 0 }), &r.Phases[0])
}

// crashPhase returns the first phase with a crash, or else the main one. It shows whether a commit protocol blocks.
func (r *RowReport) crashPhase() *PhaseReport {
	return cmp.Or(find(r.Phases, func(p *PhaseReport) bool { return p.HasCrash }), r.mainPhase())
}

// longestInDoubt returns how long participants were in doubt, or nil if none was.
func (p *PhaseReport) longestInDoubt() *Figure { return cmp.Or(p.InDoubt, &InDoubtReport{}).Longest }

// findGroup returns the named group of clients, or nil.
func findGroup(groups []SideReport, name string) *SideReport {
	return find(groups, func(s *SideReport) bool { return s.Side == name })
}

// findKind returns this group of clients' results for one kind of operation, such as reads. It
// returns nil if s is nil or no client in the group requested that kind.
func (s *SideReport) findKind(kind history.Kind) *KindReport {
	if s == nil {
		return nil
	}
	return find(s.Kinds, func(k *KindReport) bool { return k.Kind == kind })
}

// find returns a pointer to the first element that matches, or nil if no element does.
func find[T any](list []T, matches func(*T) bool) *T {
	for i := range list {
		if matches(&list[i]) {
			return &list[i]
		}
	}
	return nil
}

// findOrAppend returns a pointer to the first element of *list for which matches returns true. If
// there is none, it appends newElement and returns a pointer to that.
func findOrAppend[T any](list *[]T, matches func(*T) bool, newElement T) *T {
	if element := find(*list, matches); element != nil {
		return element
	}
	*list = append(*list, newElement)
	return &(*list)[len(*list)-1]
}
