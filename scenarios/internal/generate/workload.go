package generate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
)

// clientApplication is the kind of application that passes on the requests of clients, in a run that
// has applications.
const clientApplication = "web"

// These constants set the sizes of values and of the initial state.
const (
	// largeValueBytes is the size of a value that a link with a gray failure loses.
	largeValueBytes = 2000
	// hugeValueBytes is the size of a value that does not fit in one of a protocol's batches.
	hugeValueBytes = 270_000
	// hugeValueCount is the approximate number of such values in a run that has any.
	hugeValueCount = 40
	// manyKeyCount is the number of initial keys in a run that has many.
	manyKeyCount = 120
)

// lateProbesMax is the most operations that a client spreads over the time for recovery.
const lateProbesMax = 30

// writeWorkload writes the clients and their operations. The clients c1, c2, … load the cluster
// while faults last. The clients probe1, probe2, … begin afterwards, so they have no backlog.
func (d *draft) writeWorkload() {
	places := d.applications[clientApplication]
	if d.applications == nil {
		for _, id := range d.config.Nodes {
			places = append(places, "n"+strconv.Itoa(int(id)))
		}
	}
	if places == nil {
		return // The applications are the workload.
	}
	clientTimeout := 4*d.commitLatency() + d.timeout
	if d.applications != nil {
		clientTimeout *= 4 // An application retries by itself.
	}
	d.writeLine("clients:")
	var loaders, probes []string
	first := d.below(len(places))
	for i := range d.drawLoaderCount() {
		loaders = append(loaders, "c"+strconv.Itoa(i+1))
		place := places[(first+i)%len(places)]
		if i >= 2 && d.mayRetry() && !d.isFixed("cluster.nodes") && d.oneIn(insistentClients) {
			d.writeInsistentClient(loaders[i], place)
			continue
		}
		d.writeClient(loaders[i], place, clientTimeout*pick[time.Duration](d, 1, 2, 2, 4, 12)/4)
	}
	for i, place := range places {
		probes = append(probes, "probe"+strconv.Itoa(i+1))
		d.writeClient(probes[i], place, 2*clientTimeout)
	}
	if d.isFixed("clients") {
		loaders, probes = nil, nil
	}
	d.writeOperations(loaders, probes)
}

// drawLoaderCount returns the number of clients that load the cluster.
func (d *draft) drawLoaderCount() int {
	if d.ownFaults == catchUp {
		return catchUpClients
	}
	return pick(d, 2, 3, 3, 4, 5, 6, 8)
}

// writeClient writes a client that is located at the given node. It may retry at the other nodes or
// at the same one, if the protocol recognizes a request that it has executed before.
func (d *draft) writeClient(name, place string, timeout time.Duration) {
	retry := ""
	if d.mayRetry() && d.oneIn(2) {
		retry = ", retry: " + d.drawRetries(place)
	}
	if d.isFixed("cluster.nodes") && d.applications == nil { // The nodes may have other names.
		d.writeLine("  - {name: %s, timeout: %v%s}", name, timeout, retry)
		return
	}
	d.writeLine("  - {name: %s, at: %s, timeout: %v%s}", name, place, timeout, retry)
}

// mayRetry reports whether clients may repeat their requests.
func (d *draft) mayRetry() bool { return d.executesOnce() && d.applications == nil }

// One client in insistentClients repeats a request up to insistentRetries times. The first two clients never do,
// so that the load goes on.
const insistentClients, insistentRetries = 4, 30

// writeInsistentClient writes a client whose retries outlast the faults. A client that gives up hides a request that
// a node will never serve.
func (d *draft) writeInsistentClient(name, place string) {
	retries := strings.Join(slices.Repeat([]string{place}, insistentRetries), ", ")
	d.writeLine("  - {name: %s, at: %s, timeout: %v, retry: [%s]}", name, place, 3*d.timeout/2, retries)
}

