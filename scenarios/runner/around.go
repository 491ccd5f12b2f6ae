package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
)

// Around returns what `check SCENARIO` explores: the run's cluster, clients and operations.
// Up to an instant, the parameter `from`, the run is played as written. From then on each
// fault of the timeline may come at any time, at any node, and every order of events is
// explored, within the bounds that the parameters set.
func (l *Runner) Around(scenario *spec.Scenario, run *spec.Run, mutant string) (*explore.Entry, error) {
	wrap, err := l.wrapper(mutant, run.Protocol)
	if err != nil {
		return nil, err
	}
	return l.around(scenario, run, mutant, wrap)
}

func (l *Runner) around(scenario *spec.Scenario, run *spec.Run, mutant string, wrap func(protocols.Node) protocols.Node) (*explore.Entry, error) {
	if run.Program != nil {
		return nil, errProgram
	}
	codec, err := l.worldCodec()
	if err != nil {
		return nil, err
	}
	setup, err := l.setup(run, nil)
	if err != nil {
		return nil, err
	}
	protocol := setup.Protocol
	protocol.Links = run.Links.Kind
	if len(run.Applications) > 0 {
		protocol.Lab.CheckBounds = nil // those bounds suit the service alone, and are far too wide with applications
	}
	course := newCourse(run, protocol)
	from := course.start()
	if given, err := time.ParseDuration(run.Check["from"]); err == nil {
		from = given
	}
	own := slices.DeleteFunc(ownParameters(protocol), func(p explore.Parameter) bool { return run.Check[p.Name] == "" })
	parameters := slices.Concat([]explore.Parameter{
		{Name: "scenario", Free: true, Default: scenario.Canonical, Help: "the scenario, which is named instead of a model"},
		{Name: "run", Free: true, Default: run.Name, Help: "its run, which --run names"},
	}, aroundParameters(from.String()), boundParameters(protocol), own)
	known, _ := l.mutant(mutant) // none has the name ""
	sees := map[string]string{}
	if wrap != nil {
		sees["refine"] = "off" // what comes of an error tells more than that it is one
	}
	return &explore.Entry{
		Name: scenario.Name, Summary: cmp.Or(run.Title, scenario.Title),
		Parameters: withDefaults(parameters, worldLimits, map[string]string{"idle": "1", "endings": strconv.Itoa(endings(run))}, protocol.Lab.CheckBounds, sees, course.faults(from), run.Check),
		New: func(values explore.Values) (explore.Model, error) {
			if values["scenario"] != scenario.Canonical || values["run"] != run.Name {
				return nil, errors.New("to check another scenario or run, name it instead of using --set")
			}
			from, err := time.ParseDuration(values["from"])
			if err != nil || from < 0 || from > run.Until {
				return nil, &protocols.ParameterError{Name: "from", Value: values["from"], Must: "an instant of the run, from 0s to " + run.Until.String()}
			}
			set := maps.Clone(setup.Parameters)
			for _, p := range own {
				set[p.Name] = values[p.Name]
			}
			config := nodes.Config{
				Protocol: protocol, Parameters: set, Tick: run.Cluster.Tick, Codec: codec, Wrap: wrap, Trusting: known.SkipConfigCheck,
				Names: setup.Names, Members: run.Cluster.Members, Machine: setup.NewStateMachine, Seen: watched(run),
			}
			asked, numbers := course.clients(from, values.Number("clients"), values.Number("operations"))
			config.Clients = asked
			if config.Limits.Before, err = course.play(from, numbers); err != nil {
				return nil, err
			}
			if ended := l.ended(run); ended != nil && values.Number("endings") > 0 && values["eventually"] == "off" && cmp.Or(values["changes"], "0") == "0" {
				ending, options := course.ending(from, numbers), Options{Seed: 1, Mutant: mutant, SkipHash: true}
				ending.Parameters = set
				config.Ending = nodes.Ending{Properties: ended, Most: values.Number("endings"), Play: func(ctx context.Context, lead nodes.Lead) ([]verdict.Verdict, error) {
					return l.playOn(ctx, ending, options, lead, ended)
				}}
			}
			return boundWorld(&config, values)
		},
	}, nil
}

