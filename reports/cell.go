package reports

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// These are the values of Cell.Measure.
const (
	measureLoad         = "load"
	measureRead         = "read-latency"
	measureWrite        = "write-latency"
	measureOutage       = "outage"
	measureInDoubt      = "in-doubt"
	measureLost         = "lost-writes"
	measureStale        = "stale-reads"
	measureConsistency  = "consistency"
	measureSoftState    = "soft-state"
	measureConvergence  = "convergence"
	measureTransfer     = "transfer-latency"
	measureAllOrNothing = "all-or-nothing"
	measureHalfVisible  = "half-visible"
	measureLocked       = "locked"
	measureIsolation    = "isolation"
	measureServed       = "served"
)

// Cell is the worst figure of a design for one measure, over all failures, places, leaders and seeds.
type Cell struct {
	// Measure is the key of a target, or "load", "in-doubt", "stale-reads" or "soft-state".
	Measure string `json:"measure"`
	// Value is in milliseconds for a time, and counts writes or violating runs. It is a percentage of the requests for the
	// load and for those served, and of the reads for stale reads. For isolation and all-or-nothing, 1 means violated. It is
	// nil if nothing was measured.
	Value *float64 `json:"value"`
	// IsLowerBound is true if the true figure may be higher. A latency is then that of requests without an answer.
	IsLowerBound bool `json:"lower_bound,omitempty"`
	// IsForEver is true if the time that Value measures never ends.
	IsForEver bool `json:"for_ever,omitempty"`
	// Limit is the target, in the unit of Value, or nil. It is the lowest value for "served", and otherwise the highest.
	Limit *float64 `json:"limit,omitempty"`
	// Status says whether the target was met. It is "" if there is none.
	Status verdict.Status `json:"status,omitempty"`
	// Doubt says why the figure does not show that a target is met.
	Doubt i18n.Message `json:"doubt,omitzero"`
	// Cause says why the target was missed.
	Cause i18n.Message `json:"cause,omitzero"`
	// Phase names the failure from which the figure comes.
	Phase string `json:"phase,omitempty"`
	// Place names the clients, if the figure is that of some.
	Place string `json:"place,omitempty"`
	// Leader names the node that led when the failure began, or is "".
	Leader string `json:"leader,omitempty"`
	// Seed is that of the run, or of the first of those whose figures were pooled.
	Seed uint64 `json:"seed,omitempty"`
	// ReplayPage is the path of a page that shows the moment at which the target was missed.
	ReplayPage string `json:"replay_page,omitempty"`

	// heading names the measure, and target says which requests or what limit it is about.
	heading, target i18n.Message
	// resolution is the value below which figures cannot be told apart.
	resolution float64
	// atBest is the best that Value may be, given that it is a share of few requests, or nil.
	atBest *float64
	// isUnpromised is true if the design does not guarantee that the harm never occurs.
	isUnpromised bool
	moment       moment
	// counterexample shows the figure in place of the moment, or is nil.
	counterexample *Counterexample
}

// figure is what one run contributes to a cell.
type figure struct {
	value                   float64
	isLowerBound, isForEver bool
	place                   string
	// cause says why the value is not better.
	cause i18n.Message
	moment
}

// moment is a time in one run, in nanoseconds.
type moment struct {
	phase  *Phase
	sample *sample
	at     int64
}

func newCell(name string, limit *float64) Cell {
	c := Cell{Measure: name, Limit: limit}
	if name != measureConsistency && name != measureIsolation {
		c.heading = i18n.New("report.measure." + name)
	}
	return c
}

// isWorse reports whether a is a worse value of the cell's measure than b.
func (c *Cell) isWorse(a, b float64) bool {
	if c.Measure == measureServed {
		return a < b
	}
	return a > b
}

// offer makes a figure the cell's, if it is the worst so far.
func (c *Cell) offer(f figure) {
	if c.Value != nil && (c.IsForEver || !f.isForEver && !c.isWorse(f.value, *c.Value)) {
		return
	}
	c.Value, c.IsLowerBound, c.IsForEver, c.Cause, c.moment = &f.value, f.isLowerBound, f.isForEver, f.cause, f.moment
	c.Phase, c.Place, c.Leader, c.Seed = f.phase.failure(), f.place, f.sample.leader, f.sample.seed
}

