package offline

import (
	"cmp"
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
	for corrections := map[[2]string]bool{}; ; { // A corrected record changes what the undos after it compare.
		folder, err := realnode.ReadFolder(ownSubfolder(data), ownSubfolder(logs), corrections, findProtocol)
		if err != nil {
			return State{}, err
		}
		s, err := stateOf(folder)
		s.folders = []string{folder.Dir, cmp.Or(ownSubfolder(logs), wal.LogFolder(folder.Dir))}
		tried := len(corrections)
		if maps.Copy(corrections, s.forecast.Mismatches); len(corrections) == tried {
			return s, err
		}
	}
}

// stateOf returns all that is readable in a folder.
func stateOf(folder *realnode.Folder) (s State, err error) {
	s = State{Damage: folder.Damage, folder: folder}
	s.Header = adminapi.BackupHeader{
		Schema: 1, Cluster: folder.Cluster, Identity: folder.Label.Identity().String(), Protocol: folder.Protocol.Name, Node: folder.ID, Local: true,
	}
	s.addSuspects()
	if folder.Protocol.Sharded {
		return combineShards([]State{s}, nil, noGuess)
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
	doubts := admin.Rebuild(machine, &s.Header, &c, s.forecast)
	s.Doubts = append(doubtsAbout(doubts.Lacking, MayLackWrite), doubtsAbout(doubts.Repeated, WrittenAfterGap)...)
	switch m := machine.(type) {
	case *tree.Tree:
		s.Tree, s.Header.Time = m, time.UnixMilli(m.Time).UTC()
		if c.IsUnverified {
			s.dropInvalidZnodes()
		}
	case *kv.Journal:
		s.Keys = m
		m.Values.Remove(restore.AncestryKey)
	case *kv.KV:
		s.Keys = kv.NewJournal()
		s.setKeys(m.Values)
	}
	return s
}

// dropInvalidZnodes leaves out what a damaged snapshot has garbled, because a restore would refuse the whole backup for it.
func (s *State) dropInvalidZnodes() {
	valid := tree.New()
	valid.Zxid, valid.Time = min(max(s.Tree.Zxid, 0), tree.MaxLoadedZxid/2), s.Tree.Time
	for z := range s.Tree.Znodes() {
		if z.Session != 0 {
			continue
		} else if tree.DraftOf(valid).Put([]tree.Znode{z}, tree.MaxLoadedZxid/2) != nil {
			s.Doubts = append(s.Doubts, Doubt{z.Path, MayLackWrite})
			continue
		}
		valid.Zxid = max(valid.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
	}
	s.Tree, s.Header.Revision = valid, uint64(valid.Zxid)
}

func (s State) setKeys(values map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s.Keys.Values.Set(key, values[key])
	}
	s.Keys.Values.Remove(restore.AncestryKey)
}
