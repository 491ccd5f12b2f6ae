package sweep

import (
	"slices"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// addHints records which checks a user's protocol does not get, and what it would have to add. seen lists the notes of a run.
func (r *Report) addHints(protocol protocols.Protocol, seen []protocols.NoteKind) {
	if runner.ReliesOnStepRules(protocol) {
		return
	}
	can, isStore := protocol.DefaultCapabilities(), protocol.Lab.Service == nil
	for id, isMissing := range map[string]bool{
		"capability.retries":     isStore && !can.Sessions,
		"capability.disk-loss":   !can.DiskLoss && can.Tolerates("disk"),
		"capability.members":     can.MemberChanges && !can.Emits(protocols.MembershipChanged),
		"capability.convergence": isStore && can.InitialValues && !can.Convergence && !protocol.Sharded && !can.Waives(property.Convergence),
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
