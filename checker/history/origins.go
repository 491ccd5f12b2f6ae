package history

import "slices"

// keyed is a value of a key.
type keyed struct {
	key   string
	value Value
}

// origins numbers the values that a history wrote or started with, and records where they
// came from.
type origins struct {
	// ops are the operations that took effect, or may have, by invocation.
	ops    History
	values []keyed
	ids    map[keyed]int
	// writer holds, for each value, the index of the operation that wrote it, or initially
	// or severalTimes.
	writer []int
}

const (
	initially = -1 - iota
	severalTimes
)

func originsOf(history History, initial map[string]Value) origins {
	o := origins{ops: byInvocation(dropIneffective(history)), ids: map[keyed]int{}}
	number := func(v keyed, writer int) {
		if id, known := o.ids[v]; known {
			o.writer[id] = severalTimes
			return
		}
		o.ids[v] = len(o.values)
		o.values, o.writer = append(o.values, v), append(o.writer, writer)
	}
	for _, key := range history.Keys() {
		number(keyed{key, initial[key]}, initially)
	}
	for i := range o.ops {
		if v, writes := o.ops[i].writes(); writes {
			number(keyed{o.ops[i].Key, v}, i)
		}
	}
	return o
}

// seen returns the values that an operation's answer showed: several if it consists of
// siblings that nobody wrote as a whole.
func (o *origins) seen(op *Operation) []Value {
	v, observes := op.observes()
	if !observes || op.Outcome != OK {
		return nil
	}
	if _, whole := o.ids[keyed{op.Key, v}]; whole {
		return []Value{v}
	}
	return v.Values()
}

// observed returns the values an operation has seen whose writers are known, and whether
// these are all of them.
func (o *origins) observed(op *Operation) (ids []int, all bool) {
	values := o.seen(op)
	for _, v := range values {
		id, known := o.ids[keyed{op.Key, v}]
		if known && (o.writer[id] == initially || o.writer[id] >= 0 && o.ops[o.writer[id]].Invoke < op.Return) {
			ids = append(ids, id)
		}
	}
	return ids, len(ids) == len(values)
}

// at returns the operations at some places, each once, by invocation.
func (o *origins) at(places []int) (ops History) {
	slices.Sort(places)
	for _, i := range slices.Compact(places) {
		ops = append(ops, o.ops[i])
	}
	return ops
}
