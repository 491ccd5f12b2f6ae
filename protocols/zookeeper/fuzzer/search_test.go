package fuzzer_test

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// maxBytes is the bound on the memory that one request of a megabyte allocates, at a server with a million znodes. That
// is 64 MiB for each execution: the server that receives it tries it first, and has dropped the result before the second.
const maxBytes = 2 * 64 << 20

var searchTrials = flag.Int("search-trials", 0, "make so many random trials, and let processor time guide them too")

// instantLog is a replicator that commits each command at once.
type instantLog struct{ Replica *zookeeper.Replica }

func (l *instantLog) StateMachine() protocols.StateMachine { return l.Replica }
func (l *instantLog) CurrentLeader() protocols.NodeID      { return 1 }

func (l *instantLog) Step(_ time.Duration, event protocols.Event, _ *protocols.Effects) {
	if e, ok := event.(protocols.Requested); ok {
		l.Replica.Apply(e.Command)
	}
}

// arena holds the tree on which attacks are tried. All its sizes and bounds are divided by divisor.
type arena struct {
	divisor int
	znodes  protocols.Record
	// maxCPU is the bound on the processor time of one request: a fifth of what this machine needs to create a million znodes.
	maxCPU time.Duration
}

// arenaRoot is the parent of an arena's znodes, and arenaZnodes is their number if the divisor is 1.
const (
	arenaRoot   = "/m"
	arenaZnodes = 1_000_000
)

func newArena(divisor int) arena {
	start := usedCPU()
	t, data := tree.New(), strings.Repeat("d", 100)
	load := tree.Load{Part: 1, Last: true, Nodes: []tree.Znode{{Path: arenaRoot}}}
	for i := range arenaZnodes / divisor {
		load.Nodes = append(load.Nodes, tree.Znode{Path: fmt.Sprintf("%s/%x", arenaRoot, i), Data: data})
	}
	t.Apply(load)
	znodes := t.Snapshot()
	return arena{divisor, znodes, (usedCPU() - start) * time.Duration(divisor) / 5}
}

func (a arena) packetBytes() int { return jute.DefaultMaxPacketBytes / a.divisor }

// scatteredAttacks returns attacks on the arena's own znodes, which seldom find one in the processor's caches.
func (a arena) scatteredAttacks() []fuzzer.Attack {
	attacks := []fuzzer.Attack{
		{Name: "deletes-among-all", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.DeleteTarget}},
		{Name: "creates-among-all", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.CreateChild}},
		{Name: "writes-among-all", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.WriteTarget}},
		{Name: "ephemerals-among-all", Op: tree.CloseSession, Ephemerals: 100_000 / a.divisor},
		{Name: "watches-among-all", Op: zookeeper.SetWatches},
	}
	for i := range attacks {
		attack := &attacks[i]
		attack.Root, attack.Existing = arenaRoot, arenaZnodes/a.divisor
		attack.PacketBytes = a.packetBytes()
		attack.Targets = a.packetBytes() / 10
		attack.LimitsBytes = 60
	}
	return attacks
}

// cost is what a request took to decode, execute and answer.
type cost struct {
	cpu time.Duration
	// bytes counts all that was allocated, garbage included, except for the pages that the tree now stores and
	// the packets of listings and of watch events.
	bytes int
	code  tree.Code
	// scale is the factor by which bytes would be larger in the full arena.
	scale int
	// refusals counts the preparing requests that failed.
	refusals int
}

func (c cost) String() string {
	return fmt.Sprintf("%3d ms, %5.1f MB, code %d", c.cpu.Milliseconds(), float64(c.bytes)/(1<<20), c.code)
}

// percent returns the larger of the cost's shares of the two bounds. Processor time differs from run to run, so
// it counts only in a search that is started by hand.
func (a arena) percent(c cost) int {
	percent := int(100 * int64(c.bytes) * int64(c.scale) / maxBytes)
	if a.divisor == 1 && *searchTrials > 0 {
		percent = max(percent, int(100*c.cpu/a.maxCPU))
	}
	return percent
}

