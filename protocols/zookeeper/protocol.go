package zookeeper

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/internal/wire"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/zookeeper/tree"
)

// Protocol returns the definition of a ZooKeeper-compatible service with the given name, whose
// znodes are replicated by the given consensus protocol, such as Zab or Raft.
func Protocol(name string, replicator protocols.Protocol) protocols.Protocol {
	p := replicator
	p.Name = name
	// The default model has one server and two applications that take a lock with ephemeral znodes
	// and watches. Any of the three may crash.
	p.Lab.CheckBounds = protocols.ParseSettings("clients=0 timers=3 crashes=1")
	p.Lab.CheckModels = []protocols.CheckModel{{Name: "crashes", Bounds: "rules=on timers=2"}, {Name: "broken-connections", Bounds: "rules=on crashes=0 breaks=1"}}
	p.Lab.Mutants = nil
	p.Lab.Variants = nil
	p.Lab.Scenarios = nil
	p.Lab.DeepCheckModels = nil
	p.Lab.Blackboard = nil
	if name == "zookeeper" { // The mutants' scenarios run the service on Zab.
		p.Lab.Mutants = mutant.Of[mutantSet]()
	}
	p.Links = protocols.Stream // Clients rely on ordered connections.
	p.Summary = "a coordination service with ZooKeeper's znodes, sessions and watches, on " + replicator.Name
	p.Parameters = parametersWith(replicator)
	p.ServerDefaults = map[string]string{"requestBudget": fmt.Sprint(tree.DefaultBudget / budgetUnit), "treeQuota": fmt.Sprint(1 << 30)}
	maps.Copy(p.ServerDefaults, replicator.ServerDefaults)
	p.Types = replicator.Types.With(tree.Types(), messages.Types(), serviceTypes())
	p.NewMachine = func(initial map[string]string) protocols.StateMachine {
		t := tree.New()
		for _, key := range ordered.Keys(initial) {
			t.Put(keyPath(key), initial[key])
		}
		return t
	}
	p.Lab.Invariants = append(slices.Clone(replicator.Lab.Invariants), slices.Concat(invariants(), operationInvariants())...)
	p.Lab.OtherNotes = append(slices.Clone(replicator.Lab.OtherNotes), ResponseReceived, WatchTriggered, WatchMissed, RecursiveWatchSet, VersionRead, SequentialCreated, Connected, Suspended, ExpiryLearned, LockOwnerFound, SessionExpired, VotersDiffer, AddressDiffers, TakeoverAwaited, TakeoverChosen, TakeoverRefused, TakeoverMissed, TakeoverDone, FileRead, ResizeRequested, CopyOffered)
	p.Lab.SweepValues = sweepValues(replicator)
	p.Lab.SweepLightValues = map[string]string{"fuzzRate": "1"}
	p.Lab.SweepApplications = sweepApplications()
	p.Lab.Guarantees = guarantees(replicator)
	p.Lab.SweepRollouts, p.Lab.WantedVoters = sweepRollouts(replicator), wantedVoters
	p.Lab.NeverGenerated = neverGenerated(replicator)
	p.Lab.Messages = slices.Concat(replicator.Lab.Messages, messages.Values())
	p.Lab.Commands = tree.Commands()
	p.Timeouts.Latencies = latencies(replicator)
	p.New = func(config protocols.Config) (protocols.Node, error) { return newServer(config, replicator) }
	return p
}

// newServer returns a server whose log the given protocol replicates.
func newServer(config protocols.Config, replicator protocols.Protocol) (protocols.Node, error) {
	options, err := parseOptions(config)
	if err != nil {
		return nil, err
	}
	if options.ReconfigEnabled && !replicator.SupportsReconfigure {
		return nil, &protocols.ParameterError{Name: "reconfigure", Value: "yes", Must: "no, because " + replicator.Name + " cannot change its members"}
	}
	if options.Resizes && !replicator.SupportsReconfigure {
		return nil, &protocols.ParameterError{Name: "resize", Value: "yes", Must: "no, because " + replicator.Name + " cannot change its members"}
	}
	if options.AddsServers && !replicator.SupportsNewNodes {
		return nil, &protocols.ParameterError{Name: "addServers", Value: "yes", Must: "no, because " + replicator.Name + " works only with configured nodes"}
	}
	state, ok := config.Machine.(*tree.Tree)
	if !ok {
		return nil, fmt.Errorf("the state machine must be a *tree.Tree, not %T", config.Machine)
	}
	config.Parameters = maps.Clone(config.Parameters)
	for _, parameter := range replicator.Parameters {
		if parameter.Name == "reads" { // Only leader probes are read through the replicator, and they must reach the leader.
			config.Parameters["reads"] = parameter.Default
		}
	}
	if options.AddsServers {
		config.Nodes = initialNodes(config, options.Specs)
	}
	config.Machine = &Replica{Tree: *state}
	node, err := replicator.New(config)
	if err != nil {
		return nil, err
	}
	return &Server{
		Self: config.Self, Servers: slices.Clone(config.Nodes), Members: slices.Clone(config.Voters()), Options: options, Replicator: node.(protocols.Replicator),
	}, nil
}

