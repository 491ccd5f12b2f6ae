package quorumstore

import (
	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/i18n"
)

// This file says what a picture of a run shows of the quorum store.

// DescribeNode returns the node's role and the hints that it holds for other nodes. It implements
// display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{Role: "replica"}
	if len(n.Operations) > 0 {
		d.Role = "coordinator"
	}
	if len(n.Hints) > 0 {
		hints := display.List(n.Hints, func(h Hint) string { return h.Key + "=" + valuesText(h.Versions) + "→" + f.NodeName(h.Owner) })
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("hints"), Value: i18n.Plain(hints)})
	}
	return d
}

// valuesText returns the values of concurrent versions, or a dash if there is no value.
func valuesText(versions []Version) string {
	if result, _ := readResult(versions); result.Found {
		return result.Value
	}
	return "–"
}

// DescribeMessage returns the label of a message in a picture. It implements display.Describer.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Fetch:
		return i18n.Plain("Fetch " + m.Key)
	case FetchReply:
		return i18n.Plain("FetchReply " + valuesText(m.Versions))
	case Store:
		if m.HintFor != 0 {
			return i18n.New("display.quorumstore.hint", "Key", m.Key, "Value", valuesText(m.Versions), "Node", f.NodeName(m.HintFor))
		}
		return i18n.Plain("Store " + m.Key + "=" + valuesText(m.Versions))
	case StoreReply:
		return i18n.New("display.quorumstore.stored", "Key", m.Key)
	case Digest:
		return i18n.New("display.quorumstore.digest")
	case TreesEqual:
		return i18n.Plain("TreesEqual")
	case LeafContents:
		return i18n.Plain("LeafContents [" + display.List(m.Entries, func(e Entry) string { return e.Key + "=" + valuesText(e.Versions) }) + "]")
	}
	return i18n.Message{}
}

// IsRoutine reports true, so that pictures hide a Digest that changes nothing.
func (Digest) IsRoutine() bool { return true }

// IsRoutine reports true, so that pictures hide a TreesEqual that changes nothing.
func (TreesEqual) IsRoutine() bool { return true }
