package offline

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
)

// A Doubt names a key or a znode that a salvage may not have as its clients have left it.
type Doubt struct {
	// Key is the key, or the znode's path.
	Key string
	// Cause says what may be wrong with it.
	Cause Cause
}

// Cause is the reason for a Doubt.
type Cause int

const (
	// MayLackWrite means that a write to the key is unreadable, or could not be executed again.
	MayLackWrite Cause = iota
	// FromBackup means that the key is as a backup has it, and that later writes to it may be lost.
	FromBackup
	// DiffersFromBackup means that the key is as a damaged source has it, and that nothing shows whether that or the backup is right.
	DiffersFromBackup
	// DiffersInOtherCluster means that a source of another cluster may have a write to the key which no restore has brought into this one.
	DiffersInOtherCluster
	// WrittenAfterGap means that a write to the znode, or to an entry of its queue, has been executed without an earlier record.
	WrittenAfterGap
)

func doubtsAbout(keys []string, cause Cause) []Doubt {
	doubts := make([]Doubt, len(keys))
	for i, key := range keys {
		doubts[i] = Doubt{key, cause}
	}
	return doubts
}

// differingKeys returns the keys or paths that only one state has, or whose data or ACL differs. It leaves out ephemeral znodes.
func differingKeys(a, b State) (keys []string) {
	a.IsBackup, b.IsBackup = true, true
	for d := range Compare(a.Fingerprints("/"), b.Fingerprints("/")) {
		if d.Fields == nil || slices.Contains(d.Fields, "data") || slices.Contains(d.Fields, "acl") {
			keys = append(keys, d.Path)
		}
	}
	return keys
}

func noGuess(uint64) string { return "" }

// Combine returns the most complete state that the given ones have, which must be of one cluster or its ancestors.
// Beside a folder, any backup with the cluster's name counts as an ancestor's, since a cluster may not know from which it began.
// Among replicas it chooses by epoch and revision. The shards of a commit protocol are joined by commit.Salvage, which
// calls guess. The latest backup supplies what the folders of stopped nodes lack.
func Combine(states []State, guess func(transaction uint64) string) (State, error) {
	result, err := combine(states, guess)
	if err == nil {
		result.Doubts = append(result.Doubts, doubtsAbout(keysLeftBehind(states, result), DiffersInOtherCluster)...)
	}
	slices.SortFunc(result.Doubts, func(a, b Doubt) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Cause, b.Cause)) })
	result.Doubts = slices.CompactFunc(result.Doubts, func(a, b Doubt) bool { return a.Key == b.Key })
	slices.SortStableFunc(result.Doubts, func(a, b Doubt) int { return cmp.Compare(b.Cause, a.Cause) }) // A terminal shows the end of a long list.
	return result, err
}

func combine(states []State, guess func(uint64) string) (State, error) {
	current, ancestors, err := splitByDescent(states)
	if err != nil {
		return State{}, err
	}
	var backup *State
	if len(ancestors) > 0 {
		ancestor, err := combine(ancestors, noGuess)
		if err != nil {
			return State{}, err
		}
		backup = &ancestor
	}
	isSharded := slices.ContainsFunc(current, func(s State) bool { return s.folder != nil && s.folder.Protocol.Sharded })
	hasFlawedFolder := slices.ContainsFunc(current, func(s State) bool { return s.folder != nil && s.copy.IsFlawed() })
	var folders, backups []State
	for _, s := range current {
		if s.folder != nil {
			folders = append(folders, s)
		} else if h := &s.Header; isSharded || !h.Local || hasFlawedFolder && !h.Unranked && !isIncomplete(h) {
			backups = append(backups, s)
		}
	}
	if len(folders)+len(backups) < len(current) {
		return chooseUnconfirmed(current, backup)
	}
	if len(backups) > 0 {
		backup = new(slices.MaxFunc(backups, func(a, b State) int {
			x, y := &a.Header, &b.Header
			if (x.Local || y.Local) && x.Epoch != y.Epoch { // A deposed leader's may have writes that were never committed.
				return cmp.Compare(x.Epoch, y.Epoch)
			}
			return cmp.Or(cmp.Compare(x.Revision, y.Revision), x.Time.Compare(y.Time))
		}))
	}
	switch {
	case len(folders) == 0:
		return *backup, nil
	case isSharded:
		return combineShards(folders, backup, guess)
	}
	return combineReplicas(folders, backup)
}

