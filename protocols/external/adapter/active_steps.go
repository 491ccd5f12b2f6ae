package adapter

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// This file records which Servers are being called, so that a watchdog outside this package, which has
// a clock, can report one that blocks. Nothing in a run depends on it.

// activeStep is a call of a Server, or of Library.NewServer, that has not returned.
type activeStep struct {
	env *Env
	now time.Duration
}

// activeSteps holds the steps of one library that are in progress. It is safe for concurrent use.
type activeSteps struct {
	// slots has room for more workers than a machine has cores. Each slot fills a cache line, so that
	// the workers do not slow each other down.
	slots [256]struct {
		step atomic.Pointer[activeStep]
		_    [56]byte
	}
	// servers counts the Servers, to give each another Env.firstSlot.
	servers atomic.Uint32
}

// begin records a step. The caller stores nil in the returned slot when the step ends.
func (a *activeSteps) begin(env *Env, now time.Duration) *atomic.Pointer[activeStep] {
	step := &activeStep{env, now}
	for i := range uint32(len(a.slots)) {
		if slot := &a.slots[(env.firstSlot+i)%uint32(len(a.slots))].step; slot.CompareAndSwap(nil, step) {
			return slot
		}
	}
	return new(atomic.Pointer[activeStep]) // All slots are taken, so this step is not watched.
}

// list implements protocols.Lab.ActiveSteps.
func (a *activeSteps) list() (steps []fmt.Stringer) {
	for i := range a.slots {
		if step := a.slots[i].step.Load(); step != nil {
			steps = append(steps, step)
		}
	}
	return steps
}

// String names the node and the method of its Server, and adds the stack of the call.
func (s *activeStep) String() string {
	text := fmt.Sprintf("node %d, at %v on its clock", s.env.self, s.now.Round(time.Millisecond))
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

// findCalls returns the calls from the innermost to the method of the Server, or nil if the step has
// ended. Go shows the stack of another goroutine only as text. The step's goroutine is the one on which a
// method of this package has s.env as its receiver.
func (s *activeStep) findCalls() []call {
	buffer := make([]byte, stackBytesMax)
	prefix, receiver := reflect.TypeFor[Env]().PkgPath()+".", fmt.Sprintf("%p", s.env)
	for stack := range strings.SplitSeq(string(buffer[:runtime.Stack(buffer, true)]), "\n\n") {
		calls := parseStack(stack)
		for end, c := range slices.Backward(calls) {
			if strings.HasPrefix(c.function, prefix+"(*Env).") && strings.HasPrefix(c.arguments, receiver) {
				for end > 0 && strings.HasPrefix(calls[end-1].function, prefix) {
					end--
				}
				return calls[:end]
			}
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
