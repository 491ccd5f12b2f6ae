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

// newNew makes `new`, which writes starter files.
func newNew(l *lab) *cobra.Command {
	var dir, checkout string
	protocol := &cobra.Command{
		Use:   "protocol NAME",
		Short: "Write a Go module with a small working protocol to start from",
		Long: "It writes a module with a node, its messages, an invariant, a mutant, a story, a scenario and\n" +
			"tests, all of which pass. Its main.go is this program with your protocol added, so every verb\n" +
			"works on it. The comments in NAME/protocol.go lead on from there.\n\n" +
			"The module uses a checkout of quorumlab through a replace directive in its go.mod.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new protocol mine && cd mine && go test ./... && go run . step mine",
		Args:    cli.OneArg("a name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.newProtocol(cmd.Context(), args[0], dir, checkout)
		},
	}
	protocol.Flags().StringVar(&dir, "dir", "", "the new or empty `folder` of the module (default: NAME)")
	protocol.Flags().StringVar(&checkout, "lab", "", "the `folder` of quorumlab's source (default: the one that go finds, or this program was built from)")
	return cli.Group(&cobra.Command{Use: "new", Short: "Start a protocol of your own"}, " of new", protocol)
}

const ownMain = `// This is quorumlab with one more protocol: try go run . step skeleton.
package main

import (
	"quorumlab/protocols/skeleton"
	"quorumlab/tui/command"
)

func main() { command.Main(skeleton.Protocol()) }
`

func (l *lab) newProtocol(ctx context.Context, name, dir, checkout string) error {
	pkg := strings.ReplaceAll(name, "-", "")
	if err := l.checkNewName(name, pkg); err != nil {
		return err
	}
	dir = cmp.Or(dir, name)
	if there, _ := os.ReadDir(dir); len(there) > 0 {
		return cli.UsageError("choose another name, or another folder with --dir", "%s is not empty", dir)
	}
	module := "example.com/" + name + "-lab" // go build names the program after it, and NAME is a folder
	files, err := moduleFiles(ctx, module, dir, checkout)
	if err != nil {
		return err
	}
	rename := strings.NewReplacer("quorumlab/protocols/skeleton", module+"/"+pkg,
		"ackage skeleton", "ackage "+pkg, "skeleton.Protocol", pkg+".Protocol", "skeleton", name)
	files["main.go"] = []byte(rename.Replace(ownMain))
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
			files[file], err = format.Source(text) // a name changes the order of imports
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
	l.Hint("try:\n  cd %s\n  go test ./...\n  go run . step %s\nthen read %s", cli.QuoteArgument(dir), name, filepath.Join(pkg, "protocol.go"))
	return nil
}

var newName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// checkNewName refuses a name that the lab already has, or that yields no valid package name.
func (l *lab) checkNewName(name, pkg string) error {
	imported := strings.Fields("main init testdata internal vendor command labtest language story testing t")
	switch {
	case !newName.MatchString(name):
		return cli.UsageError("for example my-raft", "the name %q must be lower-case letters and digits, with hyphens between words", name)
	case token.IsKeyword(pkg) || doc.IsPredeclared(pkg) || slices.Contains(imported, pkg):
		return cli.UsageError("try my-"+name, "a package cannot be called %s here", pkg)
	case name == spec.NoProtocol || slices.Contains(slices.Concat(l.BuiltinNames(), reports.ConfigurationNames(l.Lab), l.checkedNames()), name):
		return cli.UsageError("try my-"+name, "the lab has a protocol, model or scenario called %s", name)
	}
	return nil
}

// moduleFiles returns the go.mod and go.sum of a module in dir that uses a checkout of the lab. They
// require what the checkout requires, so that the module builds at once.
func moduleFiles(ctx context.Context, module, dir, checkout string) (map[string][]byte, error) {
	if checkout == "" {
		checkout = findCheckout(ctx)
	}
	mod, err := os.ReadFile(filepath.Join(checkout, "go.mod"))
	requires, isLab := strings.CutPrefix(string(mod), "module quorumlab\n")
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
	if from, _ := filepath.Abs(dir); filepath.Dir(from) == to { // the two move together
		to = ".."
	}
	requires = regexp.MustCompile(`(?s)\ntool \(.*?\)\n`).ReplaceAllString(requires, "")
	return map[string][]byte{
		"go.mod": fmt.Appendf(nil, "module %s\n%s\nrequire quorumlab v0.0.0\n\nreplace quorumlab => %q\n", module, requires, filepath.ToSlash(to)),
		"go.sum": sum,
	}, nil
}

// findCheckout returns the folder of the lab's source as the go command knows it here, else as the
// compiler knew it; "" if neither did.
func findCheckout(ctx context.Context) string {
	if out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", cli.ProgramName).Output(); err == nil {
		return strings.TrimSpace(string(out))
	}
	if _, file, _, _ := runtime.Caller(0); filepath.IsAbs(file) {
		return filepath.Join(file, "..", "..", "..")
	}
	return ""
}
