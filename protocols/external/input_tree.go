package external

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/external/files"
	"quorumlab/protocols/external/streams"
	"quorumlab/protocols/support/maelstrom"
)

// inputTree makes it possible to copy a node that runs an external program, although a process
// cannot be copied. It records, as a tree, every sequence of inputs that the node and its copies
// have given to the program, with the outputs. A new process can reach any recorded state by
// replaying the inputs. At most one process per tree is running.
type inputTree struct {
	cluster *Cluster
	// self is the node whose processes the tree records.
	self protocols.NodeID
	// seed determines the random numbers of the program's processes.
	seed uint64
	// root stands for a process that has received no input yet, and whose disk is empty. Each
	// diskImage has a root of its own.
	root    recordedStep
	process Process       // nil if no process is running
	at      *recordedStep // the last step that process executed
	// machine belongs to the latest process, and outlasts it.
	machine Machine
	// lastSync is the mark of the last fsync that the process has begun.
	lastSync uint64
}

// recordedStep records one input to an external program and the program's output. It is a node of a
// tree whose parent is the preceding input, so replaying the path from the root brings a new
// process into the same state.
type recordedStep struct {
	parent   *recordedStep
	children []*recordedStep
	input    Input
	// event happens to the machine just before the process gets the input.
	event machineEvent
	// files is set only in a root. It is the file system from which processes start, and never
	// changes.
	files *files.FS
	// requests holds the segments and fsyncs with which the program responded.
	requests machineOutput
	// output is the program's response to the input. Its Stderr is empty, and is kept in log
	// instead.
	output Output
	// log holds an excerpt of the lines that the program wrote on standard error.
	log []string
}

// treePosition identifies the state of an external program's process by the sequence of inputs that
// the process has received.
type treePosition struct {
	cluster *Cluster
	// at is the record of the latest input. It links to the records of all earlier inputs.
	at *recordedStep
}

// step returns the record of how the external program responds to an event and an input. previous
// is the record of the preceding input, which identifies the program's state. The program is run
// only if this response has not been recorded before.
func (t *inputTree) step(previous *recordedStep, event machineEvent, input Input) *recordedStep {
	for _, known := range previous.children {
		if known.input == input && known.event.key() == event.key() {
			return known
		}
	}
	if t.process == nil || t.at != previous {
		t.replay(previous, input)
	}
	next := &recordedStep{parent: previous, input: input, event: event}
	next.output, next.requests = t.execute(next)
	if c := t.cluster; c.Stderr != nil && next.output.Stderr != "" {
		c.Stderr(c.Names[t.self-1], next.output.Stderr)
	}
	next.log, next.output.Stderr = excerpt(next.output.Stderr), ""
	previous.children, t.at = append(previous.children, next), next
	if next.output.Failure != "" {
		t.stop()
	}
	return next
}

// execute gives the running process the event and the input of a step, and returns its response.
func (t *inputTree) execute(step *recordedStep) (Output, machineOutput) {
	step.event.apply(t.machine)
	output := t.process.Step(step.input)
	if t.cluster.Transcript != nil {
		t.cluster.Transcript.add(t.machine, step.input, output)
	}
	return output, t.machine.takeOutput(&t.lastSync)
}

// filesAt returns the file system as it is after the given step. The caller must not change it.
func (t *inputTree) filesAt(step *recordedStep) *files.FS {
	if step.parent == nil {
		return step.files
	}
	if t.at != step {
		t.replay(step, Input{})
	}
	return t.machine.Files
}

// replay restores an earlier state of an external program that runs as a node. It starts a new
// process, and feeds it the recorded inputs up to and including the one in `target`.
//
// A process's random seed depends on the time of its first input. nextInput, the input that the
// caller will send next, is used only to supply that time if there are no recorded inputs.
func (t *inputTree) replay(target *recordedStep, nextInput Input) {
	t.stop()
	first := nextInput
	var path []*recordedStep
	root := target
	for ; root.parent != nil; root = root.parent {
		path, first = append(path, root), root.input
	}
	// Mix in the start time, so that a restarted node draws different random numbers.
	t.machine = Machine{Seed: splitMix64(t.seed + uint64(first.Clock)), RunSeed: t.cluster.Seed, MemoryMax: t.cluster.MemoryMax, IsConfined: t.cluster.NoServices}
	if t.cluster.Folder != "" {
		t.machine.Folder = t.cluster.Folder + "/" + t.cluster.Names[t.self-1]
	}
	if root.files != nil {
		t.machine.Files = root.files.AfterCrash(files.Crash{}) // This only makes a copy.
	}
	if t.cluster.Streams {
		t.machine.Streams = streams.NewStack(t.self, t.cluster.Names, newRandom(t.machine.Seed))
	}
	t.process = t.cluster.Program.Start(t.machine)
	t.at = target
	t.lastSync = 0
	for _, m := range slices.Backward(path) {
		if output, _ := t.execute(m); output.Failure != "" {
			t.stop()
			t.process = failedProcess(output.Failure) // Only a nondeterministic program fails before the last step.
			return
		}
	}
}

// stop ends the running process, if there is one.
func (t *inputTree) stop() {
	if t.process != nil {
		t.process.Stop()
	}
	t.process = nil
}

// failedProcess is a Process that answers every input with a failure; the string is the reason. It
// replaces an external program's process that failed while its earlier inputs were being replayed.
type failedProcess string

// Step ignores the input, and returns the error that made the external program's process fail.
func (f failedProcess) Step(Input) Output { return Output{Failure: string(f)} }

// Stop does nothing, because no process is running.
func (failedProcess) Stop() {}

// These constants limit how much is kept of what an external program writes to standard error in
// response to one input: the number of lines, and the bytes per line.
const (
	maxLogLines     = 40
	maxLogLineBytes = 240
)

// excerpt splits an external program's standard error output into non-empty lines, and drops the
// middle if there are more than maxLogLines. Of those it first drops what precedes a panic.
func excerpt(log string) []string {
	var lines []string
	for line := range strings.Lines(log) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	if at := slices.IndexFunc(lines, isGoPanic); at > 0 && len(lines) > maxLogLines {
		lines = lines[at:]
	}
	if len(lines) > maxLogLines {
		lines = slices.Concat(lines[:maxLogLines/2], []string{"…"}, lines[len(lines)-maxLogLines/2:])
	}
	for i := range lines {
		lines[i] = strings.Clone(maelstrom.Abridge(lines[i], maxLogLineBytes)) // Cloning releases the memory of the full log.
	}
	return lines
}

// recentLog returns the last lines that the process has written on standard error up to this step.
// A native process may exit several steps after it has written why.
func (s *recordedStep) recentLog() (lines []string) {
	for ; s != nil && len(lines) < maxLogLines; s = s.parent {
		if len(s.log) > 0 {
			lines = slices.Concat(s.log, lines)
		}
	}
	return lines
}
