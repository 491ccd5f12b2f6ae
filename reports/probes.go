package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// A scenario's client sends one request at a time. What it sees of an outage therefore depends on its rate and on its
// timeout, and a blocked write delays its reads. So a report executes each run once more with probes beside the workload:
// requests at fixed intervals, none of which waits for another.

const (
	// probeInterval is the time between two probes of one kind from one place, unless that would exceed the limits below.
	probeInterval = 100 * time.Millisecond
	// probesMax limits the probes of one kind from one place.
	probesMax = 10_000
	// probedKeysMax limits the keys that probes use, so that they return to one that has failed.
	probedKeysMax = 50
	// probeClientsMax limits the clients that write probes. It is well below the number of sessions that a store remembers.
	probeClientsMax = 500
	// probingBefore and probingAfter say for how long probes are sent before the first fault and after the last.
	probingBefore = 2 * time.Second
	probingAfter  = 4 * time.Second
)

// A place stands for those clients of a random workload that are at the same location, and use the same nodes, timeout, keys and size of value.
type place struct {
	client   spec.Client
	workload *spec.Generator
	// kinds holds spec.Read, spec.Write or both, as in the workload.
	kinds []spec.OperationKind
}

// longestWait returns the time after which a request from the place has certainly ended.
func (p *place) longestWait() time.Duration {
	return p.client.Timeout * time.Duration(len(p.client.Nodes))
}

// placesToProbe returns the places from which a run reads or writes single keys at random. A script is measured as it
// stands, and so is a protocol in which probes would compete for locks.
func placesToProbe(run *spec.Run, protocol protocols.Protocol) (places []place) {
	if protocol.Sharded || run.Program != nil || run.Service != nil || len(run.Applications) > 0 {
		return nil
	}
	for i := range run.Random {
		kinds := probedKinds(&run.Random[i])
		for _, id := range run.Random[i].Clients {
			c := run.Clients[id-1]
			isSame := func(p *place) bool {
				return p.client.Timeout == c.Timeout && p.workload.Size == run.Random[i].Size && slices.Equal(p.workload.Keys, run.Random[i].Keys) &&
					slices.Equal(p.client.Nodes, c.Nodes) && p.client.Side == c.Side && p.client.Region == c.Region && p.client.Outside == c.Outside
			}
			if kinds != nil {
				p := findOrAppend(&places, isSame, place{client: c, workload: &run.Random[i]})
				p.kinds = slices.Compact(slices.Sorted(slices.Values(append(p.kinds, kinds...))))
			}
		}
	}
	return places
}

// probedKinds returns the kinds of probe for a generator, or nil if its keys are accounts or lists.
func probedKinds(g *spec.Generator) (kinds []spec.OperationKind) {
	for _, weight := range g.Mix {
		switch weight.Kind {
		case spec.Read:
			kinds = append(kinds, spec.Read)
		case spec.Write, spec.CAS, spec.Delete:
			kinds = append(kinds, spec.Write)
		default:
			return nil
		}
	}
	return kinds
}

// probedRun is a copy of a run to which probes are added.
type probedRun struct {
	spec.Run
	places []place
	// probeClients describes the clients at the end of Run.Clients.
	probeClients []probeClient
}

// probeClient is a client that sends probes of one kind.
type probeClient struct {
	// place is an index in probedRun.places.
	place int
	kind  spec.OperationKind
	// idleAt is the time by which its last probe has certainly ended.
	idleAt time.Duration
}

func newProbedRun(run spec.Run, places []place) *probedRun {
	run.Clients = slices.Clone(run.Clients)
	run.Script = slices.Clone(run.Script)
	run.Expect = spec.Expectation{}
	run.Liveness = 0
	run.MaxSteps = 0
	run.Until = 0
	return &probedRun{Run: run, places: places}
}

// addProbe adds a request from a place, and a client for it if none is certain to be idle. The run lasts until it has ended.
func (r *probedRun) addProbe(at time.Duration, place int, kind spec.OperationKind, key string) {
	p := &r.places[place]
	i := slices.IndexFunc(r.probeClients, func(c probeClient) bool { return c.place == place && c.kind == kind && c.idleAt < at })
	if i < 0 {
		i = len(r.probeClients)
		client := p.client
		client.ID = protocols.ClientID(len(r.Clients) + 1)
		client.Name, client.SameAs = fmt.Sprint("probe", client.ID), ""
		r.Clients = append(r.Clients, client)
		r.probeClients = append(r.probeClients, probeClient{place: place, kind: kind})
	}
	r.probeClients[i].idleAt = at + p.longestWait()
	r.Until = max(r.Until, at+p.longestWait())
	probe := spec.Operation{At: at, Client: r.Clients[len(r.Clients)-len(r.probeClients)+i].ID, Kind: kind, Key: key}
	if kind == spec.Write {
		probe.Value = fmt.Sprint("probe", len(r.Script))
		probe.Value += strings.Repeat("_", max(0, p.workload.Size-len(probe.Value)))
	}
	r.Script = append(r.Script, probe)
}

// placeOf returns the index of the place from which an operation has come, or -1 if it is no probe.
func (r *probedRun) placeOf(op *measure.Operation) int {
	if i := int(op.Session) - 1 - (len(r.Clients) - len(r.probeClients)); i >= 0 {
		return r.probeClients[i].place
	}
	return -1
}

// addRegularProbes adds probes of the workload's keys for the given period, and returns the interval between them.
func (r *probedRun) addRegularProbes(from, until time.Duration) (interval time.Duration) {
	waits := sumOf(r.places, func(p place) int64 { return int64(min(p.longestWait(), until-from)) })
	interval = max(probeInterval, (until-from)/probesMax, time.Duration(waits/probeClientsMax))
	for i, p := range r.places {
		for k, kind := range p.kinds {
			offset := interval * time.Duration(4*i+2*k+1) / time.Duration(4*len(r.places))
			for n := 0; from+offset+time.Duration(n)*interval < until; n++ {
				r.addProbe(from+offset+time.Duration(n)*interval, i, kind, p.workload.Keys[(n+i)%min(len(p.workload.Keys), probedKeysMax)])
			}
		}
	}
	return interval
}

// probingPeriod returns when to probe a run that has been measured without probes.
func probingPeriod(s *sample, workload *spec.Generator) (from, until time.Duration) {
	if len(s.faults) == 0 {
		return max(workload.From, workload.Until-probingAfter), workload.Until
	}
	start := time.Duration(s.during.From)
	return max(min(workload.From, start), start-probingBefore), min(time.Duration(s.end), time.Duration(s.during.To)+probingAfter)
}
