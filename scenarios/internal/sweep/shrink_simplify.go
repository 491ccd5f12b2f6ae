package sweep

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// simplifyCluster tries to remove the last nodes, the unreliability of the links, and the values
// that a swarm has drawn for the protocol's parameters. It leaves a run alone whose failure depends
// on bounds of time, because those were set for its cluster.
func (s *shrinker) simplifyCluster(seeds int) {
	if s.isMeasurement() || property.NeedsEnd(s.failure.Property) {
		return
	}
	for nodes := 3; nodes < len(s.run.Cluster.Nodes); nodes++ {
		if candidate, ok := s.withNodes(nodes); ok {
			s.try(candidate, seeds)
		}
	}
	reliable := s.run
	reliable.Links.ClientLoss, reliable.Links.Default.Loss, reliable.Links.Default.Duplicate = 0, 0, 0
	if reliable.Links.Default != s.run.Links.Default || s.run.Links.ClientLoss > 0 {
		s.try(reliable, seeds)
	}
	protocol, _ := s.runner.Catalog.Lookup(s.run.Protocol)
	for _, p := range protocol.Parameters {
		if slices.Contains(p.SwarmValues, s.run.Parameters[p.Name]) {
			candidate := s.run
			candidate.Parameters = maps.Clone(s.run.Parameters)
			delete(candidate.Parameters, p.Name)
			s.try(candidate, 1)
		}
	}
}

// withNodes returns a copy of the run that has only its first nodes, without the faults of the
// others. ok is false if that run would not be valid, or if a disk loses data, which fewer nodes
// need not survive.
func (s *shrinker) withNodes(count int) (run spec.Run, ok bool) {
	isGone := func(id protocols.NodeID) bool { return int(id) > count }
	losesData := func(e spec.Entry) bool {
		disk, _ := e.Action.(spec.DiskFault)
		return disk.LosesData()
	}
	if len(s.run.Applications) > 0 || s.run.Capabilities().IsOpaque || len(s.run.Links.Between) > 0 || s.run.IsAnchored() || slices.ContainsFunc(s.run.Timeline, losesData) {
		return run, false
	}
	run = s.run
	run.Cluster.Nodes, run.Timeline, run.Clients = run.Cluster.Nodes[:count], nil, slices.Clone(run.Clients)
	run.Cluster.Members = slices.DeleteFunc(slices.Clone(run.Cluster.Members), isGone)
	if len(run.Cluster.Members) < min(len(s.run.Cluster.Members), 3) {
		return run, false
	}
	for i := range run.Clients {
		client := &run.Clients[i]
		if client.Nodes = slices.DeleteFunc(slices.Clone(client.Nodes), isGone); len(client.Nodes) == 0 {
			client.Nodes = []protocols.NodeID{protocols.NodeID(1 + i%count)}
		}
	}
	for _, entry := range s.run.Timeline {
		if smaller, isKept := withoutNodes(reflect.ValueOf(entry), isGone); isKept {
			run.Timeline = append(run.Timeline, smaller.Interface().(spec.Entry))
		}
	}
	parsed, err := s.runner.Parse(s.failure.Scenario, strings.NewReader(runner.SingleRun(s.failure.Document, run).Canonical))
	if err != nil {
		return run, false
	}
	run.Cluster, run.Clients, run.Timeline = parsed.Runs[0].Cluster, parsed.Runs[0].Clients, parsed.Runs[0].Timeline
	return run, true
}

// withoutNodes returns a copy of v, a part of a timeline, whose lists lack the elements that name a
// node that is gone. isKept is false if v names such a node elsewhere, or if a list becomes empty.
func withoutNodes(v reflect.Value, isGone func(protocols.NodeID) bool) (smaller reflect.Value, isKept bool) {
	isKept = true
	smaller = copyWith(v, func(part reflect.Value) (reflect.Value, bool) {
		if id, is := part.Interface().(protocols.NodeID); is {
			isKept = isKept && !isGone(id)
		}
		if part.Kind() != reflect.Slice || part.Len() == 0 {
			return part, false
		}
		list := reflect.Zero(part.Type())
		for i := range part.Len() {
			if element, stays := withoutNodes(part.Index(i), isGone); stays {
				list = reflect.Append(list, element)
			}
		}
		isKept = isKept && list.Len() > 0
		return list, true
	})
	return smaller, isKept
}

// copyWith returns a deep copy of v, which must have only exported fields. It passes each part of v
// to replace. If that returns true, its result takes the place of the part.
func copyWith(v reflect.Value, replace func(reflect.Value) (reflect.Value, bool)) reflect.Value {
	if replacement, isReplaced := replace(v); isReplaced {
		return replacement
	}
	copied := reflect.New(v.Type()).Elem()
	switch {
	case v.IsZero():
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			copied.Field(i).Set(copyWith(v.Field(i), replace))
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			copied.Set(reflect.Append(copied, copyWith(v.Index(i), replace)))
		}
	case v.Kind() == reflect.Interface:
		copied.Set(copyWith(v.Elem(), replace))
	case v.Kind() == reflect.Pointer:
		copied.Set(copyWith(v.Elem(), replace).Addr())
	default:
		copied.Set(v)
	}
	return copied
}

