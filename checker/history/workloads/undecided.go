package workloads

import (
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

// failedRequestsMin is how many requests of one type must have been made, so that a run is undecided
// if none of them succeeds. Jepsen's checker stats has the same rule, but in a short run with faults
// a few requests can all fail by chance.
const failedRequestsMin = 10

// whyUndecided says why a run without a violation proves nothing. The message is zero if the run
// passes. Without these rules, a node that refuses all updates or all reads would pass.
func (w Workload) whyUndecided(ch *checker) i18n.Message {
	firstUpdate, isUpdated := findUpdates(ch.History)
	switch {
	case len(ch.History) == 0:
		return i18n.New("maelstrom.no-request")
	case ch.succeeded == 0:
		return describeFailure("maelstrom.no-success", &ch.History[0])
	case firstUpdate == nil && !w.isStateless:
		return i18n.New("maelstrom.no-update-requested")
	case firstUpdate != nil && !isUpdated:
		return describeFailure("maelstrom.no-update", firstUpdate)
	case !ch.whyUnknown.IsZero():
		return ch.whyUnknown
	}
	return RefusedRequests(ch.History)
}

func describeFailure(id string, op *history.Operation, namesAndValues ...any) i18n.Message {
	return i18n.New(id, append(namesAndValues, "Request", op.DescribeRequest(), "Response", op.DescribeResponse())...)
}

// RefusedRequests describes a kind of request of which many in h have failed, and none has succeeded. It returns the zero Message
// if there is none.
func RefusedRequests(h history.History) i18n.Message {
	byType := map[string][]*history.Operation{}
	for i := range h {
		op := &h[i]
		byType[requestType(op)] = append(byType[requestType(op)], op)
	}
	for _, name := range slices.Sorted(maps.Keys(byType)) {
		ops := byType[name]
		if len(ops) >= failedRequestsMin && !slices.ContainsFunc(ops, func(op *history.Operation) bool { return op.Outcome == history.OK }) {
			return describeFailure("maelstrom.no-success-of-type", ops[0], "Type", name, "Number", len(ops))
		}
	}
	return refusedKinds(h)
}

// refusedKinds is RefusedRequests for the kinds that the type of a request does not tell apart. A store could answer only the
// compare-and-set requests that do not match, or only the transactions that use one key, or do not both read and write.
func refusedKinds(h history.History) i18n.Message {
	failed, hasTakenEffect := map[string][]*history.Operation{}, map[string]bool{}
	for i := range h {
		op := &h[i]
		for _, kind := range kindsOf(op) {
			if isSuccess(op) {
				hasTakenEffect[kind] = true
			} else if op.Outcome != history.OK {
				failed[kind] = append(failed[kind], op)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(failed)) {
		if ops := failed[kind]; len(ops) >= failedRequestsMin && !hasTakenEffect[kind] {
			return describeFailure(kind, ops[0], "Number", len(ops))
		}
	}
	return i18n.Message{}
}

// kindsOf returns the IDs of the messages which say that no request like op has taken effect. There are none unless op is a
// compare-and-set or a transaction.
func kindsOf(op *history.Operation) (kinds []string) {
	if op.Kind == history.CAS {
		return []string{"maelstrom.no-swap"}
	}
	if requestType(op) != "txn" {
		return nil
	}
	read, written := map[string]bool{}, map[string]bool{}
	for _, access := range Accesses(op) {
		if access.Read {
			read[access.Key] = true
		} else {
			written[access.Key] = true
		}
	}
	switch {
	case len(written) > 0 && len(read) > 0:
		kinds = append(kinds, "maelstrom.no-read-write-transaction")
	case len(written) > 0:
		kinds = append(kinds, "maelstrom.no-write-only-transaction")
	}
	if len(read) > 1 {
		kinds = append(kinds, "maelstrom.no-transaction-reads-keys")
	}
	if len(written) > 1 {
		kinds = append(kinds, "maelstrom.no-transaction-writes-keys")
	}
	return kinds
}

// isSuccess reports whether op has done what it asked for. A compare-and-set that does not match has not.
func isSuccess(op *history.Operation) bool {
	return op.Outcome == history.OK && (op.Kind != history.CAS || op.Swapped)
}

// SuccessByType reports, for each type of request in a history, such as "read", whether one has succeeded.
func SuccessByType(h history.History) map[string]bool {
	hasSucceeded := map[string]bool{}
	for i := range h {
		name := requestType(&h[i])
		hasSucceeded[name] = hasSucceeded[name] || h[i].Outcome == history.OK
	}
	return hasSucceeded
}

// requestType returns the type of an operation's Maelstrom request, such as "read".
func requestType(op *history.Operation) string {
	if op.IsCASOnMissingKey() {
		return string(history.CAS)
	}
	if op.Kind != history.Request {
		return string(op.Kind)
	}
	return maelstrom.ParseHeader(op.In.Text).Type
}

// findUpdates returns the first request for a change of state, or nil if there is none. It also
// reports whether any such request was acknowledged.
func findUpdates(h history.History) (first *history.Operation, isAcknowledged bool) {
	for i := range h {
		op := &h[i]
		if !IsUpdate(op) {
			continue
		}
		if first == nil {
			first = op
		}
		if isSuccess(op) {
			return first, true
		}
	}
	return first, false
}

// IsUpdate reports whether op requests a change of state.
func IsUpdate(op *history.Operation) bool {
	switch requestType(op) {
	case "write", "cas", "broadcast", "add", "send":
		return true
	case "txn":
		return strings.Contains(op.In.Text, `["append",`) || strings.Contains(op.In.Text, `["w",`)
	}
	return false
}
