package catchup

import (
	"testing"
	"time"

	"quorumlab/protocols/internal/flow"
)

func TestCaughtUpMeansDurableInTime(t *testing.T) {
	const late, unproven, proven = "late", "unproven", "proven"
	type report struct{ second, durable, committed uint64 }
	for name, c := range map[string]struct {
		reports []report
		want    string
	}{
		"nothing to store":          {[]report{{11, 5, 5}, {12, 5, 5}}, unproven},
		"a new disk":                {[]report{{11, 0, 5}, {12, 0, 5}}, late},
		"a new disk that works":     {[]report{{11, 0, 5}, {12, 5, 9}}, proven},
		"always one round behind":   {[]report{{11, 5, 5}, {12, 5, 900}, {13, 900, 1800}, {14, 1800, 2700}}, proven},
		"long idle after a write":   {[]report{{11, 5, 5}, {12, 6, 6}, {14, 6, 6}, {15, 6, 6}}, unproven},
		"one entry stalls":          {[]report{{11, 5, 5}, {12, 5, 6}, {15, 5, 6}}, late},
		"just after a stall":        {[]report{{11, 5, 5}, {12, 5, 6}, {19, 6, 6}}, late},
		"idle after that":           {[]report{{11, 5, 5}, {12, 5, 6}, {19, 6, 6}, {20, 6, 6}}, unproven},
		"a prompt write after that": {[]report{{11, 5, 5}, {12, 5, 6}, {19, 6, 6}, {20, 7, 7}}, proven},
		"silent during a stall":     {[]report{{11, 5, 5}, {19, 6, 6}}, unproven},
		"back from an absence":      {[]report{{11, 5, 5}, {60, 5, 6}}, late},
		"a clock that stands still": {[]report{{11, 5, 5}, {11, 6, 6}, {11, 6, 7}}, proven},
	} {
		var d Durability
		for _, r := range c.reports {
			d.OnReport(time.Duration(r.second)*time.Second, r.durable, r.committed, time.Second)
		}
		got := proven
		if !d.IsCaughtUp(0, &flow.Window{}) {
			got = late
		} else if d.LacksProof {
			got = unproven
		}
		if got != c.want {
			t.Errorf("%s: the disk is %s, want %s", name, got, c.want)
		}
	}
}
