package labcmd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui/command/internal/cli"
)

// exportFlags holds the flags of the export command.
type exportFlags struct {
	site.ExportOptions
	format, out, run string
}

// newExport returns the export command, which converts a trace to another format.
func newExport(l *lab) *cobra.Command {
	var flags exportFlags
	cmd := &cobra.Command{
		Use:   "export TRACE",
		Short: "Turn a trace into a page, a diagram, a ShiViz log or a recording",
		Long: "Export replays a trace and writes it in a form that does not need this program: html is\n" +
			"the stepper of `site` with the run recorded in it, a single file that a browser\n" +
			"opens without a server; svg is the diagram; shiviz is a log with vector clocks;\n" +
			"asciicast is a recording for asciinema. The trace may come from a scenario, from check\n" +
			"--trace, or from a real node (serve --trace). TRACE - is the\n" +
			"standard input. Of a long run it shows " + fmt.Sprint(site.MaxExportedSteps) + " steps, around --at if that is given.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab export cap.trace.jsonl --format html --out cap.html\n" +
			"  quorumlab export zab.trace.jsonl --format svg --from 200 --to 260",
		Args: cli.OneArg("a trace"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.export(cmd.Context(), args[0], flags) },
	}
	f := cmd.Flags()
	f.StringVar(&flags.format, "format", "html", "the `form`: "+strings.Join(FormatNames(), ", "))
	f.StringVar(&flags.out, "out", "-", "write to a `file`; - is the standard output")
	f.StringVar(&flags.run, "run", "", "of a trace with several runs, the one with this `name`; default: the first with a violation")
	cli.CountFlag(cmd, &flags.At, "at", 0, 0, math.MaxInt, "the `step` at which a page opens; default: the first violation, or else the decisive moment")
	cli.CountFlag(cmd, &flags.From, "from", 0, 0, math.MaxInt, "the first `step` shown")
	cli.CountFlag(cmd, &flags.To, "to", 0, 0, math.MaxInt, "the last `step` shown")
	l.AddLanguageFlag(cmd)
	cli.RestrictFlag(cmd, "format", "format", FormatNames)
	return cmd
}

// export converts the named trace file to the format that the flags select, such as an HTML page or
// an SVG diagram. It is the body of the command `export`.
func (l *lab) export(ctx context.Context, name string, flags exportFlags) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	opened, err := l.openTraceSource(file)
	if err != nil {
		return err
	}
	first, all, err := opened.selectRuns(flags.run, stepper.AtViolation)
	if err != nil {
		return err
	}
	if len(all) > 1 {
		l.Hint("this is %[2]s of the runs %[1]s; --run selects another", strings.Join(runNames(opened.Scenario), ", "), opened.Scenario.Runs[first].Name)
	}
	// The output is built in memory first, so that a failure leaves no file.
	var content bytes.Buffer
	flags.Lang = l.Lang
	t, err := stepper.NewCheckedTree(ctx, opened.Source, first)
	if err == nil {
		err = site.Formats()[slices.Index(FormatNames(), flags.format)].Write(t, flags.ExportOptions, &content)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), cli.WithFileName(name, err))
	}
	if flags.out == "-" {
		_, err := l.Out.Write(content.Bytes())
		return cli.InternalError(err)
	}
	return cli.FileError(flags.out, os.WriteFile(flags.out, content.Bytes(), 0o666))
}

// FormatNames returns the values that the flag --format of the export command accepts.
func FormatNames() []string {
	return cli.Map(site.Formats(), func(f site.Format) string { return f.Name })
}
