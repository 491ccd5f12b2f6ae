package zkport

import (
	"strconv"
	"sync"
	"time"
)

// The audit log is bounded, so each line shortens its history. The failures of those who have not logged
// in are therefore recorded at a limited rate, and the rest are only counted.

// summaryInterval is how long after the first line that was left out the audit log gets their number.
const summaryInterval = time.Minute

// lineLimit is a token bucket. It allows burst lines at once, and then one in each interval.
type lineLimit struct {
	burst    int
	interval time.Duration

	mu sync.Mutex
	// fullAt is when the bucket will be full again.
	fullAt time.Time
	// omitted counts the lines that were not allowed, beginning at omittedAt.
	omitted   int
	omittedAt time.Time
}

// allow reports whether a line may be written, and counts it otherwise.
func (l *lineLimit) allow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	debt := max(l.fullAt.Sub(now), 0) + l.interval
	if debt <= time.Duration(l.burst)*l.interval {
		l.fullAt = now.Add(debt)
		return true
	}
	if l.omitted == 0 {
		l.omittedAt = now
	}
	l.omitted++
	return false
}

// takeOmitted returns and resets the number of omitted lines, if the first is at least minAge old.
func (l *lineLimit) takeOmitted(minAge time.Duration) (count int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.omittedAt) >= minAge {
		count, l.omitted = l.omitted, 0
	}
	return count
}

// auditOmissions records how many failures were left out of the audit log, if the first is at least minAge old.
func (p *Port) auditOmissions(minAge time.Duration) {
	if count := p.unauthenticatedLines.takeOmitted(minAge) + p.anonymousLines.takeOmitted(minAge); count > 0 {
		p.auditLine("failure", auditField{"operation", "omitted"}, auditField{"count", strconv.Itoa(count)})
	}
}
