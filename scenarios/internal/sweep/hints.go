package sweep

import (
	"slices"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// addHints records which checks a user's protocol does not get, and what it would have to add. seen and verdicts are those of a run.
func (r *Report) addHints(protocol protocols.Protocol, seen []protocols.NoteKind, verdicts []verdict.Verdict) {
	can, isStore := protocol.DefaultCapabilities(), protocol.Lab.Service == nil
	promisesConvergence := slices.Contains(runner.DefaultGuarantees(protocol).Extra, property.Convergence)
	lacksConvergence := isStore && !can.Convergence && !protocol.Sharded && !can.Waives(property.Convergence)
	hasStalled := slices.ContainsFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == property.Liveness && v.Fails() })
	for id, isMissing := range map[string]bool{
		"capability.retries":     isStore && !can.Sessions,
		"capability.disk-loss":   !can.DiskLoss && can.Tolerates("disk"),
		"capability.members":     can.MemberChanges && !can.Emits(protocols.MembershipChanged),
		"capability.convergence": lacksConvergence && !promisesConvergence && can.InitialValues,
		"capability.replica":     lacksConvergence && promisesConvergence,
		"capability.progress":    hasStalled && protocol.Lab.CanProgress == nil && !protocol.Sharded,
		"capability.rules":       len(protocol.Lab.Invariants) == 0,
	} {
		if isMissing {
			r.addHint(i18n.New(id))
		}
	}
	for _, kind := range invariant.NotesWithRules() {
		if slices.Contains(seen, kind) && !can.Emits(kind) {
			r.addHint(i18n.New("capability.unlisted-note", "Note", string(kind)))
		}
	}
}

func (r *Report) addHint(hint i18n.Message) {
	if !slices.ContainsFunc(r.Hints, hint.Equal) {
		r.Hints = append(r.Hints, hint)
	}
}
