package historyfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/lazyregexp"
)

// This file reads a history as it is drawn on a blackboard: a line for each client, and time from left to right.

// Notation is the value of Report.Format for such a history.
const Notation = "blackboard"

// These limits keep the search for an order short, and the picture readable.
const (
	maxNotationBytes = 32 << 10
	maxNotationOps   = 100
)

// These patterns are the parts of the notation.
const (
	stroke       = `\-=_—–─`
	valuePattern = `("[^"]*"|'[^']*'|[\pL\d⊥∅?]+)`
)

var (
	clientLabel = lazyregexp.New(`^\s*([\pL\d][\pL\d_ ]{0,19}?)\s*[:：]`)
	shortLabel  = lazyregexp.New(`^\s*([A-Za-z]\d+\s*:|\|)`)
	initialLine = lazyregexp.New(`^\s*(?i:initial(?:ly)?)\b:?`)
	// ignoredLine matches a comment, an empty line, and an axis such as "----> time".
	ignoredLine = lazyregexp.New(`^\s*(#.*|//.*|[` + stroke + `>→\s]*(?i:time)?[` + stroke + `>→\s]*)$`)
	barStart    = lazyregexp.New(`^(\|?<|[|\[├])[` + stroke + ` ]*`)
	barEnd      = lazyregexp.New(`^[` + stroke + ` ]*>?[|\]┤]`)
	// arrowEnd closes a bar that begins with "<". At the end of any other, an arrow says that it goes on.
	arrowEnd = lazyregexp.New(`^[` + stroke + ` ]*>\|?`)
	openEnd  = lazyregexp.New(`^[` + stroke + `]*(\.\.\.|…|\?|>)?`)
	// nextBar matches the end of an open bar, a gap, and the start of another.
	nextBar = lazyregexp.New(`^[` + stroke + `]+ +\|[` + stroke + `]+ *\pL`)
	// heading matches a line such as "Example 1:".
	heading   = lazyregexp.New(`^\s*(?i:example|ex|exercise|history|h) ?\d*\s*[:：]\s*(#.*)?$`)
	numeral   = lazyregexp.New(`^\s*-?\d+\s*$`)
	sharedBar = lazyregexp.New(`^[` + stroke + `]+ *\pL`)
	// call matches the forms W(x), W2(x), write(x, 1) and x.write(1), and compactCall the form Wx1.
	call        = lazyregexp.New(`^(?:(\pL\w*)\.)?(?i:(write|put|set|read|get|append|cas|w|r|a)(\d*))\s*\(([^()]*)\)`)
	compactCall = lazyregexp.New(`^([WwRr])([A-Za-z])[=:]?("[^"]*"|'[^']*'|\d+|(?i:nil|null)|[\pL⊥∅?])`)
	// nextCompactCall matches a call of that form where the result of another might stand.
	nextCompactCall = lazyregexp.New(`[WR][a-z]\d|^ [wr][a-z]\d|^ [WR][a-z].$`)
	acknowledgement = lazyregexp.New(`^(?i:ok|void)$`)
	// queueCall matches the forms enq(x) and q.deq().
	queueCall = lazyregexp.New(`^(?:(\pL\w*)\.)?(?i:(enq|deq)(?:ueue)?)\s*\(([^(),]*)\)`)
	// result matches what follows a call after an arrow, and bareResult what follows it without one.
	result     = lazyregexp.New(`^\s*(?:=>|-+>|→|⇒|=|:|returns )\s*(-?` + valuePattern + `)`)
	bareResult = lazyregexp.New(`^ ?(` + valuePattern + `)(\(?)`)
)

// callKinds maps the name of a call, in lower case, to its kind.
var callKinds = map[string]history.Kind{
	"w": history.Write, "write": history.Write, "put": history.Write, "set": history.Write,
	"r": history.Read, "read": history.Read, "get": history.Read, "a": history.Append, "append": history.Append, "cas": history.CAS,
}

// IsNotation reports whether text begins like a history on a blackboard, such as "P1: W(x)1" or "|--Wx1--|".
func IsNotation(text string) bool {
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		if line = strings.TrimSpace(line); ignoredLine().MatchString(line) || heading().MatchString(line) || initialLine().MatchString(line) {
			continue
		}
		rest := strings.TrimSpace(line[len(clientLabel().FindString(line)):])
		isCompact := compactCall().FindString(rest)
		rest = rest[len(barStart().FindString(rest)):]
		return shortLabel().MatchString(line) || call().MatchString(rest) || queueCall().MatchString(rest) || compactCall().MatchString(rest) && (isCompact == "" || strings.ContainsAny(isCompact, "0123456789"))
	}
	return false
}

