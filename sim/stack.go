package sim

import (
	"fmt"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// StackFrame is one function call on the stack of a panicking node.
type StackFrame struct {
	// Function is the name of the function, qualified by its import path.
	Function string `json:"function"`
	// File is the path of the source file, as the compiler recorded it.
	File string `json:"file"`
	// Line is the line number in File, counted from 1.
	Line int `json:"line"`
}

// maxStackFrames limits the stack that PanicStack reports, for example after endless recursion.
const maxStackFrames = 64

// PanicStack returns the calls that led to the current panic, innermost first. It must be called
// from a deferred function, with the result of recover. It leaves out the Go runtime, and ends where
// this package called the node. For a protocols.ContractError or protocols.AssertionError it begins at
// the caller of the package that panicked, because the mistake is there.
func PanicStack(recovered any) []StackFrame {
	stack := nodeStack()
	switch recovered.(type) {
	case protocols.ContractError, protocols.AssertionError:
		return stack[callerIndex(stack):]
	}
	return stack
}

// callerIndex returns the index of the call into the package of the innermost frame, or 0 if there is none.
func callerIndex(stack []StackFrame) int {
	for i := 0; i < len(stack); i++ {
		if packageOf(stack[i].Function) != packageOf(stack[0].Function) {
			return i
		}
		// The body of a loop in F is named F-range1. Its iterator calls it, perhaps from another package.
		folder, name := path.Split(stack[i].Function)
		if function, _, isLoopBody := strings.Cut(name, "-range"); isLoopBody {
			i += max(0, slices.IndexFunc(stack[i:], func(f StackFrame) bool { return f.Function == folder+function }))
		}
	}
	return 0
}

// packageOf returns the import path in the qualified name of a function.
func packageOf(function string) string {
	folder, name := path.Split(function)
	name, _, _ = strings.Cut(name, ".")
	return folder + name
}

// nodeStack returns the calls between this package and the current panic, innermost first.
func nodeStack() []StackFrame {
	callers := make([]uintptr, maxStackFrames)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	ownPrefix := reflect.TypeFor[World]().PkgPath() + "."
	labStep := reflect.TypeFor[protocols.Lab]().PkgPath() + ".(*Lab).Step"
	var stack []StackFrame
	for inPanic, more := false, true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		switch {
		case !inPanic:
			inPanic = frame.Function == "runtime.gopanic"
		case strings.HasPrefix(frame.Function, ownPrefix) && !strings.HasSuffix(frame.File, "_test.go"), strings.HasPrefix(frame.Function, labStep):
			return stack
		case strings.Contains(frame.Function, "/activestep."): // It only lists the call for a watchdog.
		case !strings.HasPrefix(frame.Function, "runtime.") && !strings.HasPrefix(frame.Function, "internal/runtime/"):
			stack = append(stack, StackFrame{frame.Function, frame.File, frame.Line})
		}
	}
	return stack
}

// WithLocation returns the value of the panic, followed by the file and line where it happened, if
// they are known. The file is given with its directory, as in "raft/log.go:42".
func (f *Failure) WithLocation() string {
	if len(f.Stack) == 0 {
		return f.What
	}
	top := f.Stack[0]
	return fmt.Sprintf("%s (%s:%d)", f.What, path.Join(path.Base(path.Dir(top.File)), path.Base(top.File)), top.Line)
}
