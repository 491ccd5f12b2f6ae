package runner

import (
	"cmp"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// waiveTimeline changes the expectations of `run`, so that it does not fail if the scenario's
// commentary turns out to be false. reasonID is the translation ID of the reason that is given to
// the user. Commentary is still shown only up to its first false statement.
func waiveTimeline(run *spec.Run, reasonID string) {
	if !run.IsAnchored() {
		return
	}
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		if item.Key == property.Timeline {
			return i18n.New(reasonID)
		}
		return i18n.Message{}
	})
}

// waiveChangedTimeline turns off the requirement that a scenario's commentary matches its run, if
// options make it a different run from the one that the author described. They do so if they use
// real processes, plant a bug, or add manual actions such as a crash.
func waiveChangedTimeline(run *spec.Run, options Options) {
	switch {
	case options.NewBackend != nil:
		waiveTimeline(run, "timeline.unchecked.real")
	case options.Mutant != "":
		waiveTimeline(run, "timeline.unchecked.mutant")
	case len(options.Interventions) > 0:
		waiveTimeline(run, "timeline.unchecked.intervention")
	}
}

// AllUnchecked lists every expectation of a run as unchecked for the given reason. It is for
// callers that skip the run, or execute it without comparing it with its expectations.
func AllUnchecked(run spec.Run, reason i18n.Message) []spec.Unchecked {
	run.Waive(func(spec.ExpectationItem) i18n.Message { return reason })
	return run.Unchecked
}

// WaiveForForeignServer stops enforcing the expectations of a run that need more than what clients see, and lists them in run.Unchecked.
func (r *Runner) WaiveForForeignServer(run *spec.Run) {
	protocol, _ := r.vocabulary.Protocol(run)
	needsNodes := []string{property.Convergence, property.BoundedCost, property.SessionExpiry, property.Stats, property.InDoubt}
	lockNotes := []protocols.NoteKind{"", protocols.LockAcquired, protocols.LockReleased, protocols.TokenAccepted}
	losesDisk := slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
		disk, _ := e.Action.(spec.DiskFault)
		return disk.ReplacesDisk()
	})
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		isOfServers := protocol.HasInvariant(item.Key) && item.Key != "lock" && item.Key != "fencing"
		switch {
		case isOfServers, slices.Contains(needsNodes, item.Key), item.Condition != nil && (!slices.Contains(lockNotes, item.Condition.Note) || item.Condition.Lost):
			return i18n.New("run.unchecked.foreign")
		case losesDisk && item.Key == property.Liveness:
			return i18n.New("run.unchecked.foreign-repair")
		case item.Key == property.Liveness && run.Episodic && run.Until-run.Swarm.Until < run.Liveness:
			return i18n.New("run.unchecked.foreign-short")
		}
		return i18n.Message{}
	})
}

// uncheckedFailover says which nodes a foreign server has never been seen to do without.
func uncheckedFailover(run *spec.Run, recording *record.Recording) []spec.Unchecked {
	names := recording.NeverDoneWithout()
	if names == nil {
		return nil
	}
	return []spec.Unchecked{{
		Run: run.Name, Expectation: "failover",
		Description: i18n.New("run.unchecked.failover", "Nodes", i18n.List(names...)), Reason: i18n.New("run.unchecked.no-failover"),
	}}
}

// UncheckedByExploration lists the expectations of a run that the model checker does not enforce.
func (r *Runner) UncheckedByExploration(run spec.Run) []spec.Unchecked {
	exploration := r.Exploration(&run)
	expected := exploration.Expected()
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		switch {
		case item.Key == property.Timeline:
			return i18n.New("timeline.unchecked.model")
		case item.Key == property.Stats, item.Condition != nil && !item.Condition.DecidesLoss() && !item.Condition.RequiresGoal():
			return i18n.New("run.unchecked.model-counts-nothing")
		case item.BoundName != "" && expected[item.BoundName] == expect.Any && !exploration.HasFaults:
			return i18n.New("run.unchecked.model-moves-requests")
		case item.BoundName != "" && expected[item.BoundName] == expect.Any:
			return i18n.New("run.unchecked.model-moves-faults")
		case item.Key == property.Liveness && cmp.Or(expected[property.Liveness], expect.Any) == expect.Any:
			return i18n.New("run.unchecked.model-needs-liveness")
		}
		return i18n.Message{}
	})
	return run.Unchecked
}

// ExpectOnly returns a copy of run with fewer expectations, so that unrelated ones do not interfere
// while a violation of failedProperty is shrunk. The expected verdicts (holds or violated) are
// always kept. The time limit for recovering from faults is kept only if failedProperty
// needs it. The other expectations are bounds on availability, latency, in-doubt
// transactions and a program's statistics, and events that must occur. They are kept only if failedProperty is one of them.
func ExpectOnly(run spec.Run, failedProperty string) spec.Run {
	boundFailed := slices.Contains([]string{property.Availability, property.Waits, property.InDoubt, property.Stats, property.Happens}, failedProperty)
	hasTimeLimit := failedProperty == property.Liveness || failedProperty == property.FinalReads
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		if item.Verdict != "" || item.Key == property.Liveness && hasTimeLimit || item.Key != property.Liveness && item.Key != property.Timeline && boundFailed {
			return i18n.Message{}
		}
		return i18n.New("run.unchecked.shrunk")
	})
	return run
}
