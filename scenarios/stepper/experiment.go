package stepper

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// This file turns a playground with the user's requests and faults into a scenario file, and back.

// Experiment returns a scenario file with a run for each of the playground's designs, and the user's requests and faults,
// or the reason why there is none. It gives the same answers.
func (t *Tree) Experiment() (file string, refusal i18n.Message) {
	if !t.IsPlayground() {
		return "", i18n.New("stepper.refusal.no-playground")
	}
	file, ok := t.experiment.write(t.Branch().Interventions, t.Seed, t.Now())
	if !ok {
		refusal = i18n.New("stepper.refusal.single-message")
	}
	return file, refusal
}

// write returns the scenario file. ok is false if the scenario language has no words for one of the interventions.
func (e *experiment) write(interventions []trace.Intervention, seed uint64, moment time.Duration) (file string, ok bool) {
	var moved, script, timeline []spec.Mapping
	var names []string
	until := 2 * restTime
	for i, in := range interventions {
		entry := spec.Mapping{"at", in.At}
		until = max(until, in.At+2*restTime)
		switch r := in.Request; {
		case !waitsForTime(&in):
			return "", false
		case r != nil:
			client := r.Client
			if client != clientNames[r.Node-1] {
				client += "-" + nodeName(r.Node)
			}
			if client != r.Client && !slices.Contains(names, client) {
				names = append(names, client)
				moved = append(moved, spec.Mapping{"name", client, "at", nodeName(r.Node), "timeout", runner.RequestTimeout, "same-as", r.Client})
			}
			script = append(script, slices.Concat(entry, spec.Mapping{"client", client}, describeOperation(r)))
			if r.Aim != nil {
				timeline = append(timeline, describeAim(in.At, r))
			}
		case in.InjectFault.Kind != sim.ResumeNode: // The entry of the pause has its length.
			action := e.describeFault(interventions[i:])
			if action == nil {
				return "", false
			}
			timeline = append(timeline, append(entry, action...))
		}
	}
	heading := spec.Mapping{"name", "experiment", "title", "An experiment from the playground", "seed", seed, "moment", moment}
	plan := spec.Mapping{"workload", spec.Mapping{"script", script}, "timeline", timeline, "until", until, "runs", e.describeRuns()}
	return slices.Concat(heading, e.describeClusters(moved), plan).YAML(), true
}

func nodeName(node protocols.NodeID) string { return fmt.Sprint("n", int(node)) }

// describeClusters returns the part of a scenario file that both designs share. The accounts a and z are at
// the ends of the alphabet, so that a transfer spans two shards.
func (e *experiment) describeClusters(movedClients []spec.Mapping) spec.Mapping {
	var clients []spec.Mapping
	for i, name := range clientNames[:e.Nodes] {
		clients = append(clients, spec.Mapping{"name", name, "at", nodeName(protocols.NodeID(i + 1)), "timeout", runner.RequestTimeout})
	}
	cluster := spec.Mapping{"nodes", e.Nodes, "tick", 100 * time.Millisecond}
	links := spec.Mapping{"delay", spec.Mapping{"uniform", []time.Duration{8 * time.Millisecond, 12 * time.Millisecond}}}
	initial := spec.Mapping{playgroundKey, "old", "a", 100, "z", 100}
	if e.Question == QuestionTransfers {
		links, initial = describeDatabases()
	}
	return spec.Mapping{"level", string(spec.Values), "cluster", cluster, "links", links, "clients", append(clients, movedClients...), "initial", initial}
}

// secondRunSuffix tells the runs of one design apart.
const secondRunSuffix = "-2"

// describeRuns returns the section `runs`, in which each design has its own name.
func (e *experiment) describeRuns() (runs spec.Mapping) {
	names := []string{e.Protocol, e.Versus}
	if e.Versus == e.Protocol {
		names[1] += secondRunSuffix
	}
	for i, d := range e.designs {
		var parameters spec.Mapping
		for _, name := range slices.Sorted(maps.Keys(d.parameters)) {
			parameters = append(parameters, name, d.parameters[name])
		}
		title := d.Title
		if d.changed != nil {
			title = d.protocol.Name + " with " + d.changedSettings(d.parameters)
		}
		run := spec.Mapping{"title", title, "protocol", d.protocol.Name, "parameters", parameters}
		if i == 0 && e.Versus != "" {
			run = append(run, "beside", names[1])
		}
		runs = append(runs, names[i], run)
	}
	return runs
}

