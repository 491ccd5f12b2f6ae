package quorumstore

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// regionalConfig returns the configuration of the first of six nodes. By default, three each are in a and in b.
func regionalConfig(t *testing.T, settings string) protocols.Config {
	t.Helper()
	parameters, err := protocols.ParameterValues(Protocol(), protocols.ParseSettings("regions=a,a,a,b,b,b n=a:3,b:3 "+settings))
	if err != nil {
		t.Fatal(err)
	}
	return protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2, 3, 4, 5, 6}, Tick: time.Second, Machine: kv.NewKV(), Parameters: parameters}
}

func TestEachRegionHasItsOwners(t *testing.T) {
	config := regionalConfig(t, "n=a:2,b:1")
	s := readSettings(config.ReadParameters(nil), config.Nodes)
	for i := range 100 {
		order := s.preferenceList(fmt.Sprint("key ", i))
		if owners := slices.Sorted(slices.Values(order[:s.N])); len(order) != 6 || len(owners) != 3 || owners[1] > 3 || owners[2] <= 3 {
			t.Fatalf("the preference list is %v", order)
		}
	}
}

func TestGuaranteesOfRegionalQuorums(t *testing.T) {
	for _, test := range []struct {
		settings string
		overlap  bool
		copies   int
	}{
		{"r=local_quorum w=local_quorum", false, 2},
		{"r=local_quorum w=each_quorum", true, 4},
		{"r=each_quorum w=local_quorum", true, 2},
		{"r=local_quorum w=4", false, 4},
		{"r=local_quorum w=5", true, 5},
		{"r=2 w=each_quorum", false, 4},
		{"r=3 w=each_quorum", true, 4},
		{"n=a:3,b:1 r=3 w=local_quorum", false, 1},
	} {
		g := guarantees(regionalConfig(t, test.settings))
		if g.KeepsWrites != test.overlap || slices.Contains(g.Waived, "linearizable") == test.overlap || g.CopiesMin != test.copies {
			t.Errorf("%s: %+v", test.settings, g)
		}
	}
}

func TestRegionalSettingsAreObeyedOrRefused(t *testing.T) {
	for settings, name := range map[string]string{
		"regions=none": "regions", "regions=a,b": "regions", "n=3": "regions",
		"n=a:4": "n", "n=a:0": "n", "n=c:1": "n", "n=a:1,a:1": "n", "n=a:1,b": "n",
		"regions=none n=3 r=each_quorum": "r", "n=a:3 w=local_quorum": "w", "sloppy=on w=each_quorum": "w", "r=7": "r",
	} {
		var wrong *protocols.ParameterError
		if _, err := newFromConfig(regionalConfig(t, settings)); !errors.As(err, &wrong) || wrong.Name != name {
			t.Errorf("%s: the error is %v, want one about %s", settings, err, name)
		}
	}
}

// Data folders hold this text, and a node refuses a folder with another.
func TestDefaultFixedSettingsAreThoseOfOlderFolders(t *testing.T) {
	if got := Protocol().FixedSettings(time.Second, nil); got != "n=3 r=2 w=2 conflicts=logical sloppy=off" {
		t.Errorf("the settings are %q", got)
	}
}
