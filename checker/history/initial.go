package history

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
)

// InitialWrites returns writes of the keys' initial values, to be prepended to a history. Their
// times are before 0 and before any in the history.
func InitialWrites(values map[string]Value, history History) History {
	began := int64(0)
	for i := range history {
		began = min(began, history[i].Invoke)
	}
	var writes History
	for i, key := range slices.Sorted(maps.Keys(values)) {
		writes = append(writes, Operation{
			ID: -1 - i, Client: "the initial state", Key: key, Kind: Write, In: values[key],
			Invoke: began - 2, Return: began - 1, Outcome: OK,
		})
	}
	return writes
}

// ParseInitial reads initial values: a single one, which all keys of the history had, or
// KEY=VALUE,… where keys have values of their own.
func ParseInitial(text string, model Model, history History) (map[string]Value, error) {
	values := map[string]Value{}
	if !model.Supports(Write) {
		return nil, errors.New("the model " + model.Name + " has no initial value; register, cas and kv have")
	}
	if !model.MultiKey || !strings.Contains(text, "=") {
		for _, key := range history.Keys() {
			values[key] = Some(text)
		}
		return values, nil
	}
	for pair := range strings.SplitSeq(text, ",") {
		key, value, found := strings.Cut(pair, "=")
		if _, twice := values[key]; !found || twice {
			return nil, errors.New("initial value " + quote(pair) + ", expected KEY=VALUE with each key once")
		}
		if keys := history.Keys(); !slices.Contains(keys, key) {
			return nil, fmt.Errorf("initial value of %s, which the history does not have; its keys are %s", quote(key), strings.Join(keys, ", "))
		}
		values[key] = Some(value)
	}
	return values, nil
}

// WhyVacuous explains why no answer in a history could be wrong, or returns "" if one could.
// Such a history satisfies every guarantee and shows nothing.
func (h History) WhyVacuous(model Model) i18n.Message { return i18n.Plain(h.whyVacuous(model)) }

func (h History) whyVacuous(model Model) string {
	answered, told := false, 0
	for i := range h {
		op := &h[i]
		if op.Outcome != OK {
			continue
		}
		answered = true
		reads := slices.ContainsFunc(op.MicroOps, func(s MicroOp) bool { return s.Read })
		if op.Kind != Write && op.Kind != Append && op.Kind != Enqueue && (op.Kind != Txn || reads) &&
			(op.Kind != Transfer || model.Name != "bank") { // a bank's transfers tell no balance
			told++
		}
	}
	switch {
	case told > 1, told == 1 && model.Name != "bank":
		return ""
	case told == 1:
		return "the balances were read only once, so there is no other total to compare"
	case len(h) == 0:
		return "there is no operation of a client in it"
	case !answered:
		return "no operation succeeded, so no answer could be wrong"
	}
	return "nothing was read, so no answer could be wrong"
}
