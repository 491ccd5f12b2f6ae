package maelstrom_test

import (
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/support/maelstrom"
)

func TestLogIsBounded(t *testing.T) {
	var text strings.Builder
	log, long := maelstrom.Log{Out: &text, BytesMax: 3000}, `{"a":"`+strings.Repeat("x", 1000)+`"}`
	log.Add(&maelstrom.Event{1500 * time.Millisecond, maelstrom.Sent, maelstrom.Message{"n1", "c1", long}})
	if want := "  1.500000s send n1 -> c1 " + long + "\n"; text.String() != want {
		t.Errorf("a reply is logged as %q, want %q", &text, want)
	}
	for range 100 {
		log.Add(&maelstrom.Event{2 * time.Second, maelstrom.Dropped, maelstrom.Message{"n1", "n2", long}})
	}
	if got := text.String(); strings.Count(got, "…\n") != 4 || strings.Count(got, "size limit") != 1 {
		t.Errorf("want four shortened messages and one last line, but the log is\n%s", got)
	}
}
