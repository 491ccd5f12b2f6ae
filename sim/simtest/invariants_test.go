package simtest

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// objector objects to every note.
type objector struct{}

func (objector) Observe(note protocols.NoteEvent) (bool, i18n.Message) {
	return true, i18n.Plain(note.Name + " delivers")
}

func TestScriptsCheckOwnInvariants(t *testing.T) {
	const write = "-- script --\nboot all\nc1 asks n1: put x 1\nsync n1\n"
	for _, invariant := range []protocols.Invariant{
		{Name: "idle", Always: func(c protocols.Cluster) (bool, string) { return len(c[0].Disk.Log) == 0, "n1 writes" }},
		{Name: "idle", Notes: []protocols.NoteKind{protocols.Delivered}, NewWatcher: func() protocols.Watcher { return objector{} }},
	} {
		protocol := scribes(protocols.Datagram)
		protocol.Lab.Invariants = []protocols.Invariant{invariant}
		for script, want := range map[string]string{
			write:                                   `"sync n1": the invariant idle is violated: n1`,
			"-- setup --\nviolates: idle\n" + write: "",
			"-- setup --\nviolates: idle\n-- script --\nboot all\n": "no such invariant is violated",
		} {
			_, err := Output(protocol, "A test.\n"+script)
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", script, err)
			}
		}
	}
}
