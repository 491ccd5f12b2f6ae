package supervisor

import (
	"slices"
	"syscall"

	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// The kernel closes the connections of a killed process and refuses new ones, which a machine without power cannot do.
// So a power failure pauses the node's processes for good, and they are killed only when the power returns.

// crash kills a node, or cuts its power.
func (s *Supervisor) crash(f sim.Fault) error {
	if !f.Power {
		return s.signal(f.Node, syscall.SIGKILL)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.nodes[f.Node]
	if err := p.checkAlive(f.Node); err != nil {
		return err
	}
	if p.state = PoweredOff; !p.isForeign {
		p.os.Signal(unixprocess.SIGSTOP) // It may have just ended.
		return nil
	}
	p.poweredOff = append(s.signalAll(p, unixprocess.SIGSTOP), p.os.Pid)
	if s.areOthersDown(p) { // No daemon may keep the cluster's data in its memory through an outage.
		daemons := slices.DeleteFunc(s.stopAll(p, nil), func(pid int) bool { return slices.Contains(p.poweredOff, pid) })
		for _, pid := range daemons {
			unixprocess.Kill(pid, syscall.SIGKILL)
		}
		reap(daemons)
	}
	return nil
}

// killIfPoweredOff ends what a power failure has left of a node, and waits for that.
func (s *Supervisor) killIfPoweredOff(id protocols.NodeID) {
	s.mu.Lock()
	p := s.nodes[id]
	isPoweredOff := p != nil && p.state == PoweredOff
	if isPoweredOff {
		s.signalProcess(p, syscall.SIGKILL)
	}
	s.mu.Unlock()
	if isPoweredOff {
		<-p.done
	}
}

// keepsOtherNodeSilent reports whether a process belongs to a foreign node without power, other than p. The caller holds s.mu.
func (s *Supervisor) keepsOtherNodeSilent(pid int, p *process) bool {
	for _, other := range s.nodes {
		if other != p && other.state == PoweredOff && slices.Contains(other.poweredOff, pid) {
			return true
		}
	}
	return false
}
