package main

import (
	"encoding/json"
	"net/http"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/maelstrom"
)

// temporarilyUnavailable is Maelstrom's error code for a request that had no effect.
const temporarilyUnavailable = 11

// submitCommand executes a read, write or cas of the scenario's clients through POST /v1/command at
// the machine's own server. The lab checks the replies for linearizability, and that includes the
// server's claims that a failed request had no effect.
func (m *machine) submitCommand(request *message) {
	command := m.commandFor(request)
	fields := map[string]string{"op": "get", "key": command.Key}
	switch command.Op {
	case kv.Put:
		fields["op"], fields["value"] = "put", command.Value
	case kv.CAS:
		fields["op"], fields["value"], fields["expect"] = "cas", command.Value, command.Expect
	}
	go func() {
		status, body := requestHTTP("localhost"+clientPort, "POST /v1/command?timeout=900ms", adminLogin, encodeJSON(fields))
		var answer struct {
			Found, Swapped bool
			Value, Done    string
		}
		if json.Unmarshal(body, &answer) != nil {
			return // The outcome is unknown, and the client times out.
		}
		mu.Lock()
		defer mu.Unlock()
		if status == http.StatusOK {
			m.answer(request.Body.Type, protocols.Reply{
				Client: protocols.ClientID(maelstrom.ClientNumber(request.Src)), Request: request.Body.ID,
				Result: kv.Result{Found: answer.Found, Swapped: answer.Swapped, Value: answer.Value},
			})
		} else if answer.Done == "no" {
			m.reply(request.Src, request.Body.ID, `"type":"error","code":`+strconv.Itoa(temporarilyUnavailable))
		}
	}()
}
