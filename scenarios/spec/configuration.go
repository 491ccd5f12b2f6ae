package spec

import (
	"errors"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// tryProtocol makes every node once and reports what the protocol finds wrong
// with its parameters: numbers out of range, values that do not go together.
func (d *decoder) tryProtocol() {
	if len(d.problems) > 0 || d.protocol.New == nil {
		return
	}
	config := protocols.Config{
		Nodes: d.run.Cluster.IDs(), Members: d.run.Cluster.Members, Tick: d.run.Cluster.Tick, Parameters: map[string]string{},
	}
	for _, p := range d.protocol.Parameters {
		config.Parameters[p.Name] = p.Default
	}
	maps.Copy(config.Parameters, d.run.Parameters)
	for _, id := range config.Nodes {
		config.Self, config.Machine = id, kv.Factory(d.protocol, nil)()
		if _, err := d.protocol.New(config); err != nil {
			d.refused(err)
			return
		}
	}
}

// refused reports why a protocol does not take a configuration.
func (d *decoder) refused(err error) {
	var wrong *protocols.ParameterError
	if !errors.As(err, &wrong) {
		d.fail(d.shape(), "what "+d.protocol.Name+" refuses", "a cluster and parameters that it takes", err.Error())
		return
	}
	where := d.shape()
	for _, name := range append([]string{wrong.Name}, wrong.With...) {
		if _, given := d.run.Parameters[name]; given {
			where = d.document.at("parameters", name)
			break
		}
	}
	d.fail(where, "the parameter "+wrong.Name+" as "+quote(wrong.Value), wrong.Must, d.helpFor(wrong.Name))
}

// shape is where the document gives the node count and the voters, or else the protocol:
// the place for problems that no given parameter causes.
func (d *decoder) shape() place {
	if cluster := child(d.document, "cluster"); cluster != nil {
		for _, key := range []string{"members", "nodes"} {
			if value := child(cluster, key); value != nil {
				return value.place
			}
		}
	}
	return d.document.at("protocol")
}

// helpFor explains what a parameter is for.
func (d *decoder) helpFor(name string) string {
	at := slices.IndexFunc(d.protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == name })
	if at < 0 {
		return ""
	}
	p := d.protocol.Parameters[at]
	return name + ": " + p.Help + "; default " + quote(p.Default)
}
