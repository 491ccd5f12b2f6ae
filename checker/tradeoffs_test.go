package checker

import (
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

func TestTradeoffs(t *testing.T) {
	with := func(name string, status verdict.Status) []Verdict {
		return []Verdict{{Property: name, Status: status, Exercised: 1}}
	}
	reads := func(side string, answered, total int) []measure.SideShare {
		return []measure.SideShare{{Side: side, Kind: history.Read, Answered: answered, Total: total}}
	}
	for _, test := range []struct {
		name       string
		assessment Assessment
		inDoubt    *record.InDoubt
		want       []string
	}{
		{"all is well", Assessment{Verdicts: with(property.Linearizable, verdict.Holds), Availability: reads("n1", 3, 3)}, nil, []string{"check.tradeoff.nothing"}},
		{"a stale read", Assessment{Verdicts: with(property.Linearizable, verdict.Violated), Availability: reads("n1", 3, 3)}, nil, []string{"check.tradeoff.consistency"}},
		{"no answer on one side", Assessment{Availability: append(reads("n1", 3, 3), reads("n2", 2, 3)...)}, nil, []string{"check.availability.node"}},
		{
			"undecided and unavailable",
			Assessment{Verdicts: with(property.Linearizable, verdict.Unknown), Availability: reads("n1", 999, 1000)},
			nil,
			[]string{"check.tradeoff.maybe-consistency", "check.availability.percentage"},
		},
		{"a fractured read", Assessment{Verdicts: with("strict-serializable", verdict.Violated)}, nil, []string{"check.tradeoff.isolation"}},
		{"lost writes", Assessment{lostWrites: 2}, nil, []string{"check.tradeoff.durability"}},
		{"locks in doubt", Assessment{}, &record.InDoubt{Branches: 2, LongestSeconds: 2.6}, []string{"check.tradeoff.in-doubt"}},
		{"another violation", Assessment{Verdicts: with("prefix", verdict.Violated)}, nil, []string{"check.tradeoff.properties"}},
		{
			"unanswered users do not hide a stuck lock",
			Assessment{Verdicts: with(property.LockAvailable, verdict.Violated), Availability: reads("users", 0, 3)},
			nil,
			[]string{"check.guarantee.lock-available", "check.availability.clients"},
		},
		{"as available as required", Assessment{
			Verdicts: []Verdict{{Property: property.Availability, Subject: "side n1", Status: verdict.Holds}}, Availability: reads("n1", 96, 100),
		}, nil, []string{"check.tradeoff.nothing"}},
		{"a long wait", Assessment{longWaits: []i18n.Message{i18n.Plain("it took 5m")}}, nil, []string{"check.tradeoff.time"}},
	} {
		recording := newRecording(t, nil, nil)
		recording.InDoubt = test.inDoubt
		if got := Tradeoffs(recording, &test.assessment, 0); !slices.EqualFunc(got, test.want, i18n.Message.Has) {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}
