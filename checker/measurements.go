package checker

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// checkMeasurements measures the run's availability, and compares measurements with the ranges that
// the scenario expects. It adds a verdict for each such range. Ranges can be given for
// availability, latency, replication delay, and the time that participants in an atomic commit
// waited for the decision.
func (c *runChecker) checkMeasurements() {
	c.Availability = stats.AvailabilityOf(c.run, c.run.ReportedOperations(), c.run.FaultWindows())
	due := c.Availability
	if c.run.Real { // A bound is on all requests that were due, or a server could meet it by making its clients wait.
		due = stats.AvailabilityOf(c.run, c.run.ScheduledOperations(), c.run.FaultWindows())
	}
	for _, a := range c.expect.Availability {
		c.addMeasurement(property.Availability, a.Subject(), c.availabilityVerdict(a, due))
	}
	for _, w := range c.expect.Waits {
		c.addMeasurement(property.Waits, w.Subject(), c.waitVerdict(w))
	}
	for _, d := range c.expect.InDoubt {
		c.addMeasurement(property.InDoubt, string(d.Measure), c.inDoubtVerdict(d))
	}
}

// addMeasurement adds v as the verdict on the named measurement, such as availability. subject says
// what was measured, such as one group of clients. If a node panicked or otherwise ended the run
// early, an unknown verdict is added instead.
func (c *runChecker) addMeasurement(name, subject string, v Verdict) {
	if c.run.Failure != nil {
		v = Verdict{Status: verdict.Unknown, Detail: i18n.New("check.ended-early")}
	}
	v.Run, v.Property, v.Subject, v.Expected = c.run.Name, name, subject, cmp.Or(v.Expected, expect.Holds)
	v.Named = name != property.EnoughWork
	c.Verdicts = append(c.Verdicts, v)
}

// compareWithBound returns the verdict on a measured value, such as availability or latency. bound
// is the range that the scenario expects, and description states the value in words.
//
// The verdict's status says whether the service was good, which is separate from whether the
// scenario expected the value. For example, 50% availability has the status Violated even if the
// scenario expects 40% to 60%. The status is Holds if the value is ideal (100% available, or no
// waiting). It is also Holds if the value is in a range that includes the ideal, such as ">= 99%".
func compareWithBound(bound expect.Bound, value int64, description i18n.Message) Verdict {
	v := Verdict{
		Status: verdict.Holds, Expected: bound.Expected(), AsExpected: bound.Allows(value),
		Measured: withTolerance(description, bound, value), Bound: bound.Describe(), Exercised: 1,
	}
	if value != bound.Ideal() && !(v.AsExpected && v.Expected == expect.Holds) {
		v.Status = verdict.Violated
	}
	return v
}

// withTolerance appends the expected range, such as "97% ± 0.5%", to the description of a measured
// value. It does so only if the range has a ± tolerance and contains the value.
func withTolerance(description i18n.Message, bound expect.Bound, value int64) i18n.Message {
	if bound.Tolerance == 0 || !bound.Allows(value) {
		return description
	}
	return i18n.New("check.within-tolerance", "Text", description, "Bound", bound.Describe())
}

// availabilityVerdict compares the share of a client group's operations that succeeded within the
// deadline with the share that the scenario expects.
func (c *runChecker) availabilityVerdict(a expect.Availability, due []measure.SideShare) Verdict {
	var share measure.Share
	for _, s := range due {
		if s.Side == a.Side && (a.Kind == "" || a.Kind == s.Kind) {
			share.Add(s.Share)
		}
	}
	if share.Total == 0 {
		detail := i18n.New("check.availability.no-operation", "Operations", expect.DescribeOperations(a.Side, a.Kind))
		return Verdict{Status: verdict.Unknown, Expected: a.Bound.Expected(), Detail: withFaultPeriod(c.run, a.Side, detail)}
	}
	millionths := int64(share.Answered) * expect.FullShare / int64(share.Total)
	v := compareWithBound(a.Bound, millionths, describeAvailability(c.run, c.run.ScheduledOperations(), a.Side, a.Kind, share))
	switch {
	case v.Status != verdict.Violated:
	case share.Answered == 0:
		v.Measured = i18n.New("check.availability.unavailable", "Text", v.Measured)
	default:
		v.Measured = i18n.New("check.availability.partly-unavailable", "Text", v.Measured)
	}
	return v
}

