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
	// SummaryFields names the fields that are shown first, as in protocols.Lab.SummaryFields.
	SummaryFields []string
	// New creates a node. It reports an invalid configuration in the Environment's Err.
	New func(*Environment) protocols.Node
	// Standalone is true if the application can run without a replicated store.
	Standalone bool
}

// Environment holds what is needed to create an application's node: its parameters, and the IDs of
// the servers and of the other applications.
type Environment struct {
	// ParameterReader reads the parameters and collects the first error.
	protocols.ParameterReader
	// Servers are the nodes of the replicated store that the applications use.
	Servers []protocols.NodeID
	// Applications holds all other nodes by the name of their recipe.
	Applications map[string][]protocols.NodeID
	// IsZooKeeper is true if the servers run the ZooKeeper-compatible service.
	IsZooKeeper bool
}

// All returns the definitions of all kinds of simulated application, such as lock clients and
// banks, in the order of their names.
func All() []Recipe {
	dump, publisher, subscriber := configRecipes()
	return []Recipe{auditorRecipe(), balancerRecipe(), bankRecipe(), brokerRecipe(), dump, jobRecipe(), lockRecipe(), jobTargetRecipe(), publisher, resourceRecipe(), subscriber, tellerRecipe(), webRecipe()}
}

// Names returns the names of all kinds of simulated application, such as "bank" and "lock", in
// alphabetical order.
func Names() (names []string) {
	for _, r := range All() {
		names = append(names, r.Name)
	}
	return names
}

// WithApplications extends a protocol with application nodes, such as lock clients, that use it as
// a service. The map gives the number of nodes for each kind of application. The servers of the
// original protocol have the lowest node IDs, and the applications follow in alphabetical order of
// their kinds.
func WithApplications(service protocols.Protocol, counts map[string]int) protocols.Protocol {
	p, count := service, 0
	p.Name += " with applications"
	if !isZooKeeper(service) {
		p.Timeouts.Latencies = nil // With other services, applications have fixed timeouts.
	}
	p.Parameters, p.Types = slices.Clone(service.Parameters), maps.Clone(service.Types)
	p.Lab.Invariants, p.Lab.OtherNotes, p.Lab.SummaryFields = slices.Clone(service.Lab.Invariants), slices.Clone(service.Lab.OtherNotes), slices.Clone(service.Lab.SummaryFields)
	for _, r := range All() {
		if counts[r.Name] == 0 {
			continue
		}
		count += counts[r.Name]
		for _, parameter := range r.Parameters {
			if !slices.ContainsFunc(p.Parameters, func(other protocols.Parameter) bool { return other.Name == parameter.Name }) {
				p.Parameters = append(p.Parameters, parameter)
			}
		}
		p.Lab.Invariants = append(p.Lab.Invariants, slices.DeleteFunc(r.Invariants, func(i protocols.Invariant) bool { return p.HasInvariant(i.Name) })...)
		p.Lab.OtherNotes, p.Lab.SummaryFields = append(p.Lab.OtherNotes, r.Notes...), append(p.Lab.SummaryFields, r.SummaryFields...)
	}
	if service.New != nil {
		p.Lab.Applications, p.SupportsLearners = count, true // Applications never vote.
	}
	p.New = func(config protocols.Config) (protocols.Node, error) { return newNode(service, counts, count, config) }
	return p
}

// isZooKeeper reports whether a protocol is the ZooKeeper-compatible service, whichever consensus
// protocol replicates it.
func isZooKeeper(service protocols.Protocol) bool {
	return slices.ContainsFunc(service.Types.Values(), func(t any) bool { _, is := t.(*zookeeper.Server); return is })
}

// newNode creates the node with the ID config.Self, which is a server of the given protocol or an
// application that uses those servers. Applications have the highest IDs. The map gives their
// number for each kind of application, and the third argument their total.
func newNode(service protocols.Protocol, counts map[string]int, count int, config protocols.Config) (protocols.Node, error) {
	place := Environment{
		Applications: map[string][]protocols.NodeID{}, Servers: slices.Clone(config.Nodes[:len(config.Nodes)-count]),
		IsZooKeeper: isZooKeeper(service),
	}
	if slices.Contains(place.Servers, config.Self) {
		return newServiceNode(service, config, place.Servers, place.IsZooKeeper)
	}
	var mine Recipe
	next := len(place.Servers)
	for _, r := range All() {
		all := config.Nodes[next : next+counts[r.Name]]
		next += len(all)
		place.Applications[r.Name] = all
		if slices.Contains(all, config.Self) {
			mine = r
		}
	}
	switch {
	case mine.New == nil:
		return nil, fmt.Errorf("node %d is neither a node of the service nor an application", config.Self)
	case len(place.Servers) == 0 && !mine.Standalone:
		return nil, fmt.Errorf("the application %s needs a service, but the cluster has no service nodes", mine.Name)
	}
	place.ParameterReader = *config.ReadParameters(mine.Parameters)
	node := mine.New(&place)
	return node, place.Err
}

// newServiceNode creates a server of the given protocol, which sees only the listed servers as its
// cluster. It wraps the server so that application nodes can be its clients. The last argument is
// true for a ZooKeeper server, which accepts such clients itself and is not wrapped.
func newServiceNode(service protocols.Protocol, config protocols.Config, servers []protocols.NodeID, znodes bool) (protocols.Node, error) {
	config.Nodes = servers
	config.Members = slices.DeleteFunc(slices.Clone(config.Members), func(id protocols.NodeID) bool { return !slices.Contains(servers, id) })
	switch {
	case len(config.Members) == len(servers):
		config.Members = nil
	case config.Members != nil && !service.SupportsLearners:
		return nil, fmt.Errorf("members are %v, but with %s every node votes", config.Members, service.Name)
	}
	node, err := service.New(config)
	if err != nil || znodes {
		return node, err
	}
	return &Gateway{Service: node, Servers: slices.Max(servers)}, nil
}

// Types returns the Go types of all applications' nodes, messages, disk records and reported values
// by their stable names, for registration with a codec.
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
	return types
}

// newClient returns the client through which an application sends key-value commands to the
// replicated store.
func (p *Environment) newClient() ServiceClient {
	c := ServiceClient{Self: p.Self, Servers: p.Servers, Timeout: 3 * p.Tick}
	if p.IsZooKeeper {
		c.ZooKeeper, c.Timeout = &zookeeper.Client{Session: p.newSession(20 * p.Tick)}, 10*p.Tick
	}
	return c
}

// newSession returns a ZooKeeper client session with the given timeout. The timeout is raised to
// the servers' minimum, because it also limits the wait for the first connection.
func (p *Environment) newSession(lasts time.Duration) zookeeper.Session {
	if p.IsZooKeeper {
		lasts = max(lasts, p.Ticks("minSessionTimeout", 1))
	}
	return zookeeper.Session{Self: p.Self, Servers: p.Servers, Timeout: int32(lasts.Milliseconds())}
}

// firstNode returns the ID of the first node that runs the named kind of application, or 0 if there
// is none.
func (p *Environment) firstNode(recipe string) protocols.NodeID {
	return cmp.Or(p.Applications[recipe]...)
}
