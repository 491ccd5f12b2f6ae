package cli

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
	ExitOK           = 0
	ExitViolated     = 1
	ExitUsage        = 2
	ExitInconclusive = 3
	ExitInternal     = 4
	ExitInterrupted  = 130 // 128 + SIGINT, as shells count
)

// ExitCodesHelp explains them, for the help and the man pages.
const ExitCodesHelp = `Exit codes:
    0  held: everything is as expected
    1  violated, or not as expected
    2  usage error, or bad input
    3  inconclusive: stopped at a bound or a timeout, or nothing put it to the test
    4  internal error, or a node or a replay that is not deterministic
  130  interrupted; what was known by then is printed`

// ExitError is an error that carries the code to exit with.
type ExitError struct {
	Code int
	Err  error // nil: the verb has said all there is to say
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// ExitWith ends a verb that has printed its result; code 0 is no error.
func ExitWith(code int) error {
	if code == ExitOK {
		return nil
	}
	return &ExitError{Code: code}
}

// ViolatedUnless ends a verb that has printed whether something held.
func ViolatedUnless(held bool) error {
	if held {
		return nil
	}
	return ExitWith(ExitViolated)
}

// InternalError marks an error as a fault of the program itself.
func InternalError(err error) error {
	if err == nil {
		return nil
	}
	return &ExitError{Code: ExitInternal, Err: err}
}

// UsageError makes a usage error, with a hint if there is one.
func UsageError(hint, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if hint != "" {
		err = fmt.Errorf("%w\n  hint: %s", err, hint)
	}
	return &ExitError{Code: ExitUsage, Err: err}
}

// WorstExitCode returns the exit code for the worst of the verdicts.
func WorstExitCode(verdicts []verdict.Status) int {
	switch {
	case slices.Contains(verdicts, verdict.Violated):
		return ExitViolated
	case slices.Contains(verdicts, verdict.Unknown):
		return ExitInconclusive
	}
	return ExitOK
}

// ExitCode returns the exit code for a verb's error. Errors without a code concern the input:
// arguments, files, scenarios.
func ExitCode(err error) int {
	if e, ok := errors.AsType[*ExitError](err); ok {
		return e.Code
	}
	switch problem, inTrace := errors.AsType[*trace.Problem](err); {
	case err == nil:
		return ExitOK
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	case errors.Is(err, context.DeadlineExceeded):
		return ExitInconclusive
	case inTrace && problem.Diverged: // a valid trace was not reproduced
		return ExitInternal
	}
	return ExitUsage
}

// PrintError prints an error, unless it was already reported.
func PrintError(s Streams, err error) {
	if e, ok := errors.AsType[*ExitError](err); ok && e.Err == nil || ExitCode(err) == ExitInterrupted {
		return
	}
	s.Hint("%s %v", s.errPaint.Violated("error:"), err)
}
