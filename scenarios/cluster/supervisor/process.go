package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// process is a node's. The supervisor's lock guards state and last.
type process struct {
	os    *os.Process
	stdin io.Writer
	done  chan struct{} // closed when it has ended
	// state is running, paused, killed or exited; last is what is known of its end.
	state string
	last  string
}

func (p *process) runs() bool { return p != nil && (p.state == "running" || p.state == "paused") }

// restart starts a node that is not running. A running node is left alone, except for
// faults still waiting to strike it.
func (s *Supervisor) restart(id protocols.NodeID) error {
	if err := s.update(func(l *Layout) { l.Nodes[id-1].Removed = false }); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(s.folder(id), configFile)); err != nil { // it went with the node's disk
		if err := s.configure(s.Layout().Nodes[id-1]); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch p := s.nodes[id]; {
	case s.closed:
		return errors.New("the cluster is going down")
	case p.runs():
		return p.tell(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
	log, err := os.OpenFile(s.LogFile(id), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	command := s.command(id)
	command.Stdout, command.Stderr = log, log
	stdin, err := command.StdinPipe()
	if err = errors.Join(err, s.copyDisk(id)); err == nil {
		err = start(command)
	}
	if err != nil {
		return fmt.Errorf("node %d cannot be started: %w", id, err)
	}
	p := &process{os: command.Process, stdin: stdin, done: make(chan struct{}), state: "running"}
	s.nodes[id] = p
	s.options.Log.Info("started", "node", id, "pid", p.os.Pid)
	go s.watch(id, p, command)
	for _, f := range s.lasting {
		if f.Node == id && err == nil {
			err = p.tell(f)
		}
	}
	return err
}

// command returns what is started for a node.
func (s *Supervisor) command(id protocols.NodeID) *exec.Cmd {
	words := slices.Concat([]string{s.options.Program}, s.options.Arguments, s.options.Extra(id), []string{"--config", filepath.Join(s.folder(id), configFile)})
	if s.spaces != nil {
		words = append([]string{"ip", "netns", "exec", s.spaces.name(id)}, words...)
	}
	command := exec.Command(words[0], words[1:]...)
	// The signals of this terminal do not reach it: the supervisor decides when its nodes end.
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return command
}

// watch waits for the end of a process.
func (s *Supervisor) watch(id protocols.NodeID, p *process, command *exec.Cmd) {
	command.Wait() // its state says how it ended
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.last = command.ProcessState.String(); p.state != "killed" {
		p.state = "exited"
	}
	s.options.Log.Info("ended", "node", id, "state", p.state, "how", p.last)
	close(p.done)
}

// signal sends a signal to a node that runs. If that ends the node, it waits until it is gone.
func (s *Supervisor) signal(id protocols.NodeID, signal syscall.Signal) (err error) {
	s.mu.Lock()
	p := s.nodes[id]
	switch {
	case p == nil:
		err = fmt.Errorf("node %d does not run (not started)", id)
	case !p.runs():
		err = fmt.Errorf("node %d does not run (%s)", id, p.state)
	default:
		p.signal(signal)
	}
	s.mu.Unlock()
	if err == nil && (signal == syscall.SIGKILL || signal == syscall.SIGTERM) {
		<-p.done
	}
	return err
}

// signal sends a signal, and notes the state to which it leads. That fails only if the process
// has just ended by itself.
func (p *process) signal(signal syscall.Signal) {
	if signal == syscall.SIGTERM {
		p.os.Signal(syscall.SIGCONT) // if it is paused
	}
	if p.os.Signal(signal) == nil {
		p.state = cmp.Or(map[syscall.Signal]string{syscall.SIGKILL: "killed", syscall.SIGSTOP: "paused"}[signal], "running")
	}
}
