package nodes

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// Outline tells a run that violates a property without its messages: faults, timeouts, what clients
// ask and learn, and the notes that tell the story or that the property is judged by. Each line has
// the number of its step; if the Reason refers to step 0, the last notes before exploration begins have that number.
func (m *Model) Outline(path *explore.Path, property string) (lines []string) {
	judged := slices.DeleteFunc(slices.Clone(m.judged), func(i protocols.Invariant) bool { return i.Name != property })
	set, _ := invariant.NewSet(judged...)       // prepareJudge has made one of them all
	told := make([][]string, len(path.Steps)+1) // by step
	if m.play(path, func(w *sim.World, step *sim.Step) {
		set.Observe(w, step)
		said := &told[step.Number]
		if step.Client.Returned && step.Number > 0 {
			*said = append(*said, render.English(m.narrator.Client(&step.Client)))
		}
		_, boots := step.Event.(protocols.Recovered) // then a node repeats what it finds on its disk
		cause := ""
		if e, ok := step.Event.(protocols.Received); ok {
			cause = " (message from " + m.name(e.From) + ")"
		}
		for _, effect := range step.Effects {
			note, ok := effect.(protocols.Note)
			if ok && note.Kind != notes.TxnStarted && (set.UsesNote(note.Kind) || step.Number > 0 && !boots && slices.Contains(eventful, note.Kind)) {
				*said = append(*said, m.name(step.Node)+" "+render.English(m.narrator.Note(&note))+cause)
			}
		}
	}) != nil {
		return nil
	}
	for number, said := range told {
		if number > 0 {
			said = slices.DeleteFunc(append([]string{m.outlined(path.Steps[number-1])}, said...), func(line string) bool { return line == "" })
		} else if said = said[max(len(said)-2, 0):]; len(said) > 0 && !strings.Contains(m.Reason(path, property), "step 0") {
			continue
		}
		for _, line := range said {
			lines = append(lines, fmt.Sprintf("%3d  %s", number, line))
		}
	}
	if last := fmt.Sprintf("%3d  ", len(path.Steps)); len(lines) > 0 && !strings.HasPrefix(lines[len(lines)-1], last) {
		lines = append(lines, last+"(the remaining steps only deliver messages and do routine work)")
	}
	return lines
}

// eventful are the kinds of note that every outline has.
var eventful = []protocols.NoteKind{protocols.Leading, notes.Decided, notes.LockAcquired, notes.LockReleased}

// outlined describes a step, or returns "" if an outline omits it.
func (m *Model) outlined(step explore.Label) string {
	node, _, c := parts(step)
	switch kind := step.Kind(); {
	case kinds[kind].ordinary && kind != kindInvoke:
		return ""
	case kind == kindFire:
		return render.English(m.narrator.Timeout(protocols.NodeID(node), m.timers.At(c)))
	case kind == kindCrash:
		return m.name(protocols.NodeID(node)) + " crashes" + m.tellLosses(losses(c))
	}
	return m.Explain(step)
}
