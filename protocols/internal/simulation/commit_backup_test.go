package simulation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// In a backupRun, the first clients take backups, and the others transfer money as fast as they can.
const backupClients, allClients, accounts, balance = 2, 8, 12, 1000

// longValue makes one node's copy span several parts.
var longValue = strings.Repeat("v", 140<<10)

// backupRun is a simulated cluster of a commit protocol whose backups are checked.
type backupRun struct {
	*sim.Simulator
	random *rand.Rand
	nodes  []protocols.NodeID
	// plant, if not nil, changes a node of 2PC after each step.
	plant      func(*twopc.Node)
	returned   []sim.ClientStep
	operations int
	// acknowledged counts each client's transfers. A transfer also adds 1 to the key that is named after its client.
	acknowledged map[string]int
	backups      [backupClients + 1]backup
	// transfers and completed count the successes of all clients, and failed counts the marks that have failed.
	transfers, completed, failed int
	violation                    error
}

// backup is the progress of one client's backup.
type backup struct {
	reader kv.ShardReader
	values map[string]string
	// owed is backupRun.acknowledged as it was at the beginning.
	owed map[string]int
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newBackupRun(t *testing.T, name string, seed uint64, links network.Conditions) *backupRun {
	protocol, err := catalog.All().Lookup(name)
	must(t, err)
	r := &backupRun{random: rand.New(rand.NewPCG(seed, 0)), acknowledged: map[string]int{}}
	initial := map[string]string{"long": longValue}
	for i := range accounts {
		initial[fmt.Sprint("account", i)] = strconv.Itoa(balance)
	}
	setup := &sim.Setup{Protocol: protocol, Tick: 20 * time.Millisecond, Parameters: map[string]string{}, NewStateMachine: kv.Factory(protocol, initial)}
	setup.Codec, err = codec.NewCodec(sim.Types(), protocol.Types)
	must(t, err)
	for _, parameter := range protocol.Parameters {
		setup.Parameters[parameter.Name] = parameter.Default
	}
	if name == "threepc" { // The textbook's termination breaks transfers in a partition.
		setup.Parameters["termination"] = "e3pc"
	}
	for id := range protocols.NodeID(2 + seed%3) {
		r.nodes = append(r.nodes, id+1)
		setup.Names = append(setup.Names, fmt.Sprint("n", id+1))
	}
	if name == "paxoscommit" && len(r.nodes) < 3 {
		setup.Parameters["faults"] = "0"
	}
	for id := range protocols.ClientID(allClients) {
		setup.Clients = append(setup.Clients, sim.Client{ID: id + 1, Name: fmt.Sprint("c", id+1), Timeout: 300 * time.Millisecond})
	}
	world, err := sim.NewWorld(setup)
	must(t, err)
	delay := network.UniformDelay(time.Millisecond, 4*time.Millisecond)
	r.Simulator = sim.NewSimulator(world, sim.Config{
		Seed: seed, ClientDelay: delay, StreamTimeout: time.Second, DialTimeout: time.Millisecond,
		Conditions:  func(_, _ protocols.NodeID) network.Conditions { return links },
		DiskLatency: func(protocols.NodeID) network.Distribution { return delay },
	})
	r.Watch(r)
	for _, node := range r.nodes {
		must(t, r.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: node}))
	}
	for _, client := range setup.Clients {
		r.continueClient(sim.ClientStep{Client: client.ID})
	}
	return r
}

// Observe implements sim.Observer.
func (r *backupRun) Observe(w *sim.World, step *sim.Step) {
	if step.Client.Returned {
		r.returned = append(r.returned, step.Client)
	}
	if r.plant != nil && step.Node != 0 && w.Nodes[step.Node-1].Up {
		r.plant(w.Nodes[step.Node-1].Node.(*twopc.Node))
	}
}

func (r *backupRun) anyNode() protocols.NodeID { return r.nodes[r.random.IntN(len(r.nodes))] }

// runFor gives each client its next command as soon as the last has returned.
func (r *backupRun) runFor(t *testing.T, duration time.Duration) {
	for until, stopped := r.World.Now+duration, true; stopped; r.returned = nil {
		var err error
		stopped, err = r.RunUntil(until, func() bool { return len(r.returned) > 0 })
		must(t, err)
		for _, last := range r.returned {
			r.continueClient(last)
		}
	}
}

func (r *backupRun) continueClient(last sim.ClientStep) {
	var command protocols.Command
	if last.Client <= backupClients {
		command = r.continueBackup(&r.backups[last.Client], last)
	} else {
		counter := fmt.Sprint("client", last.Client)
		if last.Outcome == sim.OK {
			r.acknowledged[counter]++
			r.transfers++
		}
		transfer := kv.Transfer(fmt.Sprint("account", r.random.IntN(accounts)), fmt.Sprint("account", r.random.IntN(accounts)), 1)
		transfer.Commands = append(transfer.Commands, kv.Command{Op: kv.Add, Key: counter, Value: "1"})
		command = transfer
	}
	r.operations++
	r.Submit(last.Client, []protocols.NodeID{r.anyNode(), r.anyNode()}, r.operations, command)
}

