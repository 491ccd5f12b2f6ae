package supervisor

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"quorumlab/network"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// This file injects the simulator's faults into real processes.

// ErrImpossible reports that a fault cannot be injected into real processes, or not into this
// cluster. The error that wraps it says why.
var ErrImpossible = errors.New("impossible on real nodes")

// CheckPossible returns an error that matches ErrImpossible if no real cluster can have the fault, or if foreign nodes
// would have to inject it into themselves.
func (s *Supervisor) CheckPossible(f sim.Fault) error {
	switch isForeign := s.options.Foreign != nil; {
	case isForeign && insideNode[f.Kind] != nil && f.Kind != sim.RestartNode:
		return fmt.Errorf("%w: the clock, the disk and the speed of another server cannot be changed", ErrImpossible)
	case isForeign && f.Kind == sim.LoseDisk && f.By > 0:
		return fmt.Errorf("%w: no copies of another server's disk are kept", ErrImpossible)
	case f.Kind == sim.CorruptRecord, f.Kind == sim.CorruptMeta, f.Kind == sim.CorruptSnapshot:
		return fmt.Errorf("%w: the supervisor cannot corrupt a chosen record", ErrImpossible)
	case f.Kind == sim.EditConfig:
		return fmt.Errorf("%w: the supervisor does not edit a node's configuration", ErrImpossible)
	case f.Unnoticed:
		return fmt.Errorf("%w: the supervisor cannot hide a rollback from a node's peers", ErrImpossible)
	case f.Kind == sim.JumpClock && f.By < 0:
		return fmt.Errorf("%w: a machine's monotonic clock never goes back", ErrImpossible)
	case injectorOf(f.Kind) == nil:
		return fmt.Errorf("%w: the supervisor cannot inject the fault %q", ErrImpossible, f.Kind)
	}
	return nil
}

// InjectFault starts or ends a fault now. A slow, hung or full disk, a slow node and a drifting
// clock outlast restarts, as in a simulation. A crash stops only the process, even in a power failure,
// so the data that it has written survives without an fsync. The error matches ErrImpossible if the
// fault cannot be injected.
func (s *Supervisor) InjectFault(f sim.Fault) error {
	if err := s.CheckPossible(f); err != nil {
		return err
	}
	if err := s.checkNodesExist(f.Node, f.Peer); err != nil {
		return err
	}
	return injectorOf(f.Kind)(s, f)
}

// injectorOf returns the function that injects a kind of fault, or nil if there is none.
func injectorOf(kind sim.FaultKind) func(*Supervisor, sim.Fault) error {
	send := func(signal syscall.Signal) func(*Supervisor, sim.Fault) error {
		return func(s *Supervisor, f sim.Fault) error { return s.signal(f.Node, signal) }
	}
	switch kind {
	case sim.CutLinks, sim.HealLinks, sim.SetLinks, sim.BreakStream:
		return (*Supervisor).injectLinkFault
	case sim.CrashNode:
		return (*Supervisor).crash
	case sim.RestartNode:
		return func(s *Supervisor, f sim.Fault) error { return s.restart(f.Node) }
	case sim.PauseNode:
		return send(unixprocess.SIGSTOP)
	case sim.ResumeNode:
		return send(unixprocess.SIGCONT)
	case sim.LoseDisk, sim.ExchangeDisks:
		return (*Supervisor).replaceDisk
	}
	if insideNode[kind] != nil {
		return (*Supervisor).injectInsideNode
	}
	return nil
}

// dataDirs returns a node's data folder, and the folder with the copy of that data that was made at
// the node's last start. The copy serves to inject a disk rollback.
func (s *Supervisor) dataDirs(id protocols.NodeID) (disk, copied string) {
	return filepath.Join(s.nodeDir(id), "data"), filepath.Join(s.nodeDir(id), "data.before")
}

// copyDisk copies the data folder of a node that is about to start, so that a later fault can roll
// its disk back. It does nothing if the node has no data yet, or if Options.KeepDiskCopies is not
// set.
func (s *Supervisor) copyDisk(id protocols.NodeID) error {
	disk, copied := s.dataDirs(id)
	if _, err := os.Stat(disk); err != nil || !s.options.KeepDiskCopies {
		return nil
	}
	return errors.Join(os.RemoveAll(copied), os.CopyFS(copied, os.DirFS(disk)))
}

