package tcp_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/tcp"
)

// lineWriter sends each line of a log to a channel.
type lineWriter chan string

func (w lineWriter) Write(line []byte) (int, error) {
	w <- string(line)
	return len(line), nil
}

// A flood of events makes a few lines and, without a further event, a summary. After that, events are
// logged again.
func TestLimitedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines := make(lineWriter, 20_000)
		log := tcp.NewLimitedLog(slog.New(slog.NewTextHandler(lines, nil)), slog.LevelInfo, "expired", 2)
		for flood := range 2 {
			start := time.Now()
			for i := range 20_000 {
				log.Log("number", i)
			}
			for _, want := range []string{"number=0\n", "number=1\n", "suppressed=19998\n"} {
				if got := <-lines; !strings.HasSuffix(got, want) {
					t.Errorf("flood %d: got %q, want %q", flood, got, want)
				}
			}
			if took := time.Since(start); took != 5*time.Second {
				t.Errorf("the summary came after %v", took)
			}
		}
	})
}
