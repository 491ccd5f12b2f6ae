package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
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

// probePrefix begins the names of the clients that test the recovery.
const probePrefix = "probe"

// lateProbesMax is the most operations that a client spreads over the time for recovery.
const lateProbesMax = 30

// writeWorkload writes the clients and their operations. The clients c1, c2, … load the cluster
// while faults last. The clients probe1, probe2, … begin afterwards, so they have no backlog.
func (d *protocolDraft) writeWorkload() {
	places := d.applications[clientApplication]
	if d.applications == nil {
		places = spec.NumberedNames("n", len(d.config.Nodes))
	}
	if places == nil {
		return // The applications are the workload.
	}
	clientTimeout := 4*CommitLatency(d.delayMax, d.fsyncMax) + d.timeout
	if d.applications != nil {
		clientTimeout *= 4 // An application retries by itself.
	}
	var clients []spec.Mapping
	first := d.Below(len(places))
	loaders, probes := spec.NumberedNames("c", d.drawLoaderCount()), spec.NumberedNames(probePrefix, len(places))
	for i := range loaders {
		place := places[(first+i)%len(places)]
		if i >= 2 && d.mayRetry() && !d.IsFixed("cluster.nodes") && d.OneIn(insistentClients) {
			clients = append(clients, d.insistentClient(loaders[i], place))
			continue
		}
		clients = append(clients, d.drawClient(loaders[i], place, clientTimeout*d.Pick[time.Duration](1, 2, 2, 4, 12)/4))
	}
	for i, place := range places {
		clients = append(clients, d.drawClient(probes[i], place, 2*clientTimeout))
	}
	d.Set("clients", clients)
	if d.IsFixed("clients") {
		loaders, probes = nil, nil
	}
	d.writeOperations(loaders, probes)
}

// drawLoaderCount returns the number of clients that load the cluster.
func (d *protocolDraft) drawLoaderCount() int {
	if d.ownFaults == catchUp {
		return catchUpClients
	}
	return d.Pick(2, 3, 3, 4, 5, 6, 8)
}

// drawClient returns a client that is located at the given node. It may retry at the other nodes or
// at the same one, if the protocol recognizes a request that it has executed before.
func (d *protocolDraft) drawClient(name, place string, timeout time.Duration) spec.Mapping {
	client := spec.Mapping{"name", name, "timeout", timeout}
	if !d.IsFixed("cluster.nodes") || d.applications != nil { // Otherwise the nodes may have other names.
		client = append(client, "at", place)
	}
	if d.mayRetry() && d.OneIn(2) {
		client = append(client, "retry", d.drawRetries(place))
	}
	return client
}

// mayRetry reports whether clients may repeat their requests.
func (d *protocolDraft) mayRetry() bool { return d.can.Sessions && d.applications == nil }

// One client in insistentClients repeats a request up to insistentRetries times. The first two clients never do,
// so that the load goes on.
const insistentClients, insistentRetries = 4, 30

// insistentClient returns a client whose retries outlast the faults. A client that gives up hides a request that
// a node will never serve.
func (d *protocolDraft) insistentClient(name, place string) spec.Mapping {
	return spec.Mapping{"name", name, "at", place, "timeout", 3 * d.timeout / 2, "retry", slices.Repeat([]string{place}, insistentRetries)}
}

// drawRetries returns the nodes at which a client retries a request after its home node. A retry at the same node may
// find the first attempt still waiting there.
func (d *protocolDraft) drawRetries(home string) []string {
	all := []string{"all"}
	if d.IsFixed("cluster.nodes") { // The nodes may have other names.
		return all
	}
	other := "n" + strconv.Itoa(int(d.Pick(d.config.Nodes...)))
	return d.Pick(all, all, all, []string{home}, []string{home, home, other}, []string{other, home})
}

// operations says which requests some clients draw.
type operations struct {
	// keys is the number of keys, or a list of their names.
	keys any
	// These are the weights of the kinds of operation.
	read, write, cas, delete, transfer, transaction int
	// size is the length of a written value in bytes, or 0 for the default.
	size int
	// alsoRead is the percentage of transfers that also read a third key.
	alsoRead int
}

