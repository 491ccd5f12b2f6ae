package supervisor

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"quorumlab/network/privatefile"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// ExitDiskError is the exit code with which a supervised node reports that it stopped because its
// disk was full or had an I/O error. The number is EX_IOERR of sysexits.h.
const ExitDiskError = 74

// process is one operating-system process of a node. Supervisor.mu guards state, exitStatus
// and diedOfFault.
type process struct {
	os    *os.Process
	stdin io.Writer
	// done is closed when the process has ended.
	done  chan struct{}
	state string
	// exitStatus says how the process ended, once it has.
	exitStatus string
	// diedOfFault is true if the process ended by SIGKILL or with the code ExitDiskError.
	diedOfFault bool
	// isForeign is true for a node of Options.Foreign, which may consist of several processes, and reads no faults.
	isForeign bool
	// network is the node's network namespace, or nil.
	network *os.File
	// mark is the result of nodeMark.
	mark string
	// killed holds the IDs of its further processes, once they have been killed.
	killed []int
	// poweredOff holds the IDs of all processes of a foreign node, once it has lost power.
	poweredOff []int
}

// isAlive reports whether the process is running or paused. The receiver may be nil.
func (p *process) isAlive() bool { return p != nil && (p.state == Running || p.state == Paused) }

// checkAlive returns an error unless the process of a node is running or paused. The receiver may be nil.
func (p *process) checkAlive(id protocols.NodeID) error {
	switch {
	case p == nil:
		return fmt.Errorf("node %d does not run (not started)", id)
	case !p.isAlive():
		return fmt.Errorf("node %d does not run (%s)", id, p.state)
	}
	return nil
}