// ParseNotation reads a history as it is drawn on a blackboard:
//
//	initial: x=0
//	C1: |--Wx1--|    |--Rx2--|
//	C2:      W(x)2   |--put(y, a)-----
//
// Each line is a client. On a line without a name, a subscript as in W2(x) names the client. An operation lasts from
// its first column to its last, with or without bars, and one whose bar is not closed has got no response. The times
// follow [history.Columns].
//
// The calls put, get, append and cas, and those of queues, such as q.enq(a) and q.deq() -> a, work too.
// A read of NIL or ⊥ finds the key absent. initial holds the values of the line "initial", and 0 for any other
// key from which 0 is read, unless NIL is read or 0 has been appended by then. The error is a *SyntaxError.
func ParseNotation(text string) (ops history.History, initial map[string]history.Value, err error) {
	if len(text) > maxNotationBytes {
		return nil, nil, &SyntaxError{Line: 1, Found: "a very long text", Expected: fmt.Sprintf("at most %d KiB", maxNotationBytes>>10)}
	}
	p := &notationParser{initial: map[string]history.Value{}}
	for number, line := range strings.Split(strings.TrimPrefix(strings.ToValidUTF8(text, "\ufffd"), "\ufeff"), "\n") {
		p.number, p.line, p.at = number+1, expandTabs(strings.TrimRight(line, " \t\r")), 0
		if err := p.parseLine(); err != nil {
			return nil, nil, err
		}
	}
	if len(p.ops) == 0 {
		return nil, nil, &SyntaxError{Line: 1, Found: "no operation", Expected: "a line such as P1: W(x)1 R(x)1"}
	}
	if isQueueKind(p.ops[0].Kind) && len(p.initial) > 0 {
		return nil, nil, &SyntaxError{Line: 1, Found: "initial values", Expected: "none, since a queue starts empty"}
	}
	slices.SortStableFunc(p.ops, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	zero := history.Some("0")
	for i := range p.ops {
		op := &p.ops[i]
		op.ID = i + 1
		startsAbsent := func(other history.Operation) bool {
			findsAbsent := other.Kind == history.Read && other.Outcome == history.OK && !other.Out.Present
			return other.Key == op.Key && (findsAbsent || other.Kind == history.Append && other.In == zero && other.Invoke < op.Return)
		}
		if _, isGiven := p.initial[op.Key]; !isGiven && !isQueueKind(op.Kind) && (op.Out == zero || op.Expected == zero) && !slices.ContainsFunc(p.ops, startsAbsent) {
			p.initial[op.Key] = zero
		}
	}
	return p.ops, p.initial, nil
}

// expandTabs replaces tabs by spaces up to the next multiple of eight columns, as a terminal shows them.
func expandTabs(line string) string {
	var expanded strings.Builder
	parts := strings.Split(line, "\t")
	for _, part := range parts[:len(parts)-1] {
		expanded.WriteString(part + strings.Repeat(" ", 8-columnsOf(part)%8))
	}
	return expanded.String() + parts[len(parts)-1]
}

// notationParser reads one line of a drawn history after another.
type notationParser struct {
	ops     history.History
	initial map[string]history.Value
	// clients holds the name of each session.
	clients []string
	line    string
	// number is the number of line, from 1.
	number int
	// isLabelAlone is true if the last line with a client's name has no operation.
	isLabelAlone bool
	// at is the offset in line of the next byte.
	at int
}

// column returns the column of the next character, from 1.
func (p *notationParser) column() int { return columnsOf(p.line[:p.at]) + 1 }

// take consumes what pattern matches, and returns the submatches or nil.
func (p *notationParser) take(pattern *regexp.Regexp) []string {
	match := pattern.FindStringSubmatch(p.line[p.at:])
	if match != nil {
		p.at += len(match[0])
	}
	return match
}

// fail returns the error for the text from the given offset on.
func (p *notationParser) fail(from int, expected string) error {
	p.at = from
	found := "the end of the line"
	if from < len(p.line) {
		found = quote(p.line[from:])
	}
	return &SyntaxError{Line: p.number, Column: p.column(), Found: found, Expected: expected}
}

// parseLine reads the operations of one client, or the initial values.
func (p *notationParser) parseLine() error {
	if ignoredLine().MatchString(p.line) || heading().MatchString(p.line) && len(p.ops) == 0 {
		return nil
	} else if heading().MatchString(p.line) {
		return p.fail(0, "no second heading; give one history at a time")
	}
	if p.take(initialLine()) != nil {
		return p.parseInitial()
	}
	name := ""
	if label := p.take(clientLabel()); label != nil {
		name, p.isLabelAlone = label[1], ignoredLine().MatchString(p.line[p.at:])
	} else if p.isLabelAlone {
		return p.fail(0, "a client's operations on the line of its name")
	}
	for {
		if p.at = len(p.line) - len(strings.TrimLeft(p.line[p.at:], " ,;\u00a0")); p.at == len(p.line) || p.line[p.at] == '#' {
			return nil
		}
		if err := p.parseOperation(name); err != nil {
			return err
		}
	}
}

// parseInitial reads a list such as "x=0, y=0" or "x = y = 0".
func (p *notationParser) parseInitial() error {
	list := strings.NewReplacer(" = ", "=", " =", "=", "= ", "=", " and ", ",").Replace(p.line[p.at:])
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		parts := strings.Split(item, "=")
		if len(parts) < 2 || slices.Contains(parts, "") {
			return p.fail(p.at, "initial values such as x=0, y=0")
		}
		for _, key := range parts[:len(parts)-1] {
			p.initial[key] = notationValue(parts[len(parts)-1])
		}
	}
	return nil
}

