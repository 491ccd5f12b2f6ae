// Package effort tells tests how much they try. The usual test run has a few
// minutes for all of them, so random tests draw less in it, and loops over many
// configurations take some; the long run, QUORUMLAB_LARGE=1 go test, has all, and
// .ci/run makes it in its phase long. With -short, which is for the race detector,
// a few are enough.
//
// It imports nothing of this module. Only tests may import it.
package effort

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
)

// Long tells whether this is the long run.
func Long() bool { return os.Getenv("QUORUMLAB_LARGE") != "" }

// Of returns how much to try of something: few with -short, usual, or all in the
// long run.
func Of(few, usual, all int) int {
	switch {
	case testing.Short():
		return few
	case Long():
		return all
	}
	return usual
}

const (
	// Garbage is collected rarely, as in the program itself (see its Main): collecting at
	// each doubling takes a fifth of the time of many tests.
	garbagePercent = 800
	memoryBytes    = 1 << 30
)

// Main runs the tests of a test-heavy package; call it from TestMain. For each property,
// rapid draws the given number of cases in the usual run, its default 100 in the long run,
// and a fifth with -short, so a test that counts the cases it reached must not expect many.
// RAPID_CHECKS, -rapid.checks and GOGC take precedence.
func Main(m *testing.M, checks int) {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(garbagePercent)
		debug.SetMemoryLimit(memoryBytes)
	}
	if flag.Lookup("rapid.checks") != nil && os.Getenv("RAPID_CHECKS") == "" && !Long() {
		if err := flag.Set("rapid.checks", strconv.Itoa(checks)); err != nil {
			panic(err) // it is a number
		}
	}
	m.Run()
}
