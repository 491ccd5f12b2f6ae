package spec

import (
	"cmp"
	"slices"
)

// Translation is a scenario's text in another language. The key of a line of narration, or of the
// phrase of an expectation, is its English text. The keys of the title and the introduction are
// "title" and "about", and the key of the title of a run is "run NAME".
type Translation map[string]string

// Line returns a line in the other language, or unchanged if there is no translation.
func (t Translation) Line(text string) string { return cmp.Or(t[text], text) }

// Translate returns a scenario that tells its story in the other language. What happens in
// it, and what its traces say of it, stays the same.
func (t Translation) Translate(s *Scenario) *Scenario {
	told := *s
	told.Title, told.About = cmp.Or(t["title"], s.Title), cmp.Or(t["about"], s.About)
	told.Runs = slices.Clone(s.Runs)
	for i := range told.Runs {
		run := &told.Runs[i]
		run.Title, run.Timeline = cmp.Or(t["run "+run.Name], run.Title), slices.Clone(run.Timeline)
		run.Expect.Happens = slices.Clone(run.Expect.Happens)
		for k := range run.Expect.Happens {
			run.Expect.Happens[k].Phrase = t.Line(run.Expect.Happens[k].Phrase)
		}
		for k := range run.Timeline {
			entry := &run.Timeline[k]
			switch a := entry.Action.(type) {
			case Say:
				entry.Action = Say{t.Line(a.Text)}
			case Ask:
				entry.Action = Ask{t.Line(a.Question), t.Line(a.Answer)}
			}
		}
	}
	return &told
}
