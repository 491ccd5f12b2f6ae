package labcmd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports/guides"
	"quorumlab/reports/site"
	"quorumlab/reports/sitebuild"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// exportFlags holds the flags of `export`, the command that converts a recorded run to another
// format, such as an HTML page.
type exportFlags struct {
	site.ExportOptions
	format, out, run string
}

// newExport returns the command `export`, which converts a recorded run (a trace) to another
// format, such as an HTML page or an SVG diagram.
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
	first, all, err := opened.SelectRuns(flags.run, stepper.AtViolation)
	if err != nil {
		return err
	}
	if len(all) > 1 {
		l.Hint("exporting the run %q; use --run to choose among %s", opened.Scenario.Runs[first].Name, strings.Join(cli.Map(runNames(opened.Scenario), strconv.Quote), ", "))
	}
	// The output is built in memory first, so that a failure leaves no file.
	var content bytes.Buffer
	flags.Lang = l.Lang
	t, err := stepper.NewCheckedTree(ctx, opened, first)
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

// newSite returns the command `site`, which writes a static web site in which users step through
// simulations in their browser.
func newSite(l *lab) *cobra.Command {
	var source string
	var opens bool
	cmd := &cobra.Command{
		Use:   "site [FOLDER]",
		Short: "Write the lab as a web page: the simulator runs in the browser",
		Long: "Site writes a folder that works without a network and without this program: double-click its\n" +
			"index.html, or put the folder on any web server. It has the course and a playground. The simulator\n" +
			"itself runs in the page: play a run, cut a link, crash a node, drop a message. The page's address\n" +
			"contains your position, so a link takes others to the same moment.\n\n" +
			"Beside the course it publishes the tutorial and the guides to the source, in FOLDER/docs.\n\n" +
			"With --course it has your lessons, questions and challenges, and is written only if all their\n" +
			"claims and pars are true. With --open and no FOLDER, it is written to your cache folder.\n\n" +
			"The program of a release takes the simulator for browsers from the folder site, which lies beside it in\n" +
			"the archive. Any other builds it, and needs the go command and a checkout of quorumlab. It finds\n" +
			"the checkout that it was built from; otherwise use --lab.\n" +
			"The page has the built-in protocols only. To show a run of your own protocol, use `export`.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab site --open\n  quorumlab site public --course raft-week",
		Args: func(cmd *cobra.Command, args []string) error {
			if opens && len(args) == 0 {
				return nil
			}
			return cli.OneArg("a folder, or --open")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			folder, err := siteFolder(args)
			if err == nil {
				err = l.site(cmd.Context(), folder, source)
			}
			if err == nil {
				l.offerPage(filepath.Join(folder, "index.html"), opens)
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&opens, "open", false, "open the site in your browser; the variable BROWSER may name one")
	labcli.AddSourceFlag(cmd, &source)
	return cmd
}

// site implements the command `site`, which writes the project's static web site into folder: the
// pages, the guides, and the simulator compiled for browsers. source is the folder of quorumlab's
// source code, or "" to search for it.
func (l *lab) site(ctx context.Context, folder, source string) error {
	c, err := l.Course.Site()
	if err != nil {
		return err
	}
	lessons, err := c.Lessons(library.English)
	if err != nil {
		return cli.InternalError(err) // The course has been checked.
	}
	base, err := l.siteBase(ctx, source, lessons)
	if err != nil {
		return err
	}
	if err := guides.CheckCode(base, lessons); err != nil {
		return cli.UsageError("correct the lesson's key `code`, or name a checkout of quorumlab that has the function with --lab", "%w", err)
	}
	l.Progress.Show("preparing the lessons, and comparing the protocols")
	files, err := sitebuild.Files(ctx, l.Lab, c, base)
	if err != nil {
		return cmp.Or(ctx.Err(), cli.InternalError(err))
	}
	if err := cli.WriteFiles(folder, files); err != nil {
		return err
	}
	if cli.CalledAs != cli.ProgramName {
		l.Hint("the page has only the built-in protocols; `%s export TRACE` makes a page of any run of yours", cli.CalledAs)
	}
	return nil
}

// siteBase returns the simulator and the guides of the site beside this program, or else compiles them. source is the value of --lab.
func (l *lab) siteBase(ctx context.Context, source string, lessons []*spec.Scenario) (sitebuild.Base, error) {
	if shipped := shippedSite(); source == "" && shipped != "" {
		base, err := sitebuild.Reuse(os.DirFS(shipped))
		if err != nil {
			return nil, cli.UsageError("unpack the archive again, or name a checkout of quorumlab with --lab", "%s: %w", shipped, err)
		}
		return base, nil
	}
	if _, err := exec.LookPath("go"); err != nil {
		return nil, cli.UsageError("keep the folder site of the release's archive beside the program, or install Go from https://go.dev/dl",
			"site needs the go command, to build the simulator for browsers")
	}
	source, err := labcli.FindSource(ctx, source)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(source, "README.md")); err != nil { // The copy that `new protocol` makes has none.
		return nil, cli.UsageError("site needs a checkout of quorumlab; name its folder with --lab", "%s has quorumlab's code, but not its documents", source)
	}
	l.Progress.Show("building the simulator for browsers")
	base, err := sitebuild.Compile(ctx, source, lessons)
	if err != nil {
		return nil, cli.UsageError("check that `go build .` works in that folder", "%s: %w", source, err)
	}
	return base, nil
}

// shippedSite returns the folder of the site that a release has beside this program, or "". A site in a checkout is its user's own.
func shippedSite() string {
	program, err := os.Executable()
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	folder := filepath.Join(filepath.Dir(program), "site")
	_, noModule := os.Stat(filepath.Join(filepath.Dir(program), "go.mod"))
	if err != nil || noModule == nil || !sitebuild.IsSite(folder) {
		return ""
	}
	return folder
}

// siteFolder returns the folder that the arguments of `site` name, or else one in the user's cache.
func siteFolder(args []string) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", cli.UsageError("name a folder", "%w", err)
	}
	return filepath.Join(cache, cli.ProgramName, "site"), nil
}

// offerPage opens a page in the user's browser if opens is true and that is possible. Otherwise it names the page.
func (l *lab) offerPage(page string, opens bool) {
	absolute, _ := filepath.Abs(page) // The page has just been written.
	opener := map[string][]string{"darwin": {"open"}, "windows": {"rundll32", "url.dll,FileProtocolHandler"}}[runtime.GOOS]
	if browser := strings.Fields(os.Getenv("BROWSER")); len(browser) > 0 {
		opener = browser
	} else if opener == nil {
		opener = []string{"xdg-open"}
	}
	// A browser may run until its user closes it, so it is not waited for.
	if opens && exec.Command(opener[0], append(opener[1:], absolute)...).Start() == nil {
		l.Hint("opening %s; if no browser appears, open that file yourself", page)
	} else {
		l.Hint("open %s in a browser", page)
	}
}
