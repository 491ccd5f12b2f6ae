package offline

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// ReadStopped returns all that is readable in the folder of a stopped server of any protocol, including the end of its log,
// whether that was committed or not. data and logs are as for OpenFolder. The error wraps wal.ErrInUse if the server runs.
func ReadStopped(data, logs string, findProtocol func(name string) (protocols.Protocol, error)) (State, error) {
	if _, err := os.Stat(filepath.Join(data, realnode.TypesFile)); err == nil {
		return State{}, fmt.Errorf("%s is the folder of an embedded replica, whose types only its own program knows\n"+
			"  hint: call replica.Salvage there; see network/server/runbooks/lost-majority.md", data)
	}
	folder, err := realnode.ReadFolder(ownSubfolder(data), ownSubfolder(logs), findProtocol)
	if err != nil {
		return State{}, err
	}
	s := State{Damage: folder.Damage, folder: folder, folders: []string{folder.Dir, cmp.Or(ownSubfolder(logs), wal.LogFolder(folder.Dir))}}
	s.Header = adminapi.BackupHeader{
		Schema: 1, Cluster: folder.Cluster, Identity: folder.Label.Identity().String(), Protocol: folder.Protocol.Name, Node: folder.ID, Local: true,
	}
	if folder.Protocol.Sharded {
		return combineShards([]State{s}, func(uint64) string { return "" })
	}
	if s.newMachine, err = chooseMachine(folder); err != nil {
		return State{}, err
	}
	c, err := folder.Recover(s.newMachine, func(c *realnode.Copy) uint64 { return s.withCopy(*c).Header.Revision })
	if err != nil {
		return State{}, err
	}
	return s.withCopy(c), nil
}

// chooseMachine returns the constructor of the state machine that the folder's server has run.
func chooseMachine(folder *realnode.Folder) (func() protocols.StateMachine, error) {
	if nodeconfig.IsZooKeeper(folder.Protocol.Name) {
		return func() protocols.StateMachine { return tree.New() }, nil
	} else if folder.Protocol.NewMachine != nil {
		return nil, fmt.Errorf("%s has a state machine of its own, which no backup can hold", folder.Protocol.Name)
	}
	trial, err := folder.NewNode(kv.NewKV())
	if admin.NeedsJournal(folder.Protocol, trial) {
		return func() protocols.StateMachine { return kv.NewJournal() }, err
	}
	return func() protocols.StateMachine { return kv.NewKV() }, err
}

// HasHistory reports whether a server's dataDir is one that OpenFolder reads.
func HasHistory(data string) bool {
	stored, _ := wal.ReadIdentity(ownSubfolder(data))
	identity, _ := realnode.SplitIdentity(stored)
	return identity.Protocol.Name == historyProtocol
}

// withCopy returns s with the data of c.
func (s State) withCopy(c realnode.Copy) State {
	s.copy = c
	machine := s.newMachine()
	admin.Rebuild(machine, &s.Header, &c)
	switch m := machine.(type) {
	case *tree.Tree:
		s.Tree, s.Header.Time = m, time.UnixMilli(m.Time).UTC()
	case *kv.Journal:
		s.Keys = m
		m.Values.Remove(restore.AncestryKey)
	case *kv.KV:
		s.Keys = kv.NewJournal()
		s.setKeys(m.Values)
	}
	return s
}

func (s State) setKeys(values map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s.Keys.Values.Set(key, values[key])
	}
	s.Keys.Values.Remove(restore.AncestryKey)
}

