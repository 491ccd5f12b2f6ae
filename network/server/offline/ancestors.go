package offline

import (
	"slices"

	"quorumlab/network/server/adminapi"
)

// keysLeftBehind returns the keys to which the states of other clusters may have writes that result lacks. Nothing orders
// those writes with the result's own, so they can only be named.
func keysLeftBehind(states []State, result State) (keys []string) {
	current, others, _ := splitByDescent(states) // Combine has reported any error.
	ancestors := current[0].Header.Ancestors     // Those of result include a backup that has only been taken for one.
	clusters := map[string][]State{}
	for _, s := range others {
		clusters[s.Header.Identity] = append(clusters[s.Header.Identity], s)
	}
	for identity, sources := range clusters {
		var restored *adminapi.Ancestor
		if i := slices.IndexFunc(ancestors, func(a adminapi.Ancestor) bool { return a.Identity == identity }); i >= 0 {
			restored = &ancestors[i]
		}
		other, err := combine(sources, noGuess)
		if other.Tree != nil && !other.IsBackup { // Only then does its zxid compare with that of a backup.
			other.Tree.PrepareBackup()
			other.Header.Revision = uint64(other.Tree.Zxid)
		}
		if err != nil || restored != nil && !other.mayBeLaterThan(restored) {
			continue
		}
		differing := differingKeys(other, result)
		if i := slices.IndexFunc(sources, func(s State) bool { return restored != nil && s.IsBackup && restored.Describes(&s.Header) }); i >= 0 {
			differing = intersect(differing, differingKeys(other, sources[i]))
		}
		keys = append(keys, slices.DeleteFunc(differing, func(key string) bool { return !other.mayHaveWritten(key, restored, result) })...)
	}
	return keys
}

// mayBeLaterThan reports whether the state may have writes that a backup of its cluster lacks.
func (s State) mayBeLaterThan(backup *adminapi.Ancestor) bool {
	h := &s.Header
	switch {
	case h.Revision > 0:
		return h.Revision > backup.Revision
	case h.Time.IsZero(): // The folders of shards have neither revisions nor times.
		return !s.IsBackup || !backup.Describes(h)
	}
	return !backup.Time.IsZero() && h.Time.After(backup.Time) // One without a time was salvaged after the cluster's end.
}

// mayHaveWritten reports whether a write of the state's cluster may be the reason that a key differs in result. It must
// be later than the restored backup, unless that is nil.
func (s State) mayHaveWritten(key string, restored *adminapi.Ancestor, result State) bool {
	if s.Tree == nil {
		_, exists := s.Keys.Values.Get(key)
		return exists || len(s.Header.LostShards) == 0
	} else if restored == nil {
		return true
	} else if z, exists := s.Tree.Znode(key); exists {
		return uint64(z.Mzxid) >= restored.Revision || z.Aversion > 0 // Ending the sessions may have added 1 to the backup's zxid.
	}
	z, _ := result.Tree.Znode(key)
	return uint64(z.Czxid) <= restored.Revision
}

// intersect returns those of a that the sorted b has too.
func intersect(a, b []string) []string {
	return slices.DeleteFunc(a, func(key string) bool {
		_, isFound := slices.BinarySearch(b, key)
		return !isFound
	})
}