// describeAvailability returns a sentence such as "n1 answered 3 of 4 reads during the partition".
// share holds the counts of ops for the clients in clientGroup, and for operations of the given kind
// ("" for all kinds).
func describeAvailability(run *record.Recording, ops iter.Seq[measure.Operation], clientGroup string, kind history.Kind, share measure.Share) i18n.Message {
	operations := expect.DescribeOperations("", cmp.Or(kind, "request"))
	operation := i18n.Lookup("check.operation."+string(cmp.Or(kind, "request")), string(kind))
	var text i18n.Message
	switch isNode := slices.Contains(run.World.Setup().Names, clientGroup); {
	case share.Refused > 0: // A refusal is an answer, so the sentence must not deny that there was one.
		text = i18n.New("check.availability.refused", "Side", clientGroup, "Served", share.Answered, "Total", share.Total,
			"Operations", operations, "Refused", share.Refused)
	case isNode && share.Total == 1:
		text = i18n.New("check.availability.node-single", "Side", clientGroup, "Answered", share.Answered, "Operation", operation)
	case isNode:
		text = i18n.New("check.availability.node", "Side", clientGroup, "Answered", share.Answered, "Total", share.Total, "Operations", operations)
	case share.Total == 1:
		text = i18n.New("check.availability.clients-single", "Side", clientGroup, "Answered", share.Answered, "Operation", operation)
	default:
		text = i18n.New("check.availability.clients", "Side", clientGroup, "Answered", share.Answered, "Total", share.Total, "Operations", operations)
	}
	if share.Total >= 10 { // A percentage of fewer operations would suggest too much precision.
		thousandths := int64(share.Answered) * 1000 / int64(share.Total)
		text = i18n.New("check.availability.percentage", "Text", text, "Percentage", expect.Millionths.Format(thousandths*1000))
	}
	if hasLateReply(run, ops, clientGroup) {
		text = i18n.New("check.availability.in-time", "Text", text, "Deadline", run.Deadline)
	}
	return withFaultPeriod(run, clientGroup, text)
}

// hasLateReply reports whether a client in clientGroup got a successful reply during the faults,
// but later than the scenario's latency limit allows. Such an operation counts as unavailable, so a
// report must mention the limit to explain why.
func hasLateReply(run *record.Recording, ops iter.Seq[measure.Operation], clientGroup string) bool {
	windows := run.FaultWindows()
	for op := range ops {
		isLate := op.Side == clientGroup && op.Outcome == history.OK && run.Deadline > 0 && op.Return-op.Intended > int64(run.Deadline)
		if isLate && (!run.HasLastingFault() || slices.ContainsFunc(windows, func(w measure.Window) bool { return w.From <= op.Return && op.Return < w.To })) {
			return true
		}
	}
	return false
}

// withFaultPeriod takes a sentence about the availability of the named group of clients, and
// appends the period that was measured, such as "while n2 was down". It appends nothing if the run
// had no faults.
func withFaultPeriod(run *record.Recording, clientGroup string, text i18n.Message) i18n.Message {
	if len(run.Faults) == 0 {
		return text
	}
	first := run.Faults[0]
	isMixed := slices.ContainsFunc(run.Faults, func(f faultlog.FaultSpan) bool { return f.Kind != first.Kind || f.Node != first.Node })
	switch {
	case !run.HasLastingFault():
		return i18n.New("check.period.after-first-fault", "Text", text)
	case isMixed, first.Kind != sim.FaultCrash && first.Kind != sim.FaultPartition:
		return i18n.New("check.period.faults", "Text", text)
	case first.Kind == sim.FaultCrash && first.Node == clientGroup:
		return i18n.New("check.period.own-crash", "Text", text)
	case first.Kind == sim.FaultCrash:
		return i18n.New("check.period.crash", "Text", text, "Node", first.Node)
	case slices.ContainsFunc(run.Faults, func(f faultlog.FaultSpan) bool { return !isCutOff(run, clientGroup, f.Groups) }):
		return i18n.New("check.period.partition", "Text", text)
	}
	return i18n.New("check.period.cut-off", "Text", text)
}

// isCutOff reports whether a network partition separates every client in clientGroup from the
// largest group of nodes. nodeGroups lists the sides of the partition, largest first. If two are
// equally large, neither counts as the largest.
func isCutOff(run *record.Recording, clientGroup string, nodeGroups [][]string) bool {
	if len(nodeGroups) < 2 {
		return false
	}
	for i := range run.Clients {
		client := &run.Clients[i]
		if client.Side == clientGroup && (client.Place == 0 || len(nodeGroups[0]) > len(nodeGroups[1]) && slices.Contains(nodeGroups[0], run.World.Setup().Name(client.Place))) {
			return false
		}
	}
	return true
}

// waitVerdict checks a scenario's limit on client latency, or on the time that updates take to
// reach the nodes. The limit applies to the maximum, or to a percentile if the scenario names one.
func (c *runChecker) waitVerdict(w expect.Wait) Verdict {
	var waits []time.Duration
	var whyNone i18n.Message
	if w.Since == "" {
		waits, whyNone = stats.Latencies(c.run, w.Side, w.Kind), i18n.New("check.waits.no-operation", "Operations", expect.DescribeOperations(w.Side, w.Kind))
	} else {
		waits, whyNone = stats.PropagationTimes(c.run, w.Since, w.Until), i18n.New("check.waits.no-note", "Since", w.Since, "Until", w.Until)
	}
	if len(waits) == 0 {
		return Verdict{Status: verdict.Unknown, Expected: w.Bound.Expected(), Detail: whyNone}
	}
	slices.Sort(waits)
	rank := (int64(len(waits))*cmp.Or(w.Percentile, expect.FullShare) + expect.FullShare - 1) / expect.FullShare
	longest := waits[max(rank, 1)-1]
	description := i18n.New("check.measured", "Measurement", w.Describe(), "Value", longest)
	v := compareWithBound(w.Bound, int64(longest), description)
	if v.Status == verdict.Violated && c.run.Failure == nil {
		c.longWaits = append(c.longWaits, description)
	}
	return v
}