// changedSettings returns the changed ones of the given parameters in the form of Playground.Settings.
func (d *chosenDesign) changedSettings(parameters map[string]string) string {
	var settings []string
	for _, name := range d.changed {
		settings = append(settings, name+"="+parameters[name])
	}
	return strings.Join(settings, " ")
}

// describeOperation returns a request in the scenario language.
func describeOperation(r *trace.Request) spec.Mapping {
	switch {
	case r.Value != "":
		return spec.Mapping{"write", r.Key, "value", r.Value}
	case r.To != "":
		return spec.Mapping{"transfer", spec.Mapping{"from", r.Key, "to", r.To, "amount", cmp.Or(r.Amount, 1)}}
	}
	return spec.Mapping{"read", r.Key}
}

// describeAim returns the failure that meets a transfer in the scenario language.
func describeAim(at time.Duration, r *trace.Request) spec.Mapping {
	entry := runner.AimedEntry(at, r)
	event := spec.Mapping{"note", entry.On.Note, "node", nodeName(r.Node)}
	if entry.On.Note == "" {
		event = spec.Mapping{"receive", entry.On.Receive, "from", nodeName(entry.On.From), "to", nodeName(entry.On.To)}
	}
	when := spec.Mapping{"at", at, "on", event, "within", entry.Within}
	if r.Aim.Failure == trace.IsolatePayee {
		return append(when, "partition", spec.Mapping{"isolate", nodeName(r.Aim.Payee)})
	}
	return append(when, "crash", nodeName(r.Node), "keep", "none")
}

// readAim returns the failure that a run aims at the transfer r, which is sent at the given time, or nil.
func readAim(run *spec.Run, at time.Duration, r trace.Request) *trace.Aim {
	for _, failure := range aimedFailures {
		for _, step := range aimedSteps {
			r.Aim = &trace.Aim{Failure: failure, Step: step, Payer: payerNode, Payee: payeeNode}
			aimed := runner.AimedEntry(at, &r)
			if slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
				return e.At == at && e.On != nil && e.On.Note == aimed.On.Note && e.Action.Kind() == aimed.Action.Kind()
			}) {
				return r.Aim
			}
		}
	}
	return nil
}

// describeFault returns the fault of interventions[0] in the scenario language, or nil if that has no words for it.
func (e *experiment) describeFault(interventions []trace.Intervention) spec.Mapping {
	fault := interventions[0].InjectFault
	var links []string
	for _, link := range fault.Pairs {
		links = append(links, nodeName(link.From)+" -> "+nodeName(link.To))
	}
	switch fault.Kind {
	case sim.CrashNode:
		return spec.Mapping{"crash", nodeName(fault.Node), "keep", "none"}
	case sim.RestartNode:
		return spec.Mapping{"restart", nodeName(fault.Node)}
	case sim.PauseNode:
		at := 1 + slices.IndexFunc(interventions[1:], func(i trace.Intervention) bool { return i.InjectFault != nil && i.InjectFault.Node == fault.Node })
		if interventions[at].InjectFault.Kind == sim.ResumeNode {
			return spec.Mapping{"pause", nodeName(fault.Node), "for", interventions[at].At - interventions[0].At}
		}
		return spec.Mapping{"pause", nodeName(fault.Node)}
	case sim.CutLinks:
		sides := groupBySide(numberSides(e.Nodes, fault.Pairs))
		if !slices.Equal(network.Split(sides...), fault.Pairs) {
			return spec.Mapping{"partition", spec.Mapping{"cut", links}}
		}
		names := make([][]string, len(sides))
		for i, side := range sides {
			for _, node := range side {
				names[i] = append(names[i], nodeName(node))
			}
		}
		return spec.Mapping{"partition", names}
	case sim.HealLinks:
		if len(links) == 0 {
			return spec.Mapping{"heal", "all"}
		}
		return spec.Mapping{"heal", links}
	}
	return nil
}

