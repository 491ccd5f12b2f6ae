// Package effort scales how much work tests do. A normal test run must finish in a few minutes, so
// random tests draw fewer cases and loops cover only some configurations. The long run
// (QUORUMLAB_LARGE=1 go test, or the check "long" of .ci/run) covers everything. With -short, which
// is meant for the race detector, tests do the minimum.
//
// Only tests may import this package.
package effort

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
)

// Long reports whether the environment variable QUORUMLAB_LARGE is set, which asks for the slow,
// thorough version of the tests.
func Long() bool { return os.Getenv("QUORUMLAB_LARGE") != "" }

// Of picks one of three sizes for a test, such as a number of seeds. It returns `few` under go test
// -short, `all` if QUORUMLAB_LARGE asks for thorough tests, and `usual` otherwise.
func Of(few, usual, all int) int {
	switch {
	case testing.Short():
		return few
	case Long():
		return all
	}
	return usual
}

// The garbage collector's settings for tests, which match those of the quorumlab command. With Go's
// defaults, many tests spend a fifth of their time collecting.
const (
	gcPercent        = 800
	memoryLimitBytes = 1 << 30
)

// Main tunes the garbage collector and runs the tests of a package; call it from TestMain. It also
// sets how many cases the property-testing library rapid generates: caseCount normally, a fifth as
// many with -short, and rapid's default of 100 if QUORUMLAB_LARGE is set. RAPID_CHECKS,
// -rapid.checks, GOGC and GOMEMLIMIT take precedence.
//
// The cases are the same in every run, so that a commit passes or fails on every machine alike.
// RAPID_SEED=0 draws new ones.
func Main(m *testing.M, caseCount int) {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(gcPercent)
		debug.SetMemoryLimit(memoryLimitBytes)
	}
	if flag.Lookup("rapid.checks") != nil && os.Getenv("RAPID_CHECKS") == "" && !Long() {
		if err := flag.Set("rapid.checks", strconv.Itoa(caseCount)); err != nil {
			panic(err) // The flag accepts any integer.
		}
	}
	if flag.Lookup("rapid.seed") != nil && os.Getenv("RAPID_SEED") == "" {
		if err := flag.Set("rapid.seed", "1"); err != nil {
			panic(err) // The flag accepts any integer.
		}
	}
	m.Run()
}