// AroundDocument is Around for a scenario of which only the document is left.
func (l *Runner) AroundDocument(document, run, mutant string) (*explore.Entry, error) {
	scenario, err := l.Parse("scenario", strings.NewReader(document))
	if err != nil {
		return nil, err
	}
	found, err := runNamed(scenario, run)
	if err != nil {
		return nil, err
	}
	return l.Around(scenario, found, mutant)
}

// IsBound reports whether name is a bound on the exploration around scenarios.
func IsBound(name string) bool {
	return slices.ContainsFunc(bounds(), func(p explore.Parameter) bool { return p.Name == name })
}

// bounds are the parameters that `check` of a scenario sets, of all protocols together.
func bounds() []explore.Parameter {
	return append(aroundParameters("0s"), boundParameters(protocols.Protocol{Name: "zab", SupportsReconfigure: true})...)
}

// endingsMax bounds the parameter endings.
const endingsMax = 1_000_000

// aroundParameters say which part of a scenario is explored.
func aroundParameters(from string) []explore.Parameter {
	return []explore.Parameter{
		{Name: "from", Free: true, Default: from, Help: "the time up to which the scenario is played as written; later events may happen at any time"},
		explore.Count("clients", 2, 0, worldClientsMax, "how many of the clients with later operations to include, the first ones"),
		explore.Count("operations", 1, 0, worldOperationsMax, "how many operations of each to include"),
		explore.Count("endings", 0, 0, endingsMax, "from how many quiet states, the nearest ones, the rest of the scenario is simulated, to judge what needs time or the end of a run"),
	}
}

// course is a run as a sequence of events, instant by instant.
type course struct {
	run *spec.Run
	// electing: the protocol has leaders, for which the scenario leaves time.
	electing bool
	entries  []spec.Entry // with the ends of partitions
	jumped   int          // how many clocks have jumped of those that jump together
}

func newCourse(run *spec.Run, protocol protocols.Protocol) *course {
	c := &course{run: run, electing: protocol.HasInvariant("one-leader-an-epoch"), entries: slices.Clone(run.Timeline)}
	for _, entry := range run.Timeline {
		if p, ok := entry.Action.(spec.Partition); ok && p.For > 0 {
			c.entries = append(c.entries, spec.Entry{At: entry.At + p.For, Action: spec.Heal{All: true}})
		}
	}
	slices.SortStableFunc(c.entries, func(a, b spec.Entry) int { return cmp.Compare(a.At, b.At) })
	return c
}

// start returns the instant just before the first fault or, without one, before the
// first operation.
func (c *course) start() time.Duration {
	first := c.run.Until
	for _, entry := range c.entries {
		if entry.Action.Kind() != "" {
			first = min(first, entry.At)
		}
	}
	if first == c.run.Until {
		for _, o := range c.run.Script {
			first = min(first, o.At)
		}
		for _, g := range c.run.Random {
			first = min(first, g.From)
		}
	}
	return max(0, first-time.Millisecond)
}

// electionTicks is how long a cluster must be left alone to elect a leader.
const electionTicks = 5

// play returns what happens up to an instant, given the numbers of the clients. Between two
// instants everything in flight arrives and, if they are far enough apart, a leader is elected.
func (c *course) play(from time.Duration, numbers map[protocols.ClientID]int) ([]nodes.Act, error) {
	c.jumped = 0
	if from == 0 {
		return nil, nil
	}
	var acts []nodes.Act
	last := time.Duration(0)
	until := func(at time.Duration) {
		if at > last {
			acts = append(acts, nodes.Act{Kind: nodes.Settle})
		}
		if c.electing && at-last > electionTicks*c.run.Cluster.Tick {
			acts = append(acts, nodes.Act{Kind: nodes.Elect})
		}
		last = at
	}
	script, entries := c.run.Script, c.entries
	for {
		operation := len(script) > 0 && script[0].At <= from
		entry := len(entries) > 0 && entries[0].At <= from
		switch {
		case operation && (!entry || script[0].At <= entries[0].At):
			until(script[0].At)
			acts = append(acts, nodes.Act{Kind: nodes.Invoke, Client: numbers[script[0].Client]})
			script = script[1:]
		case entry:
			happens, err := c.acts(entries[0].Action, from-entries[0].At)
			if err != nil {
				return nil, fmt.Errorf("from=%v: at %v %w", from, entries[0].At, err)
			}
			if len(happens) > 0 {
				until(entries[0].At)
				acts = append(acts, happens...)
			}
			entries = entries[1:]
		default:
			until(from)
			return acts, nil
		}
	}
}

