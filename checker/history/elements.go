package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"quorumlab/checker/history/elements"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// This file checks sets and queues by what happened to each element; see package elements.

// checkSets checks that no element of a set is lost, duplicated or unexpected. As in Jepsen's
// set-full, an element is lost if the last read lacks it, and a stale read alone is valid. If the
// options name an isolation level, that must hold as well. Without real time only a level can be
// violated, and elements that seem to be lost leave the status unknown.
func checkSets(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if err := cmp.Or(history.validateEach("transaction", (*Operation).validateOutcome), validateSetOperations(history)); err != nil {
		return Result{}, err
	}
	if !options.SessionOrder && options.Level == "" && len(options.Allow)+len(options.Forbid) > 0 {
		return Result{}, errors.New("a set is checked for anomalies only at an isolation level; name one")
	}
	report := countSets(history)
	result := Result{Status: verdict.Holds}
	if !options.SessionOrder {
		result = elementViolation(history, report, true, &options)
	}
	if options.Level != "" || options.SessionOrder {
		isolation, err := checkProperty(ctx, history, model, options)
		if err != nil {
			return Result{}, err
		}
		if result.Levels, result.Anomalies = isolation.Levels, isolation.Anomalies; result.Status != verdict.Violated || isolation.Status == verdict.Violated {
			result = isolation
		}
	}
	switch {
	case result.Status != verdict.Holds:
	case report.Lost.Count > 0: // The times that say so are not trusted.
		result.Status, result.Explanation = verdict.Unknown, i18n.New("elements.lost-without-real-time")
	case report.Unread.Count > 0 && report.Unread.Count == report.Acknowledged+report.Recovered:
		result.Status, result.Explanation = verdict.Unknown, i18n.New("elements.no-final-read")
	}
	return result.withElements(report), nil
}

// validateSetOperations returns an error unless every operation is a single add or read.
func validateSetOperations(history History) error {
	for i := range history {
		if count := len(history[i].MicroOps); count != 1 {
			return fmt.Errorf("transaction %d has %d micro-operations, but the model set has single adds and reads; try the model append", history[i].ID, count)
		}
	}
	return nil
}

// inInvocationOrder returns pointers to the operations, sorted so that the examples in a report do
// not depend on the order of recording.
func (h History) inInvocationOrder() []*Operation {
	sorted := make([]*Operation, len(h))
	for i := range h {
		sorted[i] = &h[i]
	}
	slices.SortFunc(sorted, compareInvocations)
	return sorted
}

// countSets counts the elements of all sets in a history.
func countSets(history History) *elements.Report {
	sets := map[string]elements.Set{}
	for _, op := range history.inInvocationOrder() {
		step, times := &op.MicroOps[0], elements.Op{ID: op.ID, Invoke: op.Invoke, Return: op.Return}
		set := sets[step.Key]
		switch {
		case step.Read && op.Outcome == OK:
			set.Reads = append(set.Reads, elements.Read{Op: times, Elements: step.Out})
		case !step.Read && op.Outcome != Fail:
			set.Adds = append(set.Adds, elements.Add{Op: times, Element: step.In, Acknowledged: op.Outcome == OK})
		}
		sets[step.Key] = set
	}
	report := &elements.Report{}
	for _, key := range slices.Sorted(maps.Keys(sets)) {
		set := sets[key]
		if set.Key = key; len(set.Reads) > 0 {
			set.Reads[len(set.Reads)-1].Final = true
		}
		report.CountSet(set)
	}
	return report
}

// searchedQueueMax is the largest number of operations for which a queue's linearizability is
// searched although its elements already prove a violation. The search explains a violation
// better, but its time grows much faster than the history.
const searchedQueueMax = 1000

