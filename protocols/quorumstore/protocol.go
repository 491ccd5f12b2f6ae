package quorumstore

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
)

// The values of the parameters.
const (
	conflictsLogical  = "logical"
	conflictsLWW      = "lww"
	conflictsSiblings = "siblings"

	on  = "on"
	off = "off"
)

// Protocol describes the store to the drivers.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:       "quorumstore",
		Summary:    "Dynamo-style store: N replicas per key, R answer a read, W store a write",
		Links:      protocols.Datagram,
		Parameters: parameters(),
		Timeouts:   protocols.Timeouts{Latencies: latencies},
		Types: kv.Types().With(protocols.Types{
			"quorumstore.Node":         (*Node)(nil),
			"quorumstore.KeyRecord":    KeyRecord{},
			"quorumstore.HintDeletion": HintDeletion{},
			"quorumstore.Meta":         Meta{},
			"quorumstore.Snapshot":     Snapshot{},
			"quorumstore.Fetch":        Fetch{},
			"quorumstore.FetchReply":   FetchReply{},
			"quorumstore.Store":        Store{},
			"quorumstore.StoreReply":   StoreReply{},
			"quorumstore.Digest":       Digest{},
			"quorumstore.TreesEqual":   TreesEqual{},
			"quorumstore.LeafContents": LeafContents{},
		}),
		New: newFromConfig,
		Lab: protocols.Lab{
			CanProgress: suffices,
			CanRepair:   restores,
			// What clients may rely on depends on the parameters; scenarios say. No
			// sequence is delivered, so there is none that a snapshot could replace.
			Invariants: protocols.StandardInvariants("force-order"),
			// Halting because neither metadata nor snapshot can be read is not among them: no
			// sweep has reached it yet.
			OtherNotes:    []protocols.NoteKind{protocols.Halted},
			SummaryFields: []string{"coordinates=Operations", "hints=Hints"},
			Milestones: append(protocols.Milestones(HintStored, HintDelivered, ReadRepaired, SiblingsRead, protocols.VotesLost),
				protocols.Synchronized.Milestones(antiEntropy, diskIsBack)...),
			// A write, and two reads in sequence while it is under way; without
			// --set writeback=off the second sees what the first saw.
			CheckBounds: protocols.ParseSettings("asks=sides contacts=own clients=2 operations=2 read_repair=off"),
			Mutants:     mutant.Of[zoo](),
			Variants: []protocols.Variant{{
				ID: "sloppy-quorum", Title: "Quorum store, sloppy",
				Parameters:  "n: 3, r: 2, w: 2, sloppy: on, conflicts: lww, writeback: off",
				Placement:   "three of the five nodes hold a key",
				Description: "Two answers are enough, and those of stand-ins count; of two writes, the one with the later wall-clock time wins. Transfers and transactions are not offered.",
			}, {
				ID: "strict-quorum", Title: "Quorum store, strict",
				Parameters:  "n: 3, r: 2, w: 2, sloppy: off, conflicts: logical, writeback: on",
				Placement:   "three of the five nodes hold a key",
				Description: "Two owners of a key must answer, and reads write back what they found (ABD). Transfers and transactions are not offered.",
			}},
		},
	}
}

// latencies implements protocols.Timeouts.Latencies. An operation has two phases, and the
// coordinator may write to its own disk between them.
func latencies(map[string]string) map[string]int { return map[string]int{"timeout": 3} }

