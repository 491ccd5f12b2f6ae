package raft

import (
	"regexp"
	"testing"

	"quorumlab/protocols"
)

// TestInvariantsCanFail gives each watcher notes of which only the last violates it.
func TestInvariantsCanFail(t *testing.T) {
	elected := func(term uint64, last Position) protocols.Note {
		return protocols.Note{Kind: Elected, Term: term, Value: last}
	}
	committed := func(term uint64, at Position) protocols.Note {
		return protocols.Note{Kind: Committed, Term: term, Value: at}
	}
	appended := func(at Position, prevTerm uint64, value any) protocols.Note {
		return protocols.Note{Kind: Appended, Value: Entry{At: at, PrevTerm: prevTerm, Value: value}}
	}
	applied := func(at Position) protocols.Note {
		return protocols.Note{Kind: protocols.Delivered, Term: at.Term, Slot: at.Index}
	}
	for _, test := range []struct {
		invariant string
		notes     []protocols.Note
	}{
		{"election-safety", []protocols.Note{elected(1, Position{}), elected(2, Position{}), elected(1, Position{})}},
		{"log-matching", []protocols.Note{appended(Position{2, 2}, 1, Noop{}), appended(Position{2, 2}, 1, Noop{}), appended(Position{2, 2}, 2, Noop{})}},
		{"log-matching", []protocols.Note{appended(Position{1, 1}, 0, Command{Request: 1}), appended(Position{1, 1}, 0, Command{Request: 2})}},
		{"leader-completeness", []protocols.Note{
			elected(1, Position{}), committed(1, Position{1, 2}), elected(2, Position{1, 2}), elected(3, Position{2, 3}), elected(4, Position{1, 1}),
		}},
		// Term 3 has a longer log than what is committed, but inherits only 1:1 through term 2.
		{"leader-completeness", []protocols.Note{
			elected(1, Position{}), elected(2, Position{1, 1}), elected(3, Position{2, 5}), committed(1, Position{1, 1}), committed(1, Position{1, 2}),
		}},
		{"state-machine-safety", []protocols.Note{applied(Position{1, 1}), applied(Position{1, 1}), applied(Position{2, 1})}},
	} {
		all := invariants()
		watcher := all[protocols.IndexOfInvariant(all, test.invariant)].NewWatcher()
		for i, note := range test.notes {
			if _, violation := watcher.Observe(protocols.NoteEvent{Note: note, Name: "n1"}); (!violation.IsZero()) != (i == len(test.notes)-1) {
				t.Errorf("%s, note %d of %d: violation %q", test.invariant, i+1, len(test.notes), violation)
			}
		}
	}
}

// A reply that grants a vote needs that vote on disk. A refusal needs only the term, even if the same
// fsync has made a later vote durable.
func TestVoteClaimsOnlyWhatItReports(t *testing.T) {
	voted := Server{Node: 2}
	disk := protocols.Disk{Meta: Meta{Term: 5, VotedFor: voted}}
	for _, test := range []struct {
		vote      Vote
		isDurable bool
	}{
		{Vote{Term: 5, For: voted}, true},
		{Vote{Term: 5}, true},
		{Vote{Term: 4, For: Server{Node: 3}}, true},
		{Vote{Term: 5, For: Server{Node: 3}}, false},
		{Vote{Term: 6}, false},
	} {
		if got := test.vote.CheckDurable(disk).IsZero(); got != test.isDurable {
			t.Errorf("%+v: durable is %t", test.vote, got)
		}
	}
}

// A verdict shows an invariant's name and statement to a student who knows only Raft.
func TestInvariantsUseNoWordsOfOtherProtocols(t *testing.T) {
	foreign := regexp.MustCompile(`(?i)slot|epoch|ballot|zxid`)
	for _, invariant := range Protocol().Lab.Invariants {
		if word := foreign.FindString(invariant.Name + " " + invariant.Statement); word != "" {
			t.Errorf("the invariant %s speaks of a %s", invariant.Name, word)
		}
	}
}
