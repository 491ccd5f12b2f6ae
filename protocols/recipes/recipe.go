package recipes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// Recipe defines one kind of application, such as a lock client or a bank, that a simulation can
// run next to the replicated servers. It also creates the application's nodes.
type Recipe struct {
	// Name is the recipe's key under "applications" in a scenario.
	Name string
	// Summary says what the application does, as a phrase that follows the name.
	Summary string
	// Parameters are the parameters that the application reads.
	Parameters []protocols.Parameter
	// Types holds the application's nodes, messages and records, for registration with a codec.
	Types protocols.Types
	// Invariants must hold in every run with such applications.
	Invariants []protocols.Invariant
	// Notes lists the kinds of event that the application reports to the checkers.
	Notes []protocols.NoteKind
	// SummaryFields names the fields of an application node's state that a short display of the
	// node shows first.
	SummaryFields []string
	// New creates a node of the application. If the configuration is invalid, New sets the Err
	// field of its argument.
	New func(*Environment) protocols.Node
	// Standalone is true if the application can run without a replicated store.
	Standalone bool
}

// Environment holds what is needed to create an application: a simulated node that uses the
// replicated store as a service, for example to take a lock.
type Environment struct {
	// ParameterReader reads the parameters and collects the first error.
	protocols.ParameterReader
	// Servers are the nodes of the replicated store that the applications use.
	Servers []protocols.NodeID
	// Applications lists the nodes that are not servers, by the name of the application that they
	// run, such as "lock".
	Applications map[string][]protocols.NodeID
	// IsZooKeeper is true if the servers run the ZooKeeper-compatible service.
	IsZooKeeper bool
}

// All returns the definitions of all kinds of simulated application, such as lock clients and
// banks, in the order of their names.
func All() []Recipe {
	dump, publisher, subscriber := configRecipes()
	return []Recipe{auditorRecipe(), balancerRecipe(), bankRecipe(), brokerRecipe(), dump, fuzzerRecipe(), jobRecipe(), lockRecipe(), operatorRecipe(), jobTargetRecipe(), publisher, resourceRecipe(), subscriber, tellerRecipe(), webRecipe()}
}

// Names returns the names of all kinds of simulated application, such as "bank" and "lock", in
// alphabetical order.
func Names() (names []string) {
	for _, r := range All() {
		names = append(names, r.Name)
	}
	return names
}

// WithApplications combines a server protocol (service) with example programs that use the servers,
// such as lock clients, into one protocol that the simulator can run. counts maps the name of each
// program to the number of nodes that run it. The servers have the lowest node IDs, and the
// programs follow in alphabetical order.
func WithApplications(service protocols.Protocol, counts map[string]int) protocols.Protocol {
	p := service
	count := 0
	p.Name += " with applications"
	servesZooKeeper := isZooKeeper(service)
	if !servesZooKeeper {
		p.Timeouts.Latencies = nil // With other services, applications have fixed timeouts.
	}
	p.Parameters, p.Types = slices.Clone(service.Parameters), maps.Clone(service.Types)
	p.Lab.Invariants = slices.Clone(service.Lab.Invariants)
	p.Lab.OtherNotes = slices.Clone(service.Lab.OtherNotes)
	p.Lab.SummaryFields = slices.Clone(service.Lab.SummaryFields)
	recipes := All()
	for _, r := range recipes {
		if counts[r.Name] == 0 {
			continue
		}
		count += counts[r.Name]
		for _, parameter := range r.Parameters {
			if !slices.ContainsFunc(p.Parameters, func(other protocols.Parameter) bool { return other.Name == parameter.Name }) {
				p.Parameters = append(p.Parameters, parameter)
			}
		}
		p.Lab.Invariants = append(p.Lab.Invariants, slices.DeleteFunc(slices.Clone(r.Invariants), func(i protocols.Invariant) bool { return p.HasInvariant(i.Name) })...)
		p.Lab.OtherNotes = append(p.Lab.OtherNotes, r.Notes...)
		p.Lab.SummaryFields = append(p.Lab.SummaryFields, r.SummaryFields...)
		addDisplayTypes(p.Types, r.Types)
	}
	if service.New != nil {
		// Applications never vote.
		p.Lab.Applications = count
		p.SupportsLearners = true
	}
	if service.New == nil && counts["bank"] > 0 {
		p.Sharded = true // Each account is stored at one bank.
		p.Lab.Guarantees = func(config protocols.Config) protocols.Guarantees {
			return transferGuarantees(config.Parameters, counts["auditor"] > 0)
		}
	}
	p.New = func(config protocols.Config) (protocols.Node, error) {
		return newNode(service, servesZooKeeper, recipes, counts, count, config)
	}
	return p
}

