package measure

import (
	"slices"

	"quorumlab/checker/history"
)

// steadyRequests is the number of good requests of one kind that must follow each other for an episode to be over. So
// an outage goes on while only some of the keys are served.
const steadyRequests = 10

// Outages returns the periods in which a place has lacked service: those Episodes whose requests were not answered
// within the deadline.
func Outages(requests []Operation, faults []Window, deadline int64) (periods []Window, isOver bool) {
	return Episodes(requests, faults, deadline, func(op *Operation) bool { return op.Wait() > deadline })
}

// Episodes returns the periods in which requests went badly. requests holds those from one place, in the order in
// which they were due. An episode begins when a bad one is due, and ends with the next good answer, or at the latest
// one deadline after the bad one has ended. Within one of the faults it goes on while bad requests keep coming, or
// while one key fails. isOver is false if no good answer follows the last episode. All times are in nanoseconds.
func Episodes(requests []Operation, faults []Window, deadline int64, isBad func(*Operation) bool) (periods []Window, isOver bool) {
	type kindAndKey struct {
		kind history.Kind
		key  string
	}
	isInOneFault := func(a, b int64) bool {
		return slices.ContainsFunc(faults, func(f Window) bool { return f.Contains(a) && f.Contains(b) })
	}
	ends := episodeEnds(requests, deadline, isBad)
	kindFailedAt, keyFailedAt, goodSince := map[history.Kind]int64{}, map[kindAndKey]int64{}, map[history.Kind]int{}
	isOver = true
	for i := range requests {
		op := &requests[i]
		if !isBad(op) {
			goodSince[op.Kind]++
			delete(keyFailedAt, kindAndKey{op.Kind, op.Key})
			isOver = true
			continue
		}
		from := op.Intended
		if at, hasFailed := kindFailedAt[op.Kind]; hasFailed && goodSince[op.Kind] < steadyRequests && isInOneFault(at, from) {
			from = at
		}
		if at, hasFailed := keyFailedAt[kindAndKey{op.Kind, op.Key}]; hasFailed && isInOneFault(at, op.Intended) {
			from = min(from, at)
		}
		kindFailedAt[op.Kind], keyFailedAt[kindAndKey{op.Kind, op.Key}], goodSince[op.Kind] = op.Intended, op.Intended, 0
		periods, isOver = append(periods, Window{from, ends[i]}), false
	}
	if periods == nil {
		return nil, true
	}
	return FaultWindows(periods, 1, 0), isOver
}

// episodeEnds returns, at the index of each bad request, when the next good answer came. A kind of request that never
// went badly says nothing about the others, as when a backup answers reads but cannot write.
func episodeEnds(requests []Operation, deadline int64, isBad func(*Operation) bool) []int64 {
	hasFailed := map[history.Kind]bool{}
	for i := range requests {
		hasFailed[requests[i].Kind] = hasFailed[requests[i].Kind] || isBad(&requests[i])
	}
	ends, nextAnswer := make([]int64, len(requests)), int64(history.Never)
	for i := range slices.Backward(requests) {
		op := &requests[i]
		switch ended := op.Intended; {
		case isBad(op):
			if op.Started && op.Return != history.Never {
				ended = op.Return
			}
			ends[i] = min(nextAnswer, ended+deadline)
		case hasFailed[op.Kind]:
			nextAnswer = min(nextAnswer, op.Return)
		}
	}
	return ends
}

// Overlap returns the time that two lists of periods have in common. The periods of each list must be disjoint.
func Overlap(periods []Window, others ...Window) (length int64) {
	for _, a := range periods {
		for _, b := range others {
			length += max(0, min(a.To, b.To)-max(a.From, b.From))
		}
	}
	return length
}
