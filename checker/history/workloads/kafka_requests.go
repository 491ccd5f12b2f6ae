package workloads

import (
	"fmt"
	"strings"

	"quorumlab/protocols/support/maelstrom"
)

// turnsPerLog is the number of turns per key after which the kafka workload moves on to new keys.
// As in Maelstrom, logs then stay short, at about 32 messages. Many solutions store a whole log as
// one value of lin-kv, and could not cope with long ones.
const turnsPerLog = 64

// firstKey returns the lowest of the t.Keys consecutive keys that the kafka workload uses in a turn.
func firstKey(t Turn) int { return t.Number/(turnsPerLog*t.Keys)*t.Keys + 1 }

// requestForKeys returns the JSON of a request of type kind in Maelstrom's kafka workload, for count
// consecutive keys.
func requestForKeys(kind string, first, count int) string {
	names := make([]string, count)
	for i := range names {
		names[i] = fmt.Sprintf(`"%d"`, first+i)
	}
	return `{"type":"` + kind + `","keys":[` + strings.Join(names, ",") + "]}"
}

// generateKafka returns a client's next requests in Maelstrom's kafka workload. A producer sends a
// message. A consumer usually polls and commits, and sometimes lists the committed offsets.
func generateKafka(t Turn) []string {
	first := firstKey(t)
	switch {
	case !t.IsRead:
		return []string{fmt.Sprintf(`{"type":"send","key":"%d","msg":%d}`, first+t.randomBelow(t.Keys), t.Number)}
	case t.randomBelow(8) == 0:
		return []string{requestForKeys("list_committed_offsets", first, t.Keys)}
	}
	return []string{requestForKeys("poll", first, t.Keys), requestForKeys("commit_offsets", first, t.Keys)}
}

// pollToEnd returns a poll that reads count consecutive keys to their ends.
func pollToEnd(first, count int) string {
	return maelstrom.WithField(requestForKeys("poll", first, count), "to_end", "true")
}

// kafkaCatchUpRequests returns polls that read all keys of a run to their ends, given the run's last
// turn. Each key has its own poll, because some solutions fail a whole poll if one of its keys has no
// message, and Maelstrom's final polls have no such key.
func kafkaCatchUpRequests(last Turn) (requests []string) {
	for key := 1; key < firstKey(last)+last.Keys; key++ {
		requests = append(requests, pollToEnd(key, 1))
	}
	return requests
}

// finalKafkaRequests returns the requests that a client of Maelstrom's kafka workload sends at the
// end of a run: it polls all keys to their ends, and lists their committed offsets.
func finalKafkaRequests(last Turn) (requests []string) {
	for first := 1; first <= firstKey(last); first += last.Keys {
		requests = append(requests, pollToEnd(first, last.Keys), requestForKeys("list_committed_offsets", first, last.Keys))
	}
	return requests
}
