package runner

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

const (
	// RequestTimeout is how long a client waits for the answer to a request that a user has sent by hand.
	RequestTimeout = 3 * time.Second
	// timeAfterIntervention is how long a run without narration goes on after an intervention that has a time.
	timeAfterIntervention = 10 * time.Second
	// maxExtension limits how far interventions extend a run. They may come from a link, which could otherwise
	// keep a browser busy for ever.
	maxExtension = time.Hour
)

// planInterventions adds the user's requests to the script of run, where the checker treats them like any
// others, and makes the run long enough to show the consequences.
func planInterventions(run *spec.Run, interventions []trace.Intervention) error {
	plannedEnd := run.Until
	for i, intervention := range interventions {
		if intervention.At-plannedEnd > maxExtension {
			return fmt.Errorf("intervention %d comes more than %v after the end of the run", i+1, maxExtension)
		}
		if intervention.At > 0 && !run.HasNarration() { // A narrated run goes on until it is quiet.
			run.Until = max(run.Until, intervention.At+timeAfterIntervention)
		}
		if intervention.Request == nil {
			continue
		}
		if run.Capabilities().HasOwnWorkload || run.Service != nil {
			return errors.New("only a key-value store takes requests by hand")
		}
		if err := intervention.Check(len(run.Cluster.Nodes), len(run.Clients), len(run.Timeline)); err != nil {
			return fmt.Errorf("intervention %d: %w", i+1, err)
		}
		addRequest(run, intervention.At, intervention.Request)
	}
	return nil
}

// addRequest adds a request to the script of run. It copies the slices, which belong to the scenario.
func addRequest(run *spec.Run, at time.Duration, r *trace.Request) {
	operation := spec.Operation{At: at, Client: clientAt(run, r.Client, r.Node), Kind: spec.Read, Key: r.Key, Value: r.Value, To: r.To}
	switch {
	case r.Value != "":
		operation.Kind = spec.Write
	case r.To != "":
		operation.Kind = spec.Transfer
		operation.Amount = cmp.Or(r.Amount, 1)
	}
	if r.Aim != nil {
		run.Timeline = append(slices.Clip(run.Timeline), AimedEntry(at, r))
	}
	position := sort.Search(len(run.Script), func(i int) bool { return run.Script[i].At > at })
	run.Script = slices.Insert(slices.Clone(run.Script), position, operation)
}

// AimedEntry returns the entry of a timeline for the failure that meets a transfer. r.Aim must not be nil.
func AimedEntry(at time.Duration, r *trace.Request) spec.Entry {
	entry := spec.Entry{At: at, Within: time.Second, Action: spec.Crash{Node: spec.Target{Node: r.Node}, Keep: spec.KeepNone}}
	if r.Aim.Failure == trace.IsolatePayee {
		entry.Action = spec.Partition{Shape: spec.ShapeGroups, Groups: [][]spec.Target{{{Node: r.Aim.Payee}}, {{Role: spec.Rest}}}}
	}
	entry.On = map[string]*spec.Event{
		trace.BeforeVotes:   {Note: string(protocols.TxnStarted), Node: r.Node},
		trace.AfterVotes:    {Receive: spec.AnyName, From: r.Aim.Payer, To: r.Node},
		trace.AfterDecision: {Note: string(protocols.Decided), Node: r.Node},
	}[r.Aim.Step]
	return entry
}

// clientAt returns the client of run that has the given name and is at the node, and adds it if there is none.
func clientAt(run *spec.Run, name string, node protocols.NodeID) protocols.ClientID {
	place := run.Cluster.Nodes[node-1].Name
	added := spec.Client{ID: protocols.ClientID(len(run.Clients) + 1), Name: name, Nodes: []protocols.NodeID{node}, Side: place, Timeout: RequestTimeout}
	for _, c := range run.Clients {
		if cmp.Or(c.SameAs, c.Name) != name {
			continue
		}
		if c.Nodes[0] == node {
			return c.ID
		}
		added.Name, added.SameAs = name+"-"+place, name
	}
	run.Clients = append(slices.Clip(run.Clients), added)
	return added.ID
}

// lastDeadline returns the time at which a request would time out that is sent with the last intervention that has a time, or 0.
func lastDeadline(interventions []trace.Intervention) (deadline time.Duration) {
	for _, intervention := range interventions {
		if intervention.At > 0 {
			deadline = intervention.At + RequestTimeout
		}
	}
	return deadline
}
