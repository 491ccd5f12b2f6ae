package recipes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/zookeeper/tree"
)

// DescribeNode returns what a diagram of the cluster shows for this bank: its account balances, the
// debits and credits that are reserved but not yet applied, and the messages in its transactional
// outbox.
func (b *Bank) DescribeNode(display.DiskLog, display.Formatter) display.Node {
	var d display.Node
	for _, account := range slices.Sorted(maps.Keys(b.Balances)) {
		d.Facts = append(d.Facts, display.Fact{Name: i18n.Plain(account), Value: i18n.Plain(fmt.Sprint(b.Balances[account]))})
	}
	d.Facts = append(d.Facts, b.unfinishedFacts()...)
	return d
}

// unfinishedFacts describes the reservations and the outbox, unless they are empty.
func (b *Bank) unfinishedFacts() []display.Fact {
	var reserved, outbox []Posting
	for _, p := range b.Postings {
		switch {
		case p.State == Reserved:
			reserved = append(reserved, p)
		case p.State == Booked && p.Outbox:
			outbox = append(outbox, p.counterRequest(b.Self).Posting)
		}
	}
	facts := []display.Fact{postingsFact("reserved", reserved), postingsFact("outbox", outbox)}
	return slices.DeleteFunc(facts, func(f display.Fact) bool { return f.Value.Text == "" })
}

// DescribeNode returns what the picture of the cluster shows for this message broker: the messages
// that it still has to deliver.
func (b *Broker) DescribeNode(display.DiskLog, display.Formatter) display.Node {
	if len(b.Queue) == 0 {
		return display.Node{}
	}
	var postings []Posting
	for _, message := range b.Queue {
		postings = append(postings, message.Request.Posting)
	}
	return display.Node{Facts: []display.Fact{postingsFact("stored", postings)}}
}

// Abbreviate returns a short label for the request, such as "Reserve shelf-20", for diagrams of the
// messages between nodes.
func (r PostingRequest) Abbreviate() string {
	switch r.State {
	case Reserved:
		return "Reserve " + postingLabel(r.Posting)
	case Cancelled:
		return "Cancel " + postingLabel(r.Posting)
	}
	return "Book " + postingLabel(r.Posting)
}

// Abbreviate returns the short label, "OK" or "Refused", with which this message is drawn in a
// picture of the cluster.
func (r PostingResponse) Abbreviate() string {
	if r.Refused {
		return "Refused"
	}
	return "OK"
}

// Abbreviate returns the short label with which this message is drawn in a picture of the cluster.
// For example, "Publish points+20" asks to credit 20 to the account "points".
func (p Publish) Abbreviate() string { return "Publish " + postingLabel(p.Request.Posting) }

// postingsFact lists a bank's debits and credits (postings) as a labelled value, a display.Fact,
// that is shown with the node in a drawing of the cluster. name is the label. It is in English, and
// is translated for display.
func postingsFact(name string, postings []Posting) display.Fact {
	return display.Fact{Name: display.Word(name), Value: i18n.Plain(display.List(postings, postingLabel))}
}

// postingLabel formats a debit or credit as the account followed by the signed amount. For example,
// "shelf-20" takes 20 from the account "shelf".
func postingLabel(p Posting) string { return fmt.Sprintf("%s%+d", p.Account, p.Amount) }

// DescribeNode returns what a drawing of the cluster shows about this client of a distributed lock:
// whether it believes that it holds the lock, and its fencing token. If the lock is in ZooKeeper,
// it adds the client's own znode and the one that the client waits for.
func (c *LockClient) DescribeNode(display.DiskLog, display.Formatter) (d display.Node) {
	addFact := func(name, value string) {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word(name), Value: i18n.Plain(value)})
	}
	if c.HasLock {
		d.Role = "holds the lock"
	}
	if l, ok := c.Lock.(*ZnodeLock); ok && l.OwnPath != "" {
		addFact("znode", tree.ShortName(l.OwnPath))
		if l.WatchedPath != "" && l.WatchedPath != l.OwnPath {
			d.Role = "waiting"
			addFact("watches", tree.ShortName(l.WatchedPath))
		}
	}
	if c.HasLock && c.Token != 0 {
		addFact("token", fmt.Sprint(c.Token))
	}
	return d
}

// AbbreviateValue shortens the stored value of a lease for display in a diagram. It returns the
// lease's holder, or "free". It implements display.ValueAbbreviator.
func (*LockClient) AbbreviateValue(value string, f display.Formatter) string {
	var owner protocols.NodeID
	var token, heartbeats uint64
	_, err := fmt.Sscan(value, &owner, &token, &heartbeats)
	switch {
	case err != nil:
		return ""
	case owner == 0:
		return "free"
	}
	return f.NodeName(owner)
}

// AbbreviateValue shortens the stored JSON record of a scheduled job (a Row) for display. "ann@5s"
// means that the worker ann is executing the run that was due at 5s, and "idle@5s" that no worker
// is running the job. It returns "" for any other value. It implements display.ValueAbbreviator.
func (*Worker) AbbreviateValue(value string, f display.Formatter) string {
	row, err := ParseRow(value)
	if err != nil || value == "" {
		return ""
	}
	if id, err := strconv.ParseUint(row.Worker, 10, 16); err == nil {
		return f.NodeName(protocols.NodeID(id)) + "@" + row.Running.String()
	}
	return "idle@" + row.Instant.String()
}

// TermName returns the label that displays use for the field Term in the events (protocols.Note)
// that this node reports. In a TokenRejected event that field holds a fencing token, so the label
// is "token". For other events it is "". TermName implements display.TermNamer.
func (*Resource) TermName(kind protocols.NoteKind) string {
	if kind == TokenRejected {
		return "token"
	}
	return ""
}

// addDisplayTypes copies some registered Go types from `application`, the types of an example
// client program, to `protocol`, those of the protocol that it runs on. It copies the types that
// affect how values and terms are displayed (display.ValueAbbreviator and display.TermNamer). This
// is needed because the code that describes a run looks for them only among the protocol's types.
func addDisplayTypes(protocol, application protocols.Types) {
	for _, name := range slices.Sorted(maps.Keys(application)) {
		value := application[name]
		switch value.(type) {
		case display.ValueAbbreviator, display.TermNamer:
			protocol[name] = value
		}
	}
}
