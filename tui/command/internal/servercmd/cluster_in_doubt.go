package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/tui/command/internal/cli"
)

// inDoubtOutput is the JSON that `cluster in-doubt` prints.
type inDoubtOutput struct {
	// Schema is the version of this JSON format.
	Schema int                   `json:"schema"`
	Nodes  []ensemble.NodeDoubts `json:"nodes"`
}

// newClusterInDoubt returns the command `cluster in-doubt`.
func newClusterInDoubt(a *App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "in-doubt", Short: "List the transactions that wait for their outcome", Args: cli.NoArgs,
		Long: "In-doubt lists each node's transactions of twopc, threepc or paxoscommit that have voted and wait for their\n" +
			"outcome, with their age, their keys and whom they wait for. It also lists the guesses of `cluster resolve`\n" +
			"that are unconfirmed or wrong. See network/server/runbooks/commit.md.",
		Example: "  quorumlab cluster in-doubt --servers db1:8080,db2:8080,db3:8080",
	}
	return a.WithJSONFlag(a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, _ []string) error {
		nodes, err := ensemble.ListInDoubt(ctx, c.AdminAddresses())
		if err != nil {
			return err
		}
		a.PrintResult(inDoubtOutput{Schema: 1, Nodes: nodes}, func() {
			for _, node := range nodes {
				if node.Err == nil && len(node.Transactions) == 0 {
					fmt.Fprintf(a.Out, "n%d  has nothing in doubt\n", node.Node)
				}
				for _, d := range node.Transactions {
					keys := fmt.Sprintf("keys %q", d.Keys) // Clients choose the keys.
					if slices.Contains(d.Keys, commit.AllKeys) {
						keys = "all keys, for a restore"
					}
					fmt.Fprintf(a.Out, "n%d  %s  %s  %s\n", node.Node, d.Transaction, describeDoubt(d, nodes), keys)
				}
				writeGaps(a.Out, node)
			}
		})
		return nil
	}))
}

// writeGaps says what a node's list lacks.
func writeGaps(w io.Writer, node ensemble.NodeDoubts) {
	if node.Err != nil {
		fmt.Fprintf(w, "n?  %s  does not answer: %v\n", node.Admin, node.Err)
	}
	if node.Omitted > 0 {
		fmt.Fprintf(w, "n%d  has %d more transactions than it can list at once\n", node.Node, node.Omitted)
	}
}

// describeDoubt returns the state of one node's part of a transaction in words.
func describeDoubt(d adminapi.InDoubt, all []ensemble.NodeDoubts) string {
	waits := "waits for " + ensemble.FormatNodes(d.WaitsFor)
	if len(d.WaitsFor) == 0 {
		waits = "waits for its own decision"
	}
	if len(d.Unreachable) > 0 {
		waits += " (no connection to " + ensemble.FormatNodes(d.Unreachable) + ")"
	}
	waits += describeTentative(d.Tentative, d.IsCertain)
	age := time.Duration(d.AgeSeconds) * time.Second
	switch {
	case d.Outcome != "":
		return fmt.Sprintf("WRONG GUESS: guessed %s, but the outcome is %s", d.Guess, d.Outcome)
	case d.Guess != "" && ensemble.FindOtherGuess(all, d.Transaction, d.Guess) != "":
		return fmt.Sprintf("OPPOSITE GUESSES: guessed %s, and another node did not  %s", d.Guess, waits)
	case d.Guess != "":
		return fmt.Sprintf("guessed %s, unconfirmed  %s", d.Guess, waits)
	case d.IsOlder:
		return fmt.Sprintf("in doubt since before the restart %v ago  %s", age, waits)
	}
	return fmt.Sprintf("in doubt for %v  %s", age, waits)
}

// describeTentative says what a node's own log shows of a transaction in doubt, after two spaces, or returns "".
func describeTentative(decision string, isCertain bool) string {
	if isCertain {
		return "  its log allows only " + decision
	} else if decision != "" {
		return "  its log has a step towards " + decision
	}
	return ""
}

// describeDoubts returns the end of a node's line in `cluster status`. It leaves out transactions that are just in progress.
func describeDoubts(report *adminapi.Status) (text string) {
	if report.Doubts.OldestSeconds >= 1 {
		text += fmt.Sprintf("  in doubt: %d", report.Doubts.InDoubt)
	}
	if report.Doubts.Damaged > 0 {
		text += fmt.Sprintf("  wrong guesses: %d", report.Doubts.Damaged)
	}
	return text
}

