package plan

import (
	"maps"
	"slices"
	"time"
)

// A leak shows only in a long run, and only if the logs are compacted within it. Some leak with every
// request, some with every fault, and some for as long as one fault lasts.

// These constants describe the long runs. The times are in failure timeouts.
const (
	// longTimeouts is the length of the period of faults. It is enough for a verdict on bounded-cost.
	longTimeouts = 104
	// One long run in veryLongRuns is veryLongFactor times as long, so that a backoff without a limit
	// outgrows the time for recovery.
	veryLongRuns, veryLongFactor = 12, 5
	// shortLogLength is the most that a long run lets a protocol's settings add to a log.
	shortLogLength = 60
)

// isLong reports whether the run has a specialty that looks for leaks.
func (d *protocolDraft) isLong() bool { return d.specialty == manyFaults || d.specialty == longFault }

// hasShortLogs reports whether the drawn configuration keeps all its lists short.
func (d *protocolDraft) hasShortLogs() bool {
	return slices.Max(append(slices.Sorted(maps.Values(d.guarantees.LengthsMax)), 0)) <= shortLogLength
}

// mayHaveLongFault reports whether the run may have one long fault in place of the usual ones.
func (d *protocolDraft) mayHaveLongFault() bool {
	return len(d.config.Nodes) > 1 && !d.isRestricted && !d.IsFixed("swarm", "until")
}

// drawLongPeriod returns the length of the period of faults in a long run.
func (d *protocolDraft) drawLongPeriod() time.Duration {
	if d.OneIn(veryLongRuns) {
		return veryLongFactor * longTimeouts * d.timeout
	}
	return longTimeouts * d.timeout
}
