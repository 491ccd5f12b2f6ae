package twopc_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/kv"
)

func config(change func(*protocols.Config)) protocols.Config {
	c := protocols.Config{
		Self: 1, Nodes: []protocols.NodeID{1, 2, 3}, Tick: time.Second, Machine: kv.NewKV(), Parameters: map[string]string{},
	}
	for _, p := range twopc.Protocol().Parameters {
		c.Parameters[p.Name] = p.Default
	}
	change(&c)
	return c
}

func TestBadConfigurations(t *testing.T) {
	set := func(name, value string) func(*protocols.Config) {
		return func(c *protocols.Config) { c.Parameters[name] = value }
	}
	for want, change := range map[string]func(*protocols.Config){
		"node 4 is not among": func(c *protocols.Config) { c.Self = 4 },
		"tick is 0s":          func(c *protocols.Config) { c.Tick = 0 },
		"need a *kv.KV as their state machine, not a <nil>":              func(c *protocols.Config) { c.Machine = nil },
		"ranges is \"h\", must be \"hash\", or 2 first keys for 3 nodes": set("ranges", "h"),
		"presume is \"perhaps\"":                                         set("presume", "perhaps"),
		"inquiry is \"\"":                                                set("inquiry", ""),
		"heuristic is \"toss\"":                                          set("heuristic", "toss"),
		"retry is \"0\", must be a whole number from 1":                  set("retry", "0"),
		"snapshot_every is \"many\"":                                     set("snapshot_every", "many"),
	} {
		if _, err := twopc.Protocol().New(config(change)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if _, err := twopc.Protocol().New(config(func(*protocols.Config) {})); err != nil {
		t.Error(err)
	}
}

// Each message's CheckDurable accepts a disk with the record that the message relies on, and
// rejects a disk without it.
func TestCheckDurable(t *testing.T) {
	id := resource.NewID(3, 1)
	prepared := resource.Prepared{Branch: resource.Branch{Transaction: id, Prepared: true}}
	resolved := resource.Resolved{Transaction: id, Decision: resource.Commit}
	decision := twopc.Decision{Transaction: id, Decision: resource.Commit}
	finished := resource.OnePhase{Branch: resource.Branch{Transaction: id}}
	for _, c := range []struct {
		name  string
		claim protocols.DurableClaim
		needs protocols.Record
	}{
		{"a YES", twopc.Vote{Transaction: id, Vote: resource.Yes}, prepared},
		{"a decision", twopc.Decide{Transaction: id, Decision: resource.Commit, Logged: true}, decision},
		{"an acknowledgement", twopc.Ack{Transaction: id, Decision: resource.Commit}, resolved},
		{"an answer in one phase", txnmanager.Performed{Transaction: id, Logged: true}, finished},
	} {
		if c.claim.CheckDurable(protocols.Disk{}).IsZero() {
			t.Errorf("%s is accepted without a record", c.name)
		}
		for _, record := range []protocols.Record{prepared, resolved, decision, finished} {
			accepted := c.claim.CheckDurable(protocols.Disk{First: 1, Log: []protocols.Record{record}}).IsZero()
			suffices := sameKind(record, c.needs) ||
				c.name == "a YES" && !sameKind(record, decision) || // A resolved transaction counts as prepared.
				c.name == "an acknowledgement" && sameKind(record, finished) ||
				c.name == "an answer in one phase" && sameKind(record, resolved)
			if accepted != suffices {
				t.Errorf("%s, of %T: accepted %v, want %v", c.name, record, accepted, suffices)
			}
		}
	}
	for _, claim := range []protocols.DurableClaim{
		twopc.Vote{Transaction: id, Vote: resource.No},
		twopc.Vote{Transaction: id, Vote: resource.ReadOnly},
		twopc.Decide{Transaction: id, Decision: resource.Abort},
		txnmanager.Performed{Transaction: id},
	} {
		if missing := claim.CheckDurable(protocols.Disk{}); !missing.IsZero() {
			t.Errorf("%+v needs no record: %s", claim, missing)
		}
	}
}

func sameKind(a, p protocols.Record) bool { return reflect.TypeOf(a) == reflect.TypeOf(p) }
