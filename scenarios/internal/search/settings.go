// Package search builds the models that `quorumlab check` explores. It declares the settings of a
// check, such as crashes=1, and translates them into a nodes.Config.
//
// [ProtocolModel] describes a small cluster with generated clients. [ScenarioModel] starts from
// the state that the simulator reaches in a scenario, and takes its budgets from the scenario's
// later faults. The package never interprets a timeline itself; package nemesis does that.
package search

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/spec"
)

// The largest values that a user may set for model checking: the numbers of nodes, clients,
// operations per client, and explored states from which the rest of a run is simulated.
const (
	maxNodes      = 5
	maxClients    = 4
	maxOperations = 8
	maxSuffixes   = 1_000_000
)

// defaultLimits holds the default values of those settings that limit the size of the model
// checker's search, by the setting's name. The definition of a protocol, of a deliberately planted
// bug or of a scenario may override them.
var defaultLimits = map[string]string{
	"start": "rest", "disks": "prompt", "calls": "prompt", "hints": "prompt", "effectless": "skipped",
}

// clusterSettings returns the settings that describe the cluster and the clients when a protocol is
// model-checked without a scenario.
func clusterSettings(protocol protocols.Protocol) []explore.Parameter {
	linkKinds := []string{string(protocols.Datagram), string(protocols.Stream)}
	if protocol.Links == protocols.Stream { // A protocol that needs streams cannot run on datagrams.
		linkKinds = linkKinds[1:]
	}
	settings := []explore.Parameter{
		explore.IntParameter("nodes", 3, 1, maxNodes, "number of nodes"),
		explore.IntParameter("clients", 1, 0, maxClients, "number of clients; each contacts the node after that of the last one first"),
		explore.IntParameter("first", 1, 1, maxNodes, "the node that client 1 contacts first"),
		explore.IntParameter("operations", 1, 1, maxOperations, "operations per client"),
		{Name: "asks", Default: "turns", Choices: []string{"turns", "writes", "sides", "parts", "swaps"}, Help: "the workload, all on the same keys; turns: each client alternates writes and reads, and even clients read first; writes: only writes; sides: odd clients write once, even clients read; parts: odd clients write, even clients read; swaps: write if the key is absent"},
		{Name: "contacts", Default: "all", Choices: []string{"all", "back", "own"}, Help: "the nodes that a client tries; all: each in turn until one accepts; back: the same in reverse order; own: only its first node"},
		{Name: "start", Default: "boot", Choices: []string{"boot", "rest", "leader"}, Help: "where the search starts; boot: before any message arrives; rest: after the messages of the boot have arrived in one order; leader: after a leader has also been elected"},
		{Name: "links", Default: string(protocol.Links), Choices: linkKinds, Help: "datagram: messages arrive in any order; stream: in the order sent"},
	}
	if service := protocol.Lab.Service; service != nil {
		settings = slices.DeleteFunc(settings, func(p explore.Parameter) bool { return p.Name == "asks" })
		at := slices.IndexFunc(settings, func(p explore.Parameter) bool { return p.Name == "operations" })
		settings[at] = explore.IntParameter("operations", min(len(service.Requests), maxOperations), 1, maxOperations, "operations per client, taken from Service.Requests in turn")
	}
	if UsesTransactions(protocol) {
		settings = append(settings, explore.Parameter{Name: "keys", Default: "all", Choices: []string{"all", "one"}, Help: "all: each operation is a transaction on the keys of all nodes; one: it is a command on one key"})
	}
	if protocol.SupportsLearners {
		settings = append(settings, explore.IntParameter("members", 0, 0, maxNodes, "number of initial voters, which are the first nodes; 0: all nodes"))
	}
	return settings
}

// scenarioSettings returns the model checker's settings that select the part of a scenario to
// explore. from is the default virtual time at which the search starts.
func scenarioSettings(from time.Duration) []explore.Parameter {
	return []explore.Parameter{
		{Name: "from", IsFreeForm: true, Default: from.String(), Help: "the time up to which the scenario is simulated; the search starts from the state at that time"},
		explore.IntParameter("clients", 2, 0, maxClients, "how many clients invoke further operations; the first ones that have any are taken"),
		explore.IntParameter("operations", 1, 0, maxOperations, "how many further operations each of these clients invokes"),
		explore.IntParameter("endings", 0, 0, maxSuffixes, "from how many quiet states, nearest first, the rest of the scenario is simulated to check properties that need real time"),
	}
}

