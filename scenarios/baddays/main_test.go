// Package baddays plays every protocol of the real server through slow disks, thin links and lagging nodes, and compares
// its service with what a formula allows. The property liveness notices a protocol that is stuck; this table notices one
// that is far too slow. results.md has the figures, and scenarios/bad-days.md explains them.
//
//	go test ./scenarios/baddays -run 'Table/zoo.cfg/slow-disks/raft' -v    one cell, with its scenario
//	go test ./scenarios/baddays -run 'Table//slow-disks' -v                one row, with all settings
//	go test ./scenarios/baddays -update                                    all cells, and a new page
package baddays

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
)

var update = flag.Bool("update", false, "play the whole table, and rewrite results.md")

func TestMain(m *testing.M) { effort.Main(m, 0) }

const pageFile = "results.md"

// results holds the cells that were played, by name.
type results map[string]result

func allCells() (cells []cell) {
	for _, s := range settings {
		for _, r := range rows {
			cells = append(cells, cellsOf(s, r)...)
		}
	}
	return cells
}

func TestTable(t *testing.T) {
	played, cells := results{}, allCells()
	isChosen := strings.Contains(flag.Lookup("test.run").Value.String(), "/") // The pattern says which cells to play.
	for _, c := range cells {
		isUsual := c.setting == settings[0] && (!testing.Short() || c.row.name == rows[0].name)
		if isUsual || isChosen || *update || effort.Long() {
			t.Run(c.name(), func(t *testing.T) { played[c.name()] = c.check(t) })
		}
	}
	if *update {
		if len(played) < len(cells) {
			t.Fatal("the page needs all cells")
		}
		if err := os.WriteFile(pageFile, []byte(played.page()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	comparePage(t, played, len(played) == len(cells))
}

// check plays the cell, and fails if it misses.
func (c cell) check(t *testing.T) result {
	got := c.play(t)
	t.Logf("%d writes, and the limit is %.0f; an outage of %.1f s, and the floor is %.1f s; the scenario for `quorumlab run --seed %d`:\n%s",
		got.writes, c.limit(), got.outage, c.floor(), seed, c.scenario())
	if got.misses() {
		t.Error("the cell has less than half the limit, or more than twice the floor")
	}
	return got
}

// comparePage compares the page with the rows of which all cells were played.
func comparePage(t *testing.T, played results, isWhole bool) {
	stored, err := os.ReadFile(pageFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range settings {
		for _, r := range rows {
			isPlayed := !slices.ContainsFunc(cellsOf(s, r), func(c cell) bool { _, ok := played[c.name()]; return !ok })
			if lines := played.lines(s, r); isPlayed && !strings.Contains(string(stored), lines) {
				t.Errorf("%s lacks these lines for %s; rewrite it with -update:\n%s", pageFile, s.name, lines)
			}
		}
	}
	if isWhole && string(stored) != played.page() {
		t.Errorf("%s is out of date; rewrite it with -update", pageFile)
	}
}
