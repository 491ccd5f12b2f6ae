package cost

import (
	"cmp"
	"slices"
)

// Cost holds what a simulated run cost in messages, bytes, fsyncs and message delays. Its lists are
// sorted, and have no entries with a count of zero.
type Cost struct {
	// Operations holds the cost of the reads, if there were any, and then of the writes.
	Operations []Operations `json:"operations"`
	// Background is the cost that no request caused, such as elections and heartbeats.
	Background Usage `json:"background"`
}

// Operations holds the total cost of all reads, or of all writes, in a run.
type Operations struct {
	// Kind says whether these are the costs of the reads ("read") or of the writes ("write").
	Kind string `json:"kind"`
	// Answered is the number of operations that a node answered with a result.
	Answered int64 `json:"answered"`
	// Delays is a histogram of how many consecutive messages the answered operations needed between
	// request and reply. It omits operations whose chain of messages was interrupted by a crash.
	Delays []Delays `json:"delays"`
	// Usage holds the messages and fsyncs that the operations caused.
	Usage
}

// The two kinds of client operation whose costs are measured separately.
const (
	// Read labels the costs of client commands that do not change the state machine.
	Read = "read"
	// Write labels the costs of all client commands that are not read-only.
	Write = "write"
)

// Delays is one bucket of a histogram of latency in message delays. It counts the operations that
// were sent to a node in one role, such as leader, and needed the same number of consecutive
// messages.
type Delays struct {
	// Role is the role of the node that received the request from the client.
	Role string `json:"role"`
	// Delays is the number of consecutive messages between the request and its reply.
	Delays int `json:"delays"`
	// Operations is the number of operations that were sent to a node in this role and took this
	// many message delays.
	Operations int64 `json:"operations"`
}

// Usage counts the messages and fsyncs that some activity caused.
type Usage struct {
	// Messages counts the messages sent, with one entry for each type of message.
	Messages []Messages `json:"messages"`
	// Fsyncs counts the completed fsyncs, with one entry for each node and each role that it had,
	// such as leader.
	Fsyncs []Fsyncs `json:"fsyncs"`
}

// Messages counts the messages of one type that nodes sent, whether or not they arrived.
type Messages struct {
	// Type is the Go type of the messages, such as "zab.Ack".
	Type string `json:"type"`
	// Count is the number of messages.
	Count int64 `json:"count"`
	// Bytes is the total encoded size of the messages. It is 0 if sizes were not measured.
	Bytes int64 `json:"bytes"`
}

// Fsyncs counts the fsyncs that one node completed while it had one role.
type Fsyncs struct {
	// Node is the name of the node.
	Node string `json:"node"`
	// Role is the role that the node had last announced, such as leader or follower, or "" if it
	// had announced none.
	Role string `json:"role"`
	// Count is the number of fsyncs.
	Count int64 `json:"count"`
}

// Of returns the cost of the operations of a kind, Read or Write. All counts are 0 if there were
// none.
func (c Cost) Of(kind string) Operations {
	for _, o := range c.Operations {
		if o.Kind == kind {
			return o
		}
	}
	return Operations{Kind: kind}
}

// MessageCount returns the total number of messages of all types.
func (u Usage) MessageCount() int64 {
	sum := int64(0)
	for _, m := range u.Messages {
		sum += m.Count
	}
	return sum
}

// FsyncCount returns the total number of fsyncs by nodes in the given role.
func (u Usage) FsyncCount(role string) int64 {
	sum := int64(0)
	for _, f := range u.Fsyncs {
		if f.Role == role {
			sum += f.Count
		}
	}
	return sum
}

// findOrAppend returns a pointer to the first element of *list for which matches returns true. If
// there is none, it appends fresh and returns a pointer to that.
func findOrAppend[T any](list *[]T, matches func(*T) bool, fresh T) *T {
	for i := range *list {
		if one := &(*list)[i]; matches(one) {
			return one
		}
	}
	*list = append(*list, fresh)
	return &(*list)[len(*list)-1]
}

// sortedCopy returns a copy of o with its counts of messages, fsyncs and delays sorted for output.
// Fsyncs are sorted by their node's position in nodes.
func (o Operations) sortedCopy(nodes []string) Operations {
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
