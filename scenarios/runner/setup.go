package runner

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// auditEvery is the number of steps between two checks for nondeterminism, in which the simulator
// executes a step twice and compares the results.
const auditEvery = 4999

// auditedSteps returns how many steps at the start of a run of a user's protocol are all executed twice. Each costs a
// copy of the node, so only some seeds get many, among them the default seed 1. Their distance is a prime, because
// other things are chosen by a seed's remainder too.
func auditedSteps(seed uint64) uint64 {
	if seed%61 == 1 {
		return 10_000
	}
	return 100
}

// newSetup returns the immutable configuration of the simulated cluster for a run.
func (r *Runner) newSetup(run *spec.Run) (*sim.Setup, error) {
	protocol, known := r.vocabulary.Protocol(run)
	if !known {
		return nil, fmt.Errorf("scenarios: there is no protocol %q", run.Protocol)
	}
	parameters, err := protocols.ParameterValues(protocol, run.Parameters)
	if err != nil {
		return nil, err
	}
	codec, err := r.codec()
	if err != nil {
		return nil, err
	}
	return &sim.Setup{
		Protocol: protocol, Tick: run.Cluster.Tick, Parameters: parameters, Members: run.Cluster.Members,
		Links: run.Links.Kind, Codec: codec, Clients: newClients(run, protocol),
		NewStateMachine: kv.Factory(protocol, run.Initial), Names: run.Cluster.Names(),
	}, nil
}

// newClients returns the clients of a run, each with its list of operations, followed by the
// clients that request membership changes and leadership transfers. The run's random operations
// must already have been generated.
func newClients(run *spec.Run, protocol protocols.Protocol) []sim.Client {
	all := make([]sim.Client, 0, len(run.Clients))
	for _, c := range run.Clients {
		client := sim.Client{ID: c.ID, Name: c.Name, Side: c.Side, Place: run.PlaceOf(&c), Contacts: c.Nodes, Timeout: c.Timeout}
		client.RetriesOnlyRefusals = protocol.Sharded && !protocol.SupportsRetries // It might execute a transfer twice.
		if c.Pool != "" {
			client.Pool = protocols.ClientID(1 + slices.IndexFunc(run.Clients, func(other spec.Client) bool { return other.Pool == c.Pool }))
		}
		if c.SameAs != "" {
			client.SameAs = protocols.ClientID(1 + slices.IndexFunc(run.Clients, func(other spec.Client) bool { return other.Name == c.SameAs }))
		}
		if c.IsFinalReader {
			client.IsFinalReader = true
			client.Rounds = 1 + int((FinalReadLimit(run)+c.Timeout-1)/c.Timeout) // The last begins when the time is up.
		}
		all = append(all, client)
	}
	all = append(all, nemesis.OperatorClients(run)...)
	subject := SubjectOf(run)
	counts := make([]int, len(all))
	for i := range run.Script {
		counts[run.Script[i].Client-1]++
	}
	for i, count := range counts {
		all[i].Script = slices.Grow(all[i].Script, count)
	}
	for i := range run.Script {
		operation := &run.Script[i]
		client := &all[operation.Client-1]
		client.Script = append(client.Script, sim.Operation{
			Number: i + 1, At: operation.At, Command: subject.Command(run, operation),
		})
	}
	return all
}

// serviceRequest returns the command that a client sends to a protocol's own service for an operation.
func serviceRequest(service *protocols.Service, o *spec.Operation) protocols.Command {
	request, err := service.ParseRequest(string(o.Body))
	if err != nil { // Scripted and random requests have both been parsed before.
		panic("scenarios: " + err.Error())
	}
	return request
}

// kvCommand returns the command that a client sends to a key-value store for an operation.
func kvCommand(o *spec.Operation) protocols.Command {
	switch o.Kind {
	case spec.Read:
		return kv.Command{Op: kv.Get, Key: o.Key}
	case spec.Write:
		return kv.Command{Op: kv.Put, Key: o.Key, Value: o.Value}
	case spec.CAS:
		return kv.Command{Op: kv.CAS, Key: o.Key, Value: o.Value, Expect: o.Expect, Absent: o.Absent}
	case spec.Delete:
		return kv.Command{Op: kv.Delete, Key: o.Key}
	case spec.Transfer:
		if o.AlsoRead != "" {
			return kv.Transfer(o.Key, o.To, o.Amount).WithRead(o.AlsoRead)
		}
		return kv.Transfer(o.Key, o.To, o.Amount)
	case spec.Transaction:
		return listTransaction(o.Lists)
	}
	panic(fmt.Sprintf("scenarios: no operation %q", o.Kind))
}

// simulatorConfig returns the simulator's configuration for run: the seed, the timeouts of
// connections, and the distributions of delays and losses.
func simulatorConfig(run *spec.Run, seed uint64) sim.Config {
	return sim.Config{
		Seed:        seed,
		Conditions:  initialLinks(run),
		DiskLatency: func(protocols.NodeID) network.Distribution { return run.Cluster.Disk.Latency },
		ClientDelay: run.Links.ClientDelay, ClientLoss: run.Links.ClientLoss, ClientDistance: clientDistance(run),
		StreamTimeout: run.Links.StreamTimeout, DialTimeout: run.Links.DialTimeout, AuditEvery: auditEvery,
		MaxSteps: uint64(run.MaxSteps),
	}
}

// clientDistance returns sim.Config.ClientDistance for a run.
func clientDistance(run *spec.Run) func(protocols.ClientID, protocols.NodeID) time.Duration {
	if run.Regions == nil {
		return nil
	}
	return func(client protocols.ClientID, node protocols.NodeID) time.Duration {
		if int(client) > len(run.Clients) { // The operator is in no region.
			return 0
		}
		return run.RoundTrips.Delay(run.Clients[client-1].Region, run.RegionOf(node))
	}
}

// listTransaction returns the command for a list-append transaction with the given reads and
// appends.
func listTransaction(steps []spec.ListStep) kv.Transaction {
	var t kv.Transaction
	for _, step := range steps {
		c := kv.Command{Op: kv.Get, Key: step.Key}
		if step.Element != "" {
			c = kv.Command{Op: kv.Append, Key: step.Key, Value: step.Element}
		}
		t.Commands = append(t.Commands, c)
	}
	return t
}

// initialLinks returns a function that gives the delay, loss and other conditions of each link
// before any fault. Links to the extra nodes of a subject have only a delay.
func initialLinks(run *spec.Run) func(from, to protocols.NodeID) network.Conditions {
	return func(from, to protocols.NodeID) network.Conditions {
		if int(max(from, to)) > len(run.Cluster.Nodes) {
			return network.Conditions{Delay: run.Links.Default.Delay}
		}
		return run.Links.ConditionsOf(from, to)
	}
}