// clients returns the clients with their requests, and their numbers by id: everything
// scripted up to an instant, then the given numbers of clients and operations after it.
func (c *course) clients(from time.Duration, clients, operations int) ([]nodes.Client, map[protocols.ClientID]int) {
	later := c.later(from)
	var asked []nodes.Client
	numbers := map[protocols.ClientID]int{}
	for _, client := range c.run.Clients {
		one := nodes.Client{Name: client.Name, Contacts: client.Nodes}
		for i := range c.run.Script {
			if o := &c.run.Script[i]; o.Client == client.ID && o.At <= from {
				one.Commands = append(one.Commands, command(o))
			}
		}
		before := len(one.Commands)
		for i := range later {
			if o := &later[i]; o.Client == client.ID && len(one.Commands) < before+operations && clients > 0 {
				one.Commands = append(one.Commands, command(o))
			}
		}
		if len(one.Commands) > before {
			clients--
		}
		if len(one.Commands) > 0 {
			numbers[client.ID] = len(asked)
			asked = append(asked, one)
		}
	}
	return asked, numbers
}

// later returns the clients' requests after an instant: the scripted ones, and the
// random ones drawn from then on.
func (c *course) later(from time.Duration) []spec.Operation {
	run := *c.run
	run.Script = slices.DeleteFunc(slices.Clone(run.Script), func(o spec.Operation) bool { return o.At <= from })
	run.Random = slices.Clone(run.Random)
	for i := range run.Random {
		run.Random[i].From = max(run.Random[i].From, from)
	}
	return workload.Concrete(run, 1).Script
}

// acts translates an action for an explored world; the result is empty where all orders and
// delays are explored anyway. The action began some time before exploration does.
func (c *course) acts(action spec.Action, before time.Duration) ([]nodes.Act, error) {
	node := func(t spec.Target) protocols.NodeID { return t.Node } // 0 for the leader
	act := func(kind nodes.ActKind, t spec.Target) []nodes.Act {
		return []nodes.Act{{Kind: kind, Node: node(t), Keep: int(spec.KeepAll)}}
	}
	switch a := action.(type) {
	case spec.Partition:
		if a.After != "" {
			return nil, errors.New("a partition waits for a message; set `from` before it, and every instant of the cut is explored")
		}
		alone, ok := c.isolated(a)
		if !ok {
			return nil, errors.New("more than one node is cut off, which is not explored")
		}
		return []nodes.Act{{Kind: nodes.Isolate, Node: alone}}, nil
	case spec.Heal:
		return act(nodes.Heal, spec.Target{}), nil
	case spec.Crash:
		crash := act(nodes.Crash, a.Node)
		crash[0].Keep = int(max(a.Keep, spec.KeepAll)) // also for KeepRandom
		return crash, nil
	case spec.Restart:
		return act(nodes.Restart, a.Node), nil
	case spec.Deliver:
		return []nodes.Act{{Kind: nodes.Deliver, Node: node(a.Link.From), Peer: node(a.Link.To)}}, nil
	case spec.Fire:
		return []nodes.Act{{Kind: nodes.Fire, Node: node(a.Node), Timer: a.Timer}}, nil
	case spec.Fsync:
		return []nodes.Act{{Kind: nodes.Sync, Node: node(a.Node)}}, nil
	case spec.ClockFault:
		if a.Jump != nil {
			return c.jump(a)
		}
	case spec.Pause: // the clocks go on meanwhile, and the node does whatever it does later
		if a.For != 0 {
			before = min(before, a.For)
		}
		return slices.Repeat([]nodes.Act{{Kind: nodes.Tick}}, int(before/c.run.Cluster.Tick)), nil
	case spec.DiskFault, spec.Edit, spec.Reconfigure, spec.Handover, spec.Core:
		if f, is := a.(spec.DiskFault); is && f.Slow != nil {
			break
		}
		return nil, fmt.Errorf("there is `%s`, which exploration does not support", (&spec.Entry{Action: a}).Notation(c.run))
	}
	return nil, nil
}