// boundSettings returns the settings that bound every model check of a protocol: how many faults of
// each kind may occur, and which orders of events are left out.
func boundSettings(protocol protocols.Protocol, specification *Specification) []explore.Parameter {
	isService := protocol.NewMachine != nil // Its models explore the service, not the protocol below it.
	return boundSettingsWith(protocol.SupportsReconfigure, specification != nil && !isService)
}

// boundSettingsWith is boundSettings for a protocol that can change its members or not, and has a specification or not.
func boundSettingsWith(canReconfigure, hasSpec bool) []explore.Parameter {
	budget := func(name, help string) explore.Parameter {
		return explore.IntParameter(name, 0, 0, nodes.MaxBudget, help)
	}
	settings := []explore.Parameter{
		{Name: "disks", Default: "any", Choices: []string{"any", "prompt"}, Help: "prompt: a node handles no event during its fsync"},
		{Name: "hints", Default: "any", Choices: []string{"any", "prompt", "all"}, Help: "prompt: messages that do not affect safety (votes in an election) arrive before all others, in one order; all: every message does, so only timers and faults are explored"},
		{Name: "calls", Default: "any", Choices: []string{"any", "prompt"}, Help: "prompt: client requests and replies arrive at once, which hides no violation of linearizability"},
		budget("timers", "how many timers may fire at any time"),
		budget("idle", "how many timers may fire while nothing is in flight and no client can begin a command"),
		{Name: "fires", IsFreeForm: true, Help: "the names of the timers that may fire, separated by commas, such as finalize (the end of a zab election); default: all"},
		budget("crashes", "how many times a node may crash"),
		budget("losses", "how many times a node may restart with an empty disk, or with a copy from before its last fsync"),
		budget("damage", "how many times a node may restart with one unreadable record in its log"),
		budget("edits", "how many nodes may restart with a newer version, and with other values for the parameters that may differ between nodes"),
		{Name: "power", Default: "on", Choices: []string{"on", "off"}, Help: "on: a crash may lose the last messages that the node sent on a stream; off: they all arrive"},
		{Name: "restarts", Default: "any", Choices: []string{"any", "never"}, Help: "whether a crashed node restarts at any time, or never"},
		{Name: "eventually", Default: "off", Choices: []string{"off", "on", "turns"}, Help: "on: also check liveness in infinite fair runs, namely that participants in doubt decide (ac5) or that clients are served; any number of timers fire while nothing is in flight, clients of replication protocols keep retrying, and idle and effectless are ignored; turns: the same, but the nodes' clocks tick in turn and timer durations count"},
		explore.IntParameter("ticks", 0, 0, nodes.MaxTicks, "how many ticks may pass on the nodes' clocks, for protocols that read them (reads=lease, conflicts=lww); timers have their own budgets"),
		{Name: "skew", Default: "0%", IsFreeForm: true, Help: "the largest error in a clock's rate, such as 2% or 500ppm; in each tick one clock may fall behind by as much as two such clocks can diverge"},
		budget("cuts", "how many times one node may be cut off from all others"),
		explore.IntParameter("expirations", 0, 0, nodes.MaxClientTimeouts, "how many times a client may time out"),
		budget("breaks", "how many times a stream may break, losing any number of its last messages"),
		{Name: "effectless", Default: "delivered", Choices: []string{"delivered", "skipped"}, Help: "skipped: a datagram stays in flight for as long as its delivery would change nothing"},
		budget("drops", "how many datagrams may be lost"),
		budget("duplicates", "how many datagrams may be duplicated"),
		{Name: "rules", Default: "off", Choices: []string{"off", "on"}, Help: "on: also check the protocol's step rules; what they remember adds states"},
	}
	if canReconfigure {
		settings = append(settings, budget("changes", "how many times an operator may add or remove one member"))
	}
	if hasSpec {
		settings = append(settings, explore.Parameter{
			Name: "refine", Default: "on", Choices: []string{"on", "off"},
			Help: "on: check every step of a node against the specification zab-spec; off by default for mutants, so that the counterexample shows the effect of the bug rather than its first deviation",
		})
	}
	return settings
}

// protocolSettings converts a protocol's parameters to settings that a user can give to the model
// checker. It leaves out any parameter that has the same name as one of the model checker's own
// settings.
func protocolSettings(protocol protocols.Protocol) []explore.Parameter {
	taken := slices.Concat(clusterSettings(protocol), boundSettings(protocol, nil))
	var settings []explore.Parameter
	for _, p := range protocol.Parameters {
		if hasSetting(taken, p.Name) {
			continue
		}
		if p.Name == "ranges" {
			p.Help += "; " + onePerNode + ": node i owns the key ki"
		}
		settings = append(settings, explore.Parameter{Name: p.Name, Default: p.Default, Help: p.Help, Choices: p.Choices, IsFreeForm: p.Choices == nil})
	}
	return settings
}

