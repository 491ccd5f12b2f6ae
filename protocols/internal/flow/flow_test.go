package flow

import (
	"slices"
	"testing"
	"time"
)

const timeout = 500 * time.Millisecond

func TestWindowFillsAnyLinkWithoutALongQueue(t *testing.T) {
	for _, bandwidth := range []int{50e3, 2e6, 1e9} {
		for _, delay := range []time.Duration{time.Millisecond, 200 * time.Millisecond} {
			var w Window
			var now, linkFreeAt, busy time.Duration
			var ackTimes []time.Duration
			for acked := 0; now < 20*time.Second; acked++ {
				for !w.IsFull() {
					transmission := time.Duration(w.BatchBytes()) * time.Second / time.Duration(bandwidth)
					busy += transmission
					linkFreeAt = max(linkFreeAt, now) + transmission
					w.Add(now, uint64(len(ackTimes)), w.BatchBytes())
					ackTimes = append(ackTimes, linkFreeAt+delay)
				}
				if queue := linkFreeAt - now; queue > 3*timeout/2 {
					t.Fatalf("%d B/s, %v: the queue is %v long", bandwidth, delay, queue)
				}
				now = ackTimes[acked]
				w.AckThrough(now, uint64(acked), timeout)
			}
			if busy < now*8/10 {
				t.Errorf("%d B/s, %v: the link was busy for %v of %v", bandwidth, delay, busy, now)
			}
		}
	}
}

func TestLateAcknowledgementLowersTheLimitAndDelaysResending(t *testing.T) {
	w := Window{Limit: 1 << 20}
	w.Add(0, 7, 100_000)
	w.Add(0, 3, 100_000)
	w.Ack(time.Second, 5, timeout)
	if w.IsFull() || w.Bytes != 200_000 {
		t.Fatalf("an unknown ID has changed the window: %+v", w)
	}
	w.Ack(time.Second, 7, timeout)
	if !w.IsFull() || w.ResendDelay(timeout) != 2*time.Second {
		t.Fatalf("after a round trip of a second: %+v", w)
	}
	w.Clear()
	if w.IsFull() || w.ResendDelay(timeout) != 0 {
		t.Fatalf("after Clear: %+v", w)
	}
}

func TestWindowStaysWithinItsLimits(t *testing.T) {
	w := Window{Limit: 1}
	w.Add(0, 1, minLimit-1)
	if w.IsFull() || w.BatchBytes() != minLimit/2 {
		t.Errorf("below the smallest limit: %+v", w)
	}
	w.Add(time.Second, 2, 1)
	if !w.IsFull() {
		t.Errorf("at the smallest limit: %+v", w)
	}
	w.AckThrough(time.Second, 2, timeout)
	if w.Limit != maxGrowth*minLimit {
		t.Errorf("after an immediate reply: %+v", w)
	}
	w.Add(0, 3, minLimit)
	w.Ack(time.Hour, 3, timeout)
	if w.RoundTrip != 2*timeout || w.IsFull() {
		t.Errorf("after an outage: %+v", w)
	}
	w.Limit = 1 << 30
	if w.BatchBytes() != MaxBatchBytes {
		t.Errorf("on a fast link a batch has %d bytes", w.BatchBytes())
	}
}

func TestFullWindowAdmitsOneWriteAtGrowingIntervals(t *testing.T) {
	w := Window{RoundTrip: timeout / 4}
	w.Add(0, 0, 1<<20)
	var admitted []time.Duration
	for now := time.Duration(0); now < 16*timeout; now += timeout / 10 {
		if w.MakeRoom(now, timeout) {
			w.Add(now, uint64(now), 1<<20)
			admitted = append(admitted, 10*now/timeout)
		}
	}
	if want := []time.Duration{6, 19, 46, 87, 128}; !slices.Equal(admitted, want) || len(w.InFlight) != 1 {
		t.Errorf("writes were admitted after %d tenths of the timeout, and %d are in flight", admitted, len(w.InFlight))
	}
}

func TestAckOnlyKeepsTheOvertakenMessages(t *testing.T) {
	var w Window
	for id := range uint64(3) {
		w.Add(0, id, minLimit)
	}
	w.AckOnly(1, 9, timeout)
	w.AckOnly(1, 1, timeout)
	w.AckOnly(1, 0, timeout)
	if w.Bytes != minLimit || w.InFlight[0].ID != 2 || w.Limit != maxGrowth*minLimit {
		t.Errorf("only message 2 should be left, and only message 0 measured: %+v", w)
	}
}

func TestWritesWaitInABurstButNotInALastingOverload(t *testing.T) {
	var o Overload
	for _, test := range []struct {
		now, waited           time.Duration
		hasBacklog, isRefused bool
	}{
		{0, 0, true, false},
		{timeout, timeout, true, false},
		{timeout + 1, timeout / 8, true, false},
		{timeout + 1, timeout / 4, true, true},
		{2 * timeout, timeout, false, false},
		{time.Hour, timeout, true, false},
		{0, timeout, true, false}, // The clock has jumped back.
		{timeout + 1, timeout, true, true},
	} {
		o.Update(test.now, test.hasBacklog, timeout)
		if o.MustRefuse(test.now, test.waited, timeout) != test.isRefused {
			t.Errorf("the answer is wrong for %+v", test)
		}
	}
}
