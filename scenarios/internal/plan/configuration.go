package plan

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// configuration describes the cluster of a run, and what it promises.
type configuration struct {
	// config is the configuration of the first server, with a value for every parameter.
	config protocols.Config
	// node is the first server. It is nil if the protocol has rejected config.
	node protocols.Node
	// parameters holds the parameters that the scenario sets. The others have their defaults.
	parameters map[string]string
	// applications holds the names of the nodes that run applications, by kind.
	applications spec.Applications
	// combined is the protocol together with those applications.
	combined   protocols.Protocol
	guarantees protocols.Guarantees
	can        protocols.Capabilities
	// rollout is the zero value unless the run has that specialty.
	rollout protocols.Rollout
}

// maxConfigurationDraws is the number of configurations that a protocol may reject in a row before
// the generator gives up.
const maxConfigurationDraws = 1000

// maxSpecialtyDraws is the number of configurations after which the generator accepts one that does
// not suit the run's specialty. The protocol may have no other.
const maxSpecialtyDraws = 20

// drawConfiguration draws the cluster and the parameters until the protocol accepts them. It
// returns the protocol's last error if it never does.
func (d *protocolDraft) drawConfiguration() (err error) {
	d.drawApplications()
	for attempt := range maxConfigurationDraws {
		d.drawNodes()
		d.drawParameters()
		d.chooseRollout()
		if d.config.Parameters, err = protocols.ParameterValues(d.combined, d.parameters); err != nil {
			return err
		}
		d.config.Machine = kv.Factory(d.Protocol, nil)()
		if d.node, err = d.newNode(); err != nil {
			if d.specialty == hugeValues && attempt >= maxSpecialtyDraws {
				d.specialty = noSpecialty // It needs the default parameters, which do not fit the overrides.
			}
			continue
		}
		if d.Protocol.Lab.Guarantees != nil {
			d.guarantees = d.Protocol.Lab.Guarantees(d.config)
		}
		d.can = d.Protocol.Capabilities(d.config)
		if d.suitsSpecialty() || attempt >= maxSpecialtyDraws {
			break
		}
	}
	return err
}

// newNode returns the first server. If its parameters need regions, it first deals the voters out to the regions
// a and b, and sometimes c. The links ignore them, since faults already delay and cut any set of nodes.
func (d *protocolDraft) newNode() (protocols.Node, error) {
	const name = protocols.RegionsParameter
	node, err := d.Protocol.New(d.config)
	if wrong, ok := errors.AsType[*protocols.ParameterError](err); !ok || wrong.Name != name || d.IsFixed("parameters."+name) {
		return node, err
	}
	names := []string{"a", "b", "c"}[:d.Pick(2, 2, 2, 3)]
	var regions []string
	for i := range d.config.Voters() {
		regions = append(regions, names[i%len(names)])
	}
	d.parameters[name] = strings.Join(regions, ",")
	d.config.Parameters[name] = d.parameters[name]
	return d.Protocol.New(d.config)
}

// drawApplications draws one of the protocol's sets of applications, if it has any, and the number
// of nodes of each kind.
func (d *protocolDraft) drawApplications() {
	if sets := d.Protocol.Lab.SweepApplications; len(sets) > 0 {
		set := d.Pick(sets...)
		d.applications = spec.Applications{}
		for _, kind := range slices.Sorted(maps.Keys(set)) {
			d.applications[kind] = spec.NumberedNames(kind, 1+max(d.Below(set[kind]), d.Below(set[kind])))
		}
	}
	d.combined, _ = d.planner.vocabulary.Protocol(&spec.Run{Protocol: d.Protocol.Name, Applications: d.applications})
}

