package quorumstore

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/codec/codectest"
	"quorumlab/protocols/kv"
)

// configOf returns the first node's configuration with default parameters, overridden by those in given.
func configOf(nodes int, given map[string]string) protocols.Config {
	return clustertest.Config(Protocol(), nodes, 100*time.Millisecond, given)
}

func TestWrongParametersAreNamed(t *testing.T) {
	for _, test := range []struct {
		given map[string]string
		want  string
	}{
		{map[string]string{"n": "4"}, `parameter n is "4", must be at most 3: a key has no more owners than there are nodes`},
		{map[string]string{"n": "0"}, `parameter n is "0", must be a whole number from 1`},
		{map[string]string{"r": "0"}, `parameter r is "0", must be a whole number from 1, local_quorum or each_quorum`},
		{map[string]string{"w": "many"}, `parameter w is "many", must be a whole number from 1, local_quorum or each_quorum`},
		{map[string]string{"r": "4"}, `parameter r is "4", must be at most n, which is 3`},
		{map[string]string{"w": "4"}, `parameter w is "4", must be at most n, which is 3`},
		{map[string]string{"n": "1"}, `parameter r is "2", must be at most n, which is 1`},
		{map[string]string{"timeout": "1"}, `parameter timeout is "1", must be more than handoff_after, which is 1`},
		{map[string]string{"sloppy": "yes"}, `parameter sloppy is "yes", must be one of [on off]`},
		{map[string]string{"conflicts": "last"}, `parameter conflicts is "last", must be one of [logical lww siblings]`},
		{map[string]string{"sync_every": "-1"}, `parameter sync_every is "-1", must be a whole number from 0`},
	} {
		if _, err := Protocol().New(configOf(3, test.given)); err == nil || err.Error() != test.want {
			t.Errorf("%v: %v, want %s", test.given, err, test.want)
		}
	}
	for name, spoil := range map[string]func(*protocols.Config){
		"not among the nodes":       func(c *protocols.Config) { c.Self = 9 },
		"tick is 0s, must be more":  func(c *protocols.Config) { c.Tick = 0 },
		"must be a kv.KV, not a <n": func(c *protocols.Config) { c.Machine = nil },
	} {
		config := configOf(3, nil)
		spoil(&config)
		if _, err := Protocol().New(config); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%v, want %s", err, name)
		}
	}
}

// TestMembersKeepKeys checks that only members store keys, while other nodes only coordinate.
func TestMembersKeepKeys(t *testing.T) {
	config := configOf(4, nil)
	config.Members = []protocols.NodeID{2, 3, 4}
	made, err := Protocol().New(config)
	if err != nil {
		t.Fatal(err)
	}
	node := made.(*Node)
	if node.OwnsKey("x") || !slices.Equal(slices.Sorted(slices.Values(node.Settings.owners("x"))), config.Members) {
		t.Errorf("the owners of x are %v", node.Settings.owners("x"))
	}
}

// TestWhatNeedsConsensusIsRefused checks that commands which need consensus are refused as
// unsupported, and change nothing.
func TestWhatNeedsConsensusIsRefused(t *testing.T) {
	made, err := Protocol().New(configOf(3, nil))
	if err != nil {
		t.Fatal(err)
	}
	for i, command := range []protocols.Command{
		kv.Command{Op: kv.CAS, Key: "x", Absent: true, Value: "1"},
		kv.Command{Op: kv.Add, Key: "x", Value: "1"},
		kv.Transfer("x", "y", 1),
		protocols.Reconfigure{Members: []protocols.NodeID{1}},
	} {
		var out protocols.Effects
		made.Step(0, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: command}, &out)
		want := protocols.Effects{protocols.Reply{Client: 1, Request: uint64(i + 1), Refusal: protocols.Unsupported}}
		if !slices.Equal(out, want) {
			t.Errorf("%+v: %+v", command, out)
		}
	}
}

func TestTypesArePlainData(t *testing.T) { codectest.Check(t, Protocol().Types) }

// A real node whose disk was replaced may number its requests too low: see package bootstrap.
func TestWriteThatReplicasWouldDiscardIsNotAcknowledged(t *testing.T) {
	config := configOf(1, map[string]string{"n": "1", "r": "1", "w": "1", "conflicts": "siblings"})
	var disk protocols.Disk
	isAcknowledged := func(request uint64) (hasReply bool) {
		node, err := Protocol().New(config)
		if err != nil {
			t.Fatal(err)
		}
		put := protocols.Requested{Client: 1, Request: request, Command: kv.Command{Op: kv.Put, Key: "x", Value: "1"}}
		for events := []protocols.Event{protocols.Recovered{Disk: disk}, put}; len(events) > 0; events = events[1:] {
			var out protocols.Effects
			node.Step(0, events[0], &out)
			for _, effect := range out {
				switch effect := effect.(type) {
				case protocols.Persist:
					for _, write := range effect.Writes {
						disk.Apply(write)
					}
					events = append(events, protocols.Persisted{Mark: effect.Mark})
				case protocols.Reply:
					hasReply = effect.Refusal == ""
				}
			}
		}
		return hasReply
	}
	for _, c := range []struct {
		request uint64
		want    bool
	}{{9, true}, {9, true}, {5, false}, {10, true}} {
		if got := isAcknowledged(c.request); got != c.want {
			t.Errorf("request %d: acknowledged is %v", c.request, got)
		}
	}
}

func TestNewDiskTakesNoWriteThatItsEarlierOnesCouldSupersede(t *testing.T) {
	for conflicts, want := range map[string]bool{"siblings": true, "lww": false} {
		node, err := Protocol().New(configOf(3, map[string]string{"n": "3", "r": "1", "w": "1", "conflicts": conflicts}))
		if err != nil {
			t.Fatal(err)
		}
		var out protocols.Effects
		node.Step(0, protocols.Recovered{Disk: protocols.Disk{Serial: 1}}, &out)
		node.Step(0, protocols.Persisted{Mark: 1}, &out)
		node.Step(0, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "x", Value: "1"}}, &out)
		isRefused := slices.ContainsFunc(out, func(effect protocols.Effect) bool {
			reply, _ := effect.(protocols.Reply)
			return reply.Refusal == protocols.NoQuorum
		})
		if isRefused != want {
			t.Errorf("conflicts=%s: refused is %v", conflicts, isRefused)
		}
	}
}
