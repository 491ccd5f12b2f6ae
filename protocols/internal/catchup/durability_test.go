package catchup

import (
	"testing"
	"time"

	"quorumlab/protocols/internal/flow"
)

func TestCaughtUpMeansDurableInTime(t *testing.T) {
	type report struct{ second, durable, committed uint64 }
	for name, c := range map[string]struct {
		reports    []report
		isCaughtUp bool
	}{
		"nothing to store":          {[]report{{1, 5, 5}}, true},
		"a new disk":                {[]report{{1, 0, 5}, {2, 0, 5}}, false},
		"a new disk that works":     {[]report{{1, 0, 5}, {2, 5, 9}}, true},
		"always one round behind":   {[]report{{1, 5, 5}, {2, 5, 900}, {3, 900, 1800}, {4, 1800, 2700}}, true},
		"one entry stalls":          {[]report{{1, 5, 5}, {2, 5, 6}, {5, 5, 6}}, false},
		"just after a stall":        {[]report{{1, 5, 5}, {2, 5, 6}, {9, 6, 6}, {10, 6, 6}}, false},
		"a prompt write after that": {[]report{{1, 5, 5}, {2, 5, 6}, {9, 6, 6}, {10, 7, 7}}, true},
		"long idle after that":      {[]report{{1, 5, 5}, {2, 5, 6}, {9, 6, 6}, {12, 6, 6}, {14, 6, 6}}, true},
		"back from an absence":      {[]report{{1, 5, 5}, {60, 5, 6}}, false},
		"no quorum is faster":       {[]report{{1, 5, 5}, {9, 6, 5}}, true},
	} {
		var d Durability
		for _, r := range c.reports {
			d.OnReport(time.Duration(r.second)*time.Second, r.durable, r.committed, time.Second)
		}
		if d.IsCaughtUp(0, &flow.Window{}) != c.isCaughtUp {
			t.Errorf("%s: it ends with %+v", name, d)
		}
	}
}
