package sweep

import (
	"slices"
	"time"

	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A `preempt` stands for many pauses. This file narrows it to the lines and the period that the failure needs, which
// are what the author of the program wants to know.

// shrinkPreemption removes all preemption if the failure does not need it. Otherwise it removes nodes, lines and periods.
func (s *shrinker) shrinkPreemption() {
	if !slices.ContainsFunc(s.run.Timeline, isPreempt) {
		return
	}
	s.removeEntries(1, preemptionSeeds, isPreempt)
	s.removeEntries(s.size(), 1, isPreempt)
	s.removePausedLines()
	for i := len(s.run.Timeline) - 1; i >= 0; i-- {
		if isPreempt(s.run.Timeline[i]) {
			s.narrowPreemption(i)
		}
	}
}

func isPreempt(entry spec.Entry) bool { return entry.Action.Kind() == sim.FaultPreempt }

// preemptionSeeds is the number of seeds with which a run is tried without preemption. Any pause shifts all that
// follows, so with one seed most would seem to be needed.
const preemptionSeeds = 6

// pausedLines returns the lines at which the run has paused, sorted.
func (s *shrinker) pausedLines() (lines []string) {
	for _, pause := range s.result.Pauses {
		lines = append(lines, pause.Line)
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// removePausedLines lists the lines in each `preempt`, and removes ever smaller parts of them.
func (s *shrinker) removePausedLines() {
	lines := s.pausedLines()
	if len(lines) == 0 || !s.try(withPausedLines(s.run, lines), 1) {
		return
	}
	for length := len(lines) / 2; length > 0 && !s.isExhausted(); length = min(length, len(lines)) / 2 {
		forEachPart(len(lines), len(lines)/length, func(from, to int) {
			if rest := slices.Concat(lines[:from], lines[to:]); len(rest) > 0 && s.try(withPausedLines(s.run, rest), 1) {
				lines = rest
			}
		})
	}
}

// withPausedLines returns a copy of the run in which goroutines pause only at the given lines.
func withPausedLines(run spec.Run, lines []string) spec.Run {
	run.Timeline = slices.Clone(run.Timeline)
	for i, entry := range run.Timeline {
		if p, ok := entry.Action.(spec.Preempt); ok {
			p.Lines = lines
			run.Timeline[i].Action = p
		}
	}
	return run
}

// narrowPreemption lets the `preempt` at index i of the timeline end earlier and begin later, by bisection over its pauses.
// If it begins later, the entry moves back, but those before it stay.
func (s *shrinker) narrowPreemption(i int) {
	entry := s.run.Timeline[i]
	p := entry.Action.(spec.Preempt)
	var times []time.Duration
	for _, pause := range s.result.Pauses {
		if isDuring(pause, entry) {
			times = append(times, pause.At.Truncate(time.Millisecond))
		}
	}
	if times = slices.Compact(times); len(times) == 0 || entry.On != nil || s.run.IsAnchored() {
		return
	}
	others := withoutEntries(s.run, func(k int) bool { return k == i })
	tryPeriod := func(first, last int) bool {
		candidate := others
		p.For = times[last] + time.Millisecond - times[first]
		at := slices.IndexFunc(others.Timeline[i:], func(e spec.Entry) bool { return e.At > times[first] })
		if at < 0 {
			at = len(others.Timeline) - i
		}
		candidate.Timeline = slices.Insert(slices.Clone(others.Timeline), i+at, spec.Entry{At: max(entry.At, times[first]), Action: p})
		return s.try(candidate, 1)
	}
	first, last := 0, len(times)-1
	for tooEarly := -1; last-tooEarly > 1; {
		if middle := (tooEarly + last) / 2; tryPeriod(first, middle) {
			last = middle
		} else {
			tooEarly = middle
		}
	}
	for tooLate := last + 1; tooLate-first > 1; {
		if middle := (first + tooLate) / 2; tryPeriod(middle, last) {
			first = middle
		} else {
			tooLate = middle
		}
	}
	if first == 0 && last == len(times)-1 {
		tryPeriod(first, last)
	}
}

// isDuring reports whether a pause may have been caused by an entry whose action is a spec.Preempt.
func isDuring(pause runner.Pause, entry spec.Entry) bool {
	p := entry.Action.(spec.Preempt)
	return pause.Node == p.Node.Node && pause.At >= entry.At && (p.For == 0 || pause.At <= entry.At+p.For)
}