// inDoubtVerdict compares one measurement of blocking in atomic commit, such as the longest time
// that a participant waited for the decision, with its expected range.
func (c *runChecker) inDoubtVerdict(d expect.InDoubt) Verdict {
	measured := c.run.InDoubt
	if measured == nil {
		return Verdict{Status: verdict.Unknown, Detail: i18n.New("check.in-doubt.never")}
	}
	if d.Measure == expect.Bystanders {
		return compareWithBound(d.Bound, int64(measured.Bystanders), i18n.New("check.measured", "Measurement", d.Describe(), "Value", measured.Bystanders))
	}
	duration := measured.Longest()
	if d.Measure == expect.LockTime {
		duration = measured.LockTime()
	}
	return compareWithBound(d.Bound, int64(duration), i18n.New("check.measured", "Measurement", d.Describe(), "Value", duration))
}

// checkWork adds a verdict on whether a run on real processes was busy enough to be conclusive. The
// verdict is unknown if so few operations were acknowledged that the faults had hardly any data to
// lose.
func (c *runChecker) checkWork() {
	c.Work = stats.MeasureWork(c.run, len(c.expect.Availability) > 0)
	done := i18n.New("check.work.acknowledged", "Acknowledged", c.Work.Acknowledged, "Seconds", int(c.Work.Seconds+0.5))
	problem := i18n.First(c.run.WhyFaultsAreMissing(), c.run.WhyFaultsProveNothing(), c.refusedAfterFaults())
	if problem.IsZero() {
		problem = c.missingWrites()
	}
	if c.Work.Acknowledged < c.Work.Needed {
		problem = i18n.First(problem, i18n.New("check.work.too-little", "Done", done, "Needed", c.Work.Needed))
	}
	if !problem.IsZero() {
		c.addMeasurement(property.EnoughWork, "", Verdict{Status: verdict.Unknown, Detail: problem})
	} else if c.Work.Needed != 0 {
		c.addMeasurement(property.EnoughWork, "", Verdict{Status: verdict.Holds, AsExpected: true, Measured: done, Exercised: 1})
	}
}

// refusedAfterFaults describes a kind of request that a foreign server has only refused since its last fault.
func (c *runChecker) refusedAfterFaults() i18n.Message {
	if !c.run.IsForeign || len(c.run.Faults) == 0 || c.expect.Properties[property.Liveness] == expect.Any {
		return i18n.Message{}
	}
	last := c.run.LastFaultChange()
	isEarlier := func(op history.Operation) bool { return op.Invoke < int64(last) }
	refused := workloads.RefusedRequests(slices.DeleteFunc(slices.Clone(c.run.History), isEarlier))
	if refused.IsZero() || len(c.run.NodesThatOweFinalReads()) == 0 {
		return i18n.Message{}
	}
	return i18n.Sentences(i18n.New("check.work.refused-after-faults", "From", last.Round(time.Second)), refused)
}

// missingWrites describes a period in which writes of fuzzers or to a foreign server were due, but none has taken effect: that of its drawn faults,
// or the end of the run. Nothing else shows that such a server has stopped working.
func (c *runChecker) missingWrites() i18n.Message {
	const dueMin, lastWrites = 10, 5 * time.Second
	const fuzzerInterval = 200 * time.Millisecond // Working fuzzers write more often than that.
	hasFuzzers := c.run.FuzzerWrites != nil
	if !c.run.IsForeign && !hasFuzzers || !c.run.Episodic {
		return i18n.Message{}
	}
	var due []time.Duration
	for at := time.Duration(0); hasFuzzers && at < c.run.Duration; at += fuzzerInterval {
		due = append(due, at)
	}
	done := slices.Clone(c.run.FuzzerWrites)
	for op := range c.run.ScheduledOperations() {
		if workloads.IsRead(&op.Operation) {
			continue
		}
		if due = append(due, time.Duration(op.Intended)); op.Outcome == history.OK && (op.Kind != history.CAS || op.Swapped) {
			done = append(done, time.Duration(op.Return))
		}
	}
	first, _ := c.run.FaultInterval()
	last, end := c.run.LastFaultChange(), c.run.Duration
	recovered := max(last, min((last+end)/2, slices.Max(append(due, 0))-lastWrites))
	for _, period := range [][2]time.Duration{{first, last}, {recovered, end}} {
		isOutside := func(at time.Duration) bool { return at < period[0] || at > period[1] }
		if len(slices.DeleteFunc(slices.Clone(due), isOutside)) >= dueMin && len(slices.DeleteFunc(slices.Clone(done), isOutside)) == 0 {
			return i18n.New("check.work.no-write", "From", period[0].Round(time.Second), "To", period[1].Round(time.Second))
		}
	}
	return i18n.Message{}
}
