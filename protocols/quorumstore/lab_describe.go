package quorumstore

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of the quorum store.

// DescribeNode returns the node's role, the hints that it holds for other nodes, and the timestamp of
// its value if it has only one key. It implements display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{Role: "replica", Values: n.storedValues()}
	if len(n.Operations) > 0 {
		d.Role = "coordinator"
	}
	if len(n.Hints) > 0 {
		hints := display.List(n.Hints, func(h Hint) string { return h.Key + "=" + valuesText(h.Versions) + "→" + f.NodeName(h.Owner) })
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("hints"), Value: i18n.Plain(hints)})
	}
	if len(n.Cells) == 1 {
		if stamp := timestampText(n.Cells[ordered.Keys(n.Cells)[0]].Versions); stamp != "" {
			d.Facts = append(d.Facts, display.Fact{Name: display.Word("timestamp"), Value: i18n.Plain(stamp)})
		}
	}
	return d
}

// storedValues returns the values of the node's keys and hints. Of a large store it returns none, because a
// description is made for every picture.
func (n *Node) storedValues() (values []string) {
	if len(n.Cells)+len(n.Hints) > display.MaxCells {
		return nil
	}
	add := func(versions []Version) {
		for _, version := range versions {
			values = append(values, version.Value)
		}
	}
	for _, key := range ordered.Keys(n.Cells) {
		add(n.Cells[key].Versions)
	}
	for i := range n.Hints {
		add(n.Hints[i].Versions)
	}
	return values
}

// timestampText formats the highest timestamp among the versions of a value, or returns "" if they
// have none. A small timestamp is taken to come from a logical clock, and is shown as a number. One
// of a million or more is taken to be nanoseconds on a real clock, and is shown as a duration.
func timestampText(versions []Version) string {
	stamp := time.Duration(maxTimestamp(versions))
	switch {
	case stamp == 0:
		return ""
	case stamp < time.Millisecond:
		return fmt.Sprint(int64(stamp))
	default:
		return fmt.Sprint(stamp.Truncate(time.Millisecond))
	}
}

// withTimestamp extends label, the caption of a message in a diagram, with the highest timestamp
// among the versions of a value that the message carries. If they have no timestamp, the caption
// stays as it is.
func withTimestamp(label string, versions []Version) i18n.Message {
	if stamp := timestampText(versions); stamp != "" {
		return i18n.New("display.quorumstore.timestamp", "Label", label, "Timestamp", stamp)
	}
	return i18n.Plain(label)
}

// valuesText formats the values of a key's concurrent versions for display. It returns a dash if
// there is no value.
func valuesText(versions []Version) string {
	if result, _ := readResult(versions); result.Found {
		return result.Value
	}
	return "–"
}

// DescribeMessage returns the short text with which the debugger's picture of the cluster labels a
// message. It implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Fetch:
		return i18n.Plain("Fetch " + m.Key)
	case FetchReply:
		return withTimestamp("FetchReply "+valuesText(m.Versions), m.Versions)
	case Store:
		if m.HintFor != 0 {
			return i18n.New("display.quorumstore.hint", "Key", m.Key, "Value", valuesText(m.Versions), "Node", f.NodeName(m.HintFor))
		}
		return withTimestamp("Store "+m.Key+"="+valuesText(m.Versions), m.Versions)
	case StoreReply:
		return i18n.New("display.quorumstore.stored", "Key", m.Key)
	case Digest:
		return i18n.New("display.quorumstore.digest")
	case TreesEqual:
		return i18n.Plain("TreesEqual")
	case LeafContents:
		return i18n.Plain("LeafContents " + entriesText(m.Entries))
	case LeafRange:
		return i18n.Plain("LeafRange " + entriesText(m.Entries))
	}
	return i18n.Message{}
}

// entriesText lists keys with their values, for the label of a message.
func entriesText(entries []Entry) string {
	return "[" + display.List(entries, func(e Entry) string { return e.Key + "=" + valuesText(e.Versions) }) + "]"
}

// IsRoutine marks Digest, a message of anti-entropy, as background traffic. Pictures of a run hide
// such a message unless it changes something.
func (Digest) IsRoutine() bool { return true }

// IsRoutine marks TreesEqual, a message of anti-entropy, as background traffic. Pictures of a run
// hide such a message unless it changes something.
func (TreesEqual) IsRoutine() bool { return true }
