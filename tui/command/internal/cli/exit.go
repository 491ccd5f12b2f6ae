package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
)

// The exit codes of all commands.
const (
	// ExitOK means that every check had the expected result.
	ExitOK = 0
	// ExitViolated means that a property is violated, or that a verdict is not as expected.
	ExitViolated = 1
	// ExitUsage means that the arguments or an input file are invalid.
	ExitUsage = 2
	// ExitInconclusive means that a resource limit was reached, or that nothing happened that could
	// have failed the checks.
	ExitInconclusive = 3
	// ExitInternal means that quorumlab has a bug, or that a node or a replay is not deterministic.
	ExitInternal = 4
	// ExitInterrupted is 128 + SIGINT, the code that shells report for an interrupted process.
	ExitInterrupted = 130
)

// ExitCodesHelp explains the exit codes in help texts and manual pages.
const ExitCodesHelp = `Exit codes:
    0  everything is as expected
    1  a property is violated, or a result is not as expected
    2  usage error, or invalid input
    3  inconclusive: a limit was reached, or nothing was exercised
    4  internal error, or a node or a replay is not deterministic
  130  interrupted; the partial result is printed`

// ExitError is an error that carries the code to exit with.
type ExitError struct {
	// Code is the exit code of the process.
	Code int
	// Err is the error to print. It is nil if the command has already printed its result.
	Err error
}

// Error returns the text of Err, or the exit code if Err is nil.
func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Unwrap returns Err.
func (e *ExitError) Unwrap() error { return e.Err }

// ExitWith returns an error that sets the exit code and prints nothing. It returns nil for ExitOK.
func ExitWith(code int) error {
	if code == ExitOK {
		return nil
	}
	return &ExitError{Code: code}
}

// ViolatedUnless returns nil if passed is true. Otherwise it returns an error that prints nothing
// and makes the process exit with ExitViolated, the code for a violated property.
func ViolatedUnless(passed bool) error {
	if passed {
		return nil
	}
	return ExitWith(ExitViolated)
}

// InternalError wraps err so that the process exits with ExitInternal. It returns nil if err is
// nil.
func InternalError(err error) error {
	if err == nil {
		return nil
	}
	return &ExitError{Code: ExitInternal, Err: err}
}

// UsageError returns an error with the exit code ExitUsage. The message is formatted as by
// fmt.Errorf, and is followed by a line with the hint unless hint is empty.
func UsageError(hint, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if hint != "" {
		err = fmt.Errorf("%w\n  hint: %s", err, hint)
	}
	return &ExitError{Code: ExitUsage, Err: err}
}

// WorstExitCode returns the exit code for the results of several checks: ExitViolated if any is
// Violated, else ExitInconclusive if any is Unknown, and else ExitOK.
func WorstExitCode(statuses []verdict.Status) int {
	switch {
	case slices.Contains(statuses, verdict.Violated):
		return ExitViolated
	case slices.Contains(statuses, verdict.Unknown):
		return ExitInconclusive
	}
	return ExitOK
}

// ExitCode returns the exit code for the error that a command returned. An error of no known kind
// is taken to be about the input, and gives ExitUsage.
func ExitCode(err error) int {
	if e, ok := errors.AsType[*ExitError](err); ok {
		return e.Code
	}
	switch {
	case err == nil:
		return ExitOK
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	case errors.Is(err, context.DeadlineExceeded):
		return ExitInconclusive
	}
	return ExitUsage
}

// PrintError prints a command's error to the standard error. It
// prints nothing for an interrupt, or for an error that only carries an exit code.
func PrintError(s Streams, err error) {
	if e, ok := errors.AsType[*ExitError](err); ok && e.Err == nil || ExitCode(err) == ExitInterrupted {
		return
	}
	s.Hint("%s %v", s.errPaint.Violated("error:"), err)
}