// isZooKeeper reports whether a protocol is the ZooKeeper-compatible service, whichever consensus
// protocol replicates it.
func isZooKeeper(service protocols.Protocol) bool {
	return slices.ContainsFunc(service.Types.Values(), func(t any) bool { _, is := t.(*zookeeper.Server); return is })
}

// newNode creates the node with the ID config.Self, in a simulation in which example applications,
// such as users of a lock, are clients of a replicated store. The nodes with the lowest IDs are the
// store's servers, and the parameter service is their protocol. The remaining nodes run
// applications: counts gives their number for each of the recipes, and total is the sum of
// counts.
func newNode(service protocols.Protocol, isZooKeeper bool, recipes []Recipe, counts map[string]int, total int, config protocols.Config) (protocols.Node, error) {
	env := Environment{
		Applications: map[string][]protocols.NodeID{}, Servers: slices.Clone(config.Nodes[:len(config.Nodes)-total]),
		IsZooKeeper: isZooKeeper,
	}
	if slices.Contains(env.Servers, config.Self) {
		node, err := newServiceNode(service, config, env.Servers, env.IsZooKeeper)
		if err == nil && isZooKeeper && counts["operator"] > 0 {
			node = &Host{Service: node}
		}
		return node, err
	}
	var mine Recipe
	next := len(env.Servers)
	for _, r := range recipes {
		all := config.Nodes[next : next+counts[r.Name]]
		next += len(all)
		env.Applications[r.Name] = all
		if slices.Contains(all, config.Self) {
			mine = r
		}
	}
	switch {
	case mine.New == nil:
		return nil, fmt.Errorf("node %d is neither a node of the service nor an application", config.Self)
	case len(env.Servers) == 0 && !mine.Standalone:
		return nil, fmt.Errorf("the application %s needs a service, but the cluster has no service nodes", mine.Name)
	}
	env.ParameterReader = *config.ReadParameters(mine.Parameters)
	node := mine.New(&env)
	return node, env.Err
}

// newServiceNode creates a node of the replicated store that the simulated applications use. The
// parameter service is the store's protocol, and servers lists the store's nodes. Applications are
// simulated nodes too, so the new node is wrapped in a Gateway, which turns their messages into
// client requests. If isZooKeeper is true there is no wrapper, because a ZooKeeper server
// understands those messages itself.
func newServiceNode(service protocols.Protocol, config protocols.Config, servers []protocols.NodeID, isZooKeeper bool) (protocols.Node, error) {
	config.Nodes = servers
	config.Members = slices.DeleteFunc(slices.Clone(config.Members), func(id protocols.NodeID) bool { return !slices.Contains(servers, id) })
	switch {
	case len(config.Members) == len(servers):
		config.Members = nil
	case config.Members != nil && !service.SupportsLearners:
		return nil, fmt.Errorf("members are %v, but with %s every node votes", config.Members, service.Name)
	}
	node, err := service.New(config)
	if err != nil || isZooKeeper {
		return node, err
	}
	return &Gateway{Service: node, Servers: slices.Max(servers)}, nil
}

// Types returns the Go types that the simulated applications, such as lock clients and banks, use
// for their nodes, messages, disk records and reports to the checkers. The types are keyed by the
// names under which a codec serializes them.
func Types() protocols.Types {
	types := protocols.Types{
		"recipes.Gateway":           (*Gateway)(nil),
		"recipes.ServiceRequest":    ServiceRequest{},
		"recipes.ServiceResponse":   ServiceResponse{},
		"recipes.IncarnationRecord": IncarnationRecord{},
	}
	for _, r := range All() {
		types = types.With(r.Types)
	}
	return types.With(databaseTypes())
}

// newClient returns the client through which a node of an example program, such as a user of a
// lock, sends key-value commands to the replicated store.
func (env *Environment) newClient() ServiceClient {
	c := ServiceClient{Self: env.Self, Servers: env.Servers, Timeout: 3 * env.Tick}
	if env.IsZooKeeper {
		c.ZooKeeper = &zookeeper.Client{Session: env.newSession(20 * env.Tick)}
		c.Timeout = 10 * env.Tick
	}
	return c
}

// newSession returns a ZooKeeper client session with the given timeout, or with the servers'
// minimum session timeout if that is longer. The client also uses the timeout to limit the wait for
// its first connection.
func (env *Environment) newSession(timeout time.Duration) zookeeper.Session {
	if env.IsZooKeeper {
		timeout = max(timeout, env.Ticks("minSessionTimeout", 1))
	}
	return zookeeper.Session{Self: env.Self, Servers: env.Servers, Timeout: int32(timeout.Milliseconds())}
}

// firstNode returns the lowest ID among the nodes that run the named example program (recipe), such
// as "lock". It returns 0 if no node runs it.
func (env *Environment) firstNode(recipe string) protocols.NodeID {
	return cmp.Or(env.Applications[recipe]...)
}
