package runner

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/spec"
)

// The parameters of a world besides the protocol's own, and their maximum values.
const (
	worldNodesMax      = 5
	worldClientsMax    = 4
	worldOperationsMax = 8
)

// asks are the values of asks.
var asks = []string{"turns", "writes", "sides", "parts", "swaps"}

// starts are the values of start.
var starts = []string{"boot", "rest", "leader"}

// shapeParameters are the parameters of a world without a scenario.
func shapeParameters(links protocols.LinkKind) []explore.Parameter {
	kinds := []string{string(protocols.Datagram), string(protocols.Stream)}
	if links == protocols.Stream { // such a protocol cannot do with less
		kinds = kinds[1:]
	}
	return []explore.Parameter{
		explore.Count("nodes", 3, 1, worldNodesMax, "nodes"),
		explore.Count("clients", 1, 0, worldClientsMax, "clients; client i asks node i first"),
		explore.Count("operations", 1, 1, worldOperationsMax, "operations per client, all on one key; with commit protocols, transactions"),
		{Name: "asks", Default: "turns", Choices: asks, Help: "what clients ask: turns (write, read, write …; even clients read first), writes alone, sides (odd clients write once, even ones read), parts (odd clients write, even ones read) or swaps (write if the key has no value); with commit protocols, operations are transactions that write everywhere"},
		{Name: "contacts", Default: "all", Choices: []string{"all", "back", "own"}, Help: "whom clients ask: all nodes in turn until one accepts, the same starting with the last node, or only their own"},
		{Name: "start", Default: "boot", Choices: starts, Help: "where exploration begins: boot (in every order), rest (after booting in one order), leader (the same, with an established leader)"},
		{Name: "links", Default: string(links), Choices: kinds, Help: "what connects the nodes: datagrams in any order, or streams in order"},
	}
}

// boundParameters are the bounds within which a world of a protocol is explored.
func boundParameters(protocol protocols.Protocol) []explore.Parameter {
	bounds := []explore.Parameter{
		{Name: "disks", Default: "any", Choices: []string{"any", "prompt"}, Help: "prompt: a node receives nothing while its disk is busy"},
		{Name: "hints", Default: "any", Choices: []string{"any", "prompt", "all"}, Help: "prompt: messages that do not affect safety (votes of an election) arrive before everything except faults, in one order; all: so does every message, which leaves the timers and faults to be explored"},
		{Name: "calls", Default: "any", Choices: []string{"any", "prompt"}, Help: "prompt: requests and answers arrive at once; this hides nothing that is not linearizable"},
		explore.Count("timers", 0, 0, nodes.BudgetMax, "how often a timer may fire at any time"),
		explore.Count("idle", 0, 0, nodes.BudgetMax, "how often a timer may fire when nothing except a fault or a restart can happen"),
		{Name: "fires", Free: true, Help: "the names of the timers that fire within these bounds, separated by commas, such as finalize (the end of a zab election); default: all"},
		explore.Count("crashes", 0, 0, nodes.BudgetMax, "how often a node crashes"),
		explore.Count("losses", 0, 0, nodes.BudgetMax, "how many disks are lost while their nodes are down, and replaced by an empty one or a copy from before the last force"),
		explore.Count("edits", 0, 0, nodes.BudgetMax, "how many nodes restart with a newer version, and with other values for the parameters that may differ between nodes"),
		{Name: "power", Default: "on", Choices: []string{"on", "off"}, Help: "on: a crash may also stop the machine, so that only a prefix of what the node sent on a stream arrives; off: all of it does"},
		{Name: "restarts", Default: "any", Choices: []string{"any", "never"}, Help: "whether a node that crashed restarts: at any time, or never"},
		{Name: "eventually", Default: "off", Choices: []string{"off", "on", "turns"}, Help: "on: also check what must happen eventually, in infinite fair runs: that participants in doubt decide (ac5), or that clients are served; timers fire any number of times when nothing else can happen, and clients of replicating protocols do not give up; idle and effectless are ignored; turns: the same, but the nodes' clocks tick in turn, and the times of timers count"},
		explore.Count("ticks", 0, 0, nodes.TicksMax, "how many ticks pass on the nodes' clocks, for protocols that read them (reads=lease, conflicts=lww); timers have their own budgets"),
		{Name: "skew", Default: "0%", Free: true, Help: "how much the rate of a clock may be off, such as 2% or 500ppm: in each tick one clock may lag by as much as two such clocks can diverge"},
		explore.Count("cuts", 0, 0, nodes.BudgetMax, "how often one node is cut off from all others"),
		explore.Count("expirations", 0, 0, nodes.ExpirationsMax, "how often a client gives up"),
		explore.Count("breaks", 0, 0, nodes.BudgetMax, "how often a stream breaks, with every possible loss"),
		{Name: "effectless", Default: "delivered", Choices: []string{"delivered", "skipped"}, Help: "skipped: a datagram is not delivered as long as that would change nothing"},
		explore.Count("drops", 0, 0, nodes.BudgetMax, "how many datagrams are lost"),
		explore.Count("duplicates", 0, 0, nodes.BudgetMax, "how many datagrams are duplicated"),
	}
	if protocol.SupportsReconfigure {
		bounds = append(bounds, explore.Count("changes", 0, 0, nodes.BudgetMax, "how often an operator asks for one member more or fewer"))
	}
	if refine.HasSpec(protocol.Name) {
		bounds = append(bounds, explore.Parameter{
			Name: "refine", Default: "on", Choices: []string{"on", "off"},
			Help: "on: check every step of a node against the specification, zab-spec; off by default for mutants, because the consequences of an error say more than the deviation itself",
		})
	}
	return bounds
}

