package labcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// historyProgress passes the progress of a check from its goroutine to the one that shows it.
type historyProgress struct {
	file    string
	started time.Time
	latest  atomic.Pointer[historyPhase]
}

// historyPhase holds the arguments of one call of history.Options.Progress.
type historyPhase struct {
	name        string
	done, total int
}

// newHistoryProgress returns the progress of work on the named file, which begins with the given phase.
func newHistoryProgress(file, phase string) *historyProgress {
	p := &historyProgress{file: file, started: time.Now()}
	p.record(phase, 0, 0)
	return p
}

// record has the form of history.Options.Progress.
func (p *historyProgress) record(phase string, done, total int) {
	p.latest.Store(&historyPhase{phase, done, total})
}

// describe returns the progress line.
func (p *historyProgress) describe() i18n.Message {
	phase := p.latest.Load()
	return i18n.New("command.linearize.progress", "File", p.file, "Phase", i18n.New("command.linearize.phase."+phase.name),
		"Total", phase.total, "Percent", 100*phase.done/max(phase.total, 1), "Seconds", int(time.Since(p.started).Seconds()))
}

// progressTicker returns a function that shows p whenever the progress line is due.
func (l *lab) progressTicker(p *historyProgress) func() {
	return func() {
		if l.Progress.IsDue() {
			l.ShowProgress(p.describe())
		}
	}
}

// checkHistoryFile reads a history of client operations from the named file or, if it is not "", from the text
// typed, and checks it. It also returns the limit that was reached, or "".
func (l *lab) checkHistoryFile(
	ctx context.Context, name, typed string, options historyfile.CheckOptions, limits labcli.Limits,
) (historyfile.FileResult, labcli.LimitError, error) {
	type checked struct {
		result historyfile.FileResult
		err    error
	}
	progress := newHistoryProgress(name, "read")
	options.Progress = progress.record
	if info, err := os.Stat(name); err == nil {
		options.Size = info.Size()
	}
	defer l.Progress.Clear()
	c, cause := labcli.RunWithLimits(ctx, limits, l.progressTicker(progress), func(ctx context.Context) *checked {
		if typed != "" {
			result, err := historyfile.Check(ctx, strings.NewReader(typed), options)
			return &checked{result, cli.WithFileName(name, err)}
		}
		result, err := cli.ReadFile(name, func(r io.Reader) (historyfile.FileResult, error) { return historyfile.Check(ctx, r, options) })
		return &checked{result, err}
	})
	if c == nil {
		c = &checked{result: historyfile.FileResult{Model: options.Model}}
		c.result.Status, c.result.Explanation = verdict.Unknown, i18n.New("history.unknown.stopped", "Keys", "", "Error", cause.Error())
	}
	if _, isGuess := errors.AsType[*historyfile.GuessError](c.err); isGuess {
		c.err = cli.UsageError("name it with --model; `quorumlab linearize --help` lists the models", "%v", c.err)
	}
	limit, _ := errors.AsType[labcli.LimitError](cause)
	if c.result.Status == verdict.Holds {
		limit = "" // The check had finished.
	}
	return c.result, limit, c.err
}

// remainingLimits returns what is left of limits for work that began at the given time.
func remainingLimits(limits labcli.Limits, started time.Time) labcli.Limits {
	if limits.Timeout > 0 {
		limits.Timeout = max(limits.Timeout-time.Since(started), time.Nanosecond)
	}
	return limits
}

// writeHistoryPage writes a web page that visualizes a violation to the named file, unless the name
// is "". If there is no violation or a limit is reached, it prints a hint instead.
func (l *lab) writeHistoryPage(ctx context.Context, file *fileSummary, result *historyfile.FileResult, name string, limits labcli.Limits) error {
	if name == "" {
		return nil
	}
	if result.Status != verdict.Violated {
		l.Hint("%s: no page is written, because the history is long or undecided, and no key is violated", file.File)
		return nil
	}
	var page bytes.Buffer // The page is built in memory, so that abandoned work leaves no file.
	defer l.Progress.Clear()
	err, cause := labcli.RunWithLimits(ctx, limits, l.progressTicker(newHistoryProgress(file.File, "page")), func(ctx context.Context) error {
		return history.Visualize(ctx, &page, result.CheckedHistory(), result.Result, result.Report.Faults, l.Text)
	})
	if cause != nil {
		file.Limit, _ = errors.AsType[labcli.LimitError](cause)
		l.Hint("%s: no page is written, because drawing it was stopped (%v)", file.File, cause)
		return nil
	} else if err != nil {
		return err
	}
	return cli.CreateFile(name, cli.CopyFrom(&page))
}

// printReachedLimit says which of the limits was reached, unless limit is "".
func (l *lab) printReachedLimit(limit labcli.LimitError, limits labcli.Limits) {
	switch limit {
	case labcli.TimeLimit:
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.limit.timeout", "Timeout", limits.Timeout.String())))
	case labcli.MemoryLimit:
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.limit.memory", "Megabytes", int(limits.MemoryMax/1e6))))
	}
}
