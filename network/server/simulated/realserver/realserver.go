// Package realserver describes the real server (package network/server) as a program that the
// simulator runs, and checks what that program reports.
//
// The program is network/server/simulated. A scenario selects it with
//
//	protocol: {program: "quorumlab:server", disk: true, streams: true}
//
// The protocols are simulated elsewhere, on the assumption that their driver keeps its contract.
// The invariants here check that contract itself, at the node where it breaks: the disk keeps what
// it has acknowledged (disk.go), a replaced disk has no vote (replacement.go), connections between
// peers lose only their ends (streams.go), and timers fire on time. A bug in the driver is therefore
// found even if a quorum hides it from the clients. The other invariants concern what clients see on
// the ZooKeeper port and the admin port.
package realserver

import (
	"encoding/json"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
)

// Program is the name under which a scenario selects the real server, in place of a file's path.
const Program = "quorumlab:server"

// Name is the name of the real server in commands and reports, where a protocol has its own.
const Name = "server"

// Package is the import path of the program.
const Package = "quorumlab/network/server/simulated"

// These are the invariants that the program checks itself, because they concern only one of its
// processes. It reports a result in a note whose Kind is the invariant's name, and whose Text is
// the JSON of the violation, or "" if the invariant was exercised and holds.
const (
	// Timers is the invariant that the driver fires the timers that are set, and on time.
	Timers = "timers"
	// SessionOrder is the invariant that the ZooKeeper port executes and answers a connection's
	// requests in order, with the right bytes.
	SessionOrder = "session-order"
	// PortRelay is the invariant that the ZooKeeper port passes on what a client and the node send
	// each other.
	PortRelay = "port-relay"
	// AdminAPI is the invariant that the answers of the admin port are right.
	AdminAPI = "admin-api"
)

// contractSource is the source of the invariants about the driver.
const contractSource = "package protocols: the contract between a node and its driver"

// ClientInvariants returns those of ZooKeeper's invariants that concern a single session. The
// program checks them for its own clients, and reports the results as it does for Timers.
func ClientInvariants() []protocols.Invariant {
	names := []string{"single-system-image", "watch-first", "watch-once", "watch-all"}
	all := zookeeper.Protocol("zookeeper", protocols.Protocol{}).Lab.Invariants
	return slices.DeleteFunc(all, func(i protocols.Invariant) bool { return !slices.Contains(names, i.Name) })
}

// Description returns the types and invariants of the protocol under which the real server runs.
func Description() protocols.Protocol {
	p := external.Description()
	p.Name, p.Summary = Name, "the real server, with its driver, log and ports"
	p.Types = p.Types.With(protocols.Types{
		"realserver.diskWatcher":        &diskWatcher{},
		"realserver.replacementWatcher": &replacementWatcher{},
		"realserver.streamWatcher":      &streamWatcher{},
		"realserver.resultWatcher":      &resultWatcher{},
		"realserver.serviceWatcher":     &serviceWatcher{},
	})
	reported := append([]protocols.Invariant{{
		Name:      Timers,
		Statement: "A timer fires within its range, unless it is canceled or set again, and no other timer fires.",
		Source:    contractSource,
	}, {
		Name:      SessionOrder,
		Statement: "The requests of a connection are executed and answered in order, and data comes back as it was written.",
		Source:    "Apache ZooKeeper: Programmer's Guide, Consistency Guarantees",
	}, {
		Name:      PortRelay,
		Statement: "The ZooKeeper port passes on requests, responses, watch events and the end of a connection at once, unchanged and in order.",
		Source:    "package network/server/internal/zkport",
	}, {
		Name:      AdminAPI,
		Statement: "A backup has all acknowledged writes, replicas have equal digests at a mark, and the admin port demands its login.",
		Source:    "package network/server/adminapi",
	}}, ClientInvariants()...)
	for i := range reported {
		reported[i].Notes = []protocols.NoteKind{protocols.NoteKind(reported[i].Name)}
		reported[i].NewWatcher = func() protocols.Watcher { return &resultWatcher{} }
	}
	invariants := slices.Concat([]protocols.Invariant{diskInvariant(), replacementInvariant(), streamInvariant()}, reported, []protocols.Invariant{serviceInvariant()})
	for _, invariant := range invariants {
		for _, kind := range invariant.Notes {
			if !slices.Contains(p.Lab.OtherNotes, kind) {
				p.Lab.OtherNotes = append(p.Lab.OtherNotes, kind)
			}
		}
	}
	p.Lab.OtherNotes = append(p.Lab.OtherNotes, protocols.Leading)
	p.Lab.Invariants = append(p.Lab.Invariants, invariants...)
	return p
}

// resultWatcher passes on the results of an invariant that the program checks itself.
type resultWatcher struct{}

// Observe returns the violation that the note holds, if any.
func (*resultWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Text == "" {
		return true, i18n.Message{}
	}
	if err := json.Unmarshal([]byte(note.Text), &violation); err != nil {
		violation = i18n.Plain(note.Text)
	}
	return true, i18n.New("realserver.reported", "Node", note.Name, "Time", note.Time, "Violation", violation)
}
