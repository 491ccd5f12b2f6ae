package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// newPlayer returns an interpreter for one test script, with the default setup: three nodes, three
// clients and the protocol's default parameters.
func newPlayer(protocol protocols.Protocol) *player {
	p := &player{seed: 1, answers: map[protocols.ClientID]string{}, copies: map[protocols.NodeID]protocols.Disk{}}
	p.setup = sim.Setup{Protocol: protocol, Tick: 100 * time.Millisecond, Parameters: protocol.DefaultConfig().Parameters, NewStateMachine: kv.Factory(protocol, nil)}
	p.narrator = narrate.Of(&p.setup)
	p.applySetting("nodes: 3")
	p.applySetting("clients: 3")
	return p
}

// applySetting applies one "key: value" line of a test script's setup section. It sets the nodes,
// the members, the clients, the seed or a parameter of the protocol.
func (p *player) applySetting(line string) {
	key, value, found := strings.Cut(line, ":")
	_, parameter := p.setup.Parameters[key]
	switch words := strings.Fields(value); {
	case !found:
		fail(`write "key: value"`)
	case key == "nodes":
		p.setup.Names = parseNames(words, "n")
	case key == "members":
		p.setup.Members = slices.Sorted(slices.Values(p.nodes(words)))
	case key == "violates":
		p.violates = words
	case key == "seed":
		p.seed = uint64(parseNumber(strings.TrimSpace(value)))
	case key == "clients":
		p.setup.Clients = nil
		for i, name := range parseNames(words, "c") {
			p.setup.Clients = append(p.setup.Clients, sim.Client{
				ID: protocols.ClientID(i + 1), Name: name, Place: 1, Contacts: []protocols.NodeID{1}, Timeout: 10 * time.Second,
			})
		}
	case parameter:
		p.setup.Parameters[key] = strings.TrimSpace(value)
	default:
		keys := append(slices.Sorted(maps.Keys(p.setup.Parameters)), "nodes", "members", "clients", "seed", "violates")
		fail("no setting or parameter %q: %s", key, hint.For(key, keys))
	}
}

// parseNames parses a test script's list of nodes or clients. It returns words itself or, if words
// is a single number n, the n names prefix1, prefix2 and so on.
func parseNames(words []string, prefix string) []string {
	if n, err := strconv.Atoi(strings.Join(words, " ")); err == nil {
		words = nil
		for i := range n {
			words = append(words, fmt.Sprint(prefix, i+1))
		}
	}
	if len(words) == 0 || len(slices.Compact(slices.Sorted(slices.Values(words)))) != len(words) {
		fail("write a number from 1, or different names")
	}
	return words
}

// startSimulator creates the simulator with the settings from the script's setup section. All nodes
// are still down.
func (p *player) startSimulator() {
	var err error
	p.setup.Codec, err = codec.NewCodec(p.setup.Protocol.Types, kv.Types(), sim.Types())
	must(err)
	world, err := sim.NewWorld(&p.setup)
	must(err)
	delay, fsync := network.UniformDelay(time.Millisecond, 5*time.Millisecond), network.UniformDelay(time.Millisecond, 4*time.Millisecond)
	p.sim = sim.NewSimulator(world, sim.Config{
		Seed:        p.seed,
		Conditions:  func(_, _ protocols.NodeID) network.Conditions { return network.Conditions{Delay: delay} },
		DiskLatency: func(protocols.NodeID) network.Distribution { return fsync },
		// A client is located at the node that it sends its request to.
		ClientDelay:   network.ConstantDelay(0),
		StreamTimeout: 15 * time.Second, DialTimeout: 10 * time.Millisecond, AuditEvery: 1,
	})
	p.sim.Watch(p)
	p.invariants = ownInvariants(p.setup.Protocol)
	for _, invariant := range p.invariants {
		p.sim.Watch(invariant)
	}
}
