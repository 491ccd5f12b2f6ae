package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"quorumlab/network/tcp/cluster"
	"quorumlab/protocols"
	"quorumlab/protocols/recipes"
)

// newRecipeWrite makes `recipe write`: the simplest thing that a lock can protect.
func newRecipeWrite(l *lab) *cobra.Command {
	return &cobra.Command{
		Use: "write FILE", Short: "Replace a file, unless a later holder of the lock has already done so", Args: exactlyOne("a file"),
		Long: "Write replaces a file with the standard input, for a command that runs under `recipe lock` or\n" +
			"`elect`. It refuses a QUORUMLAB_TOKEN lower than one that has already written: that process held the\n" +
			"lock, but was paused for so long that another one has it now. Then the exit code is 1. The highest\n" +
			"token is kept next to the file, in FILE.token.",
		Example: "  quorumlab recipe lock --name account -- sh -c 'date | quorumlab recipe write account'",
		RunE: func(_ *cobra.Command, args []string) error {
			token, err := strconv.ParseUint(os.Getenv("QUORUMLAB_TOKEN"), 10, 64)
			if err != nil {
				return usage("run it with `quorumlab recipe lock`", "QUORUMLAB_TOKEN is %q, and must be a number", os.Getenv("QUORUMLAB_TOKEN"))
			}
			content, err := io.ReadAll(l.in)
			if err != nil {
				return err
			}
			highest, err := replaceFenced(args[0], token, content)
			if err == nil && highest > token {
				err = &exit{code: exitViolated, err: fmt.Errorf("%s refuses token %d: token %d has already written", args[0], token, highest)}
			}
			return err
		},
	}
}

// replaceFenced replaces a file if the scenarios' resource, which uses another file as its
// disk, admits the token. It returns the highest token seen.
func replaceFenced(name string, token uint64, content []byte) (highest uint64, err error) {
	lock, err := cluster.LockFile(name+".token", true)
	if err != nil {
		return 0, fileError(name+".token", err)
	}
	defer lock.Close()
	disk, file := protocols.Disk{}, lock.(*os.File)
	if _, err := fmt.Fscan(file, &highest); err == nil {
		disk.Meta = recipes.Fence{Highest: highest}
	} else if !errors.Is(err, io.EOF) {
		return 0, usage("", "%s does not hold a token: %v", file.Name(), err)
	}
	node, out := recipes.Resource{Fenced: true}, protocols.Effects{}
	node.Step(0, protocols.Recovered{Disk: disk}, &out)
	node.Step(0, protocols.Received{Message: recipes.Write{Token: token}}, &out)
	for i := 0; i < len(out) && err == nil; i++ {
		switch e := out[i].(type) {
		case protocols.Persist: // so few bytes are written as a whole or not at all
			_, err = file.WriteAt(fmt.Appendf(nil, "%20d\n", node.Highest), 0)
			err = errors.Join(err, file.Sync())
			node.Step(0, protocols.Persisted{Mark: e.Mark}, &out)
		case protocols.Note:
			if e.Kind == protocols.Admitted {
				err = replace(name, func(w io.Writer) error {
					_, err := w.Write(content)
					return err
				})
			}
		}
	}
	return node.Highest, err
}