func parameters() []protocols.Parameter {
	switches := []string{on, off}
	return []protocols.Parameter{
		{Name: "n", Default: "3", Fixed: true, Help: "how many nodes own each key"},
		{Name: "r", Default: "2", Fixed: true, Help: "owners that must answer a read, at most n"},
		{Name: "w", Default: "2", Fixed: true, Help: "owners that must have a write on disk before it is acknowledged, at most n"},
		{
			Name: "conflicts", Default: conflictsLogical, Fixed: true, Choices: []string{conflictsLogical, conflictsLWW, conflictsSiblings},
			Help: "of two writes, the one with the higher logical timestamp wins, or the one with the later wall-clock time, or both stay if neither has seen the other",
		},
		{
			Name: "writeback", Default: on, Choices: switches,
			Help: "before a read answers, it stores its result on w owners (ABD)",
		},
		{
			Name: "read_repair", Default: on, SwarmValues: []string{off}, Choices: switches,
			Help: "after a read has answered, it sends its result to owners that lack it",
		},
		{
			Name: "sloppy", Default: off, Fixed: true, Choices: switches,
			Help: "stand-ins count towards r and w when owners do not answer; off: they keep hints, which do not count",
		},
		{Name: "handoff_after", Default: "1", SwarmValues: []string{"5"}, Help: "ticks after which stand-ins are asked instead of owners, at least 1"},
		{Name: "handoff_every", Default: "10", Help: "ticks between two attempts to hand hints over, at least 1"},
		{Name: "timeout", Default: "10", Help: "ticks after which an operation times out, more than handoff_after"},
		{Name: "sync_every", Default: "20", SwarmValues: []string{"5"}, Help: "ticks between two comparisons of Merkle trees, 0 for never"},
		{Name: "snapshot_every", Default: "1000", SwarmValues: []string{"0", "3"}, Help: "records after which a snapshot replaces the log, 0 for never"},
		{Name: "tombstone_age", Default: "36000", Help: "ticks after which a deleted key's tombstone is dropped by the next snapshot"},
	}
}

func newFromConfig(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := settingsOf(r, slices.Clone(r.Voters()))
	kv, ok := r.Machine.(*kv.KV)
	if r.Require(ok, "versions of keys are kept: the state machine must be a kv.KV, not a %T", r.Machine); r.Err != nil {
		return nil, r.Err
	}
	return &Node{Settings: settings, Initial: maps.Clone(kv.Values)}, nil
}

func settingsOf(r *protocols.ParameterReader, members []protocols.NodeID) Settings {
	value := r.Parameters
	s := Settings{
		Self: r.Self, Members: members, Ring: newRing(members), Tick: r.Tick,
		N: int(r.Number("n", 1)), R: int(r.Number("r", 1)), W: int(r.Number("w", 1)),
		Conflicts: value["conflicts"], WriteBack: value["writeback"] == on, ReadRepair: value["read_repair"] == on, Sloppy: value["sloppy"] == on,
		HandoffAfter: r.Number("handoff_after", 1), Patience: r.Number("timeout", 1), HandoffEvery: r.Ticks("handoff_every", 1),
		SyncEvery: r.Ticks("sync_every", 0), SnapshotEvery: r.Number("snapshot_every", 0), TombstoneAge: r.Ticks("tombstone_age", 0),
	}
	switch {
	case s.N > len(members):
		r.Fail("n", fmt.Sprintf("at most %d: a key has no more owners than there are nodes", len(members)))
	case s.R > s.N:
		r.Fail("r", fmt.Sprintf("at most n, which is %d", s.N), "n")
	case s.W > s.N:
		r.Fail("w", fmt.Sprintf("at most n, which is %d", s.N), "n")
	case s.Patience <= s.HandoffAfter:
		r.Fail("timeout", fmt.Sprintf("more than handoff_after, which is %d", s.HandoffAfter), "handoff_after")
	}
	return s
}

// suffices reports whether every key has enough owners among the intact nodes. Under the
// sloppy rule any other nodes will do.
func suffices(parameters map[string]string, members, whole []protocols.NodeID) bool {
	number := func(name string) int {
		value, _ := strconv.Atoi(parameters[name]) // settingsOf has checked it
		return value
	}
	most := max(number("r"), number("w"))
	if parameters["sloppy"] == on {
		return len(whole) >= most
	}
	return len(whole) >= len(members)-number("n")+most
}

// restores reports whether the replicas that lost data recover enough to count (mend).
func restores(_ map[string]string, members, up, _ []protocols.NodeID) bool {
	return len(up) == len(members)
}
