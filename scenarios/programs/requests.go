package programs

import (
	"cmp"
	"fmt"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Requests converts generated operations into requests of the Maelstrom workload that the
// run's program implements, and adds that workload's final requests. Values are small numbers, as
// in Maelstrom.
func (*subject) Requests(run *spec.Run, drawn []spec.Operation, seed uint64) (script []spec.Operation) {
	w, random := workloads.ByName(run.Program.Workload), sim.Stream(seed, "requests", 0)
	turn := workloads.Turn{Random: &random}
	if len(run.Script) > 0 {
		turn.Number = 1000 // The lower numbers are left to the script.
	}
	for i := range run.Random {
		turn.Keys = max(turn.Keys, len(run.Random[i].Keys))
	}
	turn.MaxTxnLength = cmp.Or(run.Program.MaxTxnLength, workloads.DefaultMaxTxnLength)
	turn.Pool = workloads.NewKeyPool(turn.Keys, cmp.Or(run.Program.MaxWritesPerKey, workloads.DefaultMaxWritesPerKey))
	addRequests := func(at time.Duration, client protocols.ClientID, bodies []string) {
		for _, body := range bodies {
			script = append(script, spec.Operation{At: at, Client: client, Kind: spec.Request, Body: spec.Body(body)})
		}
	}
	written := map[string][]string{}
	for _, o := range workload.SortByStart(drawn) {
		turn.Number, turn.IsRead = turn.Number+1, o.Kind == spec.Read
		if w.Generate != nil {
			addRequests(o.At, o.Client, w.Generate(turn))
			continue
		}
		values, op := written[o.Key], spec.Operation{At: o.At, Client: o.Client, Kind: o.Kind, Key: o.Key}
		switch {
		case o.Kind != spec.CAS:
		case len(values) == 0 || turn.Number%8 == 0: // A CAS must not create a key.
			op.Key, op.Expect, op.Value = "0", "0", fmt.Sprint(turn.Number)
			script = append(script, op)
			continue
		default: // Expect a recent value, so that the CAS often succeeds.
			op.Expect = values[len(values)-1-int(network.Below(&random, uint64(min(len(values), 2))))]
		}
		if !turn.IsRead {
			op.Value = fmt.Sprint(turn.Number)
			written[o.Key] = append(values, op.Value)
		}
		script = append(script, op)
	}
	final := run.Until - run.Program.FinalRequestLead()
	for i := 0; w.FinalRequests != nil && i < len(run.Clients); i++ {
		for left := time.Duration(catchUpRounds); w.CatchUpRequests != nil && left > 0; left-- {
			addRequests(max(0, final-run.Program.Settle*left/catchUpRounds), run.Clients[i].ID, w.CatchUpRequests(turn))
		}
		addRequests(max(0, final), run.Clients[i].ID, w.FinalRequests(turn))
	}
	return script
}

// catchUpRounds is how often a client sends its workload's catch-up requests while the nodes converge.
const catchUpRounds = 2

func (*subject) Command(_ *spec.Run, o *spec.Operation) protocols.Command {
	if o.Kind == spec.Request {
		return guest.Request(o.Body)
	}
	return workloads.RegisterRequest(history.Kind(o.Kind), o.Key, o.Expect, o.Value)
}

func (*subject) Expect(run *spec.Run, e *checker.Expectations) {
	e.Workload, e.WorkloadSettleTime = run.Program.Workload, run.Program.Settle
	e.Stats = run.Expect.Stats
	e.Allow, _ = history.ParseAnomalies(run.Program.Allow) // The parser has validated both.
	e.Forbid, _ = history.ParseAnomalies(run.Program.Forbid)
}
