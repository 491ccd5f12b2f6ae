package programs

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"quorumlab/checker/history/workloads"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// host executes the program of one run. Its cluster has one extra node for Maelstrom's services.
type host struct {
	cluster *external.Cluster
	traffic *trafficMeter
	replies *ignoredReplyCounter
	// messages is nil unless the options ask for them.
	messages *messageReporter
}

func (s *subject) Open(run *spec.Run) error {
	_, err := s.open(run.Program.Path)
	return err
}

func (s *subject) Host(run *spec.Run, setup *sim.Setup, options runner.Options) (runner.Host, error) {
	program, err := s.open(run.Program.Path)
	if err != nil {
		return nil, err
	} else if options.NewBackend != nil {
		return nil, runner.ErrSimulatorOnly
	}
	c := &external.Cluster{Program: program, Names: setup.Names, Logs: run.Program.Log, Settings: run.Program.Settings, Seed: options.Seed}
	c.Disk, c.Streams, c.NoServices, c.MemoryMax = run.Program.Disk, run.Program.Streams, run.Program.NoServices, run.Program.MemoryMiB<<20
	c.PresumesLeader = run.Program.PresumesLeader()
	if err := fitProgram(c, run); err != nil {
		return nil, err
	}
	c.StartTogether, c.Stderr, c.BootClocks = run.Program.IsMaelstromNode(), options.Stderr, map[protocols.NodeID]time.Duration{}
	for i, name := range run.Cluster.Names() {
		c.BootClocks[protocols.NodeID(i+1)] = run.Cluster.Clocks[name].Skew
	}
	if run.Program.Workload == workloads.Broadcast {
		c.Topology = run.Program.Topology
	}
	for i, client := range run.Clients {
		if !client.IsFinalReader {
			setup.Clients[i].TimeLimit = run.Program.TimeLimit
		}
		c.Homes = append(c.Homes, client.Nodes[0])
	}
	if run.Program.Reconfigure {
		c.Members = run.Cluster.Voters()
		operatorSessions := len(setup.Clients) - len(run.Clients)
		c.Homes = append(c.Homes, make([]protocols.NodeID, operatorSessions)...)
	}
	setup.Protocol.New, setup.Names = c.Protocol().New, runner.NodeNames(run)
	return &host{cluster: c, replies: newIgnoredReplyCounter(), messages: newMessageReporter(c, options)}, nil
}

func (h *host) Watch(simulator *sim.Simulator) {
	h.traffic = newTrafficMeter(simulator, len(h.cluster.Names))
	simulator.Watch(h.traffic)
	simulator.Watch(h.replies)
	simulator.Watch(processSuspender{h.cluster})
	if h.messages != nil {
		h.messages.simulator = simulator
		simulator.Watch(h.messages)
	}
}

func (h *host) Report(recording *record.Recording) any {
	recording.HandshakeMessages, recording.ServerMessages = h.cluster.StartupMessages()
	recording.ServerMessages += h.traffic.total
	recording.IgnoredReplies = h.replies.found
	if h.cluster.Transcript == nil {
		return nil
	}
	return h.cluster.Transcript
}

// fitProgram prepares a cluster for the kind of its program. It returns an error if that cannot have the run's faults.
func fitProgram(c *external.Cluster, run *spec.Run) error {
	if mayHaveFault(run, sim.FaultPreempt) && !external.HasPausePoints(c.Program) {
		return fmt.Errorf("the program %s cannot be preempted\n  hint: compile it with `quorumlab build`, or leave out the fault preempt", run.Program.Path)
	}
	if _, isNative := c.Program.(external.NativeProgram); isNative {
		if c.Transcript = external.NewTranscript(); c.Disk {
			c.Folder = filepath.Join(os.TempDir(), "quorumlab-"+rand.Text()) // Its first process creates it.
		}
		return ValidateNative(run)
	}
	return nil
}

func mayHaveFault(run *spec.Run, kind sim.FaultClass) bool {
	return slices.Contains(run.Swarm.Faults, kind) || slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool { return e.Action.Kind() == kind })
}

// ValidateNative returns an error if a run needs what only a program under WASI can have.
func ValidateNative(run *spec.Run) error {
	problem := ""
	switch {
	case run.Program.Streams:
		problem = "it cannot have simulated streams\n  hint: build it for WASI"
	case mayHaveFault(run, sim.FaultDisk):
		problem = "it has a real disk, which cannot fail\n  hint: build it for WASI, or leave out the disk faults"
	case len(run.Cluster.Clocks) > 0 || mayHaveFault(run, sim.FaultClock):
		problem = "it reads the real clock, which cannot be changed\n  hint: build it for WASI, or leave out the clock faults"
	default:
		return nil
	}
	return fmt.Errorf("%s is not WebAssembly, so %s", run.Program.Path, problem)
}

// Stop ends the processes of the run's program, and removes the real files of a native one.
func (h *host) Stop() {
	if h.cluster.Stop(); h.cluster.Folder != "" {
		_ = os.RemoveAll(h.cluster.Folder) // What the program has made impossible to remove is left to the system.
	}
}

// processSuspender suspends the process of a node that is paused or has crashed.
type processSuspender struct{ programs *external.Cluster }

// Observe implements sim.Observer.
func (s processSuspender) Observe(_ *sim.World, step *sim.Step) {
	node := step.Stopped
	if step.Choice.Kind == sim.Pause && step.Done {
		node = step.Choice.Node
	}
	if node != 0 && int(node) <= len(s.programs.Names) { // The services have no process.
		s.programs.Suspend(node)
	}
}