func (r *backupRun) continueBackup(b *backup, last sim.ClientStep) kv.Command {
	if last.Outcome == sim.OK {
		values, err := b.reader.Advance(last.Result)
		maps.Copy(b.values, values)
		if err != nil {
			b.reader = kv.ShardReader{}
		} else if b.reader.IsDone() {
			r.completed++
			r.check(b)
		}
	} else if last.Returned && b.reader.Names == nil {
		r.failed++
	}
	if b.reader.IsDone() {
		*b = backup{reader: kv.ShardReader{Nodes: r.nodes}, values: map[string]string{}, owed: maps.Clone(r.acknowledged)}
	}
	return b.reader.Command()
}

func (r *backupRun) check(b *backup) {
	sum := 0
	for i := range accounts {
		amount, _ := strconv.Atoi(b.values[fmt.Sprint("account", i)])
		sum += amount
	}
	if sum != accounts*balance || b.values["long"] != longValue {
		r.violation = fmt.Errorf("a backup has the sum %d, and %d bytes of the long value", sum, len(b.values["long"]))
	}
	for counter, owed := range b.owed {
		if count, _ := strconv.Atoi(b.values[counter]); count < owed {
			r.violation = fmt.Errorf("a backup has %d of the %d acknowledged transfers of %s", count, owed, counter)
		}
	}
}

// runWithFaults crashes, pauses and separates nodes, whose links lose, repeat and reorder messages.
func runWithFaults(t *testing.T, protocol string, seed uint64, plant func(*twopc.Node)) *backupRun {
	r := newBackupRun(t, protocol, seed, network.Conditions{
		Delay: network.UniformDelay(time.Millisecond, 4*time.Millisecond), Loss: network.Certain / 100, Duplicate: network.Certain / 10,
		Reorder: network.Certain / 10, ReorderDelay: network.UniformDelay(time.Millisecond, 80*time.Millisecond),
	})
	r.plant = plant
	for range 8 {
		node := r.anyNode()
		other := node%protocols.NodeID(len(r.nodes)) + 1
		faults := [][2]sim.Fault{
			{{Kind: sim.CrashNode, Node: node}, {Kind: sim.RestartNode, Node: node}},
			{{Kind: sim.PauseNode, Node: node}, {Kind: sim.ResumeNode, Node: node}},
			{{Kind: sim.CutLinks, Pairs: []network.Pair{{From: node, To: other}}}, {Kind: sim.HealLinks}},
		}
		for i, fault := range faults[r.random.IntN(len(faults))] {
			r.runFor(t, time.Duration(r.random.IntN(400>>(2*i)))*time.Millisecond)
			must(t, r.InjectFault(fault))
		}
	}
	return r
}

func TestBackupsAreConsistentUnderFaults(t *testing.T) {
	for _, protocol := range commitProtocols {
		completed, transfers := 0, 0
		for seed := range uint64(effort.Of(3, 6, 300)) {
			r := runWithFaults(t, protocol, seed, nil)
			if r.violation != nil {
				t.Errorf("%s, seed %d: %v", protocol, seed, r.violation)
			}
			completed += r.completed
			transfers += r.transfers
		}
		if t.Logf("%s: %d backups and %d transfers", protocol, completed, transfers); completed < 10 || transfers < 10 {
			t.Error("that shows too little")
		}
	}
}

func TestInconsistentBackupsAreFound(t *testing.T) {
	for bug, plant := range map[string]func(*twopc.Node){
		"writers ignore the lock on all keys": func(n *twopc.Node) { delete(n.Store.Locks, "\x00all") },
		"copies have equal names":             func(n *twopc.Node) { n.Store.CopyCount, n.Store.LogEnd = 0, 0 },
	} {
		for seed := uint64(0); runWithFaults(t, "twopc", seed, plant).violation == nil; seed++ {
			if seed == 50 {
				t.Fatalf("not found: %s", bug)
			}
		}
	}
}

// Backups follow each other without a pause, and the writers contend for few keys.
func TestBackupsAndTransfersDoNotStarveEachOther(t *testing.T) {
	for _, protocol := range commitProtocols {
		r := newBackupRun(t, protocol, 1, network.Conditions{Delay: network.UniformDelay(time.Millisecond, 4*time.Millisecond)})
		r.runFor(t, 2*time.Second)
		t.Logf("%s: %d backups, %d failed marks and %d transfers", protocol, r.completed, r.failed, r.transfers)
		if r.completed < 10 || r.failed > r.completed/10 || r.transfers < 2*r.completed {
			t.Error("one side starves")
		}
	}
}