// pinFaults tries to replace the event for which an aimed fault waits by the time at which it came,
// and `that-node` and `that-type` by what they stood for.
func (s *shrinker) pinFaults() {
	for i := len(s.run.Timeline) - 1; i >= 0; i-- {
		entry, firing := s.run.Timeline[i], s.result.Playback.Firings[i]
		if entry.On == nil || entry.Within == 0 || !firing.HasFired {
			continue
		}
		node := spec.Target{Node: firing.Node}
		entry.At, entry.On, entry.Within = firing.Time, nil, 0
		entry.Action = copyWith(reflect.ValueOf(entry.Action), func(part reflect.Value) (reflect.Value, bool) {
			switch value := part.Interface().(type) {
			case []spec.TargetPair: // The node itself may be among the peers of `that-node`.
				return reflect.ValueOf(pinPairs(value, node)), true
			case [][]spec.Target:
				return reflect.ValueOf(pinGroups(value, node)), true
			case spec.Target:
				return reflect.ValueOf(node), value.Role == spec.ThatNode
			case string:
				return reflect.ValueOf(firing.Name), value == spec.ThatType
			}
			return part, false
		}).Interface().(spec.Action)
		s.tryEntry(i, entry)
	}
}

// pinPairs returns the links with node in place of `that-node`, except those from a node to itself.
func pinPairs(pairs []spec.TargetPair, node spec.Target) (pinned []spec.TargetPair) {
	for _, pair := range pairs {
		if pair = (spec.TargetPair{From: pinTarget(pair.From, node), To: pinTarget(pair.To, node)}); pair.From != pair.To {
			pinned = append(pinned, pair)
		}
	}
	return pinned
}

// pinGroups returns the groups of a partition with node in place of `that-node`. No group
// names a node twice.
func pinGroups(groups [][]spec.Target, node spec.Target) (pinned [][]spec.Target) {
	for _, group := range groups {
		var members []spec.Target
		for _, member := range group {
			if member = pinTarget(member, node); !slices.Contains(members, member) {
				members = append(members, member)
			}
		}
		pinned = append(pinned, members)
	}
	return pinned
}

// pinTarget returns node if the target is `that-node`, and otherwise the target.
func pinTarget(target, node spec.Target) spec.Target {
	if target.Role == spec.ThatNode {
		return node
	}
	return target
}

// tryEntry tries the run with another entry at index i of its timeline. The entry's time may be
// later than before, but not earlier.
func (s *shrinker) tryEntry(i int, entry spec.Entry) bool {
	candidate := s.run
	candidate.Timeline = slices.Clone(s.run.Timeline)
	candidate.Timeline[i] = entry
	slices.SortStableFunc(candidate.Timeline, func(a, b spec.Entry) int { return cmp.Compare(a.At, b.At) })
	return s.try(candidate, 1)
}

// mergeRestarts tries to turn each crash and the restart after it into one crash with a length.
func (s *shrinker) mergeRestarts() {
	for i := 0; i < len(s.run.Timeline) && !s.run.IsAnchored(); i++ {
		entry := s.run.Timeline[i]
		crash, isCrash := entry.Action.(spec.Crash)
		restart := slices.IndexFunc(s.run.Timeline, func(e spec.Entry) bool {
			r, isRestart := e.Action.(spec.Restart)
			return isRestart && r.Node == crash.Node && e.At > entry.At && e.On == nil
		})
		if isCrash && crash.For == 0 && entry.On == nil && restart >= 0 {
			crash.For = s.run.Timeline[restart].At - entry.At
			candidate := withoutEntries(s.run, func(k int) bool { return k == restart })
			candidate.Timeline[i].Action = crash
			s.try(candidate, 1)
		}
	}
}

// simplifyFaults tries to remove the options of each fault, one after another.
func (s *shrinker) simplifyFaults() {
	for i := range s.run.Timeline {
		for isSimpler := true; isSimpler; {
			entry := s.run.Timeline[i]
			isSimpler = slices.ContainsFunc(simplerActions(entry.Action), func(action spec.Action) bool {
				simpler := entry
				simpler.Action = action
				if crash, ok := action.(spec.Crash); ok && s.run.Fit(crash) != spec.Action(crash) {
					return false // The scenario language refuses it.
				}
				return s.tryEntry(i, simpler)
			})
		}
	}
}

// simplerActions returns the variants of an action that have one option less.
func simplerActions(action spec.Action) []spec.Action {
	switch a := action.(type) {
	case spec.Crash:
		return variants(a, func(c *spec.Crash) { c.Torn = false }, func(c *spec.Crash) { c.Power = false },
			func(c *spec.Crash) { c.OnFsync, c.AfterFsync = 0, false }, func(c *spec.Crash) { c.Keep = spec.KeepAll })
	case spec.Partition:
		return variants(a, func(p *spec.Partition) { p.Every = 0 })
	case spec.Hold:
		return variants(a, func(h *spec.Hold) { h.Copy = false }, func(h *spec.Hold) { h.Until = nil },
			func(h *spec.Hold) { h.First = min(h.First, 1) })
	case spec.Edit:
		return variants(a, func(e *spec.Edit) { e.Tick = 0 }, func(e *spec.Edit) { e.Parameters = nil },
			func(e *spec.Edit) { e.Peers = nil }, func(e *spec.Edit) { e.Newer = false })
	}
	return nil
}

// variants returns a copy of the action for each of the changes that has an effect on it.
func variants[A spec.Action](action A, changes ...func(*A)) (all []spec.Action) {
	for _, change := range changes {
		changed := action
		if change(&changed); !reflect.DeepEqual(changed, action) {
			all = append(all, changed)
		}
	}
	return all
}