// Combine returns the most complete state that the given ones have, which must be of one cluster. Among replicas it
// chooses by epoch and revision. The shards of a commit protocol are joined by commit.Salvage, which calls guess, and
// one backup may supply the keys that they lack.
func Combine(states []State, guess func(transaction uint64) string) (State, error) {
	first := states[0].Header
	copies := make([]realnode.Copy, len(states))
	for i, s := range states {
		h := s.Header
		if h.Cluster != first.Cluster || h.Protocol != first.Protocol || h.Identity != first.Identity && h.Identity != "" && first.Identity != "" {
			return State{}, fmt.Errorf("the sources are of different clusters: %s %s, and %s %s", first.Cluster, first.Identity, h.Cluster, h.Identity)
		}
		if copies[i] = s.copy; s.folder == nil {
			copies[i] = realnode.Copy{
				Epoch: h.Epoch, Revision: h.Revision, Missing: h.Missing, IsDamaged: h.Damaged || h.PartlyRestored, IsUnverified: h.Unverified, IsUnranked: h.Unranked,
			}
		}
	}
	if slices.ContainsFunc(states, func(s State) bool { return s.folder != nil && s.folder.Protocol.Sharded }) {
		return combineShards(states, guess)
	}
	best, index, err := realnode.Best(copies)
	if err != nil || len(states) == 1 || states[index].folder == nil {
		return states[index], err
	}
	return states[index].withCopy(best), nil
}

func combineShards(states []State, guess func(uint64) string) (State, error) {
	var result, backup State
	var survivors []commit.Survivor
	for _, s := range states {
		switch {
		case s.folder == nil && backup.Keys != nil:
			return State{}, errors.New("only one backup can supply the keys of lost nodes\n  hint: name the latest")
		case s.folder == nil:
			backup = s
			continue
		case slices.ContainsFunc(survivors, func(other commit.Survivor) bool { return other.ID == s.folder.ID }):
			return State{}, fmt.Errorf("two folders are of node %d\n  hint: name the one with which it has last run", s.folder.ID)
		case result.folder == nil:
			result = s
			result.Header.Missing = 0
		}
		survivor, err := newSurvivor(s.folder, states, &result.Header)
		if err != nil {
			return State{}, err
		}
		survivors = append(survivors, survivor)
	}
	salvaged := commit.Salvage(survivors, guess)
	h := &result.Header
	h.Unranked, h.HasGuesses, result.InDoubt = true, salvaged.HasGuesses, salvaged.InDoubt
	h.LostShards = slices.DeleteFunc(result.folder.Label.Members(), func(id protocols.NodeID) bool {
		return slices.ContainsFunc(survivors, func(s commit.Survivor) bool { return s.ID == id && !s.Disk.SnapshotDamaged })
	})
	result.Keys = kv.NewJournal()
	if backup.Keys != nil {
		h.LostShardsTime = backup.Header.Time
		for key, value := range backup.Keys.Values.All() {
			if slices.Contains(h.LostShards, survivors[0].Node.Owner(key)) {
				result.Keys.Values.Set(key, value)
			}
		}
	}
	h.Ancestors = adminapi.AncestorsOf(&kv.KV{Values: salvaged.Values})
	result.setKeys(salvaged.Values)
	return result, nil
}

// newSurvivor returns the node of a folder, and adds to header what its disk may lack. It is damaged also if one of the
// other folders shows that it is an older copy.
func newSurvivor(folder *realnode.Folder, all []State, header *adminapi.BackupHeader) (commit.Survivor, error) {
	node, err := folder.NewNode(kv.NewKV())
	shard, isShard := node.(commit.Shard)
	if !isShard {
		return commit.Survivor{}, errors.Join(fmt.Errorf("the keys of %s cannot be read", folder.Dir), err)
	}
	reading := folder.Readings[0]
	isOutdated := reading.DescribeDamage() == "" && slices.ContainsFunc(all, func(s State) bool {
		return s.folder != nil && (folder.Label.IsBehind(&s.folder.Label, reading.Writes) || shard.IsBehind(reading.Disk, s.folder.Readings[0].Disk))
	})
	isDamaged := reading.IsEndUnknown || reading.Serial != 0 || isOutdated
	header.Missing += len(reading.Damaged)
	header.Damaged, header.Unverified = header.Damaged || isDamaged, header.Unverified || reading.IsUnverified
	if reading.Salvaged = isDamaged || reading.IsUnverified || reading.DescribeDamage() != ""; reading.Salvaged {
		header.Node = folder.ID
	}
	return commit.Survivor{ID: folder.ID, Node: shard, Disk: reading.Disk}, nil
}
