package history

import "slices"

// keyValue is a value of a key.
type keyValue struct {
	key   string
	value Value
}

// valueIndex numbers the values that a history wrote or started with, and records where they
// came from.
type valueIndex struct {
	// ops are the operations that took effect, or may have, by invocation.
	ops    History
	values []keyValue
	ids    map[keyValue]int
	// writer holds, for each value, the index of the operation that wrote it, or initially
	// or multipleWriters.
	writer []int
}

const (
	initialWriter = -1 - iota
	multipleWriters
)

func newValueIndex(history History, initial map[string]Value) valueIndex {
	o := valueIndex{ops: sortByInvocation(dropIneffective(history)), ids: map[keyValue]int{}}
	number := func(v keyValue, writer int) {
		if id, known := o.ids[v]; known {
			o.writer[id] = multipleWriters
			return
		}
		o.ids[v] = len(o.values)
		o.values, o.writer = append(o.values, v), append(o.writer, writer)
	}
	for _, key := range history.Keys() {
		number(keyValue{key, initial[key]}, initialWriter)
	}
	for i := range o.ops {
		if v, writes := o.ops[i].writtenValue(); writes {
			number(keyValue{o.ops[i].Key, v}, i)
		}
	}
	return o
}

// returnedValues returns the values that an operation's answer showed: several if it consists of
// siblings that nobody wrote as a whole.
func (o *valueIndex) returnedValues(op *Operation) []Value {
	v, observes := op.observedValue()
	if !observes || op.Outcome != OK {
		return nil
	}
	if _, written := o.ids[keyValue{op.Key, v}]; written {
		return []Value{v}
	}
	return v.Siblings()
}

// identifiedValues returns the values an operation has seen whose writers are known, and whether
// these are all of them.
func (o *valueIndex) identifiedValues(op *Operation) (ids []int, all bool) {
	values := o.returnedValues(op)
	for _, v := range values {
		id, known := o.ids[keyValue{op.Key, v}]
		if known && (o.writer[id] == initialWriter || o.writer[id] >= 0 && o.ops[o.writer[id]].Invoke < op.Return) {
			ids = append(ids, id)
		}
	}
	return ids, len(ids) == len(values)
}

// operationsAt returns the operations at some places, each once, by invocation.
func (o *valueIndex) operationsAt(places []int) (ops History) {
	slices.Sort(places)
	for _, i := range slices.Compact(places) {
		ops = append(ops, o.ops[i])
	}
	return ops
}
