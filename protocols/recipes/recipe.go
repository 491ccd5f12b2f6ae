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

// Recipe describes one kind of application and creates its nodes.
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
	// Notes lists the kinds of note that the application emits.
	Notes []protocols.NoteKind
	// SummaryFields names the fields that are shown first, as in protocols.Lab.SummaryFields.
	SummaryFields []string
	// New creates a node. It reports an invalid configuration in the Environment's Err.
	New func(*Environment) protocols.Node
	// Standalone is true if the application needs no service.
	Standalone bool
}

// Environment is what a Recipe needs to create a node: its parameters and the other nodes.
type Environment struct {
	// ParameterReader reads the parameters and collects the first error.
	protocols.ParameterReader
	// Servers are the nodes of the service.
	Servers []protocols.NodeID
	// Applications holds all other nodes by the name of their recipe.
	Applications map[string][]protocols.NodeID
	// IsZooKeeper is true if the service is the coordination service of package zookeeper.
	IsZooKeeper bool
}

// All returns all recipes, in the order of their names.
func All() []Recipe {
	dump, publisher, subscriber := configRecipes()
	return []Recipe{auditorRecipe(), balancerRecipe(), bankRecipe(), brokerRecipe(), dump, jobRecipe(), lockRecipe(), jobTargetRecipe(), publisher, resourceRecipe(), subscriber, tellerRecipe(), webRecipe()}
}

// Names returns the names of all recipes in alphabetical order.
func Names() (names []string) {
	for _, r := range All() {
		names = append(names, r.Name)
	}
	return names
}

// WithApplications returns a protocol whose first nodes run the service and whose other nodes are
// applications. The map counts gives the number of nodes per recipe name; the applications are
// numbered in the order of those names.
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

// isZooKeeper reports whether a protocol is the coordination service.
func isZooKeeper(service protocols.Protocol) bool {
	return slices.ContainsFunc(service.Types.Values(), func(t any) bool { _, is := t.(*zookeeper.Server); return is })
}

// newNode creates the node config.Self, which is a node of the service unless it is one of the last
// count nodes, the applications.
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

// newServiceNode creates a node of the service that sees only the servers as its cluster. Except
// for the coordination service, the node is wrapped in a Gateway.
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

// Types returns the nodes, messages, records and note values of all recipes by their stable names,
// for registration with a codec.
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

// newClient returns a ServiceClient through which the application sends key-value commands to the
// service.
func (p *Environment) newClient() ServiceClient {
	c := ServiceClient{Self: p.Self, Servers: p.Servers, Timeout: 3 * p.Tick}
	if p.IsZooKeeper {
		c.ZooKeeper, c.Timeout = &zookeeper.Client{Session: p.newSession(20 * p.Tick)}, 10*p.Tick
	}
	return c
}

// newSession returns a session with the coordination service that has the given timeout. The
// timeout is raised to the service's minimum, because it also limits the wait for the first
// connection.
func (p *Environment) newSession(lasts time.Duration) zookeeper.Session {
	if p.IsZooKeeper {
		lasts = max(lasts, p.Ticks("minSessionTimeout", 1))
	}
	return zookeeper.Session{Self: p.Self, Servers: p.Servers, Timeout: int32(lasts.Milliseconds())}
}

// firstNode returns the first node of the named recipe, or 0 if there is none.
func (p *Environment) firstNode(recipe string) protocols.NodeID {
	return cmp.Or(p.Applications[recipe]...)
}
