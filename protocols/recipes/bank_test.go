package recipes

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

// bankFixture is a Bank with a disk that syncs each write at once.
type bankFixture struct {
	*Bank
	disk protocols.Disk
}

func (k *bankFixture) step(event protocols.Event) (all protocols.Effects) {
	for events := []protocols.Event{event}; len(events) > 0; events = events[1:] {
		var out protocols.Effects
		k.Step(0, events[0], &out)
		for _, effect := range out {
			if persist, ok := effect.(protocols.Persist); ok {
				k.disk.Apply(persist.Writes[0])
				events = append(events, protocols.Persisted{Mark: persist.Mark})
			}
		}
		all = append(all, out...)
	}
	return all
}

func newBankFixture(guarded bool) *bankFixture {
	return &bankFixture{Bank: &Bank{Self: 1, Idempotent: guarded, Balances: map[string]int64{"ann": 100}, RetryInterval: time.Second}}
}

// order asks the bank to move a posting of -30 to each of the given states in turn.
func (k *bankFixture) order(states ...PostingState) (refused bool) {
	presumed := map[PostingState]PostingState{Booked: Reserved, Cancelled: Reserved}
	for _, state := range states {
		for _, effect := range k.step(protocols.Received{From: 9, Message: PostingRequest{
			Posting: Posting{Transfer: 1, Account: "ann", Amount: -30, OtherAccount: "bob", OtherBank: 2, State: state}, AssumedState: presumed[state],
		}}) {
			if send, ok := effect.(protocols.Send); ok {
				refused = send.Message.(PostingResponse).Refused
			}
		}
	}
	return refused
}

// TestIdempotentBank checks that duplicate, late and reordered requests harm only a bank that is
// not idempotent.
func TestIdempotentBank(t *testing.T) {
	for _, test := range []struct {
		name              string
		orders            []PostingState
		guarded, naked    int64 // what is free in the end
		refused, gullible bool
	}{
		{"in order", []PostingState{Reserved, Booked}, 70, 70, false, false},
		{"confirmed twice", []PostingState{Reserved, Booked, Booked}, 70, 40, false, false},
		{"tried late", []PostingState{Cancelled, Reserved}, 100, 70, true, false},
		{"tried again after the end", []PostingState{Reserved, Booked, Reserved}, 70, 40, false, false},
	} {
		for _, guarded := range []bool{true, false} {
			k, free, refused := newBankFixture(guarded), test.naked, test.gullible
			if guarded {
				free, refused = test.guarded, test.refused
			}
			if got := k.order(test.orders...); got != refused || k.availableBalance("ann") != free {
				t.Errorf("%s, guarded %v: refused %v, %d are free, want %v, %d", test.name, guarded, got, k.availableBalance("ann"), refused, free)
			}
			again := newBankFixture(guarded)
			again.disk = k.disk
			if again.step(protocols.Recovered{Disk: k.disk}); again.availableBalance("ann") != free || !slices.Equal(again.Postings, k.Postings) {
				t.Errorf("%s, guarded %v: after a crash %d are free, and were %d", test.name, guarded, again.availableBalance("ann"), free)
			}
		}
	}
}

// TestNoOverdraft checks that a reserved amount cannot be spent twice.
func TestNoOverdraft(t *testing.T) {
	k := newBankFixture(true)
	k.Balances["ann"] = 50
	k.order(Reserved)
	out := k.step(protocols.Received{From: 9, Message: PostingRequest{Posting: Posting{Transfer: 2, Account: "ann", Amount: -30, State: Reserved}}})
	if _, answer := sent[PostingResponse](t, out); !answer.Refused {
		t.Error("30 are reserved twice of 50")
	}
}

// TestOutboxOutlivesCrash checks that an outbox message is stored atomically with its posting, and
// is removed once the other bank acknowledges it.
func TestOutboxOutlivesCrash(t *testing.T) {
	k := newBankFixture(true)
	k.step(protocols.Received{From: 9, Message: PostingRequest{Posting: Posting{
		Transfer: 1, Account: "ann", Amount: -30, OtherAccount: "bob", OtherBank: 2, Outbox: true, State: Booked,
	}}})
	again := newBankFixture(true)
	again.disk = k.disk
	to, order := sent[PostingRequest](t, again.step(protocols.Recovered{Disk: k.disk}))
	if to != 2 || order.Account != "bob" || order.Amount != 30 {
		t.Errorf("after a crash it sends %+v to %d", order, to)
	}
	again.step(protocols.Received{From: 2, Message: PostingResponse{Transfer: 1, Account: "bob", State: Booked}})
	if out := again.step(protocols.TimerFired{Timer: timerOutbox}); len(out) != 0 {
		t.Errorf("what has arrived is sent again: %v", out)
	}
}
