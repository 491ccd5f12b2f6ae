package stepper

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// This file has the playground's second question: a transfer between two of three databases, which the third coordinates.

// QuestionTransfers is the value of Playground.Question for ACID against BASE.
const QuestionTransfers = "transfers"

const (
	coordinatorNode, payerNode, payeeNode protocols.NodeID = 1, 2, 3

	transferAmount = 10
)

// transferAccounts holds the account of each database.
var transferAccounts = []string{"a", "b", "c"}

// TransfersPlayground returns two-phase commit beside three-phase commit.
func TransfersPlayground() Playground {
	return Playground{Question: QuestionTransfers, Nodes: len(transferAccounts), Protocol: "2pc", Versus: "3pc"}
}

// IsAboutTransfers reports whether s is a playground with QuestionTransfers.
func (s *Source) IsAboutTransfers() bool { return s.Playground().Question == QuestionTransfers }

// describeDatabases returns the links and the accounts. The payer is furthest away, so that in every design its answer
// is the last vote, and reaches the coordinator before anything of the payer's reaches the payee.
func describeDatabases() (links, initial spec.Mapping) {
	var between []spec.Mapping
	for i, node := range []protocols.NodeID{coordinatorNode, payeeNode} {
		delay, payer, other := time.Duration(15+10*i)*time.Millisecond, nodeName(payerNode), nodeName(node)
		between = append(between, spec.Mapping{"from", payer, "to", other, "delay", delay}, spec.Mapping{"from", other, "to", payer, "delay", delay})
	}
	links = spec.Mapping{"delay", 10 * time.Millisecond, "between", between}
	for _, account := range transferAccounts {
		initial = append(initial, account, 100)
	}
	return links, initial
}

// AimedFailures lists one failure at each step of a transfer.
type AimedFailures struct {
	// Title names the failure.
	Title i18n.Message
	// Steps holds a command AimFailure for each step.
	Steps []MenuEntry
}

var aimedFailures, aimedSteps = []string{trace.CrashCoordinator, trace.IsolatePayee}, []string{trace.BeforeVotes, trace.AfterVotes, trace.AfterDecision}

// AimedFailures returns the failures that can meet a transfer, or nil outside the playground of transfers.
func (s *Source) AimedFailures() (all []AimedFailures) {
	for i := 0; i < len(aimedFailures) && s.IsAboutTransfers(); i++ {
		failures := AimedFailures{Title: i18n.New("playground.aim." + aimedFailures[i])}
		for k, step := range aimedSteps {
			command := Command{Name: AimFailure, Number: i*len(aimedSteps) + k + 1}
			failures.Steps = append(failures.Steps, MenuEntry{Label: i18n.New("playground.step." + step), Command: command})
		}
		all = append(all, failures)
	}
	return all
}

// aimFailure translates the command AimFailure. The transfer waits until the clusters have recovered from earlier faults.
func (t *Tree) aimFailure(number int) (interventions []trace.Intervention, refusal i18n.Message) {
	if !t.IsAboutTransfers() || number < 1 || number > len(aimedFailures)*len(aimedSteps) {
		return nil, i18n.New("stepper.refusal.no-such-item")
	}
	transfer := trace.Intervention{At: t.Now(), Request: &trace.Request{
		Client: clientNames[coordinatorNode-1], Node: coordinatorNode, Key: transferAccounts[payerNode-1], To: transferAccounts[payeeNode-1], Amount: transferAmount,
		Aim: &trace.Aim{Failure: aimedFailures[(number-1)/len(aimedSteps)], Step: aimedSteps[(number-1)%len(aimedSteps)], Payer: payerNode, Payee: payeeNode},
	}}
	if interventions = t.repairs(); interventions != nil {
		transfer.At += restTime
	} else if t.isWaiting(transfer.Request.Client) {
		refusal = i18n.New("stepper.refusal.client-waits", "Client", transfer.Request.Client)
	}
	return append(interventions, transfer), refusal
}

// repairs returns the interventions that end all faults of both clusters.
func (t *Tree) repairs() (interventions []trace.Intervention) {
	faults := t.Branch().FaultsAt(t.Step())
	if other := t.Beside(); other != nil {
		others := other.Branch().FaultsAt(other.Step())
		faults = FaultState{Down: slices.Concat(faults.Down, others.Down), Paused: faults.Paused, Cut: slices.Concat(faults.Cut, others.Cut)}
	}
	add := func(fault sim.Fault) {
		interventions = append(interventions, trace.Intervention{At: t.Now(), InjectFault: &fault})
	}
	for _, node := range slices.Compact(slices.Sorted(slices.Values(faults.Down))) {
		add(sim.Fault{Kind: sim.RestartNode, Node: node})
	}
	for _, node := range faults.Paused {
		add(sim.Fault{Kind: sim.ResumeNode, Node: node})
	}
	if len(faults.Cut) > 0 {
		add(sim.Fault{Kind: sim.HealLinks})
	}
	return interventions
}

// lastCoordinator returns the node that has got the user's last transfer, or that will get the first.
func (t *Tree) lastCoordinator() protocols.NodeID {
	for _, request := range t.ownRequests() {
		if request.To != "" {
			return request.Node
		}
	}
	return coordinatorNode
}

func isAimed(intervention trace.Intervention) bool {
	return intervention.Request != nil && intervention.Request.Aim != nil
}

// markAimedFault tells a fault which of the user's transfers it belongs to, if any.
func (b *Branch) markAimedFault(a *action) {
	for _, in := range slices.Backward(b.Interventions) {
		if in.At > a.time {
			continue
		}
		if isAimed(in) && in.At < a.time {
			a.aimedAt, a.text = in.At, i18n.New("playground.aimed", "Fault", a.text, "Step", i18n.New("playground.step."+in.Request.Aim.Step))
		}
		return
	}
}

// suggestFailure returns Values.Hint for transfers. It leads through the failures that tell the designs apart.
func (t *Tree) suggestFailure() i18n.Message {
	for _, failure := range aimedFailures {
		if !slices.ContainsFunc(t.ownRequests(), func(r *trace.Request) bool { return r.Aim != nil && r.Aim.Failure == failure }) {
			return i18n.New("playground.hint.transfer." + failure)
		}
	}
	if !slices.ContainsFunc(t.experiment.designs, func(d chosenDesign) bool { return d.family() == familyBASE }) {
		return i18n.New("playground.hint.base")
	}
	return i18n.Message{}
}

// accountsOf returns the keys of a run whose nodes are databases that only transfers change, or else nil.
func (t *Tree) accountsOf() []string {
	run := t.Branch().Run
	isOther := func(o spec.Operation) bool { return o.Kind != spec.Transfer && o.Kind != spec.Read }
	isTransfer := func(o spec.Operation) bool { return o.Kind == spec.Transfer }
	if !t.World().Setup().Protocol.Sharded || !takesRequests(run) || slices.ContainsFunc(run.Script, isOther) || !t.IsAboutTransfers() && !slices.ContainsFunc(run.Script, isTransfer) {
		return nil
	}
	return slices.Sorted(maps.Keys(run.Initial))
}

// accountAt returns the account of a node in the playground of transfers, or the payee's for a node that it lacks.
func accountAt(node protocols.NodeID) string {
	return transferAccounts[min(cmp.Or(node, payeeNode), payeeNode)-1]
}
