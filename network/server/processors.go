package server

import (
	"context"
	"os"
	"runtime"
	"time"
)

// A request passes through several goroutines in turn. While Go has an idle processor, each of these
// hand-offs wakes a thread, which costs more than the request itself. A node therefore runs on one
// processor as long as that is enough, and on all of them otherwise.
const (
	// loadInterval is how often the process's use of processor time is measured.
	loadInterval = 100 * time.Millisecond
	// highLoad is the use of cores above which one processor is too few.
	highLoad = 0.8
	// lowLoad is the use of cores below which one processor is enough.
	lowLoad = 0.6
	// lowLoadIntervals is for how many intervals in a row the load must be low before the node returns
	// to one processor. Each change briefly stops all goroutines.
	lowLoadIntervals = 10
)

// processorPolicy decides from the recent load whether the node runs on one processor.
type processorPolicy struct {
	// usesOne is true if the node runs on one processor.
	usesOne bool
	// lowIntervals counts the latest intervals in a row whose load was below lowLoad.
	lowIntervals int
}

// observe takes the number of cores that the process has used in the last interval, and reports
// whether p.usesOne has changed.
func (p *processorPolicy) observe(load float64) (changed bool) {
	if p.lowIntervals++; load >= lowLoad {
		p.lowIntervals = 0
	}
	usedOne := p.usesOne
	p.usesOne = load <= highLoad && (usedOne || p.lowIntervals >= lowLoadIntervals)
	return p.usesOne != usedOne
}

// tuneProcessors sets GOMAXPROCS to 1 or to its default, according to the load, until ctx ends. It
// does nothing if the environment sets GOMAXPROCS.
func tuneProcessors(ctx context.Context) {
	if os.Getenv("GOMAXPROCS") != "" || runtime.NumCPU() == 1 {
		return
	}
	defer runtime.SetDefaultGOMAXPROCS()
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	var policy processorPolicy
	for {
		start, used := time.Now(), processorTime()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		switch changed := policy.observe(float64(processorTime()-used) / float64(max(time.Since(start), loadInterval))); {
		case changed && policy.usesOne:
			runtime.GOMAXPROCS(1)
		case changed:
			runtime.SetDefaultGOMAXPROCS()
		}
	}
}
