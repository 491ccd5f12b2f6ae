package admin

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/server/adminapi"
)

func TestListInDoubtIsBoundedAndBeginsWithLockedKeys(t *testing.T) {
	keys := slices.Repeat([]string{strings.Repeat("\x01", 1024)}, 128)
	all := append(slices.Repeat([]adminapi.InDoubt{{Keys: keys, Guess: "abort"}}, 100), adminapi.InDoubt{Keys: keys})
	listed := mostUrgent(all)
	if text, _ := json.Marshal(listed); len(text) > adminapi.MaxBodyBytes || listed[0].Guess != "" {
		t.Errorf("the list has %d bytes, and begins with the guess %q", len(text), listed[0].Guess)
	}
}
