package labcmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/history/timeline"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// notationHelp is the part of the help of `linearize` that a student needs.
const notationHelp = "A history may be drawn as on a blackboard, in a file or with one argument for each line. A line is\n" +
	"a client, and time runs to the right:\n\n" +
	"  C1: |------Wx1------|             P1: W(x)a\n" +
	"  C2:   |--Rx0--| |--Rx1--|         P2:       R(x)NIL R(x)a\n\n" +
	"put(x, 1), get(x) -> 1, append(x, a) and cas(x, 0, 1) -> ok work too, and for FIFO queues\n" +
	"q.enq(a) and q.deq() -> a. A bar that is not closed has got no answer.\n" +
	"A line \"initial: x=5\" gives initial values; a 0 that is read is one. Of such a\n" +
	"history, and of any short one of registers, linearize draws the order that proves linearizability\n" +
	"or the operations that refute it, and says whether it is sequentially and causally consistent.\n\n"

// typedHistory returns the history that the arguments spell out, or "" if they name files.
func typedHistory(args []string) (string, error) {
	text := strings.Join(args, "\n")
	if _, err := os.Stat(args[0]); err == nil || strings.ContainsAny(args[0], `/\`) || isHistoryFileName(args[0]) {
		return "", nil
	}
	if historyfile.IsNotation(text) {
		return text, nil
	}
	if _, _, err := historyfile.ParseNotation(text); err != nil && strings.ContainsAny(text, "(|") {
		return "", cli.UsageError("`"+cli.CommandLine("linearize", "--help")+"` shows the notation", "%s is no file, and no history: %v", args[0], err)
	}
	return "", nil
}

// isHistoryFileName reports whether an argument ends like the name of a file.
func isHistoryFileName(argument string) bool {
	return slices.Contains([]string{".txt", ".edn", ".json", ".jsonl", ".log"}, lowerExtension(argument))
}

// timelineOf returns the picture of a history, or nil if the history has not been classified.
func timelineOf(result *historyfile.FileResult) *timeline.Timeline {
	if result.Classification == nil {
		return nil
	}
	return &timeline.Timeline{History: result.History, Initial: result.Initial, Classification: result.Classification}
}

// printTimeline draws a history, and prints the verdicts from the one with the given index on.
func (l *lab) printTimeline(t *timeline.Timeline, indent string, first int) {
	for _, line := range t.Text(l.Text) {
		fmt.Fprintln(l.Out, indent+line)
	}
	labcli.PrintParagraph(l.Out, indent, indent, l.Text(i18n.Sentences(t.Legend(), t.Assumptions())))
	for _, f := range t.Findings()[first:] {
		fmt.Fprintln(l.Out, indent+l.Paint.ForStatus(f.Status, l.Text(f.Claim)))
		l.PrintWrapped(indent+"  ", indent+"  ", f.Reason)
	}
}

// writePictures writes the files that --html and --svg name. A recorded violation gets porcupine's page, which
// has the times and the faults.
func (l *lab) writePictures(ctx context.Context, file *fileSummary, result *historyfile.FileResult, flags *linearizeFlags, limits labcli.Limits) (err error) {
	t := timelineOf(result)
	if t != nil && flags.html != "" && (result.Status == verdict.Holds || file.Format == historyfile.Notation) {
		err = cli.CreateFile(flags.html, site.HistoryPage(t, file.File, l.Lang).Write)
	} else {
		err = l.writeHistoryPage(ctx, file, result, flags.html, limits)
	}
	switch {
	case flags.picture == "" || err != nil:
		return err
	case result.Model.ChecksIsolation():
		return l.drawCycle(file.File, result, flags.picture)
	case t == nil:
		l.Hint("%s: no picture is written, because the history is too long or undecided; --html shows a violation", file.File)
		return nil
	}
	return cli.CreateFile(flags.picture, cli.CopyFrom(strings.NewReader(t.SVG(l.Text))))
}
