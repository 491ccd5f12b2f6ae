package nodes

import (
	"cmp"
	"encoding/binary"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/checker/history"
	"quorumlab/protocols"
)

// historyEntry is the invocation or the return of a client's command.
type historyEntry struct {
	client  uint8 // the index in Config.Clients
	invoked bool  // true for an invocation
	outcome clientOutcome
	result  uint32 // the ID of the reply in Model.replies, if the operation succeeded
}

// clientOutcome says, in one byte, whether a client's operation succeeded, failed or has an unknown
// outcome.
type clientOutcome uint8

// These are the outcomes of a client's operation, named as in Jepsen. It succeeded (ok), certainly
// had no effect (fail), or may have had one (info).
const (
	okOutcome clientOutcome = iota + 1
	failOutcome
	infoOutcome
)

// historyOutcomes converts the one-byte outcome of a client's operation (succeeded, failed or
// unknown) to the form that the consistency checkers use.
var historyOutcomes = [...]history.Outcome{okOutcome: history.OK, failOutcome: history.Fail, infoOutcome: history.Info}

// checkedHistory is the history of client operations along one path of the model checker, together
// with the cached result of checking it.
type checkedHistory struct {
	entries []historyEntry
	// hits has one bit for each property. The bit is set if the history violates an invariant, such
	// as linearizability, or satisfies a reachability property, such as "some read succeeds".
	hits uint64
}

// appendEntry appends e, an invocation or a return, to the client history with the given ID, and
// returns the ID of the extended history. Consecutive invocations are sorted by client, and so are
// consecutive returns. Their order does not matter for consistency, and sorting lets equivalent
// histories share one ID.
func (m *Model) appendEntry(id uint32, e historyEntry) uint32 {
	entries := append(slices.Clone(m.histories.At(id).entries), e)
	for i := len(entries) - 1; i > 0; i-- {
		a, b := entries[i-1], entries[i]
		if a.invoked != b.invoked || a.client <= b.client {
			break
		}
		entries[i-1], entries[i] = b, a
	}
	return m.internHistory(entries)
}

// internHistory returns the ID that stands for a client history in model states. If the history is
// new, it also checks the history's consistency.
func (m *Model) internHistory(entries []historyEntry) uint32 {
	var key []byte
	for _, e := range entries {
		key = append(key, e.client, byte(e.outcome))
		key = binary.LittleEndian.AppendUint32(key, e.result)
	}
	return intern.Bytes(&m.histories, key, len(key), func() *checkedHistory { return m.checkHistory(entries) })
}

// checkHistory checks a client history against each configured consistency model. The history
// consists of the operations from before the search began, continued by the given entries.
func (m *Model) checkHistory(entries []historyEntry) *checkedHistory {
	checked, ops := &checkedHistory{entries: entries}, m.operations(entries)
	if slices.ContainsFunc(ops, func(op history.Operation) bool { return op.Outcome == history.OK }) {
		checked.hits |= bitAnswered
	}
	if m.config.History == nil {
		return checked
	}
	for i, v := range m.config.History.Check(m.setup, ops) {
		if v.Exercised {
			m.exercised.Or(m.firstHistoryBit() << i)
		}
		if !v.Violation.IsZero() {
			checked.hits |= m.firstHistoryBit() << i
		}
	}
	return checked
}

// operations returns the history of client operations for one explored state. It consists of the
// operations that were simulated before model checking began, followed by the invocations and
// returns in the argument `entries`. Its timestamps are logical: they number all invocations and
// returns in order.
func (m *Model) operations(entries []historyEntry) history.History {
	ops := slices.Clone(m.prefixHistory)
	invoked, open := make([]int, len(m.config.Clients)), make([]int, len(m.config.Clients))
	for i, client := range m.config.Clients {
		invoked[i], open[i] = client.invokedAtStart, m.openOperations[client.id]
	}
	for i, e := range entries {
		client, now := &m.config.Clients[e.client], m.prefixEvents+int64(i)
		if e.invoked {
			open[e.client] = len(ops)
			ops = append(ops, m.newOperation(len(ops)+1, client.id, client.Commands[invoked[e.client]], now))
			invoked[e.client]++
			continue
		}
		op := &ops[open[e.client]]
		op.Return, op.Outcome = now, historyOutcomes[e.outcome]
		if e.outcome == okOutcome {
			m.fillOperation(op, client.Commands[invoked[e.client]-1], m.replies.At(e.result).Result)
		}
	}
	return ops
}

// newOperation returns a client history entry for command, which client invoked at the logical time
// invokedAt and which has not returned.
func (m *Model) newOperation(id int, client protocols.ClientID, command protocols.Command, invokedAt int64) history.Operation {
	op := history.Operation{
		ID: id, Session: uint64(client), Client: m.narrator.ClientName(client),
		Invoke: invokedAt, Return: history.Never, Outcome: history.Info,
	}
	m.fillOperation(&op, command, nil)
	return op
}

// History returns the client operations along an explored path, sorted by invocation. initial holds
// artificial writes that give the keys their initial values.
//
// The model has no clock, so the operations' times encode step numbers: a time t belongs to step
// t/history.TicksPerStep of the path. Step 0 stands for everything before the start of the search.
func (m *Model) History(path *explore.Path) (initial, ops history.History) {
	var entries []historyEntry
	entrySteps := make([][]int64, len(m.config.Clients)) // the step of each entry, by client
	for step, state := range path.States {
		entries = m.histories.At(*(&mutableState{m: m, words: state}).history()).entries
		count := make([]int, len(entrySteps))
		for _, e := range entries {
			if count[e.client]++; count[e.client] > len(entrySteps[e.client]) {
				entrySteps[e.client] = append(entrySteps[e.client], int64(step))
			}
		}
	}
	ops = m.operations(entries)
	for i := range ops {
		for _, at := range []*int64{&ops[i].Invoke, &ops[i].Return} {
			if *at >= m.prefixEvents && *at != history.Never {
				steps := &entrySteps[m.clientIndex(protocols.ClientID(ops[i].Session))]
				*at, *steps = *at+(*steps)[0]*history.TicksPerStep, (*steps)[1:]
			}
		}
	}
	slices.SortFunc(ops, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	if m.config.History != nil {
		initial = history.InitialWrites(m.config.History.Initial, nil)
	}
	return initial, ops
}

// fillOperation fills in the history entry op from a client's command and, unless it is nil, the
// command's result. If the model does not check histories for consistency, both are stored only as
// text for display.
func (m *Model) fillOperation(op *history.Operation, command protocols.Command, result protocols.Result) {
	if m.config.History != nil {
		m.config.History.Record(op, command, result)
		return
	}
	op.Kind, op.In = history.Request, history.Some(m.narrator.Value(command))
	if result != nil {
		op.Out = history.Some(m.narrator.Value(result))
	}
}

// UncheckedPromises returns those of HistoryChecks.Promises that are not among the model's properties.
func (m *Model) UncheckedPromises() []string {
	if m.config.History == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.config.History.Promises), func(name string) bool { return explore.PropertyIndex(m, name) >= 0 })
}
