package flow

import (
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