// worldParameters are the parameters of a protocol's worlds, except its own.
func worldParameters(protocol protocols.Protocol) []explore.Parameter {
	return slices.Concat(shapeParameters(protocol.Links), membership(protocol), boundParameters(protocol))
}

// checkWorld reports a setting in a protocol's World that does not exist.
func checkWorld(protocol protocols.Protocol) error {
	var names []string
	for _, p := range slices.Concat(worldParameters(protocol), ownParameters(protocol)) {
		names = append(names, p.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(protocol.Lab.CheckBounds)) {
		if !slices.Contains(names, name) {
			return fmt.Errorf("the World of %s sets %q, which does not exist; %s", protocol.Name, name, hint.For(name, names))
		}
	}
	return nil
}

// Worlds lists the world models, one per protocol that replicates a store. Unless mutant is
// "", all nodes are wrapped in that mutant, and the mutant's world is the default.
func (l *Runner) Worlds(mutant string) ([]explore.Entry, error) {
	var found protocols.Mutant
	if mutant != "" {
		var err error
		if found, err = l.mutant(mutant); err != nil {
			return nil, err
		}
	}
	var entries []explore.Entry
	for _, protocol := range l.Catalog {
		entry, err := l.world(protocol, &found, found.Wrap)
		if err != nil {
			return nil, err
		}
		entries = append(entries, *entry)
	}
	return entries, nil
}

// world returns a protocol's default world: the one that exposes the mutant, if the mutant
// belongs to this protocol.
func (l *Runner) world(protocol protocols.Protocol, m *protocols.Mutant, wrap func(protocols.Node) protocols.Node) (*explore.Entry, error) {
	codec, err := l.worldCodec()
	if err != nil {
		return nil, err
	}
	var own, sees map[string]string
	if m.CheckedProtocol() == protocol.Name {
		own, sees = m.Check.Bounds, map[string]string{"edits": "0"} // they double a world, and few errors need them
		if wrap != nil {                                            // what comes of an error tells more than that it is one
			sees["refine"] = "off"
		}
	}
	if m.Check.Scenario != "" && m.CheckedProtocol() == protocol.Name {
		document := fmt.Sprintf("name: %s\nprotocol: %s\n%s", m.Name, protocol.Name, m.Check.Scenario)
		scenario, err := l.Parse(m.Name, strings.NewReader(document))
		if err != nil {
			return nil, err
		}
		entry, err := l.around(scenario, &scenario.Runs[0], map[bool]string{true: m.Name}[wrap != nil], wrap)
		if err == nil {
			entry.Name = protocol.Name
		}
		return entry, err
	}
	if protocol.NewMachine != nil { // the coordination service does nothing unless it is used
		name := protocol.Name
		protocol = recipes.WithApplications(protocol, map[string]int{"lock": 2})
		protocol.Name = name
	}
	return &explore.Entry{
		Name: protocol.Name, Summary: protocol.Summary,
		Parameters: withDefaults(slices.Concat(worldParameters(protocol), ownParameters(protocol)), worldLimits, protocol.Lab.CheckBounds, sees, own),
		New: func(values explore.Values) (explore.Model, error) {
			return newWorld(nodes.Config{Protocol: protocol, Codec: codec, Wrap: wrap, Trusting: wrap != nil && m.SkipConfigCheck}, values)
		},
	}, nil
}

// membership lists the parameter of a protocol whose members may be fewer than its nodes.
func membership(protocol protocols.Protocol) []explore.Parameter {
	if !protocol.SupportsLearners {
		return nil
	}
	return []explore.Parameter{explore.Count("members", 0, 0, worldNodesMax, "how many nodes vote at the start, the first ones; 0: all")}
}

// ownParameters lists a protocol's parameters, except those whose names a world already
// uses.
func ownParameters(protocol protocols.Protocol) []explore.Parameter {
	taken := worldParameters(protocol)
	var own []explore.Parameter
	for _, p := range protocol.Parameters {
		if slices.ContainsFunc(taken, func(t explore.Parameter) bool { return t.Name == p.Name }) {
			continue
		}
		if p.Name == "ranges" {
			p.Help += "; " + rangesNodes + ": node i owns the key ki"
		}
		own = append(own, explore.Parameter{Name: p.Name, Default: p.Default, Help: p.Help, Choices: p.Choices, Free: p.Choices == nil})
	}
	return own
}

// newWorld makes the world that values describe, of config's protocol, codec and mutant.
func newWorld(config nodes.Config, values explore.Values) (explore.Model, error) {
	protocol, given := config.Protocol, map[string]string{}
	for _, p := range ownParameters(protocol) {
		given[p.Name] = values[p.Name]
	}
	keys := 2 * values.Number("nodes") // enough for most to own one
	if given["ranges"] == rangesNodes {
		keys = values.Number("nodes")
		given["ranges"] = eachItsOwn(keys)
	}
	parameters, err := catalog.Parameters(protocol, given)
	if err != nil {
		return nil, err
	}
	config.Protocol.Links, config.Parameters, config.Tick = protocols.LinkKind(values["links"]), parameters, 200*time.Millisecond
	config.Machine, config.Seen = kv.Factory(protocol, nil), watched(nil)
	config.Limits.Before = map[string][]nodes.Act{
		"rest": {{Kind: nodes.Settle}}, "leader": {{Kind: nodes.Settle}, {Kind: nodes.Elect}},
	}[values["start"]]
	if protocol.SupportsLearners {
		nodes, voting := values.Number("nodes")-protocol.Lab.Applications, values.Number("members")
		if voting > nodes {
			return nil, &protocols.ParameterError{Name: "members", Value: values["members"], Must: fmt.Sprintf("no more than the nodes that can vote, of which there are %d", nodes)}
		}
		for i := range voting {
			config.Members = append(config.Members, protocols.NodeID(i+1))
		}
	}
	for i := range values.Number("nodes") {
		config.Names = append(config.Names, "n"+strconv.Itoa(i+1))
	}
	for i := range values.Number("clients") {
		config.Clients = append(config.Clients, worldClient(i, len(config.Names), values))
	}
	if protocol.HasInvariant("ac1") {
		config.Seen = nil // the judges of histories know no such transactions
		for i := range config.Clients {
			transact(&config.Clients[i], keys)
		}
	}
	return boundWorld(&config, values)
}

// boundWorld makes a world with the bounds that values set.
func boundWorld(config *nodes.Config, values explore.Values) (explore.Model, error) {
	config.Budgets = nodes.Budgets{
		Timers: values.Number("timers"), Crashes: values.Number("crashes"), Losses: values.Number("losses"), Expirations: values.Number("expirations"),
		Ticks: values.Number("ticks"), Cuts: values.Number("cuts"), Idle: values.Number("idle"), Breaks: values.Number("breaks"),
		Drops: values.Number("drops"), Duplicates: values.Number("duplicates"), Edits: values.Number("edits"),
	}
	if config.Protocol.SupportsReconfigure {
		config.Budgets.Changes = values.Number("changes")
	}
	var ok bool
	if config.Skew, ok = spec.ParseShare(values["skew"]); !ok {
		return nil, &protocols.ParameterError{Name: "skew", Value: values["skew"], Must: "a share from 0% to 100%, such as 2% or 500ppm"}
	}
	config.AtLast, config.Turns = values["eventually"] != "off", values["eventually"] == "turns"
	if values["refine"] == "on" {
		config.Shadow = func(id protocols.NodeID) nodes.Shadow { return refine.NewServer(id, len(config.Names), config.Members) }
	}
	config.Limits = nodes.Limits{
		Before: config.Limits.Before, Fires: strings.FieldsFunc(values["fires"], func(r rune) bool { return r == ',' }), PromptDisks: values["disks"] == "prompt",
		PromptHints: values["hints"] == "prompt", AllHints: values["hints"] == "all",
		Power: values["power"] == "on", Deathly: values["restarts"] == "never",
		PromptCalls: values["calls"] == "prompt", Effectless: values["effectless"] == "skipped",
	}
	return nodes.New(*config)
}

// rangesNodes is the value of ranges that gives every node a key.
const rangesNodes = "nodes"

// eachItsOwn returns the ranges under which node i owns the key ki.
func eachItsOwn(nodes int) string {
	var firsts []string
	for i := 1; i < nodes; i++ {
		firsts = append(firsts, worldKey(i))
	}
	return strings.Join(firsts, ",")
}

// worldKey returns the key of a node, from 0.
func worldKey(i int) string { return "k" + strconv.Itoa(i+1) }

// worldClient is a client that asks its own node first, then perhaps the others.
func worldClient(i, contacts int, values explore.Values) nodes.Client {
	c := nodes.Client{Name: "c" + strconv.Itoa(i+1)}
	for n := range contacts {
		if n == 0 || values["contacts"] != "own" {
			c.Contacts = append(c.Contacts, protocols.NodeID((i+n)%contacts+1))
		}
	}
	if values["contacts"] == "back" {
		slices.Reverse(c.Contacts)
	}
	operations := values.Number("operations")
	if values["asks"] == "sides" && i%2 == 0 {
		operations = 1
	}
	for n := range operations {
		c.Commands = append(c.Commands, worldCommand(values["asks"], i, n))
	}
	return c
}

// worldCommand returns what a client asks, both counted from 0.
func worldCommand(asks string, client, n int) protocols.Command {
	value := fmt.Sprintf("c%d.%d", client+1, n+1)
	even := client%2 == 1
	switch {
	case asks == "swaps":
		return kv.Command{Op: kv.CAS, Key: "x", Value: value, Absent: true}
	case asks == "turns" && (client+n)%2 == 1, (asks == "sides" || asks == "parts") && even:
		return kv.Command{Op: kv.Get, Key: "x"}
	}
	return kv.Command{Op: kv.Put, Key: "x", Value: value}
}

// transact makes a client of a commit protocol request transactions that write the given
// number of keys, so that most participants take part.
func transact(c *nodes.Client, keys int) {
	for n := range c.Commands {
		var writes []kv.Command
		for k := range keys {
			writes = append(writes, kv.Command{Op: kv.Put, Key: worldKey(k), Value: fmt.Sprintf("%s.%d", c.Name, n+1)})
		}
		c.Commands[n] = kv.Transaction{Commands: writes}
	}
}

// worldLimits are the limits of exploration that every world has by default.
var worldLimits = map[string]string{
	"start": "rest", "disks": "prompt", "calls": "prompt", "hints": "prompt", "effectless": "skipped",
}

// withDefaults sets parameter defaults; the last one given for a parameter wins.
func withDefaults(parameters []explore.Parameter, defaults ...map[string]string) []explore.Parameter {
	for i := range parameters {
		for _, some := range defaults {
			if value, ok := some[parameters[i].Name]; ok {
				parameters[i].Default = value
			}
		}
	}
	return parameters
}
