package rendertest_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// TestSays checks that a pattern matches a rendered message only if the named arguments agree.
func TestSays(t *testing.T) {
	message := i18n.New("command.replay.same", "Steps", i18n.New("command.count.steps", "Count", 7, "Number", 7))
	for _, lang := range render.Languages() {
		wrapped := strings.ReplaceAll(render.In(lang, message), " ", "\n    ")
		for pattern, want := range map[string]bool{
			"^<command.replay.same>$":                                    true,
			"<command.replay.same Steps=<command.count.steps Number=7>>": true,
			"<command.replay.same Steps=<command.count.steps Number=8>>": false,
			"<command.sweep.passed>":                                     false,
		} {
			if rendertest.SaysIn(lang, wrapped, pattern) != want || rendertest.SaysIn(lang, message, pattern) != want {
				t.Errorf("%s on %q: want a match: %v", pattern, wrapped, want)
			}
		}
	}
	for _, bad := range []string{"<command.typo>", "<typo.none>", "<command.none Typo=1>", "<command.none 1>"} {
		if _, err := rendertest.Compile("en", bad); err == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
}
