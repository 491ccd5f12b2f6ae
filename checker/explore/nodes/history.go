package nodes

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// entry is an event that a client saw: its next command began, or its command ended.
type entry struct {
	client  uint8
	invoked bool
	outcome clientOutcome
	result  uint32
}

type clientOutcome uint8

const (
	okOutcome clientOutcome = iota + 1
	failOutcome
	infoOutcome
)

var outcomeNames = [...]history.Outcome{okOutcome: history.OK, failOutcome: history.Fail, infoOutcome: history.Info}

// judged is an interned history with the verdict on it.
type judged struct {
	entries []entry
	hits    uint64
}

// append interns a history with one more entry. Invocations with no return between them
// have no observable order, and likewise returns, so they are sorted.
func (m *Model) append(id uint32, e entry) uint32 {
	entries := append(slices.Clone(m.histories.At(id).entries), e)
	for i := len(entries) - 1; i > 0; i-- {
		a, b := entries[i-1], entries[i]
		if a.invoked != b.invoked || a.client <= b.client {
			break
		}
		entries[i-1], entries[i] = b, a
	}
	return m.history(entries)
}

func (m *Model) history(entries []entry) uint32 {
	var key []byte
	for _, e := range entries {
		key = append(key, e.client, byte(e.outcome))
		key = binary.LittleEndian.AppendUint32(key, e.result)
	}
	return explore.NumberBytes(&m.histories, key, len(key), func() *judged { return m.judge(entries) })
}

// judge determines what a history violates, once.
func (m *Model) judge(entries []entry) *judged {
	j := &judged{entries: entries}
	for _, e := range entries {
		if e.outcome == okOutcome {
			j.hits |= hitsAnswered
		}
	}
	if m.config.Seen == nil {
		return j
	}
	for i, found := range m.config.Seen.Judge(m.operations(entries)) {
		if found.Tested {
			m.tested.Or(m.hitsSeen() << i)
		}
		if found.Broken != "" {
			j.hits |= m.hitsSeen() << i
		}
	}
	return j
}

// operations returns the history in the form the history checkers need: an entry's position
// is its time.
func (m *Model) operations(entries []entry) history.History {
	var ops history.History
	begun := make([]int, len(m.config.Clients))
	open := make([]int, len(m.config.Clients))
	for i, e := range entries {
		client := &m.config.Clients[e.client]
		if e.invoked {
			op := history.Operation{
				ID: len(ops) + 1, Session: uint64(e.client) + 1, Client: client.Name,
				Invoke: int64(i), Return: history.Never, Outcome: history.Info,
			}
			m.record(&op, client.Commands[begun[e.client]], nil)
			open[e.client] = len(ops)
			begun[e.client]++
			ops = append(ops, op)
			continue
		}
		op := &ops[open[e.client]]
		op.Return, op.Outcome = int64(i), outcomeNames[e.outcome]
		if e.outcome == okOutcome {
			m.record(op, client.Commands[begun[e.client]-1], m.results.At(e.result).Result)
		}
	}
	return ops
}

// History returns what the clients saw in a run, in the order of invocation and on the clock linear.Steps,
// and the writes that stand for the keys' initial values.
func (m *Model) History(path *explore.Path) (initial, ops history.History) {
	var entries []entry
	steps := make([][]int64, len(m.config.Clients)) // of each client's entries
	for step, state := range path.States {
		entries = m.histories.At(*(&situation{m: m, words: state}).history()).entries
		count := make([]int, len(steps))
		for _, e := range entries {
			if count[e.client]++; count[e.client] > len(steps[e.client]) {
				steps[e.client] = append(steps[e.client], int64(step))
			}
		}
	}
	ops = m.operations(entries)
	for i := range ops {
		op := &ops[i]
		own := &steps[op.Session-1]
		op.Invoke += (*own)[0] * history.TicksPerStep
		if op.Return != history.Never {
			op.Return, *own = op.Return+(*own)[1]*history.TicksPerStep, (*own)[2:]
		}
	}
	slices.SortFunc(ops, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	if m.config.Seen != nil {
		initial = history.InitialWrites(m.config.Seen.Initial, nil)
	}
	return initial, ops
}

// record fills in what an operation asks and answers: only in words, if nothing judges it.
func (m *Model) record(op *history.Operation, command protocols.Command, result protocols.Result) {
	if m.config.Seen != nil {
		m.config.Seen.Record(op, command, result)
		return
	}
	answer := render.English(m.narrator.Outcome(&sim.ClientStep{Outcome: sim.OK, Command: command, Result: result}))
	op.Kind, op.In, op.Out = history.Request, history.Some(m.narrator.Value(command)), history.Some(answer)
}

// tellHistory describes what the clients saw.
func (m *Model) tellHistory(id uint32) string {
	var told string
	begun := make([]int, len(m.config.Clients))
	for _, e := range m.histories.At(id).entries {
		name := m.config.Clients[e.client].Name
		switch {
		case e.invoked:
			begun[e.client]++
			told += fmt.Sprintf("%s asks %s; ", name, m.tellCommand(int(e.client), begun[e.client]))
		case e.outcome == okOutcome:
			told += fmt.Sprintf("%s receives %s; ", name, m.tellAnswer(&e, begun[e.client]))
		default:
			told += fmt.Sprintf("%s: %s; ", name, outcomeNames[e.outcome])
		}
	}
	return told
}

func (m *Model) tellCommand(client, number int) string {
	return m.narrator.Value(m.config.Clients[client].Commands[number-1])
}

// tellAnswer describes what a client learned about the numbered command.
func (m *Model) tellAnswer(e *entry, number int) string {
	return render.English(m.narrator.Outcome(&sim.ClientStep{
		Outcome: sim.OK, Command: m.config.Clients[e.client].Commands[number-1], Result: m.results.At(e.result).Result,
	}))
}
