package world

import (
	"fmt"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Outline summarizes a run that violates an invariant: its requests, timers and faults, and
// the notes that the invariant is judged by, each with its step number. It is nil if that
// is not much shorter than the run itself.
func (m *Model) Outline(path *explore.Path, property string) (lines []string) {
	at := protocols.Named(m.judged, property)
	if at < 0 {
		return nil
	}
	set, err := checker.NewSet(m.judged[at])
	if err != nil {
		return nil
	}
	noted := make([][]string, len(path.Steps)+1) // by step
	if m.play(path, func(w *sim.World, step *sim.Step) {
		set.Observe(w, step)
		for _, effect := range step.Effects {
			if note, ok := effect.(protocols.Note); ok && set.Heeds(note.Kind) {
				noted[step.Number] = append(noted[step.Number], m.name(step.Node)+" "+m.narrator.Note(&note))
			}
		}
	}) != nil {
		return nil
	}
	for number, said := range noted {
		if number == 0 {
			said = said[max(len(said)-1, 0):] // the last one before exploration begins
		} else if event := m.outlined(path.Steps[:number]); event != "" {
			said = append([]string{event}, said...)
		}
		for _, line := range said {
			lines = append(lines, fmt.Sprintf("%3d  %s", number, line))
		}
	}
	if len(lines) >= len(path.Steps) {
		return nil
	}
	return lines
}

// outlined describes the last of the steps, or returns "" if an outline omits it.
func (m *Model) outlined(steps []explore.Label) string {
	last := steps[len(steps)-1]
	switch kind := last.Kind(); {
	case kind == kindPass && len(steps) > 1 && steps[len(steps)-2].Kind() == kindPass, kinds[kind].ordinary && kind != kindInvoke:
		return ""
	case kind == kindPass:
		return "time passes"
	}
	return m.Explain(last)
}
