package historyfile

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"quorumlab/checker/history"
)

// GuessError says that the operations in a file do not determine its model.
type GuessError struct {
	// Candidates lists the models that fit the file. It is empty if none does.
	Candidates []string
}

// Error names the models that fit.
func (e *GuessError) Error() string {
	if len(e.Candidates) == 0 {
		return "cannot guess the model, because the file has no operations that fit one"
	}
	return "cannot guess the model, because the operations fit " + strings.Join(e.Candidates, " and ")
}

// survey collects what the events of a file say about its model. The name of a function is not
// enough: a read may be that of a register, a set, a counter, a bank or a transaction.
type survey struct {
	// functions has the kinds of operation, as kindNamed returns them.
	functions map[history.Kind]bool
	// microOps has the functions inside transactions, such as "append".
	microOps map[string]bool
	// isOwnFormat is true if the file has the header that Encode writes.
	isOwnFormat bool
	// hasDrain is true if a client drained a queue. Jepsen checks such a test with total-queue, which
	// does not require FIFO order.
	hasDrain bool
	// hasKeys is true if the values have the form [KEY VALUE].
	hasKeys bool
	// read is the type of the first result of a read that is not nil, in or outside a transaction.
	read formKind
	// writesCollections is true if a write stored a vector, set or map.
	writesCollections bool
}

// surveyFile returns the names of the models that fit the file in r, and a reader of the whole file.
// If mustDecide is true, it reads as far as is needed and reports malformed input. Otherwise it
// reads only the beginning, and returns no names unless that settles the model.
func surveyFile(r io.Reader, mustDecide bool) ([]string, io.Reader, error) {
	const beginningBytes = 1 << 20
	var head bytes.Buffer
	s := survey{functions: map[history.Kind]bool{}, microOps: map[string]bool{}}
	next, _, err := detectFormat(io.TeeReader(r, &head))
	for err == nil && !s.isSettled() {
		if !mustDecide && head.Len() > beginningBytes {
			return nil, io.MultiReader(&head, r), nil
		}
		var event form
		if event, err = next(); err == nil {
			s.addEvent(event)
		}
	}
	if err == nil || errors.Is(err, io.EOF) {
		return s.candidates(), io.MultiReader(&head, r), nil
	}
	if _, isSyntax := errors.AsType[*SyntaxError](err); isSyntax && !mustDecide {
		return nil, io.MultiReader(&head, r), nil // The decoder may find an earlier error.
	}
	return nil, nil, err
}

// addEvent records what one event says about the model.
func (s *survey) addEvent(event form) {
	if event.kind != mapForm || event.field("process").text == nemesis {
		return
	}
	if !event.field("type").isPresent() {
		s.isOwnFormat = s.isOwnFormat || event.field("format").text == formatName
		return
	}
	kind, value, isOK := kindNamed(event.field("f").text), event.field("value"), event.field("type").text == "ok"
	s.hasDrain = s.hasDrain || event.field("f").text == drain
	if kind == history.Txn || isTransaction(&value) {
		s.addTransaction(value, isOK)
		return
	}
	isPair := value.kind == vectorForm && len(value.items) == 2 && !event.field("key").isPresent()
	if len(s.functions) == 0 && !s.isOwnFormat {
		s.hasKeys = isPair && (kind != history.CAS || value.items[1].kind == vectorForm)
	}
	if s.functions[kind] = true; s.hasKeys && isPair {
		value = value.items[1]
	}
	switch {
	case kind == history.Write:
		s.writesCollections = s.writesCollections || value.isCollection()
	case kind == history.Read && isOK && value.isPresent() && s.read == noForm:
		s.read = value.kind
	}
}

// addTransaction records what the micro-operations in value say about the model.
func (s *survey) addTransaction(value form, isOK bool) {
	s.functions[history.Txn] = true
	for _, item := range value.items {
		if len(item.items) != 3 {
			s.microOps[""] = true
			continue
		}
		if function := item.items[0].text; function != "r" {
			s.microOps[function] = true
		} else if isOK && item.items[2].isPresent() && s.read == noForm {
			s.read = item.items[2].kind
		}
	}
}

// isSettled reports whether further events cannot make another model fit. They can still contradict
// the model, which the decoder reports.
func (s *survey) isSettled() bool {
	has := s.functions
	updates := has[history.Write] || has[history.CAS] || has[history.Append] || has[history.Transfer] || has[add]
	return len(s.microOps) > 0 || s.hasDrain || has[history.Acquire] || updates && s.read != noForm
}

// hasOnly reports whether the file has no functions other than the given ones.
func (s *survey) hasOnly(kinds ...history.Kind) bool {
	count := 0
	for _, kind := range kinds {
		if s.functions[kind] {
			count++
		}
	}
	return count == len(s.functions)
}

// candidates returns the names of the models that fit the events so far. The model kv stands for
// register and cas too, which give the same verdicts.
func (s *survey) candidates() []string {
	has, unread := s.functions, s.read == noForm
	if len(has) == 0 {
		return nil
	}
	isQueue := s.hasOnly(history.Enqueue, history.Dequeue)
	readsList, readsScalar := s.read == vectorForm || s.read == setForm, !unread && s.read < vectorForm
	writes := has[history.Write] || has[history.CAS] || has[history.Append]
	isTxn := has[history.Txn] && s.hasOnly(history.Txn, history.Read)
	isLock := (has[history.Acquire] || has[history.Release]) && s.hasOnly(history.Acquire, history.Release)
	var names []string
	for _, model := range []struct {
		name string
		fits bool
	}{
		{"append", isTxn && (len(s.microOps) == 1 && s.microOps["append"] || len(s.microOps) == 0 && !readsScalar)},
		{"bank", s.hasOnly(history.Read, history.Transfer) && (unread || s.read == mapForm)},
		{"counter", s.hasOnly(history.Read, add) && (unread || s.read == intForm)},
		{"kv", s.hasOnly(history.Read, history.Write, history.CAS, history.Append, history.Transfer) &&
			(unread || readsScalar || writes && s.writesCollections)},
		{"lock", isLock && s.isOwnFormat},
		{mutex, isLock && !s.isOwnFormat},
		{"queue", isQueue && !s.hasDrain},
		{"rw-register", isTxn && (len(s.microOps) == 1 && s.microOps["w"] || len(s.microOps) == 0 && !readsList)},
		{"set", s.hasOnly(history.Read, add) && (unread || readsList)},
		{"total-queue", isQueue && s.hasDrain},
	} {
		if model.fits {
			names = append(names, model.name)
		}
	}
	return names
}

// narrowModel returns the name of the simplest model that gives the same verdict on ops as the
// guessed one.
func narrowModel(guessed string, ops history.History) string {
	if guessed != "kv" {
		return guessed
	}
	name := "register"
	for i := range ops {
		switch op := &ops[i]; {
		case op.Key != ops[0].Key || op.Kind == history.Append || op.Kind == history.Transfer:
			return guessed
		case op.Kind == history.CAS:
			name = "cas"
		}
	}
	return name
}
