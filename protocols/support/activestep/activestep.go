// Package activestep records which calls of a user's code are in progress, so that a watchdog, which has a clock,
// can report one that never returns. Nothing in a run depends on it.
package activestep

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"quorumlab/protocols"
)

// Set holds the calls that are in progress. The zero value is empty. It is safe for concurrent use.
type Set struct {
	// slots has room for more workers than a machine has cores. Each slot fills a cache line, so that
	// the workers do not slow each other down.
	slots [256]struct {
		step atomic.Pointer[step]
		_    [56]byte
	}
}

// step is a call that has not returned.
type step struct {
	node protocols.NodeID
	now  time.Duration
	// slot is the place in which a Set lists the step.
	slot *atomic.Pointer[step]
}

// Run calls f, which runs a node's code at the time now on its clock, and lists the call meanwhile.
func (a *Set) Run(node protocols.NodeID, now time.Duration, f func()) {
	s := &step{node: node, now: now}
	first := uint(now/time.Microsecond) + uint(node) // Workers rarely begin at the same slot.
	for i := range uint(len(a.slots)) {
		s.slot = &a.slots[(first+i)%uint(len(a.slots))].step
		if s.slot.CompareAndSwap(nil, s) {
			s.run(f)
			return
		}
	}
	f() // All slots are taken, so this step is not watched.
}

// run calls f. Its frame shows the step's address, by which findCalls recognizes the goroutine.
//
//go:noinline
func (s *step) run(f func()) {
	defer s.slot.Store(nil)
	f()
	runtime.KeepAlive(s)
}

// List implements protocols.Lab.ActiveSteps.
func (a *Set) List() (steps []fmt.Stringer) {
	for i := range a.slots {
		if s := a.slots[i].step.Load(); s != nil {
			steps = append(steps, s)
		}
	}
	return steps
}

// String names the node and the function that the lab has called, and adds the stack of the call.
func (s *step) String() string {
	text := fmt.Sprintf("node %d, at %v on its clock", s.node, s.now.Round(time.Millisecond))
	calls := s.findCalls()
	if len(calls) == 0 {
		return text
	}
	text += ", in " + calls[len(calls)-1].function
	for _, c := range calls {
		text += fmt.Sprintf("\n      %s\n          %s", c.function, c.location)
	}
	return text
}

// call is one frame of a goroutine's stack.
type call struct{ function, arguments, location string }

// stackBytesMax limits the text of the stacks of all goroutines.
const stackBytesMax = 8 << 20

// labFunctions holds parts of the names of the functions that stand between a step and the user's code.
var labFunctions = []string{
	"quorumlab/protocols.", "quorumlab/protocols/mutant.", "quorumlab/protocols/external/adapter.", ".Watched.func",
}

// findCalls returns the calls from the innermost to the outermost of the user's code, or nil if the step has
// ended. Go shows the stack of another goroutine only as text.
func (s *step) findCalls() []call {
	buffer := make([]byte, stackBytesMax)
	function, receiver := reflect.TypeFor[step]().PkgPath()+".(*step).run", fmt.Sprintf("%p", s)
	for stack := range strings.SplitSeq(string(buffer[:runtime.Stack(buffer, true)]), "\n\n") {
		calls := parseStack(stack)
		end := slices.IndexFunc(calls, func(c call) bool { return c.function == function && strings.HasPrefix(c.arguments, receiver) })
		for end > 0 && slices.ContainsFunc(labFunctions, func(part string) bool { return strings.Contains(calls[end-1].function, part) }) {
			end--
		}
		if end >= 0 {
			return calls[:end]
		}
	}
	return nil
}

// parseStack returns the calls in the text that runtime.Stack gives for one goroutine, innermost first.
func parseStack(stack string) (calls []call) {
	lines := strings.Split(stack, "\n")
	for i, line := range lines[1:] {
		if open := strings.LastIndexByte(lines[i], '('); open > 0 && strings.HasPrefix(line, "\t") {
			location, _, _ := strings.Cut(line[1:], " +0x")
			calls = append(calls, call{lines[i][:open], lines[i][open+1:], location})
		}
	}
	return calls
}
