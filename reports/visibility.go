package reports

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// These constants give the experiment that measures how soon a write becomes visible. A client
// writes a new key, and from that moment another node is asked for the key at regular intervals.
// Each read has a client of its own, so that a slow read does not delay the next.
//
// The ordinary workload cannot measure this. In it, the reads that come long after a write are those
// of other keys and of other periods of the fault than the reads that come soon after one, so a
// curve through them shows these differences and not the effect of time.
const (
	visibilityIntervalMillis = 40
	// visibilityPoints is the number of intervals after a write's acknowledgement that are reported.
	visibilityPoints = 8
	// visibilityReadsPerWrite is large enough to cover those intervals even after a slow write.
	visibilityReadsPerWrite = 28
	visibilityStartMillis   = 3000
	visibilityRoundMillis   = 1500
)

// visibilityClients returns the clients of the visibility experiment: at each node one writer, whose
// name begins with w, and many readers. The clients of the ordinary registers run beside them, so
// that a single run has enough operations to expose a rare stale read.
func visibilityClients() (clients []comparisonClient) {
	for _, c := range comparisonClients() {
		if strings.HasPrefix(c.Name, "c") {
			clients = append(clients, comparisonClient{c.Name, "1400ms", c.Node})
		}
	}
	for node := 1; node <= comparisonNodes; node++ {
		clients = append(clients, comparisonClient{fmt.Sprintf("w%d", node), "1400ms", node})
		for i := range visibilityReadsPerWrite {
			clients = append(clients, comparisonClient{fmt.Sprintf("r%d-%d", node, i+1), "1400ms", node})
		}
	}
	return clients
}

// visibilitySchedule returns the requests of the visibility experiment. It has one write for each
// ordered pair of nodes: the first node gets the write, and the second gets all reads of it.
func visibilitySchedule() (writes, reads []probe) {
	for round := range comparisonNodes - 1 {
		for writer := range comparisonNodes {
			key, reader := fmt.Sprint(visibilityKeyPrefix, len(writes)+1), (writer+round+1)%comparisonNodes
			start := visibilityStartMillis + visibilityRoundMillis*round + 7*writer
			writes = append(writes, probe{Client: fmt.Sprintf("w%d", writer+1), Key: key, WriteMillis: start})
			for i := range visibilityReadsPerWrite {
				reads = append(reads, probe{Client: fmt.Sprintf("r%d-%d", reader+1, i+1), Key: key, ReadMillis: start + visibilityIntervalMillis*i})
			}
		}
	}
	return writes, reads
}

// visibilityKeyPrefix begins the name of each key of the visibility experiment.
const visibilityKeyPrefix = "v"

// measureVisibility returns the result of the visibility experiment in one run's history.
func measureVisibility(ops history.History) []measure.Share {
	ops = slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return !strings.HasPrefix(op.Key, visibilityKeyPrefix) })
	return measure.Visibility(ops, int64(visibilityIntervalMillis*time.Millisecond), visibilityPoints)
}

// summarizeVisibility adds up the results of the visibility experiment in several runs. It returns
// an empty list if no write was measured.
func summarizeVisibility(samples []sample) []VisibilityBucket {
	buckets := []VisibilityBucket{}
	for i := range visibilityPoints {
		var sum measure.Share
		for _, s := range samples {
			if s.visibility != nil {
				sum.Add(s.visibility[i])
			}
		}
		if from := float64(visibilityIntervalMillis * i); sum.Total > 0 {
			buckets = append(buckets, VisibilityBucket{FromMillis: from, ToMillis: from + visibilityIntervalMillis, Reads: sum.Total, Fresh: sum.Answered})
		}
	}
	return buckets
}

// confidenceInterval returns the 95% Wilson score interval of the probability that a read in this
// bucket sees the write.
func (b VisibilityBucket) confidenceInterval() (low, high float64) {
	const z = 1.96
	n, fresh := float64(b.Reads), float64(b.Fresh)
	center, radius := (fresh+z*z/2)/(n+z*z), z/(n+z*z)*math.Sqrt(fresh*(n-fresh)/n+z*z/4)
	return max(0, center-radius), min(1, center+radius)
}
