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

// These constants define the experiment that measures how soon a write becomes visible. A client
// writes a new key, and from that moment the key is read at another node at regular intervals. Each
// read has its own client, so that a slow read does not delay the next.
//
// The ordinary workload cannot measure this. Its early and late reads after a write are for
// different keys and fall into different periods of the fault, so comparing them would not isolate
// the effect of time.
const (
	visibilityIntervalMillis = 40
	// visibilityPoints is the number of intervals after a write's acknowledgement that are reported.
	visibilityPoints = 8
	// visibilityReadsPerWrite is large enough to cover those intervals even after a slow write.
	visibilityReadsPerWrite = 28
	visibilityStartMillis   = 3000
	visibilityRoundMillis   = 1500
)

// visibilityClients returns the clients for the experiment that measures how soon a write becomes
// visible at other nodes. Each node has one writer, whose name begins with w, and many readers.
// Clients from the report's usual workload are included too, so that a single run has enough
// operations to expose a rare stale read.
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

// visibilitySchedule returns the requests for the experiment that measures how soon a write becomes
// visible at other nodes. For each ordered pair of nodes, a new key is written at the first node,
// and read at regular intervals at the second.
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

// visibilityKeyPrefix begins each key in the experiment that measures how soon a write becomes
// visible at other nodes.
const visibilityKeyPrefix = "v"

// measureVisibility measures how soon writes became visible to reads in one run. It uses only the
// operations in ops that were issued for this purpose, whose keys begin with visibilityKeyPrefix.
// measure.Visibility describes the result.
func measureVisibility(ops history.History) []measure.Share {
	ops = slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return !strings.HasPrefix(op.Key, visibilityKeyPrefix) })
	return measure.Visibility(ops, int64(visibilityIntervalMillis*time.Millisecond), visibilityPoints)
}

// summarizeVisibility adds up, over several runs, how many reads saw a write at each delay after
// its acknowledgement. It returns an empty list if no write was measured.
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