// writesTo returns operations that only write values of the given size to the named keys.
func writesTo(size int, keys ...string) operations {
	return operations{keys: keys, write: 1, size: size}
}

// stream returns an element of the section `workload.random`. An empty list stands for all clients.
func (d *protocolDraft) stream(clients []string, from, until, interval time.Duration, o operations) spec.Mapping {
	stream := spec.Mapping{"clients", clients, "from", from, "until", until, "rate", fmt.Sprintf("%d/m", max(1, time.Minute/interval))}
	if d.Protocol.Lab.Service != nil { // It draws its own requests.
		return stream
	}
	var mix spec.Mapping
	weights := spec.Mapping{"transaction", o.transaction, "transfer", o.transfer, "read", o.read, "write", o.write, "cas", o.cas, "delete", o.delete}
	for pair := range slices.Chunk(weights, 2) {
		if pair[1] != 0 {
			mix = append(mix, pair...)
		}
	}
	stream = append(stream, "keys", o.keys, "mix", mix)
	if o.size > 0 {
		stream = append(stream, "size", o.size)
	}
	if o.alsoRead > 0 {
		stream = append(stream, "also-read", Percent(o.alsoRead))
	}
	return stream
}

// writeOperations writes the random operations of the clients that load the cluster (loaders) and of
// those that test its recovery (probes). An empty list stands for all clients.
func (d *protocolDraft) writeOperations(loaders, probes []string) {
	usual := d.drawOperations()
	var streams []spec.Mapping
	write := func(clients []string, from, until, interval time.Duration, o operations) {
		streams = append(streams, d.stream(clients, from, until, interval, o))
	}
	// The interval gives the cluster from 2 to 24 operations in each timeout, if its latency allows.
	interval := max(d.timeout*time.Duration(max(1, len(loaders)))/d.Pick[time.Duration](2, 4, 8, 8, 16, 24), CommitLatency(d.delayMax, d.fsyncMax))
	if d.isLong() { // A leak needs time more than load.
		interval = max(interval, d.steadyInterval(len(loaders)))
	}
	write(loaders, 0, d.faultsEnd-d.timeout, interval, usual)
	d.allowForBacklog(len(loaders) * int(d.faultsEnd/interval))
	for range d.Pick(0, 0, 1, 3) { // In a burst all clients have a request in flight, which fills batches and pipelines.
		from := d.faultsEnd * time.Duration(d.Below(90)) / 100
		write(loaders, from, from+interval/2, interval/8, usual)
	}
	if d.isSteady {
		write(loaders, d.faultsEnd-d.timeout, d.faultsEnd+d.liveness*3/2, d.steadyInterval(len(loaders)), usual)
	}
	hasLargeProbes := d.hasGrayFailures
	switch writers := time.Duration(len(loaders)); {
	case d.applications != nil || writers == 0:
	case d.specialty == hugeValues:
		write(loaders, 0, d.faultsEnd-d.timeout, d.faultsEnd*writers/hugeValueCount, writesTo(hugeValueBytes, "huge1", "huge2"))
	case d.ownFaults == catchUp:
		from, length := swarm.DepartureTimeouts*d.timeout, catchUpLoadTimeouts*d.timeout
		for _, client := range loaders { // Writes to different keys are cheap to check.
			write([]string{client}, from, from+length, length*writers/catchUpWrites, writesTo(0, "of-"+client))
		}
	case d.ownFaults == grayNode && d.OneIn(2): // If this client is at the leader, no follower notices that large writes get lost.
		write(loaders[:1], 0, d.faultsEnd-d.timeout, d.timeout, writesTo(largeValueBytes, "large"))
		hasLargeProbes = false
	case d.specialty == grayFailures && d.hasGrayFailures:
		write(loaders, 0, d.faultsEnd-d.timeout, writers*d.timeout, writesTo(largeValueBytes, "large"))
	}
	d.Set("workload", spec.Mapping{"random", append(streams, d.drawProbes(probes, usual, hasLargeProbes)...)})
}

