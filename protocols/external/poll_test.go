package external

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
)

func TestPollToEndMergesTheReplies(t *testing.T) {
	replies := []string{`{"a":[[10,1]]}`, `{"a":[[20,2]],"b":[[0,3]]}`, `{"a":[]}`}
	var polls []string
	n := bootNode(&fakeProgram{does: func(given []string) Output {
		polls = given
		round := len(given) - 1
		return outputTo("c1", fmt.Sprintf(`{"type":"poll_ok","in_reply_to":%d,"msgs":%s}`, 7+round*repeatIDStep, replies[round]))
	}})
	step(n, protocols.Requested{Client: 1, Request: 7, Command: guest.Request(`{"type":"poll","keys":["a","b"],"to_end":true}`)})
	step(n, protocols.TimerFired{Timer: loopbackTimer})
	got := fmt.Sprintf("%+v", step(n, protocols.TimerFired{Timer: loopbackTimer}))
	if want := `Request:{"type":"poll","offsets":{"a":0,"b":0}} Body:{"type":"poll_ok","msgs":{"a":[[10,1],[20,2]],"b":[[0,3]]}}`; !strings.Contains(got, want) {
		t.Errorf("the last step does %s, want %s", got, want)
	}
	if want := `{"type":"poll","offsets":{"a":21,"b":1},"msg_id":2000007}`; len(polls) != 3 || !strings.Contains(polls[2], want) {
		t.Errorf("the program gets %v, want three polls that end with %s", polls, want)
	}
}
