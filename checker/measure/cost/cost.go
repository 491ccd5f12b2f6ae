package cost

import (
	"cmp"
	"slices"
)

// Cost is the cost of a run. Its lists are in a fixed order and omit zero entries.
type Cost struct {
	// Operations holds reads and then writes, if there were any.
	Operations []Operations `json:"operations"`
	// Background is the cost not attributable to any request.
	Background Usage `json:"upkeep"`
}

// Operations is what all operations of one kind have cost.
type Operations struct {
	Kind string `json:"kind"` // Read or Write
	// Answered counts those that a node answered, not refused.
	Answered int64 `json:"answered"`
	// Delays counts the answered operations by number of message delays. It omits those
	// whose chain was broken by a crash.
	Delays []Delays `json:"delays"`
	Usage
}

// The kinds of operation. Anything a state machine does not answer as a query is a write.
const (
	Read  = "read"
	Write = "write"
)

// Delays counts operations.
type Delays struct {
	// Role is the role of the node that was asked and that replied.
	Role       string `json:"asked"`
	Delays     int    `json:"delays"`
	Operations int64  `json:"operations"`
}

// Usage is messages and forces.
type Usage struct {
	Messages []Messages `json:"messages"`
	Fsyncs   []Fsyncs   `json:"forces"`
}

// Messages counts the messages of one type that nodes sent, whether or not they
// arrived. Bytes are canonical ones, 0 if they were not measured.
type Messages struct {
	Type  string `json:"type"`
	Count int64  `json:"count"`
	Bytes int64  `json:"bytes"`
}

// Fsyncs counts the forces of one node's disk in one role.
type Fsyncs struct {
	Node  string `json:"node"`
	Role  string `json:"role"` // "" if it never named one
	Count int64  `json:"count"`
}

// Of returns what the operations of a kind have cost.
func (c Cost) Of(kind string) Operations {
	for _, o := range c.Operations {
		if o.Kind == kind {
			return o
		}
	}
	return Operations{Kind: kind}
}

// MessageCount returns the number of all messages.
func (s Usage) MessageCount() int64 {
	sum := int64(0)
	for _, m := range s.Messages {
		sum += m.Count
	}
	return sum
}

// FsyncCount returns the number of forces in a role.
func (s Usage) FsyncCount(role string) int64 {
	sum := int64(0)
	for _, f := range s.Fsyncs {
		if f.Role == role {
			sum += f.Count
		}
	}
	return sum
}

// entry returns the list element that satisfies a predicate, adding it if there is none:
// the lists are short.
func entry[T any](list *[]T, is func(*T) bool, added T) *T {
	for i := range *list {
		if one := &(*list)[i]; is(one) {
			return one
		}
	}
	*list = append(*list, added)
	return &(*list)[len(*list)-1]
}

// inOrder returns a copy with all lists sorted, including the list of nodes.
func (o Operations) inOrder(nodes []string) Operations {
	o.Messages, o.Fsyncs, o.Delays = append([]Messages{}, o.Messages...), append([]Fsyncs{}, o.Fsyncs...), append([]Delays{}, o.Delays...)
	slices.SortFunc(o.Messages, func(a, b Messages) int { return cmp.Compare(a.Type, b.Type) })
	slices.SortFunc(o.Fsyncs, func(a, b Fsyncs) int {
		return cmp.Or(cmp.Compare(slices.Index(nodes, a.Node), slices.Index(nodes, b.Node)), cmp.Compare(a.Role, b.Role))
	})
	slices.SortFunc(o.Delays, func(a, b Delays) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Delays, b.Delays))
	})
	return o
}
