package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"go/doc"
	"go/format"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/protocols/skeleton"
	"quorumlab/reports"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// newNew returns the command `new`. Its subcommand `protocol` writes a Go module with a small
// working protocol, as a starting point for the user's own.
func newNew(l *lab) *cobra.Command {
	var dir, checkout string
	protocol := &cobra.Command{
		Use:   "protocol NAME",
		Short: "Write a Go module with a small working protocol to start from",
		Long: "It writes a module with a node, its messages, an invariant, a mutant, a scenario and tests,\n" +
			"all of which pass. Its main.go is this program with your protocol added, so every command\n" +
			"works on it. Start by reading NAME/node.go.\n\n" +
			"The module uses a checkout of quorumlab through a replace directive in its go.mod.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new protocol mine && cd mine && go test ./... && go run . step mine",
		Args:    cli.OneArg("a name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.writeProtocolModule(cmd.Context(), args[0], dir, checkout)
		},
	}
	protocol.Flags().StringVar(&dir, "dir", "", "the new or empty `folder` of the module (default: NAME)")
	protocol.Flags().StringVar(&checkout, "lab", "", "the `folder` of quorumlab's source (default: the one that go finds, or this program was built from)")
	return cli.Group(&cobra.Command{Use: "new", Short: "Start a protocol of your own"}, " of new", protocol)
}

// mainTemplate is the main.go of the Go module that `new protocol` generates. The word "skeleton"
// in it is replaced by the new protocol's name, and MODULE by the path of quorumlab's module.
const mainTemplate = `// This is quorumlab with one more protocol: try go run . step skeleton.
package main

import (
	"MODULE/protocols/skeleton"
	"MODULE/tui/command"
)

func main() { command.Main(skeleton.Protocol()) }
`

// writeProtocolModule generates a Go module from which the user can develop a protocol called name.
// The module holds a renamed copy of the example protocol in package skeleton. dir is the folder to
// write it into, and checkout is the folder of quorumlab's source; either may be "" for the
// default.
func (l *lab) writeProtocolModule(ctx context.Context, name, dir, checkout string) error {
	pkg := strings.ReplaceAll(name, "-", "")
	if err := l.checkNewName(name, pkg); err != nil {
		return err
	}
	dir = cmp.Or(dir, name)
	if there, _ := os.ReadDir(dir); len(there) > 0 {
		return cli.UsageError("choose another name, or another folder with --dir", "%s is not empty", dir)
	}
	module := "example.com/" + name + "-lab" // The suffix keeps `go build` from naming the program like the package's folder.
	files, err := moduleFiles(ctx, module, dir, checkout)
	if err != nil {
		return err
	}
	rename := strings.NewReplacer(cli.ModulePath()+"/protocols/skeleton", module+"/"+pkg,
		"go doc ./", "go doc "+cli.ModulePath()+"/", // Outside quorumlab's source, a package needs its full path.
		"ackage skeleton", "ackage "+pkg, "skeleton.Protocol", pkg+".Protocol", "skeleton", name)
	files["main.go"] = []byte(rename.Replace(strings.ReplaceAll(mainTemplate, "MODULE", cli.ModulePath())))
	err = fs.WalkDir(skeleton.Source, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && file != "source.go" {
			var text []byte
			text, err = skeleton.Source.ReadFile(file)
			files[filepath.Join(pkg, rename.Replace(file))] = []byte(rename.Replace(string(text)))
		}
		return err
	})
	for file, text := range files {
		if err == nil && filepath.Ext(file) == ".go" {
			files[file], err = format.Source(text) // The new name may change the order of imports.
		}
	}
	if err != nil {
		return cli.InternalError(err)
	}
	if err := cli.WriteFiles(dir, files); err != nil {
		return err
	}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintln(l.Out, filepath.Join(dir, file))
	}
	l.Hint("try:\n  cd %s\n  go test ./...\n  go run . step %s\nthen read %s", cli.QuoteArgument(dir), name, filepath.Join(pkg, "node.go"))
	return nil
}

// validProtocolName matches lower-case words that are joined by hyphens.
var validProtocolName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// checkNewName returns a usage error if name, the name of a new protocol, is malformed or taken, or
// if pkg cannot be the name of that protocol's Go package.
func (l *lab) checkNewName(name, pkg string) error {
	imported := strings.Fields("main init testdata internal vendor command labtest spec simtest testing t")
	switch {
	case !validProtocolName.MatchString(name):
		return cli.UsageError("for example my-raft", "the name %q must be lower-case letters and digits, with hyphens between words", name)
	case token.IsKeyword(pkg) || doc.IsPredeclared(pkg) || slices.Contains(imported, pkg):
		return cli.UsageError("try my-"+name, "a package cannot be called %s here", pkg)
	case name == spec.NoProtocol || slices.Contains(slices.Concat(l.BuiltinNames(), reports.ConfigurationNames(l.Lab), l.modelNames()), name):
		return cli.UsageError("try my-"+name, "the lab has a protocol, model or scenario called %s", name)
	}
	return nil
}

// moduleFiles returns the contents of go.mod and go.sum, by file name, for a new Go module that
// depends on quorumlab. module is the new module's path, dir is its folder, and checkout is the
// folder of quorumlab's source, or "" to search for it. The files copy quorumlab's own
// requirements, so that the module builds without `go mod tidy`.
func moduleFiles(ctx context.Context, module, dir, checkout string) (map[string][]byte, error) {
	if checkout == "" {
		checkout = findCheckout(ctx)
	}
	mod, err := os.ReadFile(filepath.Join(checkout, "go.mod"))
	requires, isLab := strings.CutPrefix(string(mod), "module "+cli.ModulePath()+"\n")
	if err != nil || !isLab {
		return nil, cli.UsageError("name its folder with --lab", "quorumlab's source is not in %s", cmp.Or(checkout, "this folder"))
	}
	sum, err := os.ReadFile(filepath.Join(checkout, "go.sum"))
	if err != nil {
		return nil, cli.FileError(filepath.Join(checkout, "go.sum"), err)
	}
	to, err := filepath.Abs(checkout)
	if err != nil {
		return nil, err
	}
	if from, _ := filepath.Abs(dir); filepath.Dir(from) == to { // A relative path survives moving the checkout.
		to = ".."
	}
	requires = regexp.MustCompile(`(?s)\ntool \(.*?\)\n`).ReplaceAllString(requires, "")
	return map[string][]byte{
		"go.mod": fmt.Appendf(nil, "module %s\n%s\nrequire %s v0.0.0\n\nreplace %[3]s => %[4]q\n", module, requires, cli.ModulePath(), filepath.ToSlash(to)),
		"go.sum": sum,
	}, nil
}

// findCheckout returns the folder of quorumlab's source. It asks the go command first, and then
// uses the path from which this file was compiled. It returns "" if neither is known.
func findCheckout(ctx context.Context) string {
	if out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", cli.ModulePath()).Output(); err == nil {
		return strings.TrimSpace(string(out))
	}
	if _, file, _, _ := runtime.Caller(0); filepath.IsAbs(file) {
		return filepath.Join(filepath.Dir(file), "..", "..", "..", "..")
	}
	return ""
}