// offerHarm offers 1 for a run that has done the named harm, and 0 if the name is "".
func (c *Cell) offerHarm(cause string, at moment) {
	if cause == "" {
		c.offer(figure{moment: at})
	} else {
		c.offer(figure{value: 1, cause: i18n.New("report.cause." + cause), moment: at})
	}
}

// offerCounterexample is like offerHarm, for an example that may be nil.
func (c *Cell) offerCounterexample(example *Counterexample) {
	if example != nil && *cmp.Or(c.Value, new(0.0)) == 0 {
		c.Value, c.IsLowerBound, c.Cause, c.counterexample = new(1.0), false, example.Explanation, example
		c.Phase, c.Place, c.Leader, c.Seed, c.moment = example.Phase, "", "", example.Seed, moment{phase: example.phase}
	}
}

// doubt records why the figure cannot be relied on, if isDoubtful is true and there is no earlier reason.
func (c *Cell) doubt(isDoubtful bool, reason string) {
	if isDoubtful && c.Doubt.IsZero() {
		c.Doubt = i18n.New("report.doubt." + reason)
	}
}

// requirePromise leaves a target of safety open unless the design promises it in the run of s.
func (c *Cell) requirePromise(s *sample, isPromised bool) {
	if !isPromised {
		c.isUnpromised, c.Doubt = true, i18n.First(c.Doubt, s.promise.explainGap())
	}
}

// setStatus compares the cell with its limit.
func (c *Cell) setStatus() {
	c.doubt(c.Value == nil, "requests")
	c.IsLowerBound = c.IsLowerBound || c.isUnpromised && c.Value != nil && *c.Value == 0 && c.Measure != measureLost && c.Measure != measureConvergence
	switch {
	case c.Limit == nil:
		c.Doubt = i18n.Message{}
	case c.Value != nil && (c.IsForEver || c.isWorse(*cmp.Or(c.atBest, c.Value), *c.Limit)):
		c.Status, c.Doubt = verdict.Violated, i18n.Message{}
		return
	case !c.Doubt.IsZero():
		c.Status = verdict.Unknown
	default:
		c.Status = verdict.Holds
	}
	c.Cause = i18n.Message{}
}

func (c *Cell) isMissed() bool { return c.Status == verdict.Violated }

// isClean reports whether the design promises that the cell's harm never occurs, and no run has shown it.
func (c *Cell) isClean() bool { return c.Value != nil && *c.Value == 0 && !c.IsLowerBound }

// isYesOrNo reports whether the cell says only whether a property holds.
func (c *Cell) isYesOrNo() bool {
	return c.Measure == measureConsistency || c.Measure == measureIsolation || c.Measure == measureAllOrNothing
}

func (c *Cell) isLatency() bool {
	return c.Measure == measureRead || c.Measure == measureWrite || c.Measure == measureTransfer
}

func millisOf(d *time.Duration) *float64 {
	if d == nil {
		return nil
	}
	return new(toMillis(int64(*d)))
}

// format returns a figure in the unit of the cell's measure.
func (c *Cell) format(value float64) i18n.Message {
	switch {
	case c.Measure == measureLoad || c.Measure == measureStale || c.Measure == measureServed:
		return i18n.Plain(formatWholePercent(value / 100))
	case c.Measure == measureLost:
		return describeCount(int(value))
	case c.isYesOrNo() && value > 0:
		return i18n.New("report.no")
	case c.isYesOrNo():
		return i18n.New("report.yes")
	case value == 0 && slices.Contains([]string{measureSoftState, measureHalfVisible, measureLocked}, c.Measure):
		return i18n.New("report.never")
	}
	return describeMillis(value)
}

func describeBound(sign string, value i18n.Message) i18n.Message {
	return i18n.New("report.bound", "Sign", sign, "Value", value)
}

