package command

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports/site"
)

// simulatorPackage is the package built into the page's simulator.
const simulatorPackage = "quorumlab/reports/site/wasm"

// newSite makes `site`: the lab as a folder that a browser opens.
func newSite(l *lab) *cobra.Command {
	return &cobra.Command{
		Use:   "site FOLDER",
		Short: "Write the lab as a web page: the simulator runs in the browser",
		Long: "Site writes a folder that works without a network and without this program: double-click its\n" +
			"index.html, or put the folder on any web server. The simulator itself runs in the page: step\n" +
			"through a run, cut a link, crash a node, choose the next message. The page's address contains\n" +
			"your position, so a link takes others to the same moment.\n\n" +
			"It uses Go to build the simulator for browsers, so run it in quorumlab's source folder.\n\n" + exitCodes,
		Example: "  quorumlab site lab && xdg-open lab/index.html",
		Args:    exactlyOne("a folder"),
		RunE:    func(cmd *cobra.Command, args []string) error { return l.site(cmd.Context(), args[0]) },
	}
}

func (l *lab) site(ctx context.Context, folder string) error {
	line := newProgress(l.streams)
	line.show("building the simulator for browsers")
	simulator, runtime, err := buildSimulator(ctx)
	line.clear()
	if err != nil {
		return err
	}
	var index bytes.Buffer
	if err := site.Stepper("wasm_exec.js", "simulator.js").Write(&index); err != nil {
		return internal(err)
	}
	files := map[string][]byte{"index.html": index.Bytes(), "simulator.js": simulator, "wasm_exec.js": runtime}
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return fileError(folder, err)
	}
	for name, data := range files {
		err := create(filepath.Join(folder, name), func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
		if err != nil {
			return err
		}
	}
	l.hint("open %s in a browser", filepath.Join(folder, "index.html"))
	return nil
}

// buildSimulator returns the simulator as a script that holds it compressed, in base64: pages
// opened from disk may load nothing else. The other script is Go's runtime support for browsers.
func buildSimulator(ctx context.Context) (simulator, runtime []byte, err error) {
	folder, err := os.MkdirTemp("", "quorumlab-site-")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(folder)
	built := filepath.Join(folder, "lab.wasm")
	if _, err = goTool(ctx, "build", "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", built, simulatorPackage); err != nil {
		return nil, nil, err
	}
	root, err := goTool(ctx, "env", "GOROOT")
	if err != nil {
		return nil, nil, err
	}
	if runtime, err = os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js")); err != nil {
		return nil, nil, err
	}
	program, err := os.ReadFile(built)
	if err != nil {
		return nil, nil, err
	}
	var script bytes.Buffer
	script.WriteString("const simulator = \"")
	text := base64.NewEncoder(base64.StdEncoding, &script)
	packed, err := gzip.NewWriterLevel(text, gzip.BestCompression)
	if err == nil {
		_, err = packed.Write(program)
	}
	if err != nil {
		return nil, nil, err
	}
	packed.Close() // into memory
	text.Close()
	script.WriteString("\";\n")
	return script.Bytes(), runtime, nil
}

// goTool runs the go command targeting a browser, and returns its output.
func goTool(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	var problem strings.Builder
	cmd.Stderr = &problem
	out, err := cmd.Output()
	if err != nil {
		return nil, usage("it needs Go; run it in quorumlab's source folder", "go %s: %w\n%s", args[0], err, strings.TrimSpace(problem.String()))
	}
	return out, nil
}
