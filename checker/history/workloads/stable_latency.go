package workloads

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/maelstrom"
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
// it and it is not lost. Its latency lasts from the time when it became known, by its acknowledgement
// or by a read, to the start of the last read that lacks it, and is cut to whole milliseconds. The
// result is nil for other workloads.
func (w Workload) StableLatencies(recording Recording) (latencies []time.Duration) {
	if !w.IsSet() {
		return nil
	}
	elementField, readField := "element", "value"
	if w.Name == Broadcast {
		elementField, readField = "message", "messages"
	}
	elements := map[string]*elementTimes{}
	ch := newChecker(recording)
	var reads []call
	for _, op := range ch.calls {
		switch request := op.request; {
		case request[elementField] != nil && op.Outcome == history.OK:
			elements[maelstrom.CanonicalJSON(request[elementField])] = &elementTimes{op.Return, -1, -1}
		case request[elementField] != nil:
			elements[maelstrom.CanonicalJSON(request[elementField])] = &elementTimes{history.Never, -1, -1}
		case op.hasType("read") && op.Outcome == history.OK:
			reads = append(reads, op)
		}
	}
	isFinal := ch.finalReads()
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
		if isFinal[read.ID] {
			maps.DeleteFunc(elements, func(_ string, e *elementTimes) bool { // These elements are lost.
				return e.lastPresent < i && ch.mustReflect(e.known, read)
			})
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