// restart starts a new process for a node that is down. For a node that is up, it only cancels any
// injected crash or disk error that is scheduled for a later fsync.
func (s *Supervisor) restart(id protocols.NodeID) error {
	if err := s.updateLayout(func(l *Layout) { l.Nodes[id-1].Removed = false }); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(s.nodeDir(id), configFile)); err != nil { // The node's whole folder was removed.
		if err := s.writeConfig(s.Layout().Nodes[id-1]); err != nil {
			return err
		}
	}
	s.killIfPoweredOff(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch p := s.nodes[id]; {
	case s.closed:
		return errors.New("the cluster is going down")
	case p.isAlive() && p.isForeign:
		return nil
	case p.isAlive():
		return p.sendFault(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
	log, err := os.OpenFile(s.LogFile(id), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	command, err := s.serveCommand(id)
	if err != nil {
		return fmt.Errorf("node %d cannot be configured: %w", id, err)
	}
	command.Stdout, command.Stderr = log, log
	stdin, err := command.StdinPipe()
	if err = errors.Join(err, s.copyDisk(id)); err == nil {
		err = s.namespaces.enter(id, func() error { return startProcess(command) })
	}
	if err != nil {
		return fmt.Errorf("node %d cannot be started: %w", id, err)
	}
	p := &process{
		os: command.Process, stdin: stdin, done: make(chan struct{}), state: Running,
		isForeign: s.options.Foreign != nil, network: s.namespaces[id], mark: nodeMark(id),
	}
	s.nodes[id] = p
	s.options.Log.Info("started", "node", id, "pid", p.os.Pid)
	go s.awaitExit(id, p, command)
	for _, f := range s.persistentFaults {
		if f.Node == id && err == nil {
			err = p.sendFault(f)
		}
	}
	return err
}

// serveCommand returns the command that runs a node.
func (s *Supervisor) serveCommand(id protocols.NodeID) (*exec.Cmd, error) {
	if s.options.Foreign != nil {
		return s.foreignCommand(id)
	}
	arguments := []string{s.options.Program, "serve", "--follow-stdin", "--config", filepath.Join(s.nodeDir(id), configFile), "--mutant", s.options.Mutant}
	if s.options.Trace {
		arguments = append(arguments, "--trace", filepath.Join(s.nodeDir(id), TraceFileName))
	}
	command := exec.Command(arguments[0], arguments[1:]...)
	// A process group of its own shields the node from the terminal's signals.
	command.SysProcAttr = unixprocess.NewGroup()
	return command, nil
}

// awaitExit waits until a node's process has ended, and records how it ended.
func (s *Supervisor) awaitExit(id protocols.NodeID, p *process, command *exec.Cmd) {
	command.Wait() // ProcessState holds the exit status.
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.isForeign {
		reap(append(p.killed, s.signalAll(p, syscall.SIGKILL)...))
	}
	if p.exitStatus = command.ProcessState.String(); p.state != Killed {
		p.state = Exited
	}
	status, _ := command.ProcessState.Sys().(syscall.WaitStatus)
	p.diedOfFault = status.Signaled() && status.Signal() == syscall.SIGKILL || status.ExitStatus() == ExitDiskError
	s.options.Log.Info("ended", "node", id, "state", p.state, "how", p.exitStatus)
	close(p.done)
}

// signal sends a signal to a node that is running or paused. After SIGKILL or SIGTERM it waits
// until the process has ended.
func (s *Supervisor) signal(id protocols.NodeID, signal syscall.Signal) error {
	s.mu.Lock()
	p := s.nodes[id]
	err := p.checkAlive(id)
	if err == nil {
		s.signalProcess(p, signal)
	}
	s.mu.Unlock()
	if err == nil && (signal == syscall.SIGKILL || signal == syscall.SIGTERM) {
		<-p.done
	}
	return err
}

// signalProcess sends a signal to a node's process and updates its state. It does nothing if the process has
// just ended. The caller holds s.mu.
func (s *Supervisor) signalProcess(p *process, signal syscall.Signal) {
	if p.isForeign {
		if others := s.signalAll(p, signal); signal == syscall.SIGKILL {
			p.killed = others
		}
		p.state = stateAfter(signal)
		return
	}
	if signal == syscall.SIGTERM {
		p.os.Signal(unixprocess.SIGCONT) // A paused process could not handle SIGTERM.
	}
	if p.os.Signal(signal) == nil {
		p.state = stateAfter(signal)
	}
}

// makeFolder creates a cluster's folder if necessary. It fails if other users may have put files there,
// which the supervisor would trust or write through.
func makeFolder(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return privatefile.CheckFolder(dir)
}

// InstallProgram links or copies the running executable into dir, and returns the new path. A node
// may have to be restarted after `go run` has deleted the original.
func InstallProgram(dir string) (string, error) {
	self, err := os.Executable()
	if err = errors.Join(err, makeFolder(dir)); err != nil {
		return "", err
	}
	name := filepath.Join(dir, "quorumlab")
	next := name + ".new"
	os.Remove(next)
	defer os.Remove(next) // Rename does nothing if both names are links to one file.
	if os.Link(self, next) != nil {
		if err := copyExecutable(self, next); err != nil {
			return "", err
		}
	}
	return name, os.Rename(next, name)
}

// copyExecutable copies a file, and makes the copy executable.
func copyExecutable(from, to string) error {
	code, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, code, 0o755)
}

// TraceFileName is the name of the file, in a node's folder, in which the node records every event
// that it handles. It is written only if Options.Trace is set.
const TraceFileName = "trace.jsonl"

// TraceFiles returns the sorted names of the nodes' trace files in a cluster's folder. It returns
// nil if dir is not such a folder.
func TraceFiles(dir string) []string {
	names, _ := filepath.Glob(filepath.Join(dir, "n*", TraceFileName))
	return names
}

// stateAfter returns the state of a node's process that has just received the given signal: Killed
// after SIGKILL, Paused after SIGSTOP, and otherwise Running.
func stateAfter(signal syscall.Signal) string {
	switch signal {
	case syscall.SIGKILL:
		return Killed
	case unixprocess.SIGSTOP:
		return Paused
	}
	return Running
}