// splitByDescent returns the states of the latest cluster, each with all that is known of its ancestors, and the other states.
func splitByDescent(states []State) (current, ancestors []State, err error) {
	for _, latest := range slices.SortedStableFunc(slices.Values(states), func(a, b State) int {
		return cmp.Or(cmp.Compare(len(b.Header.Ancestors), len(a.Header.Ancestors)), cmp.Compare(b.Header.Identity, a.Header.Identity))
	}) {
		h := &latest.Header
		current, ancestors = nil, nil
		for _, s := range states {
			own := &s.Header
			if own.Cluster != h.Cluster || own.Protocol != h.Protocol || own.Identity != h.Identity && own.Identity != "" || len(own.Ancestors) > len(h.Ancestors) {
				ancestors = append(ancestors, s)
			} else if own.Local || len(own.Ancestors) == len(h.Ancestors) { // Any other is an empty backup from before the restore.
				own.Ancestors = h.Ancestors
				current = append(current, s)
			}
		}
		hasFolder := slices.ContainsFunc(current, func(s State) bool { return !s.IsBackup })
		unrelated := slices.IndexFunc(ancestors, func(s State) bool {
			mayBeAncestor := hasFolder && s.IsBackup && s.Header.Cluster == h.Cluster && isOfAncestor(h, &s.Header) && !s.Header.DescendsFrom(h.Identity)
			return (s.Tree == nil) != (latest.Tree == nil) || !h.DescendsFrom(s.Header.Identity) && !mayBeAncestor
		})
		if unrelated < 0 {
			return current, ancestors, nil
		} else if other := &ancestors[unrelated].Header; err == nil {
			err = fmt.Errorf("the sources are of different clusters: %s %s, and %s %s\n"+
				"  hint: name only the folders of the cluster that has run last, and one backup with its name", h.Cluster, h.Identity, other.Cluster, other.Identity)
		}
	}
	return nil, nil, err
}

// mayHideRestore reports whether the damage in a replica's folder may have hit a restore.
func (s State) mayHideRestore() bool {
	if s.copy.IsUnverified || s.copy.Missing == 0 || !s.withCopy(s.copy.BeforeGap()).isEmpty() {
		return s.copy.IsUnverified
	}
	if s.suspected == nil {
		return true
	}
	isApplied := len(s.suspected.Header.Ancestors) > 0 // Paxos applies what its log shows to be chosen.
	return isApplied || slices.ContainsFunc(s.suspected.copy.Uncommitted, func(entry protocols.CommandCarrier) bool {
		if entry == nil {
			return true
		}
		_, isPart := entry.ClientCommand().(restore.Part)
		return isPart
	})
}

// isEmpty reports whether no client has data in the state.
func (s State) isEmpty() bool {
	if s.Tree != nil {
		return s.Tree.CanLoad()
	}
	for range adminapi.ClientKeys(s.Keys) {
		return false
	}
	return true
}

// chooseUnconfirmed is combine for states of which some are one node's view without its log.
func chooseUnconfirmed(states []State, ancestor *State) (State, error) {
	copies := make([]realnode.Copy, len(states))
	for i, s := range states {
		if h := &s.Header; s.folder == nil {
			s.copy = realnode.Copy{
				Epoch: h.Epoch, Revision: h.Revision, Missing: h.Missing, IsDamaged: h.Damaged || h.PartlyRestored, IsUnverified: h.Unverified, IsUnranked: h.Unranked,
			}
		}
		copies[i] = s.copy
	}
	best, index, err := realnode.Best(copies)
	result := states[index]
	if err == nil && ancestor != nil && (best.IsFlawed() || len(result.Header.LostShards) > 0) {
		result.Doubts = append(result.Doubts, doubtsAbout(differingKeys(*ancestor, result), DiffersFromBackup)...)
	}
	return result, err
}

// isRestoredFrom reports whether the cluster of a folder began with the backup of an ancestor, as far as the folder can tell.
func isRestoredFrom(folder, backup *adminapi.BackupHeader) bool {
	return len(folder.Ancestors) == 0 || folder.Ancestors[len(folder.Ancestors)-1].Describes(backup)
}

// lineOf returns the ancestors of a cluster into which the given backup was restored.
func lineOf(backup *adminapi.BackupHeader) []adminapi.Ancestor {
	return append(slices.Clip(backup.Ancestors), adminapi.Ancestor{Identity: backup.Identity, Epoch: backup.Epoch, Revision: backup.Revision, Time: backup.Time})
}

// isOfAncestor reports whether a backup that splitByDescent has accepted beside a folder is of another cluster.
func isOfAncestor(folder, backup *adminapi.BackupHeader) bool {
	return backup.Identity != "" && backup.Identity != folder.Identity
}

// suspectedKeys returns the keys that the damaged records of the folders seem to change, unless result has them so.
func suspectedKeys(folders []State, result State) (keys []string) {
	for _, s := range folders {
		if s.suspected == nil {
			continue
		}
		keys = append(keys, intersect(differingKeys(s, *s.suspected), differingKeys(*s.suspected, result))...)
		readable := keysInDoubt(s)
		for key := range keysInDoubt(*s.suspected) { // Only another shard may know that it has committed.
			if !readable[key] && key != restore.AncestryKey {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

func keysInDoubt(s State) map[string]bool {
	keys := map[string]bool{}
	for _, part := range s.InDoubt {
		for _, write := range part.Writes {
			keys[write.Key] = true
		}
	}
	return keys
}

// addSuspects sets s.suspected and s.forecast, if the damaged records of the folder decode.
func (s *State) addSuspects() {
	defer func() { recover() }() // A damaged record may hold anything.
	folder := s.folder.WithSuspects()
	if folder == nil {
		return
	}
	if suspected, err := stateOf(folder); err == nil {
		if s.suspected = &suspected; suspected.Tree != nil {
			s.forecast = admin.Forecast(&suspected.copy)
		}
	}
}

// isIncomplete reports whether damage may have cost a state any of its data.
func isIncomplete(h *adminapi.BackupHeader) bool {
	return h.Damaged || h.Unverified || h.PartlyRestored || h.Missing > 0 || h.LeftOut > 0 || len(h.LostShards) > 0
}
