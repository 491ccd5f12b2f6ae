package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/tui/command/internal/cli"
)

// newClusterStatus returns the command `cluster status`, which shows the state of each node and the
// links that are cut.
func newClusterStatus(a *App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show the nodes of a cluster, and which links are cut", Args: cli.NoArgs,
		Long: "Status shows the nodes of a cluster, and which links are cut. With --servers it shows what each of them\n" +
			"reports, or why it does not; the exit code is 3 if none is ready to serve clients.",
		Example: "  quorumlab cluster status\n  quorumlab cluster status --servers zk1:8080,zk2:8080,zk3:8080 --cacert ca.pem",
	}
	a.OnCluster(cmd, func(ctx context.Context, c Cluster, _ []string) error {
		if local, isLocal := c.(LocalCluster); isLocal {
			a.Hint("the cluster in %s", local.Folder())
			return local.PrintStatus(ctx)
		}
		conn, err := readConnection(cmd.Flags(), adminPort)
		if err != nil {
			return err
		}
		return a.printRemoteStatus(ctx, c.(ensemble.Ensemble), conn)
	})
	return a.WithJSONFlag(cmd)
}

// DescribeRole returns a node's role in words.
func DescribeRole(report *adminapi.Status) string {
	if report.Leading {
		return cmp.Or(report.Role, "leading") + ", established"
	}
	return report.Role
}

// newClusterCompare returns the command `cluster compare`, which checks whether all nodes hold the
// same data.
func newClusterCompare(a *App) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "compare", Short: "Check whether all nodes hold the same data, while they serve", Args: cli.NoArgs,
		Long: "Compare has each node compute a digest of its data at the same log position. The exit code\n" +
			"is 1 if two digests differ, which no network fault explains, and 3 if they agree but a voting node\n" +
			"did not answer.\n\n" +
			"The digest covers the keys and values, or the znodes with their ACLs and the sessions. It leaves out\n" +
			"the recent Kerberos logins, the limit on sessions and the stage of an export.\n\n" +
			"At the admin addresses, POST /mark at one node returns a {\"mark\": M}, and GET /digest?mark=M\n" +
			"returns the digest of each. The nodes also compare their data by themselves, about once a\n" +
			"minute: one that differs from the leader logs an error and counts it in the metric\n" +
			"digest_mismatches_count.",
		Example: "  quorumlab cluster compare || echo 'look at once' | mail operators",
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "how long nodes may take to answer")
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, _ []string) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		replicas, err := c.CompareReplicas(ctx)
		for _, r := range replicas {
			switch {
			case r.ID == 0:
				fmt.Fprintf(a.Out, "n?  %s  does not report its status\n", r.Admin)
			case r.Err != nil && !r.IsMember:
				fmt.Fprintf(a.Out, "n%d  is not a member, and does not answer\n", r.ID)
			case r.Err != nil:
				fmt.Fprintf(a.Out, "n%d  does not answer: %v\n", r.ID, r.Err)
			case r.Differs:
				fmt.Fprintf(a.Out, "n%d  revision %d  sha256 %s  differs\n", r.ID, r.Digest.Revision, r.Digest.SHA256)
			default:
				fmt.Fprintf(a.Out, "n%d  revision %d  sha256 %s\n", r.ID, r.Digest.Revision, r.Digest.SHA256)
			}
		}
		return err
	})
}
