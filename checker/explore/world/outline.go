package world

import (
	"fmt"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Outline tells a run that violates a property without its messages: faults, timeouts, what clients
// ask and learn, and the notes that tell the story or that the property is judged by. Each line has
// the number of its step; the last events before exploration begins have the number 0.
func (m *Model) Outline(path *explore.Path, property string) (lines []string) {
	var judged []protocols.Invariant
	if at := protocols.Named(m.judged, property); at >= 0 {
		judged = m.judged[at : at+1]
	}
	set, _ := checker.NewSet(judged...)         // prepareJudge has made one of them all
	told := make([][]string, len(path.Steps)+1) // by step
	if m.play(path, func(w *sim.World, step *sim.Step) {
		set.Observe(w, step)
		said := &told[step.Number]
		if step.Client.Returned && step.Number > 0 {
			*said = append(*said, m.narrator.Client(&step.Client))
		}
		_, boots := step.Event.(protocols.Recovered) // then a node repeats what it finds on its disk
		for _, effect := range step.Effects {
			note, ok := effect.(protocols.Note)
			if ok && note.Kind != protocols.Begun && (set.Heeds(note.Kind) || step.Number > 0 && !boots && slices.Contains(eventful, note.Kind)) {
				*said = append(*said, m.name(step.Node)+" "+m.narrator.Note(&note))
			}
		}
	}) != nil {
		return nil
	}
	for number, said := range told {
		if number == 0 {
			said = said[max(len(said)-2, 0):]
		} else if event := m.outlined(path.Steps[number-1]); event != "" {
			said = append([]string{event}, said...)
		}
		for _, line := range said {
			lines = append(lines, fmt.Sprintf("%3d  %s", number, line))
		}
	}
	return lines
}

// eventful are the kinds of note that every outline has.
var eventful = []protocols.NoteKind{protocols.Leading, protocols.Decided, protocols.Acquired, protocols.Released}

// outlined describes a step, or returns "" if an outline omits it.
func (m *Model) outlined(step explore.Label) string {
	node, _, c := parts(step)
	switch kind := step.Kind(); {
	case kinds[kind].ordinary && kind != kindInvoke:
		return ""
	case kind == kindFire:
		return m.narrator.Timeout(protocols.NodeID(node), m.timers.At(c))
	case kind == kindCrash:
		return m.name(protocols.NodeID(node)) + " crashes" + m.tellLosses(losses(c))
	}
	return m.Explain(step)
}