func usedCPU() time.Duration {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// newBytes returns the size of the pages in after that are not the same memory as one in before.
func newBytes(before, after []string) (bytes int) {
	isOld := make(map[uintptr]bool, len(before))
	for _, page := range before {
		isOld[reflect.ValueOf(page).Pointer()] = true
	}
	for _, page := range after {
		if !isOld[reflect.ValueOf(page).Pointer()] {
			bytes += len(page)
		}
	}
	runtime.KeepAlive(before)
	return bytes
}

// try makes an attack on a new server, and returns the cost of its expensive request.
func (a arena) try(t *testing.T, attack fuzzer.Attack) (c cost) {
	const attacker = 2
	replica := &zookeeper.Replica{}
	replica.Tree.Restore(a.znodes)
	server := &zookeeper.Server{Self: 1, Servers: []protocols.NodeID{1}, Replicator: &instantLog{replica}, Options: zookeeper.Options{
		WatchBytesMax: 512 << 20, RequestBytesMax: 128 << 20,
		MaxSessionTimeout: 1000, MaxBatchLength: 1000, EnforceQuota: true, Budget: tree.DefaultBudget / tree.Work(a.divisor),
	}}
	send := func(from protocols.NodeID, message protocols.Message) (out protocols.Effects) {
		server.Step(0, protocols.Received{From: from, Message: message}, &out)
		for len(server.Queue) > 0 { // The request has been deferred.
			server.Step(0, protocols.Persisted{}, &out)
		}
		return out
	}
	server.Step(0, protocols.Recovered{}, new(protocols.Effects))
	send(attacker, zookeeper.ConnectRequest{Secret: "attacker", Identities: []tree.Identity{{Scheme: "ip", ID: "10.0.0.1"}}})
	for _, request := range attack.Prepare() {
		for _, effect := range send(attacker, request) {
			if r, ok := effect.(protocols.Send).Message.(zookeeper.Response); ok && r.Result.Failed() {
				c.refusals++
			}
		}
	}
	// The limit on events does not shrink with the arena, so only the full one has more watchers.
	for id := protocols.NodeID(attacker + 1); attack.Watches && a.divisor == 1 && id < 60; id++ {
		send(id, zookeeper.ConnectRequest{Secret: fmt.Sprint(id)})
		send(id, zookeeper.Request{Operation: tree.Operation{Op: zookeeper.AddWatch}, WatchRequest: zookeeper.WatchRequest{Path: "/", Kind: 1}})
	}
	packet := jute.AppendRequest(nil, new(attack.Request()))[4:]
	if len(packet) > attack.PacketBytes {
		t.Fatalf("%+v has a packet of %d bytes", attack, len(packet))
	}

	c.scale = a.divisor
	if attack.Op == tree.MultiRead { // Its limits do not shrink with the arena.
		c.scale = 1
	}
	var before, after runtime.MemStats
	pages := slices.Concat(replica.Nodes.Groups...)
	runtime.GC()
	runtime.ReadMemStats(&before)
	start := usedCPU()
	request, err := jute.DecodeRequest(packet)
	out := send(attacker, request)
	c.cpu = usedCPU() - start
	runtime.ReadMemStats(&after)
	c.bytes = int(after.TotalAlloc-before.TotalAlloc) - newBytes(pages, slices.Concat(replica.Nodes.Groups...))
	if err != nil || len(out) == 0 {
		t.Fatalf("%+v has no answer: %v", attack, err)
	}
	for _, effect := range out {
		switch m := effect.(protocols.Send).Message.(type) {
		case zookeeper.WatchEvent:
			c.bytes -= len(jute.AppendEvent(nil, m))
		case zookeeper.Response:
			if request.Operation.Op.IsListing() {
				c.bytes -= len(jute.AppendResponse(nil, &m))
			}
			c.code = m.Result.Code
			if at := slices.IndexFunc(m.Result.Parts, func(part tree.Result) bool { return part.Code != tree.OK }); at >= 0 {
				c.code = m.Result.Parts[at].Code
			}
		}
	}
	return c
}

// mutate changes an attack at random, or mixes it with another. It keeps what the attack stores below
// about 200 packets.
func mutate(random *rand.Rand, attack, other fuzzer.Attack) fuzzer.Attack {
	packet := attack.PacketBytes
	sizes := []struct {
		own          *int
		other, limit int
	}{
		{&attack.Targets, other.Targets, packet / 5},
		{&attack.DataBytes, other.DataBytes, packet * 9 / 10},
		{&attack.ACLLength, other.ACLLength, min(1400, packet/400)},
		{&attack.Logins, other.Logins, 55},
		{&attack.Depth, other.Depth, packet / 400},
		{&attack.LimitsBytes, other.LimitsBytes, packet * 9 / 10},
		{&attack.Ephemerals, other.Ephemerals, packet / 6},
		{&attack.EphemeralBytes, other.EphemeralBytes, 600},
		{&attack.NameBytes, other.NameBytes, packet / 10},
		{&attack.SpacerBytes, other.SpacerBytes, 440},
	}
	size := sizes[random.IntN(len(sizes))]
	switch random.IntN(8) {
	case 0:
		attack.Op, attack.Steps = other.Op, other.Steps
	case 1:
		attack.Steps = append(slices.Clone(attack.Steps), fuzzer.Step(random.IntN(int(fuzzer.StepCount))))
	case 2:
		attack.Watches = !attack.Watches
	case 3:
		*size.own = size.other
	case 4, 5:
		*size.own = min(size.limit, *size.own*(2+random.IntN(5))/4)
	default:
		*size.own = size.limit >> random.IntN(12)
	}
	if attack.Logins > 1 { // A session has room for only one long name.
		attack.UserBytes = 0
	}
	if attack.Existing > 0 {
		attack.Depth = 0
	}
	pathBytes := 10 + 2*attack.Depth
	attack.Targets = min(attack.Targets, 150*packet/(pathBytes+attack.DataBytes+20*attack.ACLLength))
	attack.Ephemerals = min(attack.Ephemerals, 50*packet/(pathBytes+attack.NameBytes))
	return attack
}

// TestSearchForExpensiveRequests tries the known attacks, and then climbs from the most expensive ones. The
// long form has a million znodes and packets of a megabyte; run it with -v to see the costs, and with
// -search-trials for a search that differs each time.
func TestSearchForExpensiveRequests(t *testing.T) {
	type trial struct {
		fuzzer.Attack
		cost cost
	}
	a := newArena(effort.Of(50, 50, 1))
	var trials []trial
	record := func(attack fuzzer.Attack) {
		c := a.try(t, attack)
		for retries := 0; c.cpu > a.maxCPU && retries < 2; retries++ { // Other processes may have emptied the caches.
			c.cpu = min(c.cpu, a.try(t, attack).cpu)
		}
		if effort.Long() {
			t.Logf("%v: %v", c, attack)
		}
		if c.bytes*c.scale > maxBytes || c.cpu > a.maxCPU {
			t.Errorf("%v is too much for %+v", c, attack)
		}
		trials = append(trials, trial{attack, c})
		slices.SortStableFunc(trials, func(x, y trial) int { return a.percent(y.cost) - a.percent(x.cost) })
	}
	known := append(a.scatteredAttacks(), fuzzer.Attacks(a.packetBytes())...)
	for _, attack := range known {
		record(attack)
	}
	random := rand.New(rand.NewPCG(1, 1))
	if *searchTrials > 0 {
		random = rand.New(rand.NewPCG(rand.Uint64(), 1))
	}
	for range cmp.Or(*searchTrials, effort.Of(5, 20, 40)) {
		parent := trials[random.IntN(1+random.IntN(len(known)))]
		record(mutate(random, parent.Attack, known[random.IntN(len(known))]))
	}
	t.Logf("the bound is %v; the worst of %d: %v: %+v", a.maxCPU, len(trials), trials[0].cost, trials[0].Attack)
}

// TestLargeRequestsAreServed checks that the budget admits the large requests that applications make.
func TestLargeRequestsAreServed(t *testing.T) {
	a := newArena(effort.Of(100, 50, 1))
	packet := a.packetBytes()
	for _, attack := range []fuzzer.Attack{
		{Name: "creates below a quota", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.CreateChild}, LimitsBytes: 60, DataBytes: packet / 2},
		{Name: "deletes", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.DeleteTarget}, Targets: packet / 20},
		{Name: "writes", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.WriteTarget}, Targets: packet / 20},
		{Name: "a quota on all znodes", Op: tree.Multi, Steps: []fuzzer.Step{fuzzer.RecountTree}, PacketBytes: 200},
		{Name: "the end of a session", Op: tree.CloseSession, Ephemerals: 100_000 / a.divisor},
	} {
		attack.Root, attack.PacketBytes = "/x", cmp.Or(attack.PacketBytes, packet)
		if c := a.try(t, attack); c.code != tree.OK || c.refusals > 0 {
			t.Errorf("%s: %v, after %d refusals", attack.Name, c, c.refusals)
		}
	}
}
