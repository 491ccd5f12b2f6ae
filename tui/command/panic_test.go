package command

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// Every command that runs nodes shows where a node panicked, and the calls that led there.
func TestEveryCommandShowsTheStackOfAPanic(t *testing.T) {
	own := faultyProtocol("panic")
	folder := t.TempDir()
	trace, counterexample := filepath.Join(folder, "run.jsonl"), filepath.Join(folder, "check.json")
	stack := regexp.MustCompile(`(?s)command\.failOnRequest\n\s+\S*/panic_test\.go:\d+\n.*faultyNode\)\.Step\n\s+\S*/exit_test\.go:\d+`)
	for _, test := range []struct {
		args []string
		code int
	}{
		{[]string{"run", "skeleton", "--trace", trace}, cli.ExitViolated},
		{[]string{"replay", trace}, cli.ExitViolated},
		{[]string{"shrink", trace}, cli.ExitOK},
		{[]string{"step", trace}, cli.ExitViolated},
		{[]string{"step", "skeleton"}, cli.ExitViolated},
		{[]string{"sweep", "skeleton", "--seeds", "1..2"}, cli.ExitViolated},
		{[]string{"check", "skeleton", "--stop", "--trace", counterexample}, cli.ExitViolated},
		{[]string{"replay", counterexample}, cli.ExitViolated},
		{[]string{"report", "--protocols", "skeleton", "--seeds", "1", "--out", filepath.Join(folder, "report")}, cli.ExitViolated},
	} {
		var output strings.Builder
		code := execute(t.Context(), test.args, cli.Streams{Out: &output, Err: &output}, own)
		if code != test.code || !stack.MatchString(output.String()) {
			t.Errorf("%v: exit code %d, want %d and the stack in:\n%s", test.args, code, test.code, &output)
		}
	}
}

// failOnRequest is the innermost call of the panic that the test looks for.
func failOnRequest() { panic("no requests, please") }
