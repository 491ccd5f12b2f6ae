package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/sim/trace"
)

// The codes that the process exits with.
const (
	exitHeld         = 0
	exitViolated     = 1
	exitUsage        = 2
	exitInconclusive = 3
	exitInternal     = 4
	exitInterrupted  = 130 // 128 + SIGINT, as shells count
)

// exitCodes explains them, for the help and the man pages.
const exitCodes = `Exit codes:
    0  held: everything is as expected
    1  violated, or not as expected
    2  usage error, or bad input
    3  inconclusive: stopped at a bound or a timeout, or nothing put it to the test
    4  internal error, or a node or a replay that is not deterministic
  130  interrupted; what was known by then is printed`

// exit is an error that carries the code to exit with.
type exit struct {
	code int
	err  error // nil: the verb has said all there is to say
}

func (e *exit) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exit) Unwrap() error { return e.err }

// finished ends a verb that has printed its result; code 0 is no error.
func finished(code int) error {
	if code == exitHeld {
		return nil
	}
	return &exit{code: code}
}

// heldIf ends a verb that has printed whether something held.
func heldIf(held bool) error {
	if held {
		return nil
	}
	return finished(exitViolated)
}

// internal marks an error as a fault of the program itself.
func internal(err error) error {
	if err == nil {
		return nil
	}
	return &exit{code: exitInternal, err: err}
}

// usage makes a usage error, with a hint if there is one.
func usage(hint, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if hint != "" {
		err = fmt.Errorf("%w\n  hint: %s", err, hint)
	}
	return &exit{code: exitUsage, err: err}
}

// worst returns the exit code for the worst of the verdicts.
func worst(verdicts []verdict.Status) int {
	switch {
	case slices.Contains(verdicts, verdict.Violated):
		return exitViolated
	case slices.Contains(verdicts, verdict.Unknown):
		return exitInconclusive
	}
	return exitHeld
}

// codeOf returns the exit code for a verb's error. Errors without a code concern the input:
// arguments, files, scenarios.
func codeOf(err error) int {
	if e, ok := errors.AsType[*exit](err); ok {
		return e.code
	}
	switch problem, inTrace := errors.AsType[*trace.Problem](err); {
	case err == nil:
		return exitHeld
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	case errors.Is(err, context.DeadlineExceeded):
		return exitInconclusive
	case inTrace && problem.Diverged: // a valid trace was not reproduced
		return exitInternal
	}
	return exitUsage
}
