package tui

import (
	"slices"
	"testing"

	tea "charm.land/bubbletea/v2"
	"pgregory.net/rapid"

	"quorumlab/scenarios/stepper"
)

// TestAnyKeys presses any keys in any order, at any size: the screen always has its
// size, and nothing panics.
func TestAnyKeys(t *testing.T) {
	t.Chdir(t.TempDir()) // some keys save a branch
	keys := slices.DeleteFunc(Keys(), func(key string) bool { return key == "ctrl+c" || key == "q" || key == "e" })
	keys = append(keys, "enter", "enter", "esc", "j", "k", "y", "2", "5", ":break n1 n2", ":go 77", ":pause n2", "node:n1", "w5", "r2", "c1", "d13", "backspace")
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.SampledFrom([]func() *screen{
			func() *screen {
				return showPlayground(t, stepper.DefaultPlayground()).press("p", "4", "enter", "w", "1")
			},
			func() *screen { return show(t, "cap-partition", 2, 80, 24).press("L") },
			func() *screen { return show(t, "quorum-rw", 0, 80, 24) },
			func() *screen { return show(t, "2pc-coordinator-crash", 0, 80, 24).press("m") },
			func() *screen { return show(t, "paxos-reads", 0, 80, 24) },
		}).Draw(t, "screen")()
		s.press(rapid.SampledFrom([]string{"G", "v", "g", "pgdown"}).Draw(t, "from"))
		for range 15 {
			if rapid.IntRange(0, 9).Draw(t, "resize") == 0 {
				s.send(tea.WindowSizeMsg{Width: rapid.IntRange(1, 150).Draw(t, "width"), Height: rapid.IntRange(1, 50).Draw(t, "height")})
			}
			s.press(rapid.SampledFrom(keys).Draw(t, "key"))
			s.text()
		}
	})
}
