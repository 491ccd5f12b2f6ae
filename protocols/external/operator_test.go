package external

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
)

func TestOperatorRequestsReachTheProgram(t *testing.T) {
	for _, c := range []struct {
		command         protocols.Command
		request, fields string
	}{
		{protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}, "reconfigure", `"members":["n1","n2"],`},
		{protocols.TransferLeadership{To: 2}, "transfer_leadership", `"successor":"n2",`},
		{protocols.TransferLeadership{}, "transfer_leadership", ""},
	} {
		var input string
		n := bootNode(&fakeProgram{does: func(given []string) Output {
			input = given[0]
			return outputTo("c3", `{"type":"`+c.request+`_ok","in_reply_to":7}`)
		}})
		out := step(n, protocols.Requested{Client: 3, Request: 7, Command: c.command})
		if want := `{"type":"` + c.request + `",` + c.fields + `"msg_id":7}`; !strings.Contains(input, want) {
			t.Errorf("the program receives %s, want %s", input, want)
		}
		if reply, ok := out[0].(protocols.Reply); !ok || reply.Refusal != "" {
			t.Errorf("the reply to %s becomes %+v", c.request, out)
		}
	}
}

func TestNotesCarryValuesAndMembers(t *testing.T) {
	for _, c := range []struct{ note, want string }{
		{`{"kind":"delivered","slot":7,"value":{"a":1}}`, `Slot:7 Value:{"a":1}`},
		{`{"kind":"configured","members":["n2","n1"]}`, "Members:[1 2]"},
		{`{"kind":"configured","members":["n9"]}`, "Kind:halted"},
	} {
		n := bootNode(&fakeProgram{does: func([]string) Output { return outputTo("lab", `{"notes":[`+c.note+`]}`) }})
		if got := fmt.Sprintf("%+v", step(n, messageFromPeer(`{}`))); !strings.Contains(got, c.want) {
			t.Errorf("%s becomes %s, want %s", c.note, got, c.want)
		}
	}
}