// drawRetries returns the nodes at which a client retries a request after its home node, in the
// scenario language. A retry at the same node may find the first attempt still waiting there.
func (d *draft) drawRetries(home string) string {
	if d.isFixed("cluster.nodes") { // The nodes may have other names.
		return "all"
	}
	other := "n" + strconv.Itoa(int(pick(d, d.config.Nodes...)))
	return pick(d, "all", "all", "all", "["+home+"]", "["+home+", "+home+", "+other+"]", "["+other+", "+home+"]")
}

// executesOnce reports whether the protocol executes whole commands of the key-value store, each
// at most once. Any other protocol gets neither retries nor transactions.
func (d *draft) executesOnce() bool {
	_, hasSessions := protocols.As[protocols.ResultCache](d.node)
	return hasSessions || d.protocol.Sharded
}

// writeOperations writes the random operations of the clients that load the cluster (loaders) and of
// those that test its recovery (probes). An empty list stands for all clients.
func (d *draft) writeOperations(loaders, probes []string) {
	keys, mix := d.drawMix()
	d.writeLine("workload:\n  random:")
	write := func(clients []string, from, until, interval time.Duration, keys, mix string) {
		operations := ", keys: " + keys + ", mix: " + mix
		if d.protocol.Lab.Service != nil { // It draws its own requests.
			operations = ""
		}
		d.writeLine("    - {clients: [%s], from: %v, until: %v, rate: %d/m%s}",
			strings.Join(clients, ", "), from, until, max(1, time.Minute/interval), operations)
	}
	// The interval gives the cluster from 2 to 24 operations in each timeout, if its latency allows.
	interval := max(d.timeout*time.Duration(max(1, len(loaders)))/pick[time.Duration](d, 2, 4, 8, 8, 16, 24), d.commitLatency())
	if d.isLong() { // A leak needs time more than load.
		interval = max(interval, d.steadyInterval(len(loaders)))
	}
	write(loaders, 0, d.faultsEnd-d.timeout, interval, keys, mix)
	d.allowForBacklog(len(loaders) * int(d.faultsEnd/interval))
	for range pick(d, 0, 0, 1, 3) { // In a burst all clients have a request in flight, which fills batches and pipelines.
		from := d.faultsEnd * time.Duration(d.below(90)) / 100
		write(loaders, from, from+interval/2, interval/8, keys, mix)
	}
	if d.isSteady {
		write(loaders, d.faultsEnd-d.timeout, d.faultsEnd+d.liveness*3/2, d.steadyInterval(len(loaders)), keys, mix)
	}
	hasLargeProbes := d.hasGrayFailures
	switch writers := time.Duration(len(loaders)); {
	case d.applications != nil || writers == 0:
	case d.specialty == hugeValues:
		write(loaders, 0, d.faultsEnd-d.timeout, d.faultsEnd*writers/hugeValueCount, "[huge1, huge2]", fmt.Sprintf("{write: 1}, size: %d", hugeValueBytes))
	case d.ownFaults == catchUp:
		from, length := swarm.DepartureTimeouts*d.timeout, catchUpLoadTimeouts*d.timeout
		for _, client := range loaders { // Writes to different keys are cheap to check.
			write([]string{client}, from, from+length, length*writers/catchUpWrites, "[of-"+client+"]", "{write: 1}")
		}
	case d.ownFaults == grayNode && d.oneIn(2): // If this client is at the leader, no follower notices that large writes get lost.
		write(loaders[:1], 0, d.faultsEnd-d.timeout, d.timeout, "[large]", fmt.Sprintf("{write: 1}, size: %d", largeValueBytes))
		hasLargeProbes = false
	case d.specialty == grayFailures && d.hasGrayFailures:
		write(loaders, 0, d.faultsEnd-d.timeout, writers*d.timeout, "[large]", fmt.Sprintf("{write: 1}, size: %d", largeValueBytes))
	}
	// The probes are of one kind, so that a few of them show whether a node serves it.
	probeKeys, probeMix := "[probe]", pick(d, "{write: 1}", "{write: 1}", "{write: 1}", "{read: 1}", "{read: 1}")
	if hasLargeProbes {
		probeMix = fmt.Sprintf("{write: 1}, size: %d", largeValueBytes)
	} else if d.hasGrayFailures || d.ownFaults == rollback { // Reads need no disk, and nodes compare their logs only as these grow.
		probeMix = "{write: 1}"
	} else if d.protocol.Sharded && !d.oneIn(4) { // These span nodes, and need the locks that the faults may have left behind.
		probeKeys, probeMix = keys, mix
	} else if probeMix == "{read: 1}" && !strings.Contains(mix, "transaction") {
		probeKeys = keys
	}
	write(probes, d.faultsEnd, d.probesEnd, d.timeout*3/2, probeKeys, probeMix)
	lateInterval := 4 * d.timeout
	if !d.hasGrayFailures { // Only late probes show that a gray failure was overcome, also if the run ends early.
		lateInterval = max(lateInterval, d.liveness/lateProbesMax)
	}
	write(probes, d.quietEnd, d.faultsEnd+d.liveness, lateInterval, probeKeys, probeMix)
	if probeMix == "{read: 1}" && d.protocol.Lab.Service == nil { // Otherwise the last writes may be those that a slow recovery has failed.
		write(probes, max(d.quietEnd, d.faultsEnd+d.liveness*3/4), d.faultsEnd+d.liveness, lateInterval, "[probe]", "{write: 1}")
	}
}

