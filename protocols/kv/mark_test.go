package kv_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/kv"
)

// A mark must not keep large values in memory after they have been replaced.
func TestMarkBeforeLargeValues(t *testing.T) {
	j := kv.NewJournal()
	j.Apply(kv.Command{Op: kv.Mark, Value: "here"})
	for writes := 0; j.Marked.Name != ""; writes++ {
		if writes > 40 {
			t.Fatalf("after %d MiB the mark is still there", writes)
		}
		j.Apply(kv.Command{Op: kv.Put, Key: "a", Value: strings.Repeat("v", 1<<20)})
	}
}
