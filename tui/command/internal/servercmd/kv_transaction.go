package servercmd

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/tui/command/internal/cli"
)

// txnOutput is the JSON that `kv txn` prints. If the transaction was aborted, Command is the
// command whose condition did not hold, and Now is the current value of its key.
type txnOutput struct {
	// Schema is the version of this JSON format.
	Schema  int      `json:"schema"`
	Aborted bool     `json:"aborted"`
	Command string   `json:"command,omitzero"`
	Now     kvOutput `json:"now,omitzero"`
}

// newKVTxn returns the command `kv txn`, which executes several key-value commands atomically.
func newKVTxn(a *App, flags *Client) *cobra.Command {
	return &cobra.Command{
		Use: "txn COMMAND...", Short: "Execute several commands atomically", Args: cli.MinArgs(1, "a command"),
		Long: "Txn executes all its commands as one, or none of them if a condition does not hold. Each command is\n" +
			"one argument: put KEY VALUE, delete KEY, cas KEY EXPECT VALUE, absent KEY VALUE (write if there is\n" +
			"no such key) or check KEY EXPECT (write nothing). Put words with spaces in double quotes.",
		Example: "  quorumlab kv txn 'cas a 1 2' 'put b x'\n  quorumlab kv txn 'check leader me' 'put \"a key\" \"a value\"'",
		RunE: func(cmd *cobra.Command, args []string) error {
			var t kv.Transaction
			for _, arg := range args {
				c, err := parseTxnCommand(arg)
				if err != nil {
					return err
				}
				t.Commands = append(t.Commands, c)
			}
			if err := flags.Read(); err != nil {
				return err
			}
			sent := kv.Transaction{Commands: slices.Clone(t.Commands)}
			for i, c := range t.Commands {
				sent.Commands[i].Key = flags.UnderChroot(c.Key)
			}
			done, err := Execute[kv.TransactionResult](cmd.Context(), flags, sent)
			switch {
			case err != nil:
				return err
			case done.Error != "":
				return cli.UsageError("", "%s", done.Error)
			case !done.Aborted:
				a.PrintResult(txnOutput{Schema: 1}, func() {})
				return nil
			}
			failedAt := len(done.Results) - 1
			key, now := t.Commands[failedAt].Key, done.Results[failedAt]
			a.PrintResult(txnOutput{1, true, args[failedAt], newKVOutput(key, now)}, func() {
				fmt.Fprintf(a.Out, "%s: the condition does not hold: %s\n", args[failedAt], describeValue(key, now))
			})
			a.Hint("nothing was changed")
			return cli.ViolatedUnless(false)
		},
	}
}

// txnWord matches one word of a command in a transaction. A word in double quotes may contain
// spaces and Go's escapes.
var txnWord = regexp.MustCompile(`"(\\.|[^"\\])*"|\S+`)

// parseTxnCommand parses one argument of `kv txn`, such as "cas a 1 2".
func parseTxnCommand(text string) (c kv.Command, err error) {
	words := txnWord.FindAllString(text, -1)
	for i, word := range words {
		if words[i], err = strconv.Unquote(word); word[0] != '"' {
			words[i] = word
		} else if err != nil {
			return c, cli.UsageError(`put "a key" "a value"`, "%q: the word begins with a double quote but does not end with one", text)
		}
	}
	if len(words) == 0 {
		return c, cli.UsageError("", "an empty command")
	}
	want := map[string]int{"put": 2, "delete": 1, "cas": 3, "absent": 2, "check": 2}
	arguments, known := want[words[0]]
	switch {
	case !known:
		return c, cli.UsageError(hint.For(words[0], []string{"put", "delete", "cas", "absent", "check"}), "no command %q", words[0])
	case len(words)-1 != arguments:
		return c, cli.UsageError("", "%q: %s takes %d arguments", text, words[0], arguments)
	}
	c = kv.Command{Op: kv.CAS, Value: words[len(words)-1]}
	switch words[0] {
	case "put":
		c.Op = kv.Put
	case "delete":
		c.Op, c.Value = kv.Delete, ""
	case "absent":
		c.Absent = true
	default: // A check is a cas that replaces the value by itself.
		c.Expect = words[2]
	}
	c.Key, err = ParseKey(words[1])
	return c, err
}