// initialNodes returns the nodes that a server knows at its start if it can learn of others: itself, the
// initial voters, and those in specs. It thereby forgets the servers that have joined and left.
func initialNodes(config protocols.Config, specs []ServerSpec) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(config.Nodes), func(id protocols.NodeID) bool {
		isListed := slices.ContainsFunc(specs, func(spec ServerSpec) bool { return spec.ID == id })
		return id != config.Self && !isListed && !slices.Contains(config.Voters(), id)
	})
}

// messages lists the types of message that the service adds to those of its consensus protocol.
var messages = wire.Messages{
	{"zookeeper.ConnectRequest", ConnectRequest{}},
	{"zookeeper.ConnectResponse", ConnectResponse{}},
	{"zookeeper.Request", Request{}},
	{"zookeeper.Response", Response{}},
	{"zookeeper.WatchEvent", WatchEvent{}},
	{"zookeeper.CloseConnection", CloseConnection{}},
	{"zookeeper.Backlogged", Backlogged{}},
	{"zookeeper.TouchSessions", TouchSessions{}},
	{"zookeeper.ForwardEntries", ForwardEntries{}},
	{"zookeeper.ForwardReconfig", ForwardReconfig{}},
	{"zookeeper.ReconfigRejected", ReconfigRejected{}},
	{"zookeeper.StaticConfig", StaticConfig{}},
	{"zookeeper.TakeoverOffer", TakeoverOffer{}},
	{"zookeeper.ReportQuota", ReportQuota{}},
	{"zookeeper.RenewSession", RenewSession{}},
	{"zookeeper.SessionRenewed", SessionRenewed{}},
}

// serviceTypes returns the nodes, commands and values of notes of the service by their stable names.
func serviceTypes() protocols.Types {
	return protocols.Types{
		"zookeeper.Server":    (*Server)(nil),
		"zookeeper.Client":    (*Client)(nil),
		"zookeeper.Replica":   (*Replica)(nil),
		"zookeeper.WallClock": WallClock(0),
		"zookeeper.Resize":    Resize{},
		"tree.ChangeKind":     tree.ChangeKind(0),
	}
}

// parametersWith returns the parameters of the underlying consensus protocol followed by those that
// the ZooKeeper service adds.
func parametersWith(replicator protocols.Protocol) []protocols.Parameter {
	all := append(slices.Clone(replicator.Parameters), parameters()...)
	for i := range all {
		switch all[i].Name {
		case "counterMax": // All clients reconnect in each epoch, which takes that many zxids.
			all[i].SwarmValues = []string{"300"}
		case "retain": // A healthy learner must not need a snapshot.
			all[i].SwarmValues = []string{"16"}
		case "part": // A tree is large, and must arrive before the next snapshot replaces it.
			all[i].SwarmValues = []string{"2000"}
		case "snapChunk": // Tiny parts go one in each round trip, so a real client's megabyte would take half a minute.
			all[i].SwarmValues = []string{"65536"}
		}
	}
	return all
}

// latencies returns a function that gives the smallest safe value of each timeout parameter, by
// name. The unit is the commit latency: a round trip plus two fsyncs. The values are those of the
// underlying consensus protocol (replicator), plus ZooKeeper's session timeouts. latencies returns
// nil if the consensus protocol gives no values.
//
// A session timeout needs 12 units. A client may give up on a write after a third of that time, or
// 4 units. A write through a follower takes two round trips, and may first have to wait as long for
// the previous batch. A busy server has one batch in flight, so with fewer than four operations in a
// batch, a write waits for several, and the timeout must be longer in proportion.
func latencies(replicator protocols.Protocol) func(map[string]string) map[string]int {
	if replicator.Timeouts.Latencies == nil {
		return nil
	}
	return func(parameters map[string]string) map[string]int {
		all := replicator.Timeouts.Latencies(parameters)
		if all != nil {
			units := 12
			if length, _ := strconv.Atoi(parameters["operationsPerEntry"]); length > 0 {
				units = max(units, 4*units/length)
			}
			all["minSessionTimeout"] = units
			all["maxSessionTimeout"] = units
		}
		return all
	}
}

