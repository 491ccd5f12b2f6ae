package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// newClusterCompare makes `cluster compare`.
func newClusterCompare(l *app) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "compare", Short: "Check whether all nodes hold the same data, while they serve", Args: cli.NoArgs,
		Long: "Compare has each node compute a digest of all its data at the same place in the log. The exit code\n" +
			"is 1 if two digests differ, which no network fault explains, and 3 if they agree but a voting node\n" +
			"did not answer.\n\n" +
			"At the admin addresses, POST /mark at one node returns a {\"mark\": M}, and GET /digest?mark=M\n" +
			"returns the digest of each. The nodes also compare their copies by themselves, about once a\n" +
			"minute: one that differs from the leader logs an error and counts it in the metric\n" +
			"digest_mismatches_count.",
		Example: "  quorumlab cluster compare || echo 'look at once' | mail operators",
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "how long nodes may take to answer")
	return runningVerb(cmd, func(ctx context.Context, c located, _ []string) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		nodes := slices.DeleteFunc(slices.Clone(c.Nodes), func(n supervisor.NodeLayout) bool { return n.Removed })
		admins := supervisor.Layout{Nodes: nodes}.AdminAddresses()
		marked, err := adminapi.AppendMark(ctx, admins, 5*time.Second)
		if err != nil {
			return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
		}
		digests, errs := adminapi.GetDigests(ctx, admins, marked)
		return l.judgeCopies(nodes, marked.Members, digests, errs)
	})
}

// judgeCopies says what each node has answered.
func (l *app) judgeCopies(nodes []supervisor.NodeLayout, members []protocols.NodeID, digests []adminapi.Digest, errs []error) error {
	same := map[string]int{} // how many nodes have a digest
	for i := range digests {
		if errs[i] == nil {
			same[digests[i].SHA256]++
		}
	}
	missing := false
	for i := range digests {
		remark := ""
		switch count := same[digests[i].SHA256]; {
		case errs[i] != nil && !slices.Contains(members, nodes[i].ID):
			fmt.Fprintf(l.Out, "n%d  is no member, and does not answer\n", nodes[i].ID)
			continue
		case errs[i] != nil:
			fmt.Fprintf(l.Out, "n%d  does not answer: %v\n", nodes[i].ID, errs[i])
			missing = true
			continue
		case 2*count <= len(digests) && len(same) > 1:
			remark = "  differs"
		}
		fmt.Fprintf(l.Out, "n%d  revision %d  sha256 %s%s\n", nodes[i].ID, digests[i].Revision, digests[i].SHA256, remark)
	}
	if len(same) > 1 {
		return failure(errors.New("the copies differ\n  hint: stop a node that differs from most, move its data away and start it again: it gets everything from the others. Keep that data: if an old copy of a disk was put back, the node that differs may be the only one with the latest writes"))
	}
	if missing {
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: errors.New("a voting node does not answer; the copies of the others are the same")}
	}
	return nil
}
