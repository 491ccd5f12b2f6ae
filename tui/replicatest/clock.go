package replicatest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
)

// atOtherTimes calls f several times, while time.Now in its goroutine shows times from 1870 to 2220. Whatever time a test
// draws, one of those is before it or one is after it, unlike the real time.
func atOtherTimes(t *testing.T, f func()) {
	const year = 365 * 24 * time.Hour
	outside := make(chan struct{})
	synctest.Test(t, func(t *testing.T) {
		clock := findClock(outside)
		if clock == nil {
			t.Fatal("replicatest cannot set the clock of testing/synctest in this version of Go")
		}
		defer func(before int64) { *clock = before }(*clock)
		for _, since1970 := range []time.Duration{-100*year - time.Hour, 0, 30 * year, 250*year + time.Minute} {
			*clock = int64(since1970)
			f()
		}
	})
}

// findClock returns the variable from which time.Now reads in the caller's bubble, or nil. Package synctest begins in the year 2000, and
// has no way back. But a channel points to its bubble, where one from outside has nil, and the bubble holds the time.
func findClock(outside chan struct{}) *int64 {
	const channelWords, bubbleWords = 14, 14 // The structs of the runtime have at least these sizes.
	words := func(c chan struct{}) []unsafe.Pointer {
		return unsafe.Slice(*(**unsafe.Pointer)(unsafe.Pointer(&c)), channelWords)
	}
	inside := words(make(chan struct{}))
	for i := range channelWords {
		if inside[i] == nil || words(outside)[i] != nil {
			continue
		}
		bubble := unsafe.Slice((*int64)(inside[i]), bubbleWords)
		if at := slices.Index(bubble, time.Now().UnixNano()); at >= 0 {
			return &bubble[at]
		}
	}
	return nil
}
