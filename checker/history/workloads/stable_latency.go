package workloads

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols/external/maelstrom"
)

// elementTimes holds when the clients saw and missed one element of a set.
type elementTimes struct {
	// known is when the add was acknowledged or a read first returned the element, or history.Never.
	known int64
	// lastPresent is the index of the last read that returned the element, or -1.
	lastPresent int
	// lastAbsent is the index of the last read before lastPresent that lacked the element, or -1.
	lastAbsent int
}

// StableLatencies returns, in ascending order, the stable latency of each stable element of a set
// workload, as Jepsen's checker set-full defines them. An element is stable if the last read returns
// it. Its latency lasts from the time when it became known, by its acknowledgement or by a read, to
// the start of the last read that lacks it, and is cut to whole milliseconds. The result is nil for
// other workloads. h must be in the order of invocations.
func (w Workload) StableLatencies(h history.History) (latencies []time.Duration) {
	if !w.IsSet() {
		return nil
	}
	elementField, readField := "element", "value"
	if w.Name == Broadcast {
		elementField, readField = "message", "messages"
	}
	elements := map[string]*elementTimes{}
	var reads []*history.Operation
	for i := range h {
		op := &h[i]
		switch request := parseObject(op.In.Text); {
		case request[elementField] != nil && op.Outcome == history.OK:
			elements[maelstrom.CanonicalJSON(request[elementField])] = &elementTimes{op.Return, -1, -1}
		case request[elementField] != nil:
			elements[maelstrom.CanonicalJSON(request[elementField])] = &elementTimes{history.Never, -1, -1}
		case string(request["type"]) == `"read"` && op.Outcome == history.OK:
			reads = append(reads, op)
		}
	}
	for i, read := range reads {
		var values []json.RawMessage
		_ = json.Unmarshal(parseObject(read.Out.Text)[readField], &values) // The workload's checker reports a malformed reply.
		for _, value := range values {
			if e := elements[maelstrom.CanonicalJSON(value)]; e != nil {
				if e.lastPresent < i-1 {
					e.lastAbsent = i - 1
				}
				e.known, e.lastPresent = min(e.known, read.Return), i
			}
		}
	}
	for _, element := range slices.Sorted(maps.Keys(elements)) {
		switch e := elements[element]; {
		case e.lastPresent < 0 || e.lastPresent < len(reads)-1:
		case e.lastAbsent < 0:
			latencies = append(latencies, 0)
		default:
			latencies = append(latencies, time.Duration(max(0, reads[e.lastAbsent].Invoke-e.known)).Truncate(time.Millisecond))
		}
	}
	slices.Sort(latencies)
	return latencies
}