// drawProbes returns the streams of the clients that test the cluster's recovery. usual is what the other clients do.
func (d *protocolDraft) drawProbes(probes []string, usual operations, areLarge bool) []spec.Mapping {
	// The probes are of one kind, so that a few of them show whether a node serves it.
	writes := writesTo(0, "probe")
	reads := operations{keys: writes.keys, read: 1}
	o := d.Pick(writes, writes, writes, reads, reads)
	switch {
	case areLarge:
		o = writesTo(largeValueBytes, "probe")
	case d.hasGrayFailures || d.ownFaults == rollback: // Reads need no disk, and nodes compare their logs only as these grow.
		o = writes
	case d.Protocol.Sharded && !d.OneIn(4): // These span nodes, and need the locks that the faults may have left behind.
		o = usual
	case o.write == 0 && usual.transaction == 0:
		o.keys = usual.keys
	}
	lateInterval := 4 * d.timeout
	if !d.hasGrayFailures { // Only late probes show that a gray failure was overcome, also if the run ends early.
		lateInterval = max(lateInterval, d.liveness/lateProbesMax)
	}
	end := d.faultsEnd + d.liveness
	streams := []spec.Mapping{d.stream(probes, d.faultsEnd, d.probesEnd, d.timeout*3/2, o), d.stream(probes, d.quietEnd, end, lateInterval, o)}
	onlyReads := o.write+o.transfer+o.transaction == 0
	if onlyReads && d.Protocol.Lab.Service == nil { // Otherwise the last writes may be those that a slow recovery has failed.
		streams = append(streams, d.stream(probes, max(d.quietEnd, d.faultsEnd+d.liveness*3/4), end, lateInterval, writes))
	}
	return streams
}

// steadyInterval returns the time between two operations of each of so many clients, at which a node that
// takes a round trip for each entry still gains on the leader.
func (d *protocolDraft) steadyInterval(clients int) time.Duration {
	return time.Duration(max(1, clients)) * max(d.timeout/6, 2*CommitLatency(d.delayMax, d.fsyncMax))
}

// drawOperations returns the usual operations of the clients. There are few keys, so that operations conflict. It writes
// the keys' initial values, if they need any.
func (d *protocolDraft) drawOperations() operations {
	if d.Protocol.Lab.Service != nil {
		return operations{}
	}
	// Only an operation on several keys involves several nodes of a sharded protocol. To a replicated
	// log it is a command like any other.
	isMultiKey := d.Protocol.Sharded && !d.OneIn(5) || d.OneIn(8)
	hasTransactions := d.can.Transactions && d.applications == nil
	switch {
	case isMultiKey && hasTransactions && (!d.OneIn(3) || !d.can.InitialValues):
		return operations{keys: d.Pick(2, 3, 6), transaction: 1}
	case isMultiKey && (hasTransactions || d.applications != nil):
		count := d.Pick(2, 3, 4, 6)
		d.Set("initial", NumberedKeys("k", count, 20))
		o := operations{keys: count, transfer: 2, read: 1}
		if count > 2 && d.OneIn(2) {
			o.alsoRead = 50
		}
		return o
	}
	if d.hasManyKeys() && d.applications == nil && d.can.InitialValues {
		count, value := manyKeyCount, strings.Repeat("x", 100)
		if d.ownFaults == catchUp { // The transfer of a snapshot must outlast the heavy load.
			value = strings.Repeat(value, 3)
		} else if d.ownFaults == distantNode { // The transfer must end well within the time for recovery.
			count /= 2
		}
		d.Set("initial", NumberedKeys("old", count, value))
	} else if d.OneIn(4) && d.can.InitialValues {
		d.Set("initial", spec.Mapping{"k1", "first"})
	}
	if d.ownFaults == distantNode { // Only writes make the others compact their logs.
		return operations{keys: 12, write: 1}
	}
	keys := d.Pick(1, 1, 1, 2, 3, 12)
	even := operations{read: 1, write: 1}
	o := d.Pick(even, even, operations{read: 3, write: 1}, operations{read: 1, write: 3}, operations{read: 3, write: 2, cas: 2, delete: 1})
	o.keys = keys
	return o
}
