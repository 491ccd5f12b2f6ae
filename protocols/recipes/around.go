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

// Recipe describes a kind of application.
type Recipe struct {
	Name, Summary string
	Parameters    []protocols.Parameter
	// Types are those that a codec has to know.
	Types protocols.Types
	// Invariants must hold in every run with such applications. Notes are the kinds of note that they make.
	Invariants []protocols.Invariant
	Notes      []protocols.NoteKind
	// SummaryFields names the fields of such an application that people want to see first, as in protocols.Protocol.
	SummaryFields []string
	New           func(*Environment) protocols.Node
	// Standalone says that such applications need no service.
	Standalone bool
}

// Environment is an application's environment. Any problem with it ends up in Err.
type Environment struct {
	protocols.ParameterReader
	// Servers are the nodes of the service, Applications all others by the recipe's name.
	Servers      []protocols.NodeID
	Applications map[string][]protocols.NodeID
	// IsZooKeeper says that the service is the coordination service.
	IsZooKeeper bool
}

// All returns all recipes, in the order of their names.
func All() []Recipe {
	dump, publisher, subscriber := configRecipes()
	return []Recipe{auditorRecipe(), balancerRecipe(), bankRecipe(), brokerRecipe(), dump, jobRecipe(), lockRecipe(), jobTargetRecipe(), publisher, resourceRecipe(), subscriber, tellerRecipe(), webRecipe()}
}

// Names returns their names.
func Names() (names []string) {
	for _, r := range All() {
		names = append(names, r.Name)
	}
	return names
}

// WithApplications returns the protocol in which the first nodes run a service and the others are
// applications: the given number per recipe, in the order of the recipes' names.
func WithApplications(service protocols.Protocol, counts map[string]int) protocols.Protocol {
	p, count := service, 0
	p.Name += " with applications"
	if !isZooKeeper(service) {
		p.Timeouts.Latencies = nil // Applications have timeouts of their own there, which are not parameters.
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
		p.Lab.Applications, p.SupportsLearners = count, true // the applications, at least
	}
	p.New = func(config protocols.Config) (protocols.Node, error) { return newNode(service, counts, count, config) }
	return p
}

// isZooKeeper reports whether a protocol is the coordination service.
func isZooKeeper(service protocols.Protocol) bool {
	return slices.ContainsFunc(service.Types.Values(), func(t any) bool { _, is := t.(*zookeeper.Server); return is })
}

// newNode makes a node of the service, or an application.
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
		return nil, fmt.Errorf("node %d is neither of the service nor an application", config.Self)
	case len(place.Servers) == 0 && !mine.Standalone:
		return nil, fmt.Errorf("%s uses a service, and there is none", mine.Name)
	}
	place.ParameterReader = *config.ReadParameters(mine.Parameters)
	node := mine.New(&place)
	return node, place.Err
}

// newServiceNode makes a node of the service.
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

// Types returns a zero value of every type that applications use as a Node, Message, Record or Note.Value.
func Types() protocols.Types {
	types := protocols.Types{
		"recipes.Gateway":   (*Gateway)(nil),
		"recipes.ServiceRequest":    ServiceRequest{},
		"recipes.ServiceResponse": ServiceResponse{},
		"recipes.IncarnationRecord":  IncarnationRecord{},
	}
	for _, r := range All() {
		types = types.With(r.Types)
	}
	return types
}

// newClient returns the application's Caller.
func (p *Environment) newClient() ServiceClient {
	c := ServiceClient{Self: p.Self, Servers: p.Servers, Timeout: 3 * p.Tick}
	if p.IsZooKeeper {
		c.ZooKeeper, c.Timeout = &zookeeper.Client{Session: p.newSession(20 * p.Tick)}, 10*p.Tick
	}
	return c
}

// newSession returns the application's session with the coordination service. It asks for no shorter
// timeout than the service grants, because it also waits for its first connection only that long.
func (p *Environment) newSession(lasts time.Duration) zookeeper.Session {
	if p.IsZooKeeper {
		lasts = max(lasts, p.Ticks("minSessionTimeout", 1))
	}
	return zookeeper.Session{Self: p.Self, Servers: p.Servers, Timeout: int32(lasts.Milliseconds())}
}

// firstNode returns the only application of a recipe, 0 if there is none.
func (p *Environment) firstNode(recipe string) protocols.NodeID {
	return cmp.Or(p.Applications[recipe]...)
}
