package historyfile

import (
	"slices"

	"quorumlab/checker/history"
)

// drain is the function with which Jepsen's clients empty a queue at the end of a test. Its result
// lists the elements. As in Jepsen, each element becomes a dequeue that lasts as long as the drain.
const drain = "drain"

// extractDrainKey sets the key of the queue that op drains. The invocation of a drain need not
// have a value.
func (d *decoder) extractDrainKey(op *history.Operation, invoked form) error {
	_, _, err := d.extractKey(op, invoked, invoked.field("value"), form{})
	return err
}

// expandDrain adds a dequeue for each element that a drain returned. The drain's own operation
// remains as the last dequeue, which found the queue empty if the drain succeeded.
func (d *decoder) expandDrain(c *openCall, completed form) error {
	dequeue := d.ops[c.index]
	if dequeue.Outcome != history.Info {
		d.unfinishedDrains = slices.DeleteFunc(d.unfinishedDrains, func(index int) bool { return index == c.index })
	}
	_, elements, err := d.extractKey(&dequeue, c.invoked, c.invoked.field("value"), completed.field("value"))
	switch {
	case err != nil:
		return err
	case elements.kind == vectorForm || elements.kind == setForm:
	case dequeue.Outcome == history.OK && elements.isPresent():
		return elements.syntaxError("a drain that returned "+elements.describe(), "a vector of the elements")
	default:
		return nil
	}
	if dequeue.Outcome == history.Fail || dequeue.Return == history.Never {
		return nil
	}
	dequeue.Outcome, dequeue.Error = history.OK, ""
	for _, element := range readElements(elements) {
		dequeue.Out = history.Some(element)
		d.appendOperation(dequeue, d.report.Places[c.index])
	}
	return nil
}

// expandUnfinishedDrains accounts for the drains with an unknown outcome. Such a drain may have
// removed every element that nobody else received, so it needs an indeterminate dequeue for each.
// The earliest drain of a queue stands for the later ones, because it may take effect at any time.
func (d *decoder) expandUnfinishedDrains() {
	expanded := map[string]bool{}
	for _, index := range d.unfinishedDrains {
		dequeue := d.ops[index]
		if expanded[dequeue.Key] {
			continue
		}
		expanded[dequeue.Key] = true
		for range countRemaining(d.ops, dequeue.Key) - 1 {
			d.appendOperation(dequeue, d.report.Places[index])
		}
	}
}

// countRemaining returns the number of elements that may have been added to the given queue and
// that no dequeue returned.
func countRemaining(ops history.History, key string) int {
	copies, count := map[history.Value]int{}, 0
	for i := range ops {
		if op := &ops[i]; op.Key == key && op.Kind == history.Enqueue && op.Outcome != history.Fail {
			copies[op.In]++
			count++
		}
	}
	for i := range ops {
		if op := &ops[i]; op.Key == key && op.Kind == history.Dequeue && copies[op.Out] > 0 {
			copies[op.Out]--
			count--
		}
	}
	return count
}
