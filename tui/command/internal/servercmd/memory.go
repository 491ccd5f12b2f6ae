package servercmd

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/network/server/offline"
	"quorumlab/tui/command/internal/cli"
)

// inFreeMemory keeps cmd within the memory that a server in the same container leaves free, and returns cmd.
func (a *App) inFreeMemory(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		defer a.useFreeMemory()()
		return run(cmd, args)
	}
	return cmd
}

func (a *App) useFreeMemory() (stop func()) {
	if a.SharesProcess {
		return func() {}
	}
	return server.UseFreeMemory(func(err error) {
		cli.PrintError(a.Streams, err)
		os.Exit(cli.ExitInconclusive)
	})
}

// printEach prints results as they come, as lines below a heading or as an array of JSON. It returns their number.
func printEach[T any](a *App, results iter.Seq[T], heading string, describe func(T) string) (count int) {
	out := bufio.NewWriter(a.Out)
	defer out.Flush()
	if a.JSON {
		heading = "["
		defer out.WriteString("\n]\n")
	}
	out.WriteString(heading)
	for result := range results {
		if a.JSON {
			text, _ := json.Marshal(result)
			fmt.Fprintf(out, "%.*s\n  %s", min(count, 1), ",", text)
		} else {
			fmt.Fprintln(out, describe(result))
		}
		count++
	}
	return count
}

// largestOf returns the given number of subtrees, the largest first. It holds at most twice as many.
func largestOf(subtrees iter.Seq[offline.Subtree], count int) iter.Seq[offline.Subtree] {
	var kept []offline.Subtree
	trim := func() {
		slices.SortStableFunc(kept, func(a, b offline.Subtree) int { return cmp.Compare(b.Bytes, a.Bytes) })
		kept = kept[:min(len(kept), count)]
	}
	for subtree := range subtrees {
		if kept = append(kept, subtree); len(kept)/2 >= count {
			trim()
		}
	}
	trim()
	return slices.Values(kept)
}
