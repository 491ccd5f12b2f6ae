package reports

import (
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/spec"
)

// Report is what a report says. Its JSON form is report.json.
type Report struct {
	// Lang is the language of its pages; "" is English.
	Lang   string `json:"-"`
	Schema int    `json:"schema"` // Version
	// Command reproduces it; Code is the version of the program.
	Command string `json:"command"`
	Code    string `json:"code"`
	Seeds   Seeds  `json:"seeds"`
	// Recorded: it covers histories from elsewhere, about which nothing is known beyond
	// their contents.
	Recorded bool        `json:"recorded"`
	Steps    uint64      `json:"steps"`
	Runs     int         `json:"runs"`
	Models   []Model     `json:"models"`
	Rows     []RowReport `json:"rows"`
	// Bugs are impossible findings: they are bugs in the lab.
	Bugs []string `json:"bugs"`
	// Unchecked lists what the user's scenario expects: a report measures, and checks none of it.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
}

// Seeds are those of the runs.
type Seeds struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	N     int    `json:"n"`
}

// RowReport holds the findings for a row.
type RowReport struct {
	Configuration
	// File is where its scenario is, beside the report; "" if it was recorded.
	File     string          `json:"scenario_file,omitempty"`
	Scenario string          `json:"scenario,omitempty"`
	PACELC   PACELC          `json:"pacelc"`
	Tradeoff string          `json:"gave_up"`
	Why      []string        `json:"why"` // what may surprise, and its reason
	Phases   []PhaseReport   `json:"phases"`
	Verdicts []VerdictReport `json:"verdicts"`
	// Normal is the latency by kind before any fault, in the first phase.
	Normal map[history.Kind]Timing `json:"normal"`
	// Steady is the latency without faults, and how it grows with the delay.
	Steady []SteadyReport `json:"steady"`
	Cost   []CostReport   `json:"cost"`
	// Upkeep is messages per second not caused by any request.
	Upkeep *Figure `json:"upkeep_messages_per_second"`
	// Failing are the protocol's own invariants that were violated.
	Failing []string `json:"invariants_violated"`
}

// PACELC is where a row stands in PACELC (Abadi, "Consistency Tradeoffs in Modern
// Distributed Database System Design", 2012): if there is a Partition, Availability or
// Consistency; Else Latency or Consistency. It is derived from the figures, and says from
// which.
type PACELC struct {
	Label string `json:"text"`
	P     string `json:"partition"`
	E     string `json:"else"`
	Why   string `json:"why"`
}

// PhaseReport is what was found in one phase.
type PhaseReport struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	Runs  int    `json:"runs"`
	// Faults are those of the first run, in words.
	Faults string `json:"faults_of_first_run"`
	// Struck counts the runs in which a fault took effect.
	Struck int `json:"struck"`
	// Broken counts those with a cut or a crash, after which there may be a fail-over.
	Broken int          `json:"cut_or_crashed"`
	Sides  []SideReport `json:"sides"`
	CAP    Available    `json:"cap_availability"`
	// Goodput is answers per second before, during and after the fault.
	Goodput  [3]*Figure           `json:"goodput_per_second"`
	Errors   []measure.ErrorCount `json:"errors"`
	Failover *Figure              `json:"failover"`
	Recovery *Figure              `json:"recovery"`
	Stale    StaleReport          `json:"staleness"`
	Copies   *CopiesReport        `json:"copies"`
	Lost     LostReport           `json:"lost_updates"`
	InDoubt  *InDoubtReport       `json:"in_doubt"`
	Decided  int                  `json:"transactions_decided"`
	Mixed    int                  `json:"transactions_mixed"`
	Verdicts []verdict.Status     `json:"verdicts"` // of the models, in their order: linearizable first
}

// SideReport is what was answered on one side while the fault lasted.
type SideReport struct {
	Side  string       `json:"side"`
	All   Available    `json:"all"`
	Kinds []KindReport `json:"kinds"`
}

// KindReport is the same for one kind of operation.
type KindReport struct {
	Kind      history.Kind `json:"kind"`
	Available Available    `json:"available"`
	Latency   Timing       `json:"latency"`
	// Offered is false if the protocol refuses this kind always.
	Offered bool `json:"offered"`
}

