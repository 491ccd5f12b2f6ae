package tcp

import (
	"testing"
	"testing/synctest"

	"quorumlab/protocols"
)

// All readers that wait for room continue when the mailbox is emptied or closed. One that did not
// would stall its peer, or keep the driver from stopping.
func TestFullMailboxReleasesAllReaders(t *testing.T) {
	for _, staysOpen := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			const readers, maxBytes = 3, 100
			m, results := newMailbox(maxBytes), make(chan bool, readers)
			m.deliver(t.Context(), 1, []protocols.Message{"large"}, maxBytes)
			for range readers {
				go func() { results <- m.deliver(t.Context(), 2, []protocols.Message{"small"}, 1) }()
			}
			if synctest.Wait(); len(results) > 0 {
				t.Error("a reader did not wait for room")
			}
			if staysOpen {
				m.take(nil)
			} else {
				m.close()
			}
			for range readers {
				if got := <-results; got != staysOpen {
					t.Errorf("deliver returned %v, want %v", got, staysOpen)
				}
			}
		})
	}
}