// AllSettings returns all settings that a user can give when model-checking protocol without a
// scenario, including the protocol's own parameters. With their default values, no faults are
// injected and every order of events is explored.
func AllSettings(protocol protocols.Protocol, specification *Specification) []explore.Parameter {
	return slices.Concat(clusterSettings(protocol), boundSettings(protocol, specification), protocolSettings(protocol))
}

// ScenarioSettings returns all settings that the `check` section of a scenario may have with any
// protocol, apart from the protocol's own parameters.
func ScenarioSettings() []explore.Parameter {
	return append(scenarioSettings(0), boundSettingsWith(true, true)...)
}

// hasSetting reports whether settings contains a model-checker setting called name.
func hasSetting(settings []explore.Parameter, name string) bool {
	return slices.ContainsFunc(settings, func(p explore.Parameter) bool { return p.Name == name })
}

// ValidateCheckBounds checks the default limits for model checking that the given protocol
// declares, such as the number of crashes. It returns an error if one of them is not a known
// setting of the model checker.
func ValidateCheckBounds(protocol protocols.Protocol, specification *Specification) error {
	var names []string
	for _, p := range AllSettings(protocol, specification) {
		names = append(names, p.Name)
	}
	used := slices.Sorted(maps.Keys(protocol.Lab.CheckBounds))
	for _, model := range protocol.Lab.AllCheckModels() {
		used = append(used, slices.Sorted(maps.Keys(protocols.ParseSettings(model.Bounds)))...)
	}
	for _, name := range used {
		if !slices.Contains(names, name) {
			return fmt.Errorf("the CheckBounds or CheckModels of %s set %q, which does not exist; %s", protocol.Name, name, hint.For(name, names))
		}
	}
	return nil
}

// withDefaults overwrites the default values in settings, and returns the same slice. Each map in
// defaults goes from a setting's name to its new default. If several maps name one setting, the
// last map wins.
func withDefaults(settings []explore.Parameter, defaults ...map[string]string) []explore.Parameter {
	values := spec.Overlay(defaults...)
	for i := range settings {
		if value, ok := values[settings[i].Name]; ok {
			settings[i].Default = value
		}
	}
	return settings
}

// newBoundedModel adds the search bounds from the settings in values, such as the number of
// crashes, to config, and returns the model checker's model for that configuration.
func newBoundedModel(config nodes.Config, values explore.Values, specification *Specification) (explore.Model, error) {
	config.Budgets = nodes.Budgets{
		Timers: values.Int("timers"), IdleTimers: values.Int("idle"), Ticks: values.Int("ticks"), ClientTimeouts: values.Int("expirations"),
		Crashes: values.Int("crashes"), DiskLosses: values.Int("losses"), DamagedRecords: values.Int("damage"), Edits: values.Int("edits"),
		Partitions: values.Int("cuts"), Breaks: values.Int("breaks"), Drops: values.Int("drops"), Duplicates: values.Int("duplicates"),
	}
	if config.Protocol.SupportsReconfigure {
		config.Budgets.MembershipChanges = values.Int("changes")
	}
	var ok bool
	if config.Skew, ok = spec.ParseShare(values["skew"]); !ok {
		return nil, &protocols.ParameterError{Name: "skew", Value: values["skew"], Must: "a share from 0% to 100%, such as 2% or 500ppm"}
	}
	config.CheckLiveness, config.RoundRobinClocks = values["eventually"] != "off", values["eventually"] == "turns"
	config.CheckStepRules = values["rules"] == "on"
	if values["refine"] == "on" {
		config.NewSpec = func(id protocols.NodeID) nodes.Spec { return specification.New(id, &config) }
		config.SpecProperty = specification.Property
	}
	config.Limits = nodes.Limits{
		TimerNames:   strings.FieldsFunc(values["fires"], func(r rune) bool { return r == ',' }),
		BlockOnFsync: values["disks"] == "prompt", InstantCalls: values["calls"] == "prompt",
		AdvisoryFirst: values["hints"] == "prompt", FixedDeliveryOrder: values["hints"] == "all",
		PowerLoss: values["power"] == "on", NoRestarts: values["restarts"] == "never", SkipNoOpDatagrams: values["effectless"] == "skipped",
	}
	return nodes.New(config)
}