// setClient gives op, which begins at the offset from, the client that the line's label or the call's subscript names.
func (p *notationParser) setClient(op *history.Operation, from int, label, subscript string) error {
	switch {
	case label == "" && subscript == "":
		op.Client = fmt.Sprint("#", p.number) // No label has this form.
	case label == "":
		op.Client = "P" + subscript
	case subscript != "" && strings.TrimLeftFunc(label, func(r rune) bool { return r < '0' || r > '9' }) != subscript:
		return p.fail(from, "no subscript but the number of "+label+", since a subscript names the client")
	default:
		op.Client = label
	}
	if !slices.Contains(p.clients, op.Client) {
		p.clients = append(p.clients, op.Client)
	}
	op.Session = uint64(slices.Index(p.clients, op.Client) + 1)
	return nil
}

// takeEnd consumes the end of a bar that began with the given characters, and reports whether the bar is closed.
func (p *notationParser) takeEnd(start string) (isClosed bool) {
	if strings.HasSuffix(start, "<") && p.take(arrowEnd()) != nil || !nextBar().MatchString(p.line[p.at:]) && p.take(barEnd()) != nil {
		return true
	}
	p.take(openEnd())
	return false
}

// parseOperation reads one operation, with its bars if it has any. label is the name that the line has, or "".
func (p *notationParser) parseOperation(label string) error {
	from := p.at
	op := history.Operation{Outcome: history.OK, Invoke: int64(p.column()) * history.TicksPerColumn}
	bar := p.take(barStart())
	callAt := p.at
	words, subscript := p.parseCall(&op)
	if words == nil {
		return p.fail(callAt, "an operation such as W(x)1, R(x)1, Wx1, put(x, 1) or get(x) -> 1")
	}
	if bar != nil && !p.takeEnd(bar[1]) {
		op.Outcome = history.Info
	}
	if !setArguments(&op, words) && (op.Outcome == history.OK || !setArguments(&op, append(words, "?"))) {
		return p.fail(callAt, "a key and a value, as in W(x)1, R(x)1, cas(x, 0, 1) -> ok, enq(a) or deq() -> a")
	}
	if len(p.ops) > 0 && isQueueKind(op.Kind) != isQueueKind(p.ops[0].Kind) {
		return p.fail(callAt, "operations on registers or on queues, but not both")
	}
	if err := p.setClient(&op, callAt, label, subscript); err != nil {
		return err
	}
	// Operations that share a column overlap, unless one client's bar ends where its next begins.
	op.Return = int64(p.column()-1)*history.TicksPerColumn + 1
	if op.Outcome == history.Info {
		op.Out, op.Swapped, op.Return = history.Value{}, false, history.Never
	}
	for _, other := range p.ops {
		switch {
		case other.Session != op.Session || other.Return < op.Invoke || op.Return < other.Invoke:
		case other.Return == op.Invoke+1:
			op.Invoke += 2
		default:
			return p.fail(from, "no operation of "+op.Client+" before its last one has ended; give each client one line")
		}
	}
	if len(p.ops) == maxNotationOps {
		return p.fail(from, fmt.Sprintf("at most %d operations", maxNotationOps))
	}
	p.ops = append(p.ops, op)
	if p.line[p.at-1] == '|' && sharedBar().MatchString(p.line[p.at:]) {
		p.at--
	}
	return nil
}