// drawNodes draws the number of servers, how many of them vote at first, and the length of a tick.
// Three voters are the most likely, because most bugs need no more and each node costs time.
func (d *protocolDraft) drawNodes() {
	voters, spares := d.Pick(1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5), 0
	if d.OneIn(50) {
		voters = 6 + d.Below(2)
	}
	if d.specialty == dense && !d.IsFixed("swarm.nodes") {
		voters = d.Pick(3, 3, 4, 4, 5)
	}
	if d.specialty.needsThreeVoters() && !d.IsFixed("swarm.nodes") { // The user's limit may be lower.
		voters = max(voters, 3)
	}
	if d.Protocol.SupportsLearners {
		spares = d.Pick(0, 0, 0, 1, 1, 2)
		if d.specialty == longFault && d.OneIn(3) { // Two that cannot lead may keep each other busy while there is no leader.
			spares = 2
		}
	}
	voters = d.fixedNumber("cluster.members", voters)
	nodes := d.fixedNumber("cluster.nodes", voters+spares)
	if d.IsFixed("cluster.nodes") && !d.IsFixed("cluster.members") {
		voters = max(1, nodes-spares)
	}
	d.config = protocols.Config{Self: 1, Tick: 50 * time.Millisecond}
	if d.applications != nil { // A service has delays in seconds, which a short run outlasts only with long ticks.
		d.config.Tick *= d.Pick[time.Duration](1, 8)
	}
	if tick, err := time.ParseDuration(d.Values["cluster.tick"]); err == nil && tick >= time.Millisecond {
		d.config.Tick = tick
	}
	for id := range protocols.NodeID(nodes) {
		d.config.Nodes = append(d.config.Nodes, id+1)
	}
	if voters < nodes {
		d.config.Members = d.config.Nodes[:voters]
	}
}

// fixedNumber returns the number of nodes that an override gives for a path, or else drawn. The
// override may be a number or a list of names. The parser of scenarios reports an invalid one.
func (d *protocolDraft) fixedNumber(path string, drawn int) int {
	if strings.HasPrefix(d.Values[path], "[") {
		return strings.Count(d.Values[path], ",") + 1
	}
	if number, err := strconv.Atoi(d.Values[path]); err == nil && number >= 1 && number < 100 {
		return number
	}
	return drawn
}

// drawParameters draws a value for each parameter that no override fixes.
func (d *protocolDraft) drawParameters() {
	d.parameters = map[string]string{}
	for _, p := range d.combined.Parameters {
		values := ValuesOf(d.Protocol, p)
		if own := d.Protocol.Lab.SweepTransferValues[p.Name]; own != "" && d.specialty == distantNode {
			values = strings.Fields(own)
		}
		if d.specialty == hugeValues && d.applications == nil { // In tiny parts, a snapshot would outlast the run.
			values = []string{p.Default}
		}
		if own := d.Protocol.Lab.SweepLightValues[p.Name]; own != "" && (d.isLong() || d.specialty == rollout) {
			values = strings.Fields(own)
		}
		fixed, isFixed := d.Values["parameters."+p.Name]
		value := cmp.Or(fixed, d.Pick(values...))
		if isFixed || value != p.Default || p.Choices != nil || p.Fixed { // A reader of the run wants to see what decides the guarantees.
			d.parameters[p.Name] = value
		}
	}
}

// writeCluster writes the protocol, its parameters, the cluster and the links.
func (d *protocolDraft) writeCluster() {
	d.SetProtocol(d.parameters, d.applications)
	cluster := spec.Mapping{"nodes", len(d.config.Nodes)}
	if d.config.Members != nil {
		cluster = append(cluster, "members", len(d.config.Members))
	}
	d.Set("cluster", append(cluster, "tick", d.config.Tick, "disk", spec.Mapping{"latency", d.DrawLatency(d.fsyncMax)}))
	d.Set("links", d.drawLinks())
}

// drawLinks returns the section `links`.
func (d *protocolDraft) drawLinks() spec.Mapping {
	links := spec.Mapping{"delay", d.DrawLatency(d.delayMax), "stream-timeout", d.Pick(d.timeout/2, d.timeout, 4*d.timeout)}
	if d.isRestricted && !slices.Contains(d.guarantees.ToleratedFaults, string(sim.FaultLinks)) {
		return links
	}
	if d.Protocol.Links == protocols.Datagram && d.OneIn(2) {
		links = append(links, "loss", Percent(d.Pick(0, 0, 1, 5)))
		links = append(links, "duplicate", Percent(d.Pick(0, 5, 30)))
		links = append(links, "reorder", Percent(d.Pick(0, 5, 30)))
	}
	if d.OneIn(4) {
		links = append(links, "client-loss", Percent(d.Pick(1, 5)))
	}
	return links
}
