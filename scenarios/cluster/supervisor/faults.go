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
	"quorumlab/protocols"
	"quorumlab/sim"
)

// This file injects the simulator's faults into real processes.

// ErrImpossible is the error for a fault that cannot strike a real cluster, or not this
// one. The wrapping error says why.
var ErrImpossible = errors.New("impossible on real nodes")

// Possible returns why a fault cannot strike a real cluster, nil if it can.
func Possible(f sim.Fault) error {
	switch {
	case f.Kind == sim.CorruptRecord, f.Kind == sim.CorruptMeta, f.Kind == sim.CorruptSnapshot:
		return fmt.Errorf("%w: a disk does not rot when told to", ErrImpossible)
	case f.Kind == sim.EditConfig:
		return fmt.Errorf("%w: the supervisor does not edit a node's configuration", ErrImpossible)
	case f.Kind == sim.JumpClock && f.By < 0:
		return fmt.Errorf("%w: the clock since a machine was booted never goes back", ErrImpossible)
	}
	return nil
}

// InjectFault starts or ends a fault now. A fault sent to a running node lasts until it is
// ended, even across restarts, as on a simulated node. In a crash the machine's own disk
// keeps what was given to it, whatever the fault says; see Injector for what is lost. The
// error is ErrImpossible if it cannot be injected.
func (s *Supervisor) InjectFault(f sim.Fault) error {
	if err := Possible(f); err != nil {
		return err
	}
	if err := s.check(f.Node, f.Peer); err != nil {
		return err
	}
	switch f.Kind {
	case sim.CutLinks, sim.HealLinks, sim.SetLinks, sim.BreakStream:
		return s.strikeLinks(f)
	case sim.CrashNode:
		return s.signal(f.Node, syscall.SIGKILL)
	case sim.RestartNode:
		return s.restart(f.Node)
	case sim.PauseNode:
		return s.signal(f.Node, syscall.SIGSTOP)
	case sim.ResumeNode:
		return s.signal(f.Node, syscall.SIGCONT)
	case sim.LoseDisk, sim.ExchangeDisks:
		for _, p := range s.Status() {
			if (p.ID == f.Node || p.ID == f.Peer) && p.PID != 0 {
				return fmt.Errorf("node %d runs: it has to be down to get another disk", p.ID)
			}
		}
		return s.replaceDisk(f)
	}
	return s.tell(f)
}

// disk returns the folder of a node's disk, and that of its copy.
func (s *Supervisor) disk(id protocols.NodeID) (disk, copied string) {
	return filepath.Join(s.folder(id), "data"), filepath.Join(s.folder(id), "data.before")
}

// copyDisk copies the disk of a node that is about to start, if it has one.
func (s *Supervisor) copyDisk(id protocols.NodeID) error {
	disk, copied := s.disk(id)
	if _, err := os.Stat(disk); err != nil || !s.options.Copies {
		return nil
	}
	return errors.Join(os.RemoveAll(copied), os.CopyFS(copied, os.DirFS(disk)))
}

// replaceDisk replaces a node's disk with an empty one or, if the fault has an age, with
// the disk as it was when the node last started, however long ago: there is no other copy.
// When two nodes exchange disks, each gets the other's.
func (s *Supervisor) replaceDisk(f sim.Fault) error {
	disk, copied := s.disk(f.Node)
	if f.Kind == sim.ExchangeDisks {
		other, _ := s.disk(f.Peer)
		aside := disk + ".aside"
		return errors.Join(move(disk, aside), move(other, disk), move(aside, other))
	}
	if err := os.RemoveAll(disk); err != nil || f.By == 0 {
		return err
	}
	return move(copied, disk)
}

// move renames a folder, if there is one: an empty disk has none until a node starts with it.
func move(from, to string) error {
	if err := os.Rename(from, to); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// errDirect says that there is nothing between the nodes.
var errDirect = fmt.Errorf("%w: the nodes reach one another directly, and not through a proxy\n"+
	"  hint: cluster up without --direct", ErrImpossible)

// strikeLinks changes what gets through between the nodes, and how. Pairs that name
// nonexistent nodes are left out, unless there are no others.
func (s *Supervisor) strikeLinks(f sim.Fault) error {
	pairs := network.All(len(s.Layout().Nodes))
	if f.Pairs != nil || f.Kind == sim.CutLinks {
		pairs = slices.DeleteFunc(pairs, func(p network.Pair) bool { return !slices.Contains(f.Pairs, p) })
	}
	if len(pairs) == 0 && len(f.Pairs) > 0 {
		return s.check(f.Pairs[0].From, f.Pairs[0].To)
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
	case len(f.Pairs) == 0: // they are so already
	case s.spaces != nil:
		return s.spaces.strike(f)
	case f.Kind == sim.CutLinks:
		s.mesh.Cut(f.Pairs...)
	case f.Kind == sim.HealLinks:
		s.mesh.Heal(f.Pairs...)
	case f.Kind == sim.SetLinks:
		s.mesh.Set(f.Conditions, f.Pairs...)
	default:
		for _, pair := range f.Pairs {
			s.mesh.Break(pair.From, pair.To)
		}
	}
	return nil
}

// tell has a running node inject a fault into itself: see Injector.
func (s *Supervisor) tell(f sim.Fault) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains([]sim.FaultKind{sim.SlowNode, sim.SlowDisk, sim.HangDisk, sim.FillDisk, sim.DriftClock}, f.Kind) { // also after a restart
		s.lasting = slices.DeleteFunc(s.lasting, func(l sim.Fault) bool { return l.Kind == f.Kind && l.Node == f.Node })
		s.lasting = append(s.lasting, f)
	}
	if p := s.nodes[f.Node]; p.runs() {
		return p.tell(f)
	}
	return nil
}

func (p *process) tell(f sim.Fault) error {
	err := json.NewEncoder(p.stdin).Encode(f)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrClosed) {
		return nil // it has just ended, and nobody suffers
	}
	return err
}