// parseCall sets the kind of an operation. It returns the key, the arguments and the result, which are nil if no call
// follows, and the call's subscript.
func (p *notationParser) parseCall(op *history.Operation) (words []string, subscript string) {
	if match := p.take(queueCall()); match != nil {
		op.Kind = map[string]history.Kind{"enq": history.Enqueue, "deq": history.Dequeue}[strings.ToLower(match[2])]
		return p.appendResult(append([]string{cmp.Or(match[1], "q")}, strings.Fields(match[3])...), op.Kind), ""
	}
	if match := p.take(call()); match != nil {
		op.Kind = callKinds[strings.ToLower(match[2])]
		words = strings.FieldsFunc(match[1]+","+match[4], func(r rune) bool { return strings.ContainsRune(",=:←", r) })
		// A single register needs no name. But the argument of get is always a key.
		if len(words) == 0 || len(words) == 1 && numeral().MatchString(words[0]) && !strings.EqualFold(match[2], "get") {
			words = append([]string{"x"}, words...)
		}
		return p.appendResult(words, op.Kind), match[3]
	}
	if match := p.take(compactCall()); match != nil {
		op.Kind = callKinds[strings.ToLower(match[1])]
		return match[2:4], ""
	}
	return nil, ""
}

// isQueueKind reports whether operations of a kind act on a queue.
func isQueueKind(kind history.Kind) bool { return kind == history.Enqueue || kind == history.Dequeue }

// appendResult appends to the arguments of a call what follows its parentheses, if that belongs to it.
func (p *notationParser) appendResult(words []string, kind history.Kind) []string {
	from := p.at
	match := p.take(result())
	if match == nil {
		match = p.take(bareResult())
		isNextCall := match != nil && (match[3] != "" || nextCompactCall().MatchString(match[0]))
		if isNextCall || match != nil && len(words) >= 2 && kind != history.CAS && !acknowledgement().MatchString(match[1]) {
			p.at, match = from, nil
		}
	}
	isAcknowledgement := match != nil && len(words) > 0 && kind != history.Read && kind != history.Dequeue && kind != history.CAS && acknowledgement().MatchString(match[1])
	if match == nil || isAcknowledgement {
		return words
	}
	return append(words, match[1])
}

// setArguments fills in op from the key and the values of its call. It reports whether they fit its kind.
func setArguments(op *history.Operation, words []string) bool {
	for i := range words {
		words[i] = strings.TrimSpace(words[i])
	}
	if len(words) < 2 || (len(words) == 2) == (op.Kind == history.CAS) || slices.Contains(words, "") {
		return false
	}
	op.Key = strings.Trim(words[0], `"'`)
	switch op.Kind {
	case history.Read, history.Dequeue:
		if op.Out = notationValue(words[1]); words[1] == "?" {
			op.Outcome = history.Info
		}
	case history.CAS:
		outcome := strings.ToLower(words[len(words)-1])
		op.Swapped = outcome == "ok" || outcome == "true"
		if len(words) != 4 || !op.Swapped && !slices.Contains([]string{"false", "fail", "error", "?"}, outcome) {
			return false
		}
		if outcome == "?" {
			op.Outcome = history.Info
		}
		op.Expected, op.In = notationValue(words[1]), notationValue(words[2])
	default:
		op.In = notationValue(words[1])
		return words[1] != "?" && (op.In.Present || op.Kind == history.Write)
	}
	return true
}

// notationValue returns the value that a word stands for.
func notationValue(word string) history.Value {
	if slices.Contains([]string{"nil", "null", "none", "empty", "⊥", "∅", `""`, "''"}, strings.ToLower(word)) {
		return history.Value{}
	}
	return history.Some(strings.Trim(word, `"'`))
}