// parameters returns the parameters that the ZooKeeper service adds to those of the underlying
// consensus protocol.
func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{Name: "minSessionTimeout", Default: "10", Help: "minimum session timeout in ticks, whatever the client asks for"},
		{Name: "maxSessionTimeout", Default: "400", Help: "maximum session timeout in ticks"},
		{Name: "containerInterval", Default: "600", Help: "ticks within which empty containers and expired nodes are deleted"},
		{Name: "operationsPerEntry", Default: "1000", Help: "maximum number of operations that are replicated as one log entry"},
		{Name: "requestBudget", Default: "0", Help: "the work that one write may cost, in estimated microseconds; 0 for no limit"},
		{Name: "enforceQuota", Default: "no", Choices: []string{"no", "yes"}, Help: "whether the hard limits of quotas are enforced"},
		{Name: "readOnly", Default: "no", Choices: []string{"no", "yes"}, Help: "whether a server that has been without a leader for 2 s serves read-only clients"},
		{Name: "servers", Help: "server addresses to publish in the znode /zookeeper/config, as a comma-separated list of server.N=host:port:port[;host:port]; empty to publish none"},
		{Name: "reconfigure", Default: "no", Choices: []string{"no", "yes"}, Help: "whether clients with write permission on /zookeeper/config may change the members"},
		{Name: "addServers", Default: "no", Choices: []string{"no", "yes"}, Help: "whether servers that are not configured may connect, and clients may make them members"},
		{Name: "minVoters", Default: "2", Choices: []string{"1", "2"}, Help: "the lowest number of voters that a client may leave"},
		{Name: "resize", Default: "no", Choices: []string{"no", "yes"}, Help: "whether the members change when enough servers list other participants in the parameter servers"},
		{Name: "treeQuota", Default: "0", Help: "the size of the tree, in bytes, beyond which clients cannot enlarge it; 0 for no limit; a real server takes at most an eighth of its memory"},
		{Name: "watchMemory", Default: "512", Help: "the memory of a server's watches, in MiB, above which it disconnects the clients with the most; a real server takes a quarter of its own"},
		{Name: "requestMemory", Default: "128", Help: "the memory of a server's waiting requests, in MiB, above which it disconnects the clients with the most"},
		{Name: "copyZxid", Help: "the last zxid in this server's copy of Apache ZooKeeper's data, or empty if it has none; a real server sets it by itself"},
		{Name: "copyStates", Help: "the latest states of that copy, as ZXID:DIGEST in hexadecimal with spaces between them; a real server sets it by itself"},
		{Name: "copyAwaited", Default: "no", Choices: []string{"no", "yes"}, Help: "whether the ensemble was formed to load another server's copy; a real server sets it by itself"},
	}
}

// budgetUnit is the unit of the parameter requestBudget.
const budgetUnit tree.Work = 1000

// parseOptions returns the Options that the configuration's parameters specify, or an error if a
// parameter is invalid.
func parseOptions(config protocols.Config) (Options, error) {
	r := config.ReadParameters(parameters())
	least, most := r.Ticks("minSessionTimeout", 1), r.Ticks("maxSessionTimeout", 1)
	interval := r.Ticks("containerInterval", 1)
	batchMax := r.Number("operationsPerEntry", 1)
	budget := tree.Work(r.Between("requestBudget", 0, math.MaxInt32)) * budgetUnit
	if r.Err == nil && least > most {
		r.Fail("maxSessionTimeout", fmt.Sprintf("at least minSessionTimeout, %d", least/config.Tick), "minSessionTimeout")
	}
	if r.Err == nil && most >= 1<<31*time.Millisecond {
		r.Fail("maxSessionTimeout", "less than 24 days")
	}
	specs, ok := ParseSpecs(config.Parameters["servers"])
	if !ok {
		r.Fail("servers", "a list such as server.1=host:2888:3888;2181,server.2=…")
	}
	offer := TakeoverOffer{AwaitsCopy: config.Parameters["copyAwaited"] == "yes"}
	offer.HasData = config.Parameters["copyZxid"] != ""
	if offer.HasData {
		offer.Zxid = int64(r.Between("copyZxid", 0, math.MaxInt64))
	}
	offer.States, ok = parseCopyStates(config.Parameters["copyStates"])
	if !ok {
		r.Fail("copyStates", "a list such as 100000001:9f3c 100000002:51aa")
	}
	resizes := config.Parameters["resize"] == "yes"
	if resizes && config.Parameters["reconfigure"] == "yes" {
		r.Fail("resize", "no if clients may change the members, because it would undo their changes", "reconfigure")
	}
	addsServers, minVoters := config.Parameters["addServers"] == "yes", r.Between("minVoters", 1, 2)
	if addsServers && config.Parameters["reconfigure"] != "yes" {
		r.Fail("addServers", "no unless clients may change the members", "reconfigure")
	}
	mebibytes := func(name string) int { return int(min(r.Between(name, 1, 1<<30)<<20, math.MaxInt/2)) }
	watchBytes, requestBytes := mebibytes("watchMemory"), mebibytes("requestMemory")
	treeQuota := int64(r.Between("treeQuota", 0, math.MaxInt64))
	return Options{
		WatchBytesMax: watchBytes, RequestBytesMax: requestBytes, TreeQuota: treeQuota,
		AddsServers: addsServers, MinVoters: int(minVoters), Budget: budget,
		Resizes: resizes, ResizeTicks: resizeTicks, OperatorTimeout: OperatorTimeout, Offer: offer,
		Specs: specs, ReconfigEnabled: config.Parameters["reconfigure"] == "yes", ReadOnly: config.Parameters["readOnly"] == "yes",
		Tick: config.Tick, MinSessionTimeout: int32(least.Milliseconds()), MaxSessionTimeout: int32(most.Milliseconds()),
		ContainerInterval: interval, MaxBatchLength: int(batchMax), EnforceQuota: config.Parameters["enforceQuota"] == "yes",
	}, r.Err
}
