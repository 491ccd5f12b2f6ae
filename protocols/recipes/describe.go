package recipes

import (
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/i18n"
)

// DescribeNode returns what a picture shows of the bank: its balances, its reservations, and the
// messages in its outbox.
func (b *Bank) DescribeNode(display.DiskLog, display.Formatter) display.Node {
	var d display.Node
	for _, account := range slices.Sorted(maps.Keys(b.Balances)) {
		d.Facts = append(d.Facts, display.Fact{Name: i18n.Plain(account), Value: i18n.Plain(fmt.Sprint(b.Balances[account]))})
	}
	var reserved, outbox []Posting
	for _, p := range b.Postings {
		switch {
		case p.State == Reserved:
			reserved = append(reserved, p)
		case p.State == Booked && p.Outbox:
			outbox = append(outbox, p.counterRequest(b.Self).Posting)
		}
	}
	d.Facts = append(d.Facts, postingsFact("reserved", reserved), postingsFact("outbox", outbox))
	d.Facts = slices.DeleteFunc(d.Facts, func(f display.Fact) bool { return f.Value.Text == "" })
	return d
}

// DescribeMessage returns the zero Message. Applications run beside any protocol, so their messages
// label themselves with Abbreviate.
func (*Bank) DescribeMessage(protocols.Message, display.Formatter) i18n.Message {
	return i18n.Message{}
}

// DescribeNode returns what a picture shows of the broker: the messages that it still has to deliver.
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

// DescribeMessage returns the zero Message, for the same reason as Bank.DescribeMessage.
func (*Broker) DescribeMessage(protocols.Message, display.Formatter) i18n.Message {
	return i18n.Message{}
}

// Abbreviate returns the request's label in a picture, such as "Reserve shelf-20".
func (r PostingRequest) Abbreviate() string {
	switch r.State {
	case Reserved:
		return "Reserve " + postingLabel(r.Posting)
	case Cancelled:
		return "Cancel " + postingLabel(r.Posting)
	}
	return "Book " + postingLabel(r.Posting)
}

// Abbreviate returns the response's label in a picture.
func (r PostingResponse) Abbreviate() string {
	if r.Refused {
		return "Refused"
	}
	return "OK"
}

// Abbreviate returns the message's label in a picture, such as "Publish points+20".
func (p Publish) Abbreviate() string { return "Publish " + postingLabel(p.Request.Posting) }

// postingsFact returns a fact with the given English name whose value lists the postings.
func postingsFact(name string, postings []Posting) display.Fact {
	return display.Fact{Name: display.Word(name), Value: i18n.Plain(display.List(postings, postingLabel))}
}

// postingLabel returns a posting's account and amount, such as "shelf-20".
func postingLabel(p Posting) string { return fmt.Sprintf("%s%+d", p.Account, p.Amount) }