// jump returns the ticks by which all clocks jump: there is an entry for each of them.
func (c *course) jump(j spec.ClockFault) ([]nodes.Act, error) {
	if c.jumped++; j.Node.Node != protocols.NodeID(c.jumped) {
		return nil, errors.New("only one node's clock jumps, which is not explored")
	}
	if c.jumped < len(c.run.Cluster.Nodes) {
		return nil, nil
	}
	c.jumped = 0
	return slices.Repeat([]nodes.Act{{Kind: nodes.Tick}}, int(*j.Jump/c.run.Cluster.Tick)), nil
}

// isolated returns the node that a partition cuts off from all others, 0 if that is the
// leader; ok is false if it cuts something else.
func (c *course) isolated(p spec.Partition) (alone protocols.NodeID, ok bool) {
	nodes, leading := len(c.run.Cluster.Nodes), false
	pairs := p.Cuts(nodes, func(t spec.Target) protocols.NodeID {
		leading = leading || t.Node == 0
		return max(t.Node, 1) // whoever leads stands for node 1
	})
	for id := protocols.NodeID(1); int(id) <= nodes; id++ {
		if slices.Equal(pairs, network.Isolate(nodes, id)) {
			if leading && id == 1 {
				return 0, true
			}
			return id, true
		}
	}
	return 0, false
}

// faults returns the faults after an instant as budgets, and the other settings taken from
// the scenario.
func (c *course) faults(from time.Duration) map[string]string {
	set := map[string]string{"clients": "2", "operations": "1"}
	drift := int64(0)
	for _, clock := range c.run.Cluster.Clocks {
		drift = max(drift, clock.Drift, -clock.Drift)
	}
	count := map[string]int{"crashes": 0, "losses": 0, "edits": 0, "cuts": 0, "breaks": 0, "drops": 0, "duplicates": 0, "changes": 0}
	conditions := func(loss, duplicate, corrupt *network.Probability) {
		for name, chance := range map[string]*network.Probability{"drops": loss, "duplicates": duplicate, "breaks": corrupt} {
			if chance != nil && *chance > 0 {
				count[name]++
			}
		}
	}
	links := &c.run.Links.Default
	conditions(&links.Loss, &links.Duplicate, &links.Corrupt)
	for _, entry := range c.entries {
		if entry.At <= from {
			continue
		}
		switch a := entry.Action.(type) {
		case spec.Crash:
			count["crashes"]++
		case spec.Edit:
			count["edits"]++
		case spec.DiskFault:
			if a.Full || a.FailFsync || a.Replaces() { // all stop a node
				count["crashes"]++
			}
			if a.Replaces() {
				count["losses"]++
			}
		case spec.Partition:
			count["cuts"]++
		case spec.LinksChange:
			conditions(a.Change.Loss, a.Change.Duplicate, a.Change.Corrupt)
		case spec.Reconfigure:
			count["changes"]++
		case spec.ClockFault:
			if a.Drift != nil {
				drift = max(drift, *a.Drift, -*a.Drift)
			}
		}
	}
	if drift > 0 {
		set["ticks"], set["skew"] = "2", strconv.FormatInt(drift, 10)+"ppm"
	}
	for name, n := range count {
		set[name] = strconv.Itoa(min(n, nodes.BudgetMax))
	}
	return set
}