func (c *Cell) describeValue() i18n.Message {
	switch {
	case c.Value == nil:
		return noValue
	case c.IsForEver:
		return i18n.New("report.for-ever")
	case c.IsLowerBound && c.isLatency():
		return i18n.New("report.legend.unanswered")
	case c.isMissed() && c.format(*c.Value).Equal(c.format(*c.Limit)) && c.Measure == measureServed:
		return describeBound("<", c.format(*c.Value))
	case c.isMissed() && c.format(*c.Value).Equal(c.format(*c.Limit)):
		return describeBound(">", c.format(*c.Value))
	case !c.isMissed() && !c.IsLowerBound && *c.Value < c.resolution:
		return describeBound("<", c.format(c.resolution))
	case c.IsLowerBound && c.isYesOrNo():
		return i18n.New("report.not-promised")
	case c.IsLowerBound && *c.Value == 0:
		return i18n.New("report.none-seen")
	case c.IsLowerBound:
		return describeBound("≥", c.format(*c.Value))
	}
	return c.format(*c.Value)
}

var measuresWithNotes = []string{measureStale, measureSoftState, measureConvergence, measureAllOrNothing, measureHalfVisible, measureLocked, measureServed}

// describeTarget returns the limit of the cell, or says more of its measure if it has none.
func (c *Cell) describeTarget() i18n.Message {
	switch {
	case !c.target.IsZero():
		return c.target
	case c.Measure == measureLoad || c.Limit == nil && slices.Contains(measuresWithNotes, c.Measure):
		return i18n.New("report.measure." + c.Measure + ".note")
	case c.Limit == nil:
		return i18n.Message{}
	case c.Measure == measureServed:
		return describeBound("≥", c.format(*c.Limit))
	case c.isYesOrNo() || *c.Limit == 0 && (c.Measure == measureHalfVisible || c.Measure == measureLocked):
		return c.format(0)
	}
	return describeBound("≤", c.format(*c.Limit))
}

// describeLatencyTarget returns a text such as "p99 ≤ 300 ms". limit may be nil.
func describeLatencyTarget(target spec.LatencyTarget, limit *float64) i18n.Message {
	text := i18n.New("report.median")
	if target.Percentile != spec.Median {
		text = i18n.Plain("p" + strings.TrimRight(strings.TrimRight(formatMillionths(target.Percentile), "0"), "."))
	}
	if limit != nil {
		text = i18n.New("report.pair", "First", text, "Second", describeBound("≤", describeMillis(*limit)))
	}
	if target.DuringFailure {
		text = i18n.List(text, i18n.New("report.during-failure"))
	}
	return text
}

// describeFinding returns the cell with its measure and its target, and says where and why that is missed, or why it is open.
func (c *Cell) describeFinding() i18n.Message {
	finding := i18n.New("report.finding", "Measure", c.heading, "Value", c.describeValue(), "Target", c.describeTarget())
	if !c.isMissed() {
		return i18n.Sentences(finding, c.Doubt)
	}
	where := []i18n.Message{i18n.New("report.where.healthy")}
	if phase := c.moment.phase; phase != nil && c.isInFailure() {
		where[0] = describeFailure(phase.failure())
		if phase.aim != nil {
			where = append(where, i18n.New("report.stage."+phase.aim.stage))
		}
	}
	if c.Place != "" && c.Place != sideAll {
		where = append(where, i18n.New("report.legend.side", "Side", sideName(c.Place)))
	}
	if c.Leader != "" {
		where = append(where, i18n.New("report.led-by", "Node", c.Leader))
	}
	if c.counterexample != nil { // Its explanation has whole sentences.
		return i18n.Sentences(finding, i18n.New("report.term", "Term", i18n.List(where...)), c.Cause)
	}
	return i18n.Sentences(finding, i18n.New("report.finding.cause", "Where", i18n.List(where...), "Cause", c.Cause))
}

// isInFailure reports whether the cell's moment has come after a fault.
func (c *Cell) isInFailure() bool {
	s := c.moment.sample
	return c.moment.phase.hasFaults() && (s == nil || len(s.faults) > 0 && c.moment.at >= s.during.From)
}

// describeFailure returns a text such as "Failure east-cut-off".
func describeFailure(phase string) i18n.Message {
	if phase == phaseMain {
		return i18n.New("report.where.main")
	}
	return i18n.New("report.where.failure", "Failure", phaseName(phase))
}