// StaleReport is how old answers were.
type StaleReport struct {
	Reads int `json:"reads"`
	Stale int `json:"stale"`
	KMax  int `json:"k_max"`
	// AgeP50, AgeP99 and AgeMax cover the stale ones, in milliseconds.
	AgeP50 *float64 `json:"t_p50_ms"`
	AgeP99 *float64 `json:"t_p99_ms"`
	AgeMax *float64 `json:"t_max_ms"`
	// Percent is the share of stale reads of the runs.
	Percent *Figure `json:"percent"`
	// ByVersion counts the stale reads by the order in which an observer saw the versions,
	// out of the reads whose version was seen.
	ByVersion   int `json:"stale_by_version"`
	ByVersionOf int `json:"reads_by_version"`
	// Visible is the chance that a read which starts some time after an
	// acknowledgement sees what was acknowledged.
	Visible []VisibleReport `json:"t_visibility"`
}

// VisibleReport covers reads that started in a given span afterward.
type VisibleReport struct {
	FromMillis float64 `json:"from_ms"`
	ToMillis   float64 `json:"to_ms"`
	Reads      int     `json:"reads"`
	Seen       int     `json:"seen"`
}

// CopiesReport is how far apart the copies of keys were.
type CopiesReport struct {
	Diverged    *Figure `json:"divergence"`
	Convergence *Figure `json:"convergence"`
}

// LostReport counts acknowledged writes that are gone.
type LostReport struct {
	Acknowledged int `json:"acknowledged"`
	Lost         int `json:"lost"`
	// Outrun counts those lost to a concurrent write.
	Outrun int `json:"outrun"`
	// Runs counts those where this could be checked: all nodes were inspected.
	Runs int `json:"runs"`
	// ByReads is the number lost, out of a total, by the clients' last reads.
	ByReads   int `json:"lost_by_reads"`
	ByReadsOf int `json:"told_by_reads"`
}

// InDoubtReport is the cost of being in doubt.
type InDoubtReport struct {
	Branches    *Figure `json:"branches"`
	Longest     *Figure `json:"longest"`
	LockSeconds *Figure `json:"lock_seconds"`
	Bystanders  *Figure `json:"bystanders"`
	Open        int     `json:"open_at_the_end"`
}

// VerdictReport is the verdict on one model over all runs.
type VerdictReport struct {
	Model   string         `json:"model"`
	Verdict verdict.Status `json:"verdict"`
	// Runs counts the runs judged, Violated and Unknown those with that verdict; Tested is
	// how many statements, or operations, could have violated it.
	Runs     int `json:"runs"`
	Violated int `json:"violated"`
	Unknown  int `json:"unknown"`
	Tested   int `json:"tested"`
	// Where lists the phases in which it is violated.
	Where []PhaseCount `json:"violated_in"`
	// Witness is nil unless it is violated.
	Witness *Witness `json:"witness"`
	// Why says why it is not known.
	Why string `json:"why,omitempty"`
}

// PhaseCount is how many runs of a phase show something: rates are relative to the runs in
// which it could happen.
type PhaseCount struct {
	Phase string `json:"phase"` // all without a fault are one
	Shown int    `json:"shown"`
	Runs  int    `json:"runs"`
}

// Witness is the smallest evidence that was found.
type Witness struct {
	Phase      string `json:"phase"`
	Seed       uint64 `json:"seed"`
	Words      string `json:"words"`
	Operations []int  `json:"operations"` // IDs in the run's history
	Key        string `json:"key,omitempty"`
	Step       uint64 `json:"step,omitempty"`
	Trace      string `json:"trace,omitempty"`   // file, beside the report
	Replay     string `json:"replay,omitempty"`  // the page that opens at Step
	Page       string `json:"page,omitempty"`    // porcupine's
	Command    string `json:"command,omitempty"` // that opens there
}

// SteadyReport is the latency of a kind of operation without faults.
type SteadyReport struct {
	Kind   history.Kind  `json:"kind"`
	Delays []DelayReport `json:"delays"`
	// Slope is how much the median grows with the one-way delay, in milliseconds per
	// millisecond: message delays per operation.
	Slope *Figure `json:"slope"`
}

// DelayReport is of one delay.
type DelayReport struct {
	Millis  int    `json:"one_way_ms"`
	Latency Timing `json:"latency"`
}

// CostReport is what one operation of a kind costs, without faults.
type CostReport struct {
	Kind     string  `json:"kind"`
	Answered int64   `json:"answered"`
	Messages *Figure `json:"messages"`
	Bytes    *Figure `json:"bytes"`
	Forces   *Figure `json:"forced_writes"`
	Delays   *Figure `json:"message_delays"`
}
