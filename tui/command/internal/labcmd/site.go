package labcmd

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports/site"
	"quorumlab/tui/command/internal/cli"
)

// simulatorPackage is the import path of the program that is compiled to WebAssembly, so that the
// simulator can run in a web page.
const simulatorPackage = "quorumlab/reports/site/wasm"

// newSite returns the command `site`, which writes a static web site in which users step through
// simulations in their browser.
func newSite(l *lab) *cobra.Command {
	return &cobra.Command{
		Use:   "site FOLDER",
		Short: "Write the lab as a web page: the simulator runs in the browser",
		Long: "Site writes a folder that works without a network and without this program: double-click its\n" +
			"index.html, or put the folder on any web server. The simulator itself runs in the page: step\n" +
			"through a run, cut a link, crash a node, choose the next message. The page's address contains\n" +
			"your position, so a link takes others to the same moment.\n\n" +
			"It uses Go to build the simulator for browsers, so run it in quorumlab's source folder.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab site lab && xdg-open lab/index.html",
		Args:    cli.OneArg("a folder"),
		RunE:    func(cmd *cobra.Command, args []string) error { return l.site(cmd.Context(), args[0]) },
	}
}

// site builds the simulator for browsers, and writes it with its web page into the folder. It is
// the body of the command `site`.
func (l *lab) site(ctx context.Context, folder string) error {
	l.Progress.Show("building the simulator for browsers")
	simulator, runtime, err := buildSimulator(ctx)
	if err != nil {
		return err
	}
	var index bytes.Buffer
	if err := site.StepperPage("wasm_exec.js", "simulator.js").Write(&index); err != nil {
		return cli.InternalError(err)
	}
	if err := cli.WriteFiles(folder, map[string][]byte{"index.html": index.Bytes(), "simulator.js": simulator, "wasm_exec.js": runtime}); err != nil {
		return err
	}
	l.Hint("open %s in a browser", filepath.Join(folder, "index.html"))
	return nil
}

// buildSimulator compiles the simulator to WebAssembly and returns two scripts. The first contains
// the program, compressed and in base64, because a page that is opened from disk may load nothing
// but scripts. The second is Go's runtime support for browsers.
func buildSimulator(ctx context.Context) (simulator, runtime []byte, err error) {
	folder, err := os.MkdirTemp("", "quorumlab-site-")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(folder)
	built := filepath.Join(folder, "lab.wasm")
	if _, err = runGoForWasm(ctx, "build", "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", built, simulatorPackage); err != nil {
		return nil, nil, err
	}
	root, err := runGoForWasm(ctx, "env", "GOROOT")
	if err != nil {
		return nil, nil, err
	}
	runtime, missing := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js"))
	program, err := os.ReadFile(built)
	var packed bytes.Buffer
	packer, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // Compressing into memory at a valid level cannot fail.
	packer.Write(program)
	packer.Close()
	return fmt.Appendf(nil, "const simulator = %q;\n", base64.StdEncoding.EncodeToString(packed.Bytes())), runtime, cmp.Or(err, missing)
}

// runGoForWasm runs the go command with the browser as its target, and returns its output.
func runGoForWasm(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	var problem strings.Builder
	cmd.Stderr = &problem
	out, err := cmd.Output()
	if err != nil {
		return nil, cli.UsageError("site needs Go; run it in quorumlab's source folder", "go %s: %w\n%s", args[0], err, strings.TrimSpace(problem.String()))
	}
	return out, nil
}
