package command

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"quorumlab/protocols/hint"
	"quorumlab/protocols/machine"
	"quorumlab/scenarios/real"
)

func newKVTxn(l *lab, flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use: "txn COMMAND...", Short: "Do several things at once, or none of them", Args: atLeast(1, "a command"),
		Long: "Txn executes all its commands as one, or none of them if a condition does not hold. Each command is\n" +
			"one argument: put KEY VALUE, delete KEY, cas KEY EXPECT VALUE, absent KEY VALUE (write if there is\n" +
			"no such key) or check KEY EXPECT (write nothing). Put words with spaces in double quotes.",
		Example: "  quorumlab kv txn 'cas a 1 2' 'put b x'\n  quorumlab kv txn 'check leader me' 'put \"a key\" \"a value\"'",
		RunE: func(cmd *cobra.Command, args []string) error {
			var t machine.Transaction
			for _, arg := range args {
				c, err := parseCommand(arg)
				if err != nil {
					return err
				}
				t.Commands = append(t.Commands, c)
			}
			var done machine.TransactionResult
			err := flags.ask(cmd.Context(), func(ctx context.Context, client real.Client) error {
				got, err := client.Do(ctx, t)
				if done, _ = got.(machine.TransactionResult); err == nil && done.Error != "" {
					err = errors.New(done.Error)
				}
				return err
			})
			if err != nil {
				return err
			}
			if !done.Aborted {
				l.show(flags.asJSON, struct {
					Schema  int  `json:"schema"`
					Aborted bool `json:"aborted"`
				}{Schema: 1}, func() {})
				return nil
			}
			refused := len(done.Results) - 1
			key, now := t.Commands[refused].Key, seen(done.Results[refused])
			l.show(flags.asJSON, struct {
				Schema  int      `json:"schema"`
				Aborted bool     `json:"aborted"`
				Command string   `json:"command"`
				Now     kvAnswer `json:"now"`
			}{1, true, args[refused], answerOf(key, now)}, func() {
				fmt.Fprintf(l.out, "%s: the condition does not hold: ", args[refused])
				l.tellChange(flags, key, now)
			})
			l.hint("nothing was changed")
			return heldIf(false)
		},
	}
}

// wordsOf splits a text into words; a double-quoted word is read as in Go and JSON.
func wordsOf(text string) ([]string, error) {
	var words []string
	for rest := strings.TrimSpace(text); rest != ""; rest = strings.TrimSpace(rest) {
		if rest[0] != '"' {
			end := strings.IndexFunc(rest, unicode.IsSpace)
			if end < 0 {
				end = len(rest)
			}
			words, rest = append(words, rest[:end]), rest[end:]
			continue
		}
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return nil, usage(`put "a key" "a value"`, "%q: the word begins with a double quote but does not end with one", text)
		}
		word, _ := strconv.Unquote(quoted) // it was found to be right
		words, rest = append(words, word), rest[len(quoted):]
	}
	return words, nil
}

// parseCommand reads one command of a transaction.
func parseCommand(text string) (machine.Command, error) {
	words, err := wordsOf(text)
	if err != nil {
		return machine.Command{}, err
	}
	if len(words) == 0 {
		return machine.Command{}, usage("", "an empty command")
	}
	want := map[string]int{"put": 2, "delete": 1, "cas": 3, "absent": 2, "check": 2}
	arguments, known := want[words[0]]
	switch {
	case !known:
		return machine.Command{}, usage(hint.For(words[0], []string{"put", "delete", "cas", "absent", "check"}), "no command %q", words[0])
	case len(words)-1 != arguments:
		return machine.Command{}, usage("", "%q: %s takes %d arguments", text, words[0], arguments)
	}
	c := machine.Command{Op: machine.CAS, Value: words[len(words)-1]}
	switch words[0] {
	case "put":
		c.Op = machine.Put
	case "delete":
		c.Op, c.Value = machine.Delete, ""
	case "absent":
		c.Absent = true
	default: // to check a value is to replace it by itself
		c.Expect = words[2]
	}
	c.Key, err = keyOf(words[1])
	return c, err
}