// steadyInterval returns the time between two operations of each of so many clients, at which a node that
// takes a round trip for each entry still gains on the leader.
func (d *draft) steadyInterval(clients int) time.Duration {
	return time.Duration(max(1, clients)) * max(d.timeout/6, 2*d.commitLatency())
}

// drawMix returns the keys of the workload and the weights of its kinds of operation, in the scenario
// language. There are few keys, so that operations conflict. It writes the keys' initial values, if
// they need any.
func (d *draft) drawMix() (keys, mix string) {
	if d.protocol.Lab.Service != nil {
		return "", ""
	}
	// Only an operation on several keys involves several nodes of a sharded protocol. To a replicated
	// log it is a command like any other.
	isMultiKey := d.protocol.Sharded && !d.oneIn(5) || d.oneIn(8)
	hasTransactions := d.executesOnce() && d.applications == nil
	switch {
	case isMultiKey && hasTransactions && !d.oneIn(3):
		return pick(d, "2", "3", "6"), "{transaction: 1}"
	case isMultiKey && (hasTransactions || d.applications != nil):
		count := pick(d, 2, 3, 4, 6)
		var balances []string
		for i := range count {
			balances = append(balances, fmt.Sprintf("k%d: 20", i+1))
		}
		d.writeLine("initial: {%s}", strings.Join(balances, ", "))
		if mix = "{transfer: 2, read: 1}"; count > 2 && d.oneIn(2) {
			mix += ", also-read: 50%"
		}
		return strconv.Itoa(count), mix
	}
	if d.hasManyKeys() && d.applications == nil && d.mayHaveInitialValues() {
		var entries []string
		count, value := manyKeyCount, strings.Repeat("x", 100)
		if d.ownFaults == catchUp { // The transfer of a snapshot must outlast the heavy load.
			value = strings.Repeat(value, 3)
		} else if d.ownFaults == distantNode { // The transfer must end well within the time for recovery.
			count /= 2
		}
		for i := range count {
			entries = append(entries, fmt.Sprintf("old%d: %s", i+1, value))
		}
		d.writeLine("initial: {%s}", strings.Join(entries, ", "))
	} else if d.oneIn(4) && d.mayHaveInitialValues() {
		d.writeLine("initial: {k1: first}")
	}
	if d.ownFaults == distantNode { // Only writes make the others compact their logs.
		return "12", "{write: 1}"
	}
	return pick(d, "1", "1", "1", "2", "3", "12"), pick(d,
		"{read: 1, write: 1}", "{read: 1, write: 1}", "{read: 3, write: 1}", "{read: 1, write: 3}", "{read: 3, write: 2, cas: 2, delete: 1}")
}

// mayHaveInitialValues reports whether the nodes are known to start from Config.Machine. A new protocol may keep its values itself.
func (d *draft) mayHaveInitialValues() bool {
	_, isReplica := protocols.As[protocols.Replica](d.node)
	return isReplica || d.protocol.Sharded || !d.isNewProtocol()
}
