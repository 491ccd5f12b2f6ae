package supervisor

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
)

// Foreign describes nodes that are not quorumlab's own. They need Options.Namespaces.
type Foreign struct {
	// Port is the port at which each node serves clients.
	Port int
	// Prepare writes a node's configuration into its folder, and returns the shell command that runs it there in the foreground.
	Prepare func(id protocols.NodeID) (command string, err error)
}

// foreignCommand prepares the folder of a foreign node, and returns the command that runs the node.
func (s *Supervisor) foreignCommand(id protocols.NodeID) (*exec.Cmd, error) {
	disk, _ := s.dataDirs(id)
	if err := os.MkdirAll(disk, 0o700); err != nil {
		return nil, err
	}
	script, err := s.options.Foreign.Prepare(id)
	command := exec.Command("sh", "-c", script)
	command.Dir, command.SysProcAttr = s.nodeDir(id), unixprocess.NewGroup()
	command.Env = append(command.Environ(), nodeMark(id))
	return command, err
}

// nodeMark returns what is in the environment of a foreign node's processes, even if they leave its network namespace.
func nodeMark(id protocols.NodeID) string { return fmt.Sprint("TORTURE_NODE=", int(id)) }

// StartClient starts a command on the machine of a node, so that it is cut off whenever the node is. With the ID 0 it can reach all nodes.
// No fault kills it, or a daemon that keeps its environment.
func (s *Supervisor) StartClient(id protocols.NodeID, command *exec.Cmd) error {
	command.Env = append(command.Environ(), clientMark)
	return s.startHelper(id, command)
}

// RunCommand runs a command where it can reach all nodes. No fault kills it, but its daemons count as a part of the server.
func (s *Supervisor) RunCommand(command *exec.Cmd) error {
	if err := s.startHelper(0, command); err != nil {
		return err
	}
	return command.Wait()
}

// startHelper starts a command in the network namespace of a node, and adds it to s.helpers.
func (s *Supervisor) startHelper(id protocols.NodeID, command *exec.Cmd) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.namespaces.enter(id, command.Start); err != nil {
		return err
	}
	s.forgetEndedHelpers()
	s.helpers = append(s.helpers, command.Process)
	return nil
}

// forgetEndedHelpers keeps the IDs in s.helpers from standing for other processes later. The caller holds s.mu.
func (s *Supervisor) forgetEndedHelpers() {
	s.helpers = slices.DeleteFunc(s.helpers, func(p *os.Process) bool { return p.Signal(syscall.Signal(0)) != nil })
}

// clientMark is in the environment of the processes that StartClient starts, and so in that of their daemons.
const clientMark = "QUORUMLAB_CLIENT=1"

// signalAll sends a signal to a foreign node's process and to all that it has started. It returns the IDs of the latter.
// A daemon that has left the node's network namespace and cleared its environment cannot be told from another node's,
// so it gets only the signal that kills the last node. The caller holds s.mu.
func (s *Supervisor) signalAll(p *process, signal syscall.Signal) (others []int) {
	network := p.network
	if signal == syscall.SIGKILL && s.areOthersDown(p) {
		network = nil
	}
	others = s.stopAll(p, network)
	p.os.Signal(signal)
	for _, pid := range others {
		unixprocess.Kill(pid, signal)
	}
	return others
}

// stopAll pauses a foreign node's process, and the others in a network namespace, or in any if that is nil. It returns
// the IDs of the latter. The caller holds s.mu.
func (s *Supervisor) stopAll(p *process, network *os.File) (others []int) {
	s.forgetEndedHelpers()
	p.os.Signal(unixprocess.SIGSTOP)        // Any of them may have ended already.
	for count := -1; count < len(others); { // Until all are stopped, one may start another.
		count = len(others)
		for _, pid := range processesIn(network, p.mark, s.helpers) {
			if pid != p.os.Pid && !slices.Contains(others, pid) && !s.keepsOtherNodeSilent(pid, p) {
				unixprocess.Kill(pid, unixprocess.SIGSTOP)
				others = append(others, pid)
			}
		}
	}
	return others
}

// areOthersDown reports whether all nodes but p have ended or lost power. The caller holds s.mu.
func (s *Supervisor) areOthersDown(p *process) bool {
	for _, other := range s.nodes {
		if other != p && other.exitStatus == "" && other.state != PoweredOff {
			return false
		}
	}
	return true
}

// reap waits for the end of processes that have been killed. They have become children of this one, the first of its namespace.
func reap(pids []int) {
	for _, pid := range pids {
		unixprocess.Reap(pid)
	}
}