// replaceDisk injects the fault f, which replaces the disk of a stopped node. The node gets an
// empty disk, swaps disks with another node, or has its disk rolled back. A rollback always
// restores the data from the node's last start, even if f asks for another point in time.
func (s *Supervisor) replaceDisk(f sim.Fault) error {
	for _, p := range s.Status() {
		if (p.ID == f.Node || p.ID == f.Peer) && p.PID != 0 {
			return fmt.Errorf("node %d is running, and must be down to get another disk", p.ID)
		}
	}
	disk, copied := s.dataDirs(f.Node)
	if f.Kind == sim.ExchangeDisks {
		s.killIfPoweredOff(f.Node) // Its process would still hold the lock on the disk that the other node gets.
		s.killIfPoweredOff(f.Peer)
		other, _ := s.dataDirs(f.Peer)
		aside := disk + ".aside"
		return errors.Join(renameIfExists(disk, aside), renameIfExists(other, disk), renameIfExists(aside, other))
	}
	if err := os.RemoveAll(disk); err != nil || f.By == 0 {
		return err
	}
	return renameIfExists(copied, disk)
}

// renameIfExists renames a folder, and does nothing if the folder does not exist. A node with an
// empty disk has no data folder until it starts.
func renameIfExists(from, to string) error {
	if err := os.Rename(from, to); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// errDirect is the error for a network fault in a cluster whose nodes are connected directly,
// without the proxy that could inject it.
var errDirect = fmt.Errorf("%w: the nodes reach one another directly, and not through a proxy\n"+
	"  hint: cluster up without --direct", ErrImpossible)

// injectLinkFault applies the network fault f to the links in f.Pairs: it cuts, heals or resets
// them, or changes conditions such as their delay. Links to nonexistent nodes are skipped. If all
// listed links are of that kind, it returns an error.
func (s *Supervisor) injectLinkFault(f sim.Fault) error {
	pairs := network.All(len(s.Layout().Nodes))
	if f.Pairs != nil || f.Kind == sim.CutLinks {
		pairs = slices.DeleteFunc(pairs, func(p network.Pair) bool { return !slices.Contains(f.Pairs, p) })
	}
	if len(pairs) == 0 && len(f.Pairs) > 0 {
		return s.checkNodesExist(f.Pairs[0].From, f.Pairs[0].To)
	}
	if s.options.Direct {
		return errDirect
	}
	f.Pairs = pairs
	s.mu.Lock()
	defer s.mu.Unlock()
	if cut := f.Kind == sim.CutLinks; cut || f.Kind == sim.HealLinks {
		f.Pairs = slices.DeleteFunc(pairs, func(p network.Pair) bool { return s.cuts[p] == cut })
		for _, pair := range f.Pairs {
			s.cuts[pair] = cut
		}
	}
	switch {
	case len(f.Pairs) == 0: // The links are in that state already.
	case f.Kind == sim.CutLinks:
		s.mesh.Cut(f.Pairs...)
	case f.Kind == sim.HealLinks:
		s.mesh.Heal(f.Pairs...)
	case f.Kind == sim.SetLinks:
		s.mesh.Set(f.Conditions, f.Pairs...)
	case s.namespaces != nil:
		for _, pair := range f.Pairs {
			if err := s.namespaces.enter(pair.From, func() error { return resetConnections(Host(pair.To)) }); err != nil {
				return err
			}
		}
	default:
		for _, pair := range f.Pairs {
			s.mesh.Break(pair.From, pair.To)
		}
	}
	return nil
}

// injectInsideNode injects a fault that affects a node's clock, disk or speed. If the node is up,
// the fault is sent to its process, which applies it to itself. A fault that outlasts restarts is
// also remembered for the node's later processes.
func (s *Supervisor) injectInsideNode(f sim.Fault) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.Kind.Traits().OutlastsRestart {
		s.persistentFaults = slices.DeleteFunc(s.persistentFaults, func(l sim.Fault) bool { return l.Kind == f.Kind && l.Node == f.Node })
		s.persistentFaults = append(s.persistentFaults, f)
	}
	if p := s.nodes[f.Node]; p.isAlive() {
		return p.sendFault(f)
	}
	return nil
}

// sendFault writes a fault as JSON to the standard input of the node's process, which applies it
// itself.
func (p *process) sendFault(f sim.Fault) error {
	err := json.NewEncoder(p.stdin).Encode(f)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrClosed) {
		return nil // The process has just ended, so the fault has no effect.
	}
	return err
}
