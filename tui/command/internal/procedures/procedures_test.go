//go:build unix

package procedures

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
)

func TestMain(m *testing.M) {
	flag.Set("rapid.nofailfile", "true") // A chain need not fail again, so the test prints what happened instead.
	syscall.Umask(0o077)                 // A server refuses a folder that others can write.
	effort.Main(m, 5)
}

var procedures = map[string]func(*run, fault){
	"backup": (*run).backUp, "restore": (*run).restoreBackup, "rescue": (*run).rescue,
	"undo": (*run).undo, "export": (*run).export, "migration": (*run).migrate,
}

// A kind is a kind of cluster.
type kind struct {
	name                  string
	protocols, procedures []string
	faults                []fault

	hasZnodes, isSharded, isEmbedded bool
	// empty is the state of a new cluster, and constants holds the names that no client changes.
	empty     state
	constants []string
	// regressions holds chains that have found a fault which the short form would miss.
	regressions []chain
	start       func(r *run, id int) *node
	connect     func(*run) (clients, tools)
}

func kinds() []*kind {
	common := []string{"restore", "rescue", "backup"}
	faults := []fault{noFault, interrupt, shortPause, longPause, crash}
	ofCommands, ofDisks := []fault{kill, lateRequest}, []fault{lostDisk, damagedDisk}
	connectByHTTP := func(r *run) (clients, tools) { return keyClients{httpStore{r}, r}, commands{r} }
	return []*kind{{
		name: "zookeeper", hasZnodes: true, protocols: []string{"zookeeper"}, procedures: slices.Concat([]string{"undo"}, common, []string{"export", "migration"}),
		faults: slices.Concat(faults, ofCommands, ofDisks), empty: state{}.addZnode("/", "", openACL), constants: constantPaths,
		start: startZooKeeper, connect: func(r *run) (clients, tools) { return newZnodeClients(r), commands{r} },
	}, {
		name: "keys", protocols: []string{"raft", "paxos", "zab"}, procedures: common,
		faults: slices.Concat(faults, ofCommands, ofDisks), empty: state{}, constants: constantKeys, start: startKeys, connect: connectByHTTP,
	}, {
		name: "shards", protocols: []string{"twopc", "threepc", "paxoscommit"}, procedures: common, isSharded: true,
		faults: slices.Concat(faults, ofCommands), empty: state{}, constants: constantKeys, start: startKeys, connect: connectByHTTP,
		regressions: []chain{{0x793da, []step{{"rescue", noFault}}}},
	}, {
		name: "replica", protocols: []string{"raft", "paxos", "zab"}, procedures: common, isEmbedded: true,
		faults: slices.Concat(faults, ofDisks), empty: state{}, constants: constantKeys,
		start: startReplica, connect: func(r *run) (clients, tools) { return keyClients{embedded{r}, r}, embedded{r} },
	}}
}

// A chain is a series of procedures. All their details follow from the seed.
type chain struct {
	Seed  uint64
	Steps []step
}

type step struct {
	Procedure string
	Fault     fault
}

func (k *kind) chains() *rapid.Generator[chain] {
	steps := rapid.Custom(func(t *rapid.T) step {
		return step{rapid.SampledFrom(k.procedures).Draw(t, "procedure"), rapid.SampledFrom(k.faults).Draw(t, "fault")}
	})
	return rapid.Custom(func(t *rapid.T) chain {
		return chain{rapid.Uint64().Draw(t, "seed"), rapid.SliceOfN(steps, 2, 8).Draw(t, "steps")}
	})
}

func TestProcedures(t *testing.T) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP) // The runtime must start its signal handling outside a bubble.
	signal.Stop(signals)
	for _, k := range kinds() {
		t.Run(k.name, k.test)
	}
}

func (k *kind) test(t *testing.T) {
	counts := map[string]int{}
	var shortest *run
	defer func() {
		if t.Log(counts); shortest != nil {
			t.Logf("the end of the nodes' logs:\n%s\nthe shortest run that has failed:\n%s", shortest.nodeLog.last(60), shortest.journal.last(1000))
		}
	}()
	check := func(rt rapid.TB, c chain) {
		r := &run{kind: k, root: newFolder(t), counts: counts}
		defer os.RemoveAll(r.root)
		synctest.Test(t, func(*testing.T) { r.execute(c) })
		counts["chains"]++
		counts["acknowledged writes"] += r.ledger.acknowledgedCount
		if rule := r.violation.Load(); rule != nil {
			if shortest == nil || len(r.journal.all) < len(shortest.journal.all) {
				shortest = r
			}
			rt.Fatal(*rule)
		}
	}
	for _, c := range k.regressions {
		check(t, c)
	}
	rapid.Check(t, func(rt *rapid.T) { check(rt, k.chains().Draw(rt, "chain")) })
	k.checkCoverage(t, counts)
}

// checkCoverage demands each procedure and each fault of the long form, and some procedure of any.
func (k *kind) checkCoverage(t *testing.T, counts map[string]int) {
	isExercised := func(name string) bool { return counts[name] > 0 }
	if !isExercised("acknowledged writes") || !slices.ContainsFunc(k.procedures, isExercised) {
		t.Error("nothing was exercised")
	}
	wanted := slices.Clone(k.procedures)
	for _, f := range k.faults[1:] {
		wanted = append(wanted, fmt.Sprint(f))
	}
	if missing := slices.DeleteFunc(wanted, isExercised); effort.Long() && len(missing) > 0 {
		t.Errorf("only %q were exercised, and not %q", slices.Sorted(maps.Keys(counts)), missing)
	}
}

// newFolder prefers a file system in memory, since a chain has thousands of fsyncs.
func newFolder(t *testing.T) string {
	var memory syscall.Statfs_t
	if syscall.Statfs("/dev/shm", &memory) == nil && uint64(memory.Bavail)*uint64(memory.Bsize) > 2<<30 {
		if folder, err := os.MkdirTemp("/dev/shm", "quorumlab-procedures-"); err == nil {
			return folder
		}
	}
	return t.TempDir()
}
