package reports

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A run can refute a property of safety, but not prove it: the harm may need another key or another instant. So one rule
// gives all such verdicts. A design has the property if it promises it under the faults of every run, and no run refutes
// it. To violate what it does not promise is a finding, and to violate what it does is a bug.

// promise says what a design guarantees under the faults of one run.
type promise struct {
	protocols.Guarantees
	// unmet says why the Conditional properties are not promised. It is empty if they are.
	unmet i18n.Message
	// lapse names an assumption of all designs that the run has broken, such as "disk", or is "".
	lapse       string
	keepsWrites bool
}

// findPromise returns the promise of a run's design.
func findPromise(result *runner.Result) promise {
	p := promise{Guarantees: result.World.Setup().Guarantees()}
	if p.Conditional != nil {
		p.unmet = findUnmetCondition(result, p.ToleratedFaults)
	}
	p.lapse = findBrokenAssumption(result, &p.Guarantees)
	if p.lapse == "" && slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Invariant && v.Status == verdict.Violated && !p.waives(v.Property)
	}) {
		p.lapse = "invariant"
	}
	isDurable := p.KeepsWrites || !p.waives(property.Linearizable) || result.World.Setup().Protocol.HasInvariant("durability") && !p.waives("durability")
	hasIntactCopy := p.WaitsForAllNodes && len(result.Health.DiskLosses) < len(result.Run.Servers())
	p.keepsWrites = p.lapse == "" && isDurable || p.lapse == "disk" && hasIntactCopy
	return p
}

// findUnmetCondition names a fault of a run that is not among the tolerated kinds, or says that its links do not suit the
// timeouts. It returns the zero Message if neither is so.
func findUnmetCondition(result *runner.Result, tolerated []string) i18n.Message {
	if f := find(result.Faults, func(f *faultlog.FaultSpan) bool { return !slices.Contains(tolerated, string(f.Kind)) }); f != nil {
		return i18n.New("report.doubt.fault", "Kind", f.Kind)
	}
	setup, links := result.World.Setup(), []network.Conditions{result.Run.Links.Default}
	for _, link := range result.Run.Links.Between {
		links = append(links, link.Conditions)
	}
	if setup.Protocol.Timeouts.Latencies == nil {
		return i18n.Message{}
	}
	parameters := setup.ParametersWith(nil)
	for name, latencies := range setup.Protocol.Timeouts.Latencies(parameters) {
		ticks, _ := strconv.Atoi(parameters[name]) // The nodes have accepted the value.
		if slices.ContainsFunc(links, func(c network.Conditions) bool {
			latency := 2 * (c.Delay.Longest() + result.Run.Cluster.Disk.Latency.Longest())
			return c.Loss > 0 || time.Duration(latencies)*latency > time.Duration(ticks-1)*setup.Tick
		}) {
			return i18n.New("report.doubt.slow-links")
		}
	}
	return i18n.Message{}
}

// findBrokenAssumption returns promise.lapse if a run may lack what its design needs for safety: intact disks, exact clocks
// for leases, tombstones that outlast every outage, and the same parameters at all nodes.
func findBrokenAssumption(result *runner.Result, g *protocols.Guarantees) string {
	hasWrongClocks := hasFault(result.Faults, sim.FaultClock) || len(result.Run.Cluster.Clocks) > 0
	hasDeletes := slices.ContainsFunc(result.Run.Script, func(op spec.Operation) bool { return op.Kind == spec.Delete })
	switch {
	case hasFault(result.Faults, sim.FaultEdit):
		return "edit"
	case g.NeedsClocks && hasWrongClocks:
		return "clock"
	case hasDeletes && g.TombstoneAge > 0 && (g.TombstoneAge <= result.Duration || hasWrongClocks):
		return "tombstone"
	case len(result.Health.DiskLosses) > 0:
		return "disk"
	}
	return ""
}

func hasFault(faults []faultlog.FaultSpan, kind sim.FaultClass) bool {
	return slices.ContainsFunc(faults, func(f faultlog.FaultSpan) bool { return f.Kind == kind })
}

// waives reports whether the design says itself that it lacks a property under the run's faults.
func (p *promise) waives(name string) bool {
	return slices.Contains(p.Waived, name) || !p.unmet.IsZero() && slices.Contains(p.Conditional, name)
}

// covers reports whether the design promises a property in the run.
func (p *promise) covers(name string) bool { return p.lapse == "" && !p.waives(name) }

// excuses reports whether it is no bug if the run violates an invariant.
func (p *promise) excuses(invariant string) bool {
	return p.waives(invariant) || p.lapse != "" && p.lapse != "invariant"
}

// coversIsolation reports whether the design promises a level of isolation.
func (p *promise) coversIsolation(level string) bool {
	isStronger := func(extra string) bool { return isImplied(level, extra) }
	return p.covers(history.StrictSerializable) || p.lapse == "" && slices.ContainsFunc(p.Extra, isStronger)
}

// These are the values of RowReport.Family.
const (
	familyACID = "ACID"
	familyBASE = "BASE"
)

// family says whether the design means to isolate its transactions, under any faults at all.
func (p *promise) family() string {
	if slices.Contains(p.Waived, history.StrictSerializable) {
		return familyBASE
	}
	return familyACID
}

// coversAllOrNothing reports whether the design promises that each transfer ends whole: by one decision, or else by settling.
func (p *promise) coversAllOrNothing() bool {
	return p.covers("ac1") && p.family() == familyACID || p.covers("settled") && p.family() == familyBASE
}

// explainGap says why the design does not promise a property that no run has refuted.
func (p *promise) explainGap() i18n.Message {
	if p.lapse != "" {
		return i18n.New("report.doubt.lapse." + p.lapse)
	}
	return i18n.First(p.unmet, i18n.New("report.doubt.unpromised"))
}

// isModelPromised reports whether the design guarantees a consistency model, and the replicas in the run of s agree with that.
func (s *sample) isModelPromised(model string) bool {
	if s.promise.covers(property.Linearizable) && (len(s.lostIDs) == 0 || s.isCopyGone) {
		return true
	}
	return model == property.Eventual && !s.promise.waives(property.Convergence) && (s.convergenceMillis != nil || !s.hasHealed())
}