// newClusterResolve returns the command `cluster resolve`.
func newClusterResolve(a *App) *cobra.Command {
	var request adminapi.Resolve
	var all bool
	var only []adminapi.TransactionID
	cmd := &cobra.Command{
		Use: "resolve [TRANSACTION...]", Short: "Free the keys of transactions in doubt",
		Long: "Resolve has each participant in doubt ask the other nodes for the outcome, and apply it. That is always safe.\n" +
			"If no node that answers knows the outcome, the keys stay locked and the exit code is 3, unless --guess gives\n" +
			"your consent to a guess. A wrong guess breaks the transaction's atomicity. A node that learns of its wrong\n" +
			"guess reports it until you dismiss that with --forget. See network/server/runbooks/commit.md.",
		Example: "  quorumlab cluster resolve --all\n  quorumlab cluster resolve 3.17 --guess abort",
		Args:    cobra.ArbitraryArgs,
		PreRunE: func(_ *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return cli.UsageError("`quorumlab cluster in-doubt` lists them", "name the transactions, or else use --all")
			}
			if request.Guess != "" && (request.Forget || request.Guess != protocols.Commit && request.Guess != protocols.Abort) {
				return cli.UsageError("", "--guess %s: use commit or abort, and not together with --forget", request.Guess)
			}
			only = make([]adminapi.TransactionID, len(args))
			for i, arg := range args {
				if err := only[i].UnmarshalText([]byte(arg)); err != nil {
					return cli.UsageError("", "%v", err)
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "resolve every transaction that is listed")
	cmd.Flags().StringVar(&request.Guess, "guess", "", "the `decision`, commit or abort, to apply if no node knows the outcome; it may be wrong")
	cmd.Flags().BoolVar(&request.Forget, "forget", false, "dismiss the reports of wrong guesses, once their keys are repaired")
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, _ []string) error {
		nodes, err := ensemble.ListInDoubt(ctx, c.AdminAddresses())
		if err != nil {
			return err
		}
		return a.printResolved(nodes, only, ensemble.Resolve(ctx, nodes, only, request))
	})
}

// printResolved prints the results of `cluster resolve`. It returns an error if work is left at a node that has answered.
func (a *App) printResolved(nodes []ensemble.NodeDoubts, named []adminapi.TransactionID, results []*ensemble.Resolved) (err error) {
	for _, node := range nodes {
		writeGaps(a.Out, node)
		if node.Omitted > 0 && len(results) > 0 {
			err = ensemble.Inconclusive(errors.New("not all transactions were listed\n  hint: run the command again"))
		}
	}
	for _, r := range results {
		fmt.Fprintf(a.Out, "n%d  %s  %s\n", r.Node, r.Transaction, describeResolved(r))
		if r.Err != nil || r.Status == protocols.StillInDoubt || r.Status == protocols.GuessRefused {
			err = ensemble.Inconclusive(errors.New("not all transactions are resolved\n" +
				"  hint: bring back the nodes that do not answer; if they are gone for good, consent to a guess with --guess abort or --guess commit"))
		}
	}
	for _, id := range named {
		if !slices.ContainsFunc(results, func(r *ensemble.Resolved) bool { return r.Transaction == id }) {
			err = ensemble.Failed(fmt.Errorf("no node that answers has anything to do about transaction %s\n  hint: see `quorumlab cluster in-doubt`", id))
		}
	}
	if len(results)+len(named) == 0 {
		a.Hint("no node that answers has anything to do")
	}
	return err
}

// describeResolved returns a result of `cluster resolve` in words.
func describeResolved(r *ensemble.Resolved) string {
	silent := ""
	if len(r.Silent) > 0 {
		silent = "; no answer from " + ensemble.FormatNodes(r.Silent)
	}
	switch {
	case r.Err != nil:
		return r.Err.Error()
	case r.Status == protocols.StillInDoubt:
		return "still in doubt: no node that answered knows the outcome" + silent
	case r.Status == protocols.Guessed:
		return "guessed " + r.Decision + ", and freed the keys" + silent
	case r.Status == protocols.GuessRefused:
		return "still in doubt: a log allows only " + r.Decision + ", or another participant has guessed that, so guess the same"
	case r.Status == protocols.DamageForgotten:
		return "the wrong guess is dismissed"
	case r.Decision == "":
		return "has applied the real outcome"
	}
	return "has applied the real outcome: " + r.Decision
}