// OpenExperiment returns the playground from which a scenario was saved, with its requests and faults. It returns nil
// unless saving that playground would give the same runs, so an experiment that was edited beyond what a playground can
// do is opened as any other scenario.
func OpenExperiment(lab *scenarios.Lab, scenario *spec.Scenario, seed uint64) *Source {
	first := &scenario.Runs[0]
	if len(scenario.Runs) > 2 || first.Level != spec.Values || first.HasNarration() || len(first.Cluster.Nodes) > maxPlaygroundNodes {
		return nil
	}
	var choices []choice
	for _, run := range scenario.Runs {
		c := choice{id: strings.TrimSuffix(run.Name, secondRunSuffix)}
		for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
			c.settings += name + "=" + run.Parameters[name] + " "
		}
		d, _ := c.resolve(lab, len(first.Cluster.Nodes)) // Source gives the reason.
		choices = append(choices, choice{c.id, d.changedSettings(run.Parameters)})
	}
	interventions := readInterventions(first)
	p := Playground{Nodes: len(first.Cluster.Nodes)}
	if _, hasRegister := first.Initial[playgroundKey]; !hasRegister {
		p.Question = QuestionTransfers
	}
	source, refusal := p.withChoices(choices...).Source(lab, seed, interventions...)
	if !refusal.IsZero() {
		return nil
	}
	file, _ := source.experiment.write(interventions, seed, scenario.Moment)
	again, err := lab.Parse(scenario.Name, strings.NewReader(file))
	if err != nil {
		return nil
	}
	for i := range again.Runs { // A design may have been renamed since.
		again.Runs[i].Title = scenario.Runs[i].Title
	}
	if again.Heading = scenario.Heading; spec.Render(again) != spec.Render(scenario) {
		return nil
	}
	source.Scenario.Moment = scenario.Moment
	return source
}

// readInterventions returns those of a run's requests and faults that a user can make, in the order of their times.
func readInterventions(run *spec.Run) (interventions []trace.Intervention) {
	for _, o := range run.Script {
		client := &run.Clients[o.Client-1]
		request := trace.Request{Client: cmp.Or(client.SameAs, client.Name), Node: client.Nodes[0], Key: o.Key, Value: o.Value, To: o.To}
		if o.Amount > 1 {
			request.Amount = o.Amount
			request.Aim = readAim(run, o.At, request)
		}
		interventions = append(interventions, trace.Intervention{At: o.At, Request: &request})
	}
	add := func(at time.Duration, fault sim.Fault) {
		interventions = append(interventions, trace.Intervention{At: at, InjectFault: &fault})
	}
	for i, entry := range run.Timeline {
		if entry.On != nil {
			continue
		}
		switch a := entry.Action.(type) {
		case spec.Crash:
			add(entry.At, sim.Fault{Kind: sim.CrashNode, Node: a.Node.Node})
		case spec.Restart:
			add(entry.At, sim.Fault{Kind: sim.RestartNode, Node: a.Node.Node})
		case spec.Pause:
			if add(entry.At, sim.Fault{Kind: sim.PauseNode, Node: a.Node.Node}); a.For > 0 {
				add(entry.At+a.For, sim.Fault{Kind: sim.ResumeNode, Node: a.Node.Node})
			}
		case spec.Heal:
			add(entry.At, sim.Fault{Kind: sim.HealLinks, Pairs: readLinks(a.Pairs, nil)})
		case spec.Partition:
			add(entry.At, sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprint("entry ", i+1), Pairs: readLinks(a.Pairs, a.Groups)})
		}
	}
	slices.SortStableFunc(interventions, func(a, b trace.Intervention) int { return cmp.Compare(a.At, b.At) })
	return slices.DeleteFunc(interventions, func(i trace.Intervention) bool { return i.Check(len(run.Cluster.Nodes), 0, 0) != nil })
}

// readLinks returns the given links, and those between the groups.
func readLinks(pairs []spec.TargetPair, groups [][]spec.Target) (links []network.Pair) {
	for _, pair := range pairs {
		links = append(links, network.Pair{From: pair.From.Node, To: pair.To.Node})
	}
	sides := make([][]protocols.NodeID, len(groups))
	for i, group := range groups {
		for _, target := range group {
			sides[i] = append(sides[i], target.Node)
		}
	}
	return append(links, network.Split(sides...)...)
}