// checkQueues counts the elements of queues. The model queue demands linearizability too. The model
// total-queue only demands that no element is lost or unexpected, as Jepsen's checker of that name.
func checkQueues(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if err := cmp.Or(history.Validate(), model.validateHistory(history)); err != nil {
		return Result{}, err
	}
	isFIFO := model.ChecksLinearizability()
	report, unknownDequeues := countQueues(history, !isFIFO)
	proven, excuse := *report, i18n.Message{}
	if report.Lost.Count > 0 && report.Lost.Count <= unknownDequeues {
		proven.Lost, excuse = elements.Group{}, i18n.New("elements.unknown-dequeues", "Number", unknownDequeues)
	}
	result := elementViolation(history, &proven, isFIFO, &options)
	if isFIFO && (result.Status != verdict.Violated || len(history) <= searchedQueueMax) {
		searched, err := checkProperty(ctx, history, model, options)
		if err != nil {
			return Result{}, err
		}
		if result.Status != verdict.Violated || searched.Status == verdict.Violated {
			result = searched
		}
	} else if result.Status == verdict.Holds && !excuse.IsZero() {
		result.Status = verdict.Unknown
	}
	result = result.withElements(report)
	result.Explanation = i18n.Sentences(result.Explanation, excuse)
	return result, nil
}

// countQueues counts the elements of all queues in a history, and the dequeues with an unknown
// outcome. drained is as in elements.Queue.
func countQueues(history History, drained bool) (report *elements.Report, unknownDequeues int) {
	queues := map[string]elements.Queue{}
	for _, op := range history.inInvocationOrder() {
		queue, times := queues[op.Key], elements.Op{ID: op.ID, Invoke: op.Invoke, Return: op.Return}
		switch {
		case op.Outcome == Fail:
		case op.Kind == Enqueue:
			queue.Enqueues = append(queue.Enqueues, elements.Add{Op: times, Element: op.In.Text, Acknowledged: op.Outcome == OK})
		case op.Outcome == Info:
			unknownDequeues++
		case op.Out.Present:
			queue.Dequeues = append(queue.Dequeues, elements.Dequeue{Op: times, Element: op.Out.Text})
		default:
			queue.Empty = append(queue.Empty, times)
		}
		queues[op.Key] = queue
	}
	report = &elements.Report{}
	for _, key := range slices.Sorted(maps.Keys(queues)) {
		queue := queues[key]
		queue.Key, queue.Drained = key, drained
		report.CountQueue(queue)
	}
	return report, unknownDequeues
}

// elementViolation returns a violation for the first lost, unexpected or, if forbidsDuplicates is
// true, duplicated element. If there is none, the status is Holds.
func elementViolation(history History, report *elements.Report, forbidsDuplicates bool, options *Options) Result {
	result := Result{Status: verdict.Holds, Exercised: report.Acknowledged + report.Recovered - report.Unread.Count}
	var example elements.Example
	var id string
	switch {
	case report.Lost.Count > 0:
		example = report.Lost.Examples[0]
		id = lossMessageID(history, example)
	case report.Unexpected.Count > 0:
		example, id = report.Unexpected.Examples[0], "elements.example.unexpected"
	case report.Duplicated.Count > 0 && forbidsDuplicates:
		example, id = report.Duplicated.Examples[0], "elements.example.duplicated"
	default:
		return result
	}
	first, last := example.Operations[0], example.Operations[len(example.Operations)-1]
	result.Status, result.Key, result.OffendingID, result.Exercised = verdict.Violated, example.Key, last, max(1, result.Exercised)
	result.Explanation = i18n.New(id, "Element", example.Element,
		"First", options.describeSource(history.WithID(first)), "Last", options.describeSource(history.WithID(last)))
	result.Counterexample = sortByInvocation(history.filter(func(op *Operation) bool { return slices.Contains(example.Operations, op.ID) }))
	return result
}

// lossMessageID returns the ID of the message for a lost element, which depends on the operations
// that show the loss.
func lossMessageID(history History, lost elements.Example) string {
	switch evidence := history.WithID(lost.Operations[0]); {
	case len(lost.Operations) == 1:
		return "elements.example.not-dequeued"
	case evidence.Kind == Enqueue && history.WithID(lost.Operations[1]).Out.Present:
		return "elements.example.overtaken"
	case evidence.Kind == Enqueue:
		return "elements.example.queue-empty"
	case evidence.MicroOps[0].Read:
		return "elements.example.vanished"
	}
	return "elements.example.lost"
}

// WithID returns the operation with the given ID, which must be in h.
func (h History) WithID(id int) *Operation { return &h[slices.Index(h.IDs(), id)] }

// withElements returns the result with the counts of elements, which also end its explanation.
func (r Result) withElements(report *elements.Report) Result {
	r.Elements, r.Explanation = report, i18n.Sentences(r.Explanation, report.Describe())
	return r
}
