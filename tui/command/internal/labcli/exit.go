package labcli

import (
	"errors"
	"fmt"
	"io"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// ExitCode is like cli.ExitCode, and also knows the errors of simulations and replays.
func ExitCode(err error) int {
	if e, ok := errors.AsType[*cli.ExitError](err); ok {
		return e.Code
	}
	if failure, ok := errors.AsType[*sim.Failure](err); ok && failure.Deterministic {
		return cli.ExitViolated
	} else if ok {
		return cli.ExitInternal
	}
	_, isNondeterministic := errors.AsType[protocols.NondeterminismError](err)
	problem, isInTrace := errors.AsType[*trace.Problem](err)
	if isNondeterministic || isInTrace && problem.Diverged { // This build does not reproduce a valid trace.
		return cli.ExitInternal
	}
	return cli.ExitCode(err)
}

// PrintError is like cli.PrintError, and adds the stack if a node has panicked.
func PrintError(s cli.Streams, err error) {
	cli.PrintError(s, err)
	if failure, ok := errors.AsType[*sim.Failure](err); ok {
		PrintStack(s.Err, failure.Stack)
	}
}

// PrintStack prints the stack of a node's panic, indented and in the layout of the Go runtime.
func PrintStack(w io.Writer, stack []sim.StackFrame) {
	for _, frame := range stack {
		fmt.Fprintf(w, "      %s\n          %s:%d\n", frame.Function, frame.File, frame.Line)
	}
}

// ExitCodeOf returns the process exit code for the results of executing a scenario. In order of
// precedence, it is ExitInternal if a node was nondeterministic, ExitViolated if a verdict was
// unexpected, ExitInconclusive if one was unknown, and else ExitOK.
func ExitCodeOf(report *runner.Report) int {
	for _, result := range report.Runs {
		if result.Failure != nil && !result.Failure.Deterministic {
			return cli.ExitInternal
		}
	}
	switch {
	case !report.Passed():
		return cli.ExitViolated
	case report.Inconclusive():
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// ExplainSaveError takes the error from repeating a failing run in order to save its trace. If the
// run did not fail again, which means that something is nondeterministic, it gives the error the
// exit code ExitInternal. Any other error is returned unchanged.
func ExplainSaveError(err error) error {
	if errors.Is(err, runner.ErrNotRepeated) {
		return cli.InternalError(err)
	}
	return err
}
