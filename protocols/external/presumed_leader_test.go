package external

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
)

// A story lists what node 1 of five does: "40>23" sends to the nodes 2 and 3 at 40 ms, and "45<2" receives from node 2.
func TestPresumedLeader(t *testing.T) {
	for name, test := range map[string]struct {
		story string
		want  []int
	}{
		"elected once":                {"0>2345 5<23 6>2345 10<23 80>2345 90<45 160>2345", []int{6}},
		"heard by a minority":         {"0>2345 5<2 80>2345 85<2 160>2345", nil},
		"a candidate tries again":     {"0>2345 5<2345 400>2345", nil},
		"a follower answers everyone": {"0<2 0>2 50<3 50>3 100<4 100>4 150<5 150>5 200<2 200>2", nil},
		"staggered heartbeats":        {"0>2 5<2 25>3 30<3 50>4 55<4 75>5 80<5 100>2 105<2 125>3 130<3 150>4 155<4 175>5", []int{175}},
		"elected again":               {"0>2345 5<23 6>2345 900>2345 905<45 906>2345", []int{6, 906}},
	} {
		var tracker roundTracker
		var got []int
		for word := range strings.FieldsSeq(test.story) {
			arrow := strings.IndexAny(word, "<>")
			at, _ := strconv.Atoi(word[:arrow])
			for _, digit := range word[arrow+1:] {
				peer := protocols.NodeID(digit - '0')
				if word[arrow] == '<' {
					tracker.onReceive(peer)
				} else if tracker.onSend(time.Duration(at)*time.Millisecond, peer, 5) {
					got = append(got, at)
				}
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: the node is presumed to lead at %v ms, want %v", name, got, test.want)
		}
	}
}
