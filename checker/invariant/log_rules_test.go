package invariant_test

import (
	"slices"
	"testing"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// ballotEntry is an entry of a log, with a field in which nodes may differ.
type ballotEntry struct{ Ballot, Request uint64 }

func (e ballotEntry) Origin() (protocols.ClientID, uint64) { return 1, e.Request }

func TestRulesOfALog(t *testing.T) {
	a, b := tx{1, 1, ballotEntry{1, 1}}, tx{2, 1, ballotEntry{2, 2}}
	aAgain, bInSameTerm := tx{2, 1, ballotEntry{2, 1}}, tx{1, 1, ballotEntry{1, 2}}
	accepts := func(node protocols.NodeID, x tx) testStep { return does(node, x.note(protocols.Accepted)) }
	votes := func(node protocols.NodeID, term uint64, candidate any) testStep {
		return does(node, protocols.Note{Kind: protocols.Promised, Term: term, Value: candidate})
	}
	change := testStep{node: 1, event: protocols.Requested{Command: protocols.Reconfigure{Members: []protocols.NodeID{1}}}}
	const n1, n3 = protocols.NodeID(1), protocols.NodeID(3)
	for name, test := range map[string]struct {
		rule       string
		steps      []testStep
		isViolated bool
	}{
		"another request":       {"total-order", []testStep{delivers(1, a), delivers(2, b)}, true},
		"another ballot":        {"total-order", []testStep{delivers(1, a), delivers(2, aAgain)}, false},
		"a batch":               {"total-order", []testStep{delivers(1, a, b), delivers(2, a, b)}, false},
		"a reordered batch":     {"total-order", []testStep{delivers(1, a, b), delivers(2, b, a)}, true},
		"a batch and a restart": {"total-order", []testStep{delivers(1, a, b), delivers(2, a), {stopped: 2}, boots(2), delivers(2, a, b)}, false},
		"no slot":               {"total-order", []testStep{delivers(1, tx{1, 0, a.value}), delivers(2, tx{1, 0, b.value})}, false},
		"no terms":              {"one-leader-an-epoch", []testStep{leads(1, 0), leads(2, 0)}, false},
		"two votes":             {"one-vote-a-term", []testStep{votes(2, 1, n1), boots(2), votes(2, 1, n3)}, true},
		"a repeated vote":       {"one-vote-a-term", []testStep{votes(2, 1, n1), votes(2, 1, n1), votes(2, 2, n3)}, false},
		"a new disk":            {"one-vote-a-term", []testStep{votes(2, 1, n1), does(2, protocols.Note{Kind: protocols.VotesLost}), votes(2, 1, n3)}, false},
		"a vote":                {"elected-by-quorum", []testStep{votes(2, 1, n1), leads(1, 1)}, false},
		"a promise":             {"elected-by-quorum", []testStep{votes(2, 1, nil), leads(1, 1)}, false},
		"a rival's vote":        {"elected-by-quorum", []testStep{votes(2, 1, n3), leads(1, 1)}, true},
		"an old vote":           {"elected-by-quorum", []testStep{votes(2, 1, n1), leads(1, 2)}, true},
		"a first leader":        {"elected-by-quorum", []testStep{leads(1, 0)}, false},
		"a single voter":        {"elected-by-quorum", []testStep{change, leads(1, 2)}, false},
		"a majority":            {"committed-by-quorum", []testStep{accepts(1, a), accepts(2, aAgain), delivers(3, a)}, false},
		"whole batches":         {"committed-by-quorum", []testStep{accepts(1, tx{1, 1, nil}), accepts(2, tx{1, 1, nil}), delivers(3, a, b)}, false},
		"one node twice":        {"committed-by-quorum", []testStep{accepts(1, a), accepts(1, a), delivers(1, a)}, true},
		"another entry":         {"committed-by-quorum", []testStep{accepts(1, a), accepts(2, b), delivers(1, a)}, true},
		"a no-op":               {"committed-by-quorum", []testStep{accepts(1, a), accepts(2, tx{1, 1, protocols.Requested{}}), delivers(1, a)}, true},
		"a single member":       {"committed-by-quorum", []testStep{change, accepts(1, a), delivers(1, a)}, false},
		"an ignorant leader":    {"leader-keeps-committed", []testStep{leads(1, 1), delivers(1, a), leads(2, 2), broadcasts(2, b)}, true},
		"the same entry":        {"leader-keeps-committed", []testStep{leads(1, 1), delivers(1, a), leads(2, 2), broadcasts(2, aAgain)}, false},
		"a deposed leader":      {"leader-keeps-committed", []testStep{leads(1, 1), leads(2, 2), delivers(2, aAgain), broadcasts(1, bInSameTerm)}, false},
	} {
		set, err := invariant.NewSet(protocols.StandardInvariants(test.rule)...)
		if err != nil {
			t.Fatal(err)
		}
		play(t, test.steps, set)
		if v := set.Verdicts()[0]; (v.Status == verdict.Violated) != test.isViolated {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestNotesBuyRules(t *testing.T) {
	type notes = []protocols.NoteKind
	waives := func(name string) func(protocols.Config) protocols.Guarantees {
		return func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{Waived: []string{name}} }
	}
	for name, test := range map[string]struct {
		protocol protocols.Protocol
		want     []string
	}{
		"silent":       {},
		"log":          {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Accepted, protocols.Delivered}}}, []string{"total-order", "committed-by-quorum"}},
		"declined":     {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Promised}, Guarantees: waives("promise")}}, []string{"one-vote-a-term"}},
		"weak":         {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Delivered}, Guarantees: waives("linearizable")}}, nil},
		"speculative":  {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Delivered, protocols.Discarded}}}, nil},
		"own rule":     {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Delivered}, Invariants: protocols.StandardInvariants("prefix")}}, nil},
		"fixed leader": {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Leading}, LeadsWithoutQuorum: true}}, nil},
		"commit":       {protocols.Protocol{Lab: protocols.Lab{OtherNotes: notes{protocols.Voted, protocols.Decided}}}, []string{"ac1", "ac2"}},
		"claim":        {protocols.Protocol{Types: protocols.Types{"claim": durableClaim{}}}, []string{"force-order"}},
	} {
		var got []string
		for _, rule := range invariant.NoteRules(&test.protocol) {
			got = append(got, rule.Name)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s gets %v", name, got)
		}
	}
}
