package runner

import (
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
)

// leaseSettings returns the settings in which c2 reads at a leader that holds a lease, while c1
// makes another node lead and write.
func leaseSettings(more map[string]string) map[string]string {
	set := map[string]string{
		"reads": "lease", "start": "leader", "asks": "parts", "contacts": "back", "crashes": "0", "ticks": "2",
	}
	for name, value := range more {
		set[name] = value
	}
	return set
}

// TestClockSkewAndMembershipSettings checks that a lease is violated exactly when the skew exceeds
// what it allows for, that quorum reads need no clocks, and that membership changes violate
// nothing.
func TestClockSkewAndMembershipSettings(t *testing.T) {
	type set = map[string]string
	for _, test := range []struct {
		protocol string
		set      set
		steps    int // the length of the counterexample to linearizability, or 0 if there is none
	}{
		{"paxos", leaseSettings(set{"skew": "0%"}), 0},
		{"paxos", leaseSettings(set{"skew": "1%"}), 0},
		{"paxos", leaseSettings(set{"skew": "1.1%"}), 10},
		{"paxos", leaseSettings(set{"skew": "20%", "drift": "20%"}), 0},
		{"paxos", leaseSettings(set{"skew": "21%", "drift": "20%"}), 10},
		{"paxos", leaseSettings(set{"skew": "100%", "reads": "index"}), 0},
		{"paxos", set{"crashes": "0", "clients": "1", "members": "2", "changes": "2", "alpha": "1"}, 0},
		{"zab", set{"crashes": "0", "breaks": "0", "operations": "1", "start": "leader", "members": "2", "changes": "1"}, 0},
	} {
		model := defaultModel(t, test.protocol, test.set)
		r := searchModel(t, model, explore.Options{Workers: 2, StopAtViolation: true})
		for _, f := range r.Findings {
			switch {
			case f.Property.Name == "linearizable" && test.steps > 0:
				if f.Verdict != verdict.Violated || len(f.Path.Steps) != test.steps {
					t.Errorf("%s %v: %s, want a violation in %d steps", test.protocol, test.set, f.Verdict, test.steps)
				} else if err := model.Replay(f.Path); err != nil {
					t.Errorf("%s %v: %v", test.protocol, test.set, err)
				}
			case f.Verdict == verdict.Violated || test.steps == 0 && f.Verdict == verdict.Unreachable:
				t.Errorf("%s %v: %s %s", test.protocol, test.set, f.Property.Name, f.Verdict)
			}
		}
	}
}

// TestInvalidSettings checks that settings which a model cannot have are refused with the reason.
func TestInvalidSettings(t *testing.T) {
	for _, test := range []struct {
		protocol string
		set      map[string]string
		want     string
	}{
		{"paxos", map[string]string{"skew": "101%"}, `skew=101%: found "101%", expected a share from 0% to 100%`},
		{"paxos", map[string]string{"skew": "3"}, `skew=3: found "3", expected a share`},
		{"paxos", map[string]string{"members": "4"}, `members=4: found "4", expected no more than the nodes`},
		{"zab", map[string]string{"changes": "1", "eventually": "on"}, "set changes=0 or eventually=off"},
		{"twopc", map[string]string{"changes": "1"}, `found the unknown parameter "changes"`},
	} {
		if _, _, err := definitionOf(t, test.protocol, "").Build(test.set); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s %v: %v, want %q", test.protocol, test.set, err, test.want)
		}
	}
}
