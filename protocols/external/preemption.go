package external

import (
	"hash/fnv"
	"io"
	"math/bits"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
)

// A WASI program has one thread, so a goroutine runs until it blocks. A program that `quorumlab build` has compiled
// asks its host at each lock, channel operation and `go` statement whether the goroutine is to pause there.

// PreemptibleProgram is a Program that can say whether it has such pause points.
type PreemptibleProgram interface {
	Program
	// HasPausePoints reports whether its processes obey Input.Preemption.
	HasPausePoints() bool
}

// HasPausePoints reports whether a program's goroutines can be preempted.
func HasPausePoints(program Program) bool {
	p, ok := program.(PreemptibleProgram)
	return ok && p.HasPausePoints()
}

// Preempt implements protocols.Preemptible.
func (n *programNode) Preempt(p protocols.Preemption) { n.Preemption = p }

// PauseLength returns for how long a goroutine pauses that reaches a line during the step with the given input, or 0.
// earlier counts how often that line has been reached in this step.
//
// Each decision is a hash of its own, so that it stays the same when the shrinker removes another line or period.
func (m Machine) PauseLength(in Input, line string, earlier int) time.Duration {
	const million = 1_000_000
	p := in.Preemption
	if p.Longest == 0 || p.Lines != "" && !slices.Contains(strings.Split(p.Lines, "\n"), line) {
		return 0
	}
	hash := fnv.New64a()
	_, _ = io.WriteString(hash, line)
	if splitMix64(hash.Sum64()^splitMix64(m.RunSeed))%million >= uint64(p.Share) {
		return 0
	}
	below := newRandom(splitMix64(splitMix64(hash.Sum64()^m.Seed)+uint64(in.Uptime)) + uint64(earlier))
	if below(million) >= int(p.Chance) {
		return 0
	}
	// Each order of magnitude is equally likely.
	shortest := minSleep << below(max(1, bits.Len64(uint64(p.Longest/minSleep))))
	return max(minSleep, min(p.Longest, shortest+time.Duration(below(1024))*(shortest/1024)).Truncate(minSleep))
}
