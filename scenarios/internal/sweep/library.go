package sweep

import (
	"context"
	"slices"
	"sync"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/spec"
)

// A hand-written scenario sets up what the generator draws rarely or never, and expects more of the result.
// A sweep of a protocol therefore spends a little of its time on the protocol's scenarios.

const (
	// libraryFactor is how many times as much CPU time the generated runs get.
	libraryFactor = 19
	// libraryDelay is the CPU time that the generated runs get first, because they find most bugs within it.
	libraryDelay = 3 * time.Second
)

// newLibraryTarget returns the target for a protocol's scenarios in Options.Library. Each seed runs one of them.
func (s *sweeper) newLibraryTarget(protocol string) *target {
	load := sync.OnceValue(func() []*spec.Scenario {
		return slices.DeleteFunc(s.options.Library(protocol), func(scenario *spec.Scenario) bool {
			return slices.Contains(s.report.Scenarios, scenario.Name) // It is a target already.
		})
	})
	return &target{name: "the scenarios of " + protocol, isLibrary: true, runSeed: func(ctx context.Context, seed uint64, report *Report) error {
		library := load()
		if len(library) == 0 {
			return nil
		}
		own := newReport()
		err := s.addVariants(ctx, library[seed%uint64(len(library))], BothModes, seed, own)
		for _, f := range own.Failed {
			if !f.onlySpoilsLesson() {
				report.Failed = append(report.Failed, f)
				report.Causes[f.Cause]++
			}
		}
		return err
	}}
}

// onlySpoilsLesson reports whether a run has merely not told a lesson's story, as happens with a rare seed: it has
// departed from the narration, or lacks the violation that it is to show. That is no bug in the protocol.
func (f *Failure) onlySpoilsLesson() bool {
	return f.Property == property.Timeline || f.Property == property.Happens && f.missesNarration || f.Status == verdict.Holds
}
