package baddays

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const introduction = `# Bad days

What does each protocol serve when disks are slow, links are thin, or a node is far behind? The tables compare simulated runs
with what a formula allows. The protocols run as on a real server: inside the bootstrap node, with the server's settings.
[A test](baddays/main_test.go) writes this page, from one run for each cell.

Each figure is followed by that of [the formula](baddays/formula_test.go), in brackets.

| Line | Measured | Formula | A miss, marked ✗ |
|---|---|---|---|
| writes/s | Successful writes or transactions | The least of the offered load, clients / latency of a write, and bandwidth / size of a write | Less than half |
| outage, s | The longest time without a successful write | The timeout, an election, and missing bytes / bandwidth, if the situation needs them; then one write | More than twice |
| disk, kB | What all nodes have written | Two copies of each write, or one if a single node owns its key, and what a node lacks | Not judged |

The latency of a write counts [the round trips and forced writes of each protocol's paper](baddays/columns_test.go), and lets each
forced write just miss an fsync. Slow fsyncs take a fraction of each column's own timeout, so compare columns only if their timeouts are equal.
An empty cell means that the situation does not apply: the protocol has no elected leader, or
its timeout bounds a whole request that would take longer. The simulator charges nothing for processor time, and an fsync takes
the same time whatever its size.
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
