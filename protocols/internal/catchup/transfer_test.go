package catchup

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/kv"
)

func TestTransferFillsALongLinkAndRestartsSlowly(t *testing.T) {
	const roundTrip, timeout = 200 * time.Millisecond, time.Second
	parts := slices.Repeat([]kv.Chunk{{Part: strings.Repeat("x", 64<<10)}}, 1000)
	var transfer Transfer
	var now time.Duration
	send := func() int { return len(slices.Collect(transfer.Next(now, parts))) }
	var counts []int
	for range 4 {
		counts = append(counts, send())
		now += roundTrip
		transfer.OnAck(now, transfer.Sent, timeout)
	}
	if counts[0] != 1 || counts[3] < 20 {
		t.Errorf("the round trips carry %v parts", counts)
	}
	send()
	transfer.Rewind()
	if count := send(); count != 1 || transfer.Sent != transfer.Acked+1 {
		t.Errorf("after a loss, %d parts are sent: %+v", count, transfer)
	}
	transfer.OnAck(now, 900, timeout)
	if count := send(); count != 1 || transfer.Sent != 901 {
		t.Errorf("a receiver that has 900 parts is sent %d, up to %d", count, transfer.Sent)
	}
}
