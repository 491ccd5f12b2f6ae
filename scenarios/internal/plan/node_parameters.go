package plan

import (
	"maps"
	"reflect"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// The nodes of a real cluster have files of their own, which differ while an operator changes them. Some runs
// therefore give each node other values for the parameters that only tune it. Others have a rollout, whose
// values the protocol draws, because they must fit each other.

// One run in tunedRuns has nodes with different parameters.
const tunedRuns = 5

// rolloutTimeouts is the length of the period of faults in a run that has only a rollout, in failure timeouts.
const rolloutTimeouts = 24

// drawTuning may give each server values of its own from the start, and others from a later restart on.
func (d *protocolDraft) drawTuning(run *spec.Run) {
	isTuned := d.OneIn(tunedRuns) && d.specialty == noSpecialty
	mayDiffer := d.ownFaults == damagedLog // A peer that compacts sooner must repair the log with its state.
	if !isTuned && !mayDiffer || d.IsFixed("swarm") || !d.allows(sim.FaultCrash) {
		return
	}
	for _, id := range d.config.Nodes {
		for _, at := range []time.Duration{0, d.Between(0, d.faultsEnd)} {
			if own := d.drawOwnParameters(); own != nil {
				run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: spec.Edit{Node: spec.Target{Node: id}, Parameters: own}})
			}
		}
	}
}

// drawOwnParameters returns other values for some of the parameters that tune a node. It returns nil if it
// has drawn none, or if they would change what the cluster promises.
func (d *protocolDraft) drawOwnParameters() (own map[string]string) {
	config := d.config
	config.Parameters = maps.Clone(config.Parameters)
	for _, p := range d.Protocol.Parameters {
		if len(p.SwarmValues) == 0 || p.Fixed || d.IsFixed("parameters."+p.Name) || d.OneIn(2) {
			continue
		}
		if own == nil {
			own = map[string]string{}
		}
		own[p.Name] = d.Pick(ValuesOf(d.Protocol, p)...)
		config.Parameters[p.Name] = own[p.Name]
	}
	if _, err := d.Protocol.New(config); err != nil {
		return nil
	}
	if guaranteesOf := d.Protocol.Lab.Guarantees; guaranteesOf != nil {
		guarantees := guaranteesOf(config)
		guarantees.LengthsMax, guarantees.Capacities = d.guarantees.LengthsMax, d.guarantees.Capacities
		if !reflect.DeepEqual(guarantees, d.guarantees) {
			return nil
		}
	}
	return own
}

// ValuesOf returns the values from which generated runs draw a parameter, with repetitions.
func ValuesOf(protocol protocols.Protocol, p protocols.Parameter) []string {
	if values := strings.Fields(protocol.Lab.SweepValues[p.Name]); len(values) > 0 {
		return values
	}
	return append([]string{p.Default}, p.SwarmValues...)
}

// chooseRollout draws the rollout of a run with that specialty, and sets the parameters that all nodes share in it.
func (d *protocolDraft) chooseRollout() {
	if d.specialty != rollout {
		return
	}
	d.rollout = d.Pick(d.Protocol.Lab.SweepRollouts...)(d.config, d.Below)
	maps.Copy(d.parameters, d.rollout.Shared)
}

// drawRollout adds the operator's edits and restarts to run. The operator may overlook a server, and may be
// replacing one that has failed for good.
func (d *protocolDraft) drawRollout(run *spec.Run) {
	if d.specialty != rollout {
		return
	}
	add := func(at time.Duration, action spec.Action) {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: action})
	}
	versions, failed := d.rollout.Versions, spec.Target{}
	if d.rollout.Replaced != 0 && d.hasOwnFaults() {
		failed.Node = d.rollout.Replaced
		add(d.Between(0, d.faultsEnd), spec.Crash{Node: failed, Keep: spec.KeepAll})
	}
	turn := d.faultsEnd / time.Duration(max(1, len(versions)*len(d.config.Nodes)))
	for number, version := range versions {
		first := d.Below(len(d.config.Nodes))
		for i := range version {
			index := (first + i) % len(version)
			node := spec.Target{Node: d.config.Nodes[index]}
			edit := spec.Edit{Node: node, Parameters: version[index]}
			if number == 0 {
				add(0, edit)
			} else if node != failed && !d.OneIn(12) {
				at := (time.Duration(number*len(version)+i) * turn).Truncate(time.Microsecond)
				add(at, edit)
				add(at, spec.Crash{Node: node, Keep: spec.KeepAll, For: d.Between(turn/20, turn/2)})
			}
		}
	}
}
