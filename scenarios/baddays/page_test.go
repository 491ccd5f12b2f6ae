package baddays

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const introduction = `# The tables of bad days

[A test](main_test.go) writes this page. [Bad days](../bad-days.md) has the conclusions and the method.
Each figure is followed by that of the formula, in brackets. An empty cell means that the situation does not apply.
`

func (played results) page() string {
	var page strings.Builder
	page.WriteString(introduction + "\n## The situations\n\n| Situation | What happens |\n|---|---|\n")
	for _, r := range rows {
		fmt.Fprintf(&page, "| %s | %s |\n", r.name, r.about)
	}
	for _, s := range settings {
		header, misses, count := "| Situation | |", 0, 0
		for _, c := range cellsOf(s, rows[0]) {
			header += fmt.Sprintf(" %s, timeout %.2g s |", c.protocol, c.timeout)
		}
		var lines strings.Builder
		for _, r := range rows {
			lines.WriteString(played.lines(s, r))
			for _, c := range cellsOf(s, r) {
				count++
				if got := played[c.name()]; got.misses() {
					misses++
				}
			}
		}
		fmt.Fprintf(&page, "\n## %s\n\nOf %d cells, %d miss.\n\n%s\n|---|---|%s\n%s", s.title, count, misses, header, strings.Repeat("--:|", len(s.columns())), &lines)
	}
	return page.String()
}

// lines returns the three lines of a row in the setting's table, or "" if it has no cells there.
func (played results) lines(s setting, r row) string {
	cells := cellsOf(s, r)
	if cells == nil {
		return ""
	}
	writes, outages, written := "| **"+r.name+"** | writes/s |", "| | outage, s |", "| | disk, kB |"
	for _, column := range s.columns() {
		at := slices.IndexFunc(cells, func(c cell) bool { return c.column == column })
		if at < 0 {
			writes, outages, written = writes+" |", outages+" |", written+" |"
			continue
		}
		c := cells[at]
		got := played[c.name()]
		got.cell = c
		writes += figures(float64(got.writes)/c.duration(), c.limit()/c.duration(), got.missesLimit())
		outages += figures(got.outage, c.floor(), got.missesFloor())
		written += figures(float64(got.written)/kB, c.leastWritten(got.writes)/kB, false)
	}
	return writes + "\n" + outages + "\n" + written + "\n"
}

func figures(got, allowed float64, misses bool) string {
	if misses {
		return fmt.Sprintf(" **✗ %s (%s)** |", round(got), round(allowed))
	}
	return fmt.Sprintf(" %s (%s) |", round(got), round(allowed))
}

// round keeps two significant digits. It first drops the last bits, which differ between processors and would decide a tie.
func round(x float64) string {
	for _, digits := range []int{9, 2} {
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'g', digits, 64), 64)
	}
	return strconv.FormatFloat(x, 'f', -1, 64)
}
