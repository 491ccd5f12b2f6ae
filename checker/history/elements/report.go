// Package elements counts the lost, stale, duplicated and unexpected elements of sets, queues and
// logs, as Jepsen's checkers set, set-full and total-queue do. The time is linear in the size of the
// history, apart from sorting the reads.
//
// The package only counts. Its callers decide which of the counts violate their guarantees.
package elements

import "quorumlab/protocols/i18n"

// Op identifies an operation of a history, and says when it ran.
type Op struct {
	// ID is the operation's ID in its history.
	ID int
	// Invoke is the time at which the client sent the request.
	Invoke int64
	// Return is the time at which the client received the response.
	Return int64
}

// Add is an attempt to add an element to a set or a queue. An attempt that certainly failed is not
// an Add.
type Add struct {
	Op
	// Element is the element that the client tried to add.
	Element string
	// Acknowledged is false if the outcome is unknown.
	Acknowledged bool
}

// Example is one element of a Group.
type Example struct {
	// Key names the set, queue or log. It may be "" if the history has only one.
	Key string `json:"key,omitempty"`
	// Element is the element itself.
	Element string `json:"element"`
	// Operations holds the IDs of the operations that put the element in its group. For a lost or
	// stale element, the first shows that it existed, and the second, if any, lacks it. For a
	// duplicated or unexpected element, the last is the one that returned it.
	Operations []int `json:"operations"`
}

// examplesMax is the number of examples that a Group keeps.
const examplesMax = 5

// Group counts the elements to which the same thing happened.
type Group struct {
	// Count is the number of elements.
	Count int `json:"count"`
	// Examples holds the first few of them.
	Examples []Example `json:"examples,omitempty"`
}

// Add counts an element of the given key. operations is as in Example.Operations.
func (g *Group) Add(key, element string, operations ...int) {
	if g.Count++; len(g.Examples) < examplesMax {
		g.Examples = append(g.Examples, Example{key, element, append([]int{}, operations...)})
	}
}

// describeExamples lists the examples, and ends with an ellipsis if there are more elements.
func (g *Group) describeExamples() i18n.Message {
	var items []i18n.Message
	for _, e := range g.Examples {
		items = append(items, i18n.New("elements.example", "Element", e.Element, "Key", e.Key))
	}
	if g.Count > len(items) {
		items = append(items, i18n.Plain("…"))
	}
	return i18n.List(items...)
}

// Report says what happened to the elements of one or more sets, queues or logs.
type Report struct {
	// Acknowledged counts the elements whose addition was acknowledged.
	Acknowledged int `json:"acknowledged"`
	// Recovered counts the elements that were read although their addition has an unknown outcome.
	Recovered int `json:"recovered"`
	// RecoveredLost counts the recovered elements that are also among the lost ones.
	RecoveredLost int `json:"recoveredLost"`
	// Lost holds the elements that were acknowledged or read, but are missing at the end.
	Lost Group `json:"lost"`
	// Stale holds the elements that are not lost, but that a read lacked although it began after
	// they were acknowledged or read.
	Stale Group `json:"stale"`
	// Duplicated holds the elements that were returned more often than they were added.
	Duplicated Group `json:"duplicated"`
	// Unexpected holds the elements that were returned although nobody had tried to add them, or
	// every attempt failed.
	Unexpected Group `json:"unexpected"`
	// Unread holds the acknowledged elements that no read returned, and that no read had to return.
	Unread Group `json:"unread"`
}

// Describe returns a sentence with the counts and examples, such as "1 of 9 acknowledged elements
// lost (7); 0 stale; 0 duplicated; 0 unexpected."
func (r *Report) Describe() i18n.Message {
	lostID, total := "elements.lost", r.Acknowledged
	if r.RecoveredLost > 0 {
		lostID, total = "elements.lost-recovered", total+r.Recovered
	}
	clause := func(id string, g *Group) i18n.Message {
		return i18n.New(id, "Number", g.Count, "Examples", g.describeExamples())
	}
	clauses := []i18n.Message{
		i18n.New(lostID, "Number", r.Lost.Count, "Total", total, "Examples", r.Lost.describeExamples()),
		clause("elements.stale", &r.Stale), clause("elements.duplicated", &r.Duplicated), clause("elements.unexpected", &r.Unexpected),
	}
	if r.Unread.Count > 0 {
		clauses = append(clauses, clause("elements.unread", &r.Unread))
	}
	if r.Recovered > 0 {
		clauses = append(clauses, i18n.New("elements.recovered", "Number", r.Recovered))
	}
	return i18n.New("elements.report", "Counts", i18n.Clauses(clauses...))
}
