package history

import "slices"

// keyValue identifies one value of one key.
type keyValue struct {
	key   string
	value Value
}

// valueIndex numbers all initial and written values of a history, and records which operation
// wrote each. The session and causal checks use it to find the write that a read returned.
type valueIndex struct {
	// ops holds the operations that took effect or may have, sorted by invocation.
	ops History
	// values lists every initial or written value with its key. Other fields refer to a value by
	// its index here.
	values []keyValue
	// ids maps each pair of key and value to its index in the slice `values`.
	ids map[keyValue]int
	// writer holds, for each value, the index of the operation that wrote it. The entry is
	// initialWriter for an initial value, and multipleWriters if the value was written more than
	// once.
	writer []int
}

// These constants take the place of an operation's index where a value has no single writer.
const (
	// initialWriter stands in for the index of the writing operation if a value is its key's
	// initial value.
	initialWriter = -1
	// multipleWriters stands in for the index of the writing operation if a value was written more
	// than once, or is initial and also written.
	multipleWriters = -2
)

// newValueIndex returns an index for finding the operations in a client history that wrote a given
// value to a key. The argument `initial` holds the keys' values before the first operation.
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

// returnedValues returns the values that a successful operation observed. It splits a result that
// holds several concurrent versions, unless some operation wrote exactly that text.
func (x *valueIndex) returnedValues(op *Operation) []Value {
	v, observes := op.observedValue()
	if !observes || op.Outcome != OK {
		return nil
	}
	if _, written := x.ids[keyValue{op.Key, v}]; written {
		return []Value{v}
	}
	return v.Siblings()
}

// identifiedValues returns the indices in x.values of those values that op observed and whose
// origin is certain. The origin is certain if the value is its key's initial value, or if exactly
// one operation wrote it and was invoked before op returned. The second result is true if that
// holds for every value that op observed.
func (x *valueIndex) identifiedValues(op *Operation) (ids []int, all bool) {
	values := x.returnedValues(op)
	for _, v := range values {
		id, known := x.ids[keyValue{op.Key, v}]
		if known && (x.writer[id] == initialWriter || x.writer[id] >= 0 && x.ops[x.writer[id]].Invoke < op.Return) {
			ids = append(ids, id)
		}
	}
	return ids, len(ids) == len(values)
}

// operationsAt returns the operations with the given indices, without duplicates and sorted by
// invocation. It modifies indices.
func (x *valueIndex) operationsAt(indices []int) (ops History) {
	slices.Sort(indices)
	for _, i := range slices.Compact(indices) {
		ops = append(ops, x.ops[i])
	}
	return ops
}
