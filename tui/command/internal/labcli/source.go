package labcli

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"quorumlab/tui/command/internal/cli"

	"github.com/spf13/cobra"
)

// AddSourceFlag adds the flag --lab to cmd. With it the user names the folder that holds
// quorumlab's source code. The value is stored in *folder, and should be passed to FindSource.
func AddSourceFlag(cmd *cobra.Command, folder *string) {
	cmd.Flags().StringVar(folder, "lab", "", "the `folder` of quorumlab's source (default: the one that go finds, or this program was built from)")
}

// FindSource returns the absolute path of quorumlab's source, or an error that says how to supply
// it. folder is the value of the flag --lab. If it is "", FindSource asks the go command, and then
// tries the folder from which the program was built.
func FindSource(ctx context.Context, folder string) (string, error) {
	if folder == "" {
		listed, _ := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", cli.ModulePath()).Output()
		folder = cmp.Or(strings.TrimSpace(string(listed)), buildFolder(), ".")
	}
	absolute, err := filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	if mod, _ := os.ReadFile(filepath.Join(folder, "go.mod")); !strings.HasPrefix(string(mod), "module "+cli.ModulePath()+"\n") {
		if folder == "." {
			folder = "this folder"
		}
		return "", cli.UsageError("this command needs Go and a copy of quorumlab's repository; name its folder with --lab", "quorumlab's source is not in %s", folder)
	}
	return absolute, nil
}

// buildFolder returns the folder of the source from which the program was built, or "" if it was
// built with -trimpath.
func buildFolder() string {
	_, file, _, _ := runtime.Caller(0)
	if !filepath.IsAbs(file) {
		return ""
	}
	return strings.TrimSuffix(file, "/tui/command/internal/labcli/source.go")
}
