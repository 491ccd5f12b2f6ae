package labcli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"quorumlab/sim/trace"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

func TestParagraph(t *testing.T) {
	var w bytes.Buffer
	PrintParagraph(&w, "  "+"\x1b[36m✓ a:\x1b[0m"+" ", "    ", strings.Repeat("word ", 20))
	lines := strings.Split(strings.TrimSuffix(w.String(), "\n"), "\n")
	if len(lines) != 2 || tui.Columns(lines[0]) > maxTextWidth || tui.Columns(lines[0]) < maxTextWidth-5 || !strings.HasPrefix(lines[1], "    word") {
		t.Errorf("found %q", lines)
	}
}

func TestExitCode(t *testing.T) {
	for _, test := range []struct {
		err  error
		want int
	}{
		{nil, cli.ExitOK},
		{cli.ExitWith(cli.ExitViolated), cli.ExitViolated},
		{cli.UsageError("", "nothing given"), cli.ExitUsage},
		{errors.New("a scenario is wrong"), cli.ExitUsage},
		{context.DeadlineExceeded, cli.ExitInconclusive},
		{cli.InternalError(errors.New("impossible")), cli.ExitInternal},
		{fmt.Errorf("file: %w", &trace.Problem{Diverged: true}), cli.ExitInternal},
		{fmt.Errorf("file: %w", &trace.Problem{}), cli.ExitUsage},
		{context.Canceled, cli.ExitInterrupted},
	} {
		if got := ExitCode(test.err); got != test.want {
			t.Errorf("%v: exit code %d, want %d", test.err, got, test.want)
		}
	}
}
