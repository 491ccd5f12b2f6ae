//go:build unix

package procedures

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// A result is what an operator learns from a command.
type result struct {
	code   int
	output string
}

// names reports whether the output has a key or a path as a word.
func (r result) names(name string) bool {
	return slices.Contains(strings.FieldsFunc(r.output, func(c rune) bool { return strings.ContainsRune(" \n\t\"',:;()[]", c) }), name)
}

// tools are the procedures that every kind of cluster has.
type tools interface {
	backUp(ctx context.Context, file string) result
	restore(ctx context.Context, file string) result
	// rescue writes a backup from the folders of stopped nodes, and from other backups.
	rescue(file string, sources ...string) result
	contents(file string) state
}

// quorumlab runs a command line.
func (r *run) quorumlab(ctx context.Context, args ...string) result {
	var output bytes.Buffer
	streams := cli.Streams{In: os.Stdin, Out: &cli.ErrorTrackingWriter{W: &output}, Err: &output, Progress: cli.NewProgress(&output, false)}
	app := &servercmd.App{Console: &cli.Console{Streams: streams}, Protocol: findProtocol, SharesProcess: true}
	root := cli.NewRoot(&cobra.Command{}, streams, cli.Group(&cobra.Command{Use: "cluster"}, " of cluster", app.ClusterCommands()...), app.NewData())
	r.logf("$ quorumlab %s", strings.Join(args, " "))
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	err := cli.Run(ctx, root, args, streams)
	if err != nil {
		cli.PrintError(streams, err)
	}
	r.logf("exit code %d\n%s", cli.ExitCode(err), &output)
	return result{code: cli.ExitCode(err), output: output.String()}
}

// operate runs a subcommand of `cluster` on all servers.
func (r *run) operate(ctx context.Context, args ...string) result {
	return r.quorumlab(ctx, slices.Concat([]string{"cluster"}, args, []string{"--login", operatorLogin, "--servers", strings.Join(r.addresses(adminPort), ",")})...)
}

// commands are the tools for servers.
type commands struct{ *run }

func (c commands) backUp(ctx context.Context, file string) result {
	return c.operate(ctx, "backup", file, "--force")
}

func (c commands) restore(ctx context.Context, file string) result {
	return c.operate(ctx, "restore", file)
}

// writtenAfterGap matches the lines that name a znode only because it was written after the damage. They excuse no lost write.
var writtenAfterGap = regexp.MustCompile(`(?m)^.* was written after an unreadable record.*$`)

func (c commands) rescue(file string, sources ...string) result {
	args := slices.Concat([]string{"data", "backup"}, sources, []string{file})
	first := c.quorumlab(c.ctx, args...)
	first.output = writtenAfterGap.ReplaceAllString(first.output, "")
	if first.code != cli.ExitInconclusive || exists(file) {
		return first
	}
	// The command has listed the writes in doubt, and the operator gives them up.
	c.inDoubt = first
	return c.quorumlab(c.ctx, append(args, "--guess", "abort")...)
}

func (c commands) contents(file string) state {
	whole := state{}
	_, _, err := adminapi.ReadBackup(bytes.NewReader(c.readFile(file)), func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		for _, put := range part.Puts {
			whole[put.Key] = put.Value
		}
		for _, z := range part.Znodes {
			whole.addZnode(z.Path, z.Data, fromTreeACL(z.ACL))
		}
		return nil
	})
	c.must(err)
	return whole
}
