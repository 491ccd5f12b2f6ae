package offline

import (
	"slices"
	"testing"

	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
)

func TestDamagedPrepareWithoutAnOutcomeNamesItsKeys(t *testing.T) {
	readable := commit.PreparedWrites{Transaction: 1, Writes: []kv.Command{{Op: kv.Put, Key: "a"}}}
	damaged := commit.PreparedWrites{Transaction: 2, Writes: []kv.Command{{Op: kv.Put, Key: "b"}}}
	shard := State{Keys: kv.NewJournal(), InDoubt: []commit.PreparedWrites{readable}}
	shard.suspected = &State{Keys: kv.NewJournal(), InDoubt: []commit.PreparedWrites{readable, damaged}}
	if got := suspectedKeys([]State{shard}, shard); !slices.Equal(got, []string{"b"}) {
		t.Errorf("the rescue names %q, want b", got)
	}
}
