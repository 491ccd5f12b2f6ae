package narrate_test

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// These messages belong to a protocol that does not implement display.Describer.
type (
	Ping  struct{}
	Debit struct{ Amount int }
	Fetch struct {
		FirstSlot uint64
		Urgent    bool
		Seen      map[string]int
	}
	Write struct {
		Term    uint64
		Client  protocols.ClientID
		Request uint64
		Via     protocols.NodeID
		Command protocols.Command
	}
)

// Abbreviate returns the label that a Debit chooses for itself.
func (Debit) Abbreviate() string { return "Pay" }

// TestLabelsOfOtherProtocols checks that a message that nobody labels is shown in words, and not in
// Go's syntax.
func TestLabelsOfOtherProtocols(t *testing.T) {
	narrator := narrate.Of(&sim.Setup{Names: []string{"east", "west"}})
	for want, message := range map[string]protocols.Message{
		"Ping":                              Ping{},
		"Pay":                               Debit{Amount: 3},
		"Fetch first slot 3, urgent":        Fetch{FirstSlot: 3, Urgent: true, Seen: map[string]int{"a": 1}},
		"Write term 2, write x=A, via west": Write{Term: 2, Client: 1, Request: 7, Via: 2, Command: kv.Command{Op: kv.Put, Key: "x", Value: "A"}},
	} {
		if got := narrator.MessageLabel(message).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
