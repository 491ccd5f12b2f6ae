package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"sync"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

// mu guards all data of the clients and checkers, but none of the server's. WASI runs one goroutine
// at a time, but any allocation may switch to another, when it helps the garbage collector.
var mu sync.Mutex

// locked calls f with mu held. f must not wait.
func locked(f func()) {
	mu.Lock()
	defer mu.Unlock()
	f()
}

// reply answers the request with the given ID of one of the scenario's clients. fields holds the
// JSON of the reply's other fields.
func (m *machine) reply(client string, request uint64, fields string) {
	fmt.Printf(`{"src":%q,"dest":%q,"body":{"in_reply_to":%d,%s}}`+"\n", m.names[m.self-1], client, request, fields)
}

// report passes notes to the lab's checkers.
func (m *machine) report(notes ...protocols.Note) {
	if len(notes) == 0 {
		return
	}
	line := append(append(make([]byte, 0, 256), `{"src":"`...), m.names[m.self-1]...)
	line = append(line, `","dest":"`+maelstrom.LabName+`","body":{"notes":[`...)
	for _, note := range notes {
		line = append(append(line, `{"kind":"`...), note.Kind...)
		line = strconv.AppendUint(append(line, `","term":`...), note.Term, 10)
		line = strconv.AppendUint(append(line, `,"slot":`...), note.Slot, 10)
		if note.Text != "" {
			line = append(append(line, `,"text":`...), encodeJSON(note.Text)...)
		}
		line = append(line, "},"...)
	}
	os.Stdout.Write(append(line[:len(line)-1], "]}}\n"...))
}

// reportCheck reports that an invariant which the program checks itself was exercised. violation is
// empty if the invariant holds.
func (m *machine) reportCheck(invariant string, violation i18n.Message) {
	if !violation.IsZero() {
		m.report(protocols.Note{Kind: protocols.NoteKind(invariant), Text: encodeJSON(violation)})
	} else if !m.exercised[invariant] {
		m.report(protocols.Note{Kind: protocols.NoteKind(invariant)})
	}
	m.exercised[invariant] = true
}

// encodeJSON returns the JSON text of a value.
func encodeJSON(value any) string {
	text, err := json.Marshal(value)
	exitOnError(err)
	return string(text)
}

// health tracks the results of one probe, and reports when it becomes healthy or unhealthy.
type health struct {
	machine *machine
	name    string
	// needed is the number of successes in a row that make the probe healthy.
	needed int
	// successes counts the successes since the last failure.
	successes int
}

// newHealth returns the tracker of a probe, which is unhealthy at first.
func (m *machine) newHealth(name string, needed int) *health {
	m.report(protocols.Note{Kind: realserver.Unhealthy, Text: name})
	return &health{machine: m, name: name, needed: needed}
}

// isHealthy reports whether the probe has succeeded often enough in a row.
func (h *health) isHealthy() bool { return h.successes >= h.needed }

// record adds the result of one attempt.
func (h *health) record(succeeded bool) {
	if !succeeded && h.isHealthy() {
		h.machine.report(protocols.Note{Kind: realserver.Unhealthy, Text: h.name})
	}
	if h.successes++; !succeeded {
		h.successes = 0
	} else if h.successes == h.needed {
		h.machine.report(protocols.Note{Kind: realserver.Healthy, Text: h.name})
	}
}
