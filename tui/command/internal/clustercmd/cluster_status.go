package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/display"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// newClusterStatus returns the command `cluster status`, which shows the state of each node and the
// links that are cut.
func newClusterStatus(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show the nodes of a cluster, and which links are cut", Args: cli.NoArgs,
		Long: "Status shows the nodes of a cluster, and which links are cut. With --servers it shows what each of them\n" +
			"reports, or why it does not; the exit code is 3 if none is ready to serve clients.",
		Example: "  quorumlab cluster status\n  quorumlab cluster status --servers zk1:8080,zk2:8080,zk3:8080 --cacert ca.pem",
	}
	a.onCluster(cmd, func(ctx context.Context, c control.Cluster, _ []string) error {
		if c.IsRemote() {
			conn, err := readConnection(cmd.Flags(), adminPort)
			if err != nil {
				return err
			}
			return a.printRemoteStatus(ctx, c, conn)
		}
		a.Hint("the cluster in %s", c.Dir)
		return a.printStatus(ctx, c)
	})
	return a.WithJSONFlag(cmd)
}

// writeStatus writes a cluster's status as text, with one line for each node. If the protocol elects a
// leader and there is none, it also says why.
func writeStatus(w io.Writer, s *control.Status, electsLeader bool) {
	for _, node := range s.Nodes {
		fmt.Fprintf(w, "n%d  %-8s", node.ID, node.State)
		switch {
		case node.Report != nil:
			fmt.Fprintf(w, "  %-22s epoch %-4s revision %-8d %s  pid %d", describeRole(node.Report), display.Term(node.Report.Epoch), node.Report.Revision, node.Clients, node.PID)
			if node.Report.Recovering {
				fmt.Fprint(w, "  recovering")
			}
		case node.State == supervisor.Running:
			fmt.Fprintf(w, "  does not answer  %s  pid %d", node.Clients, node.PID)
		case node.ExitStatus != "":
			fmt.Fprintf(w, "  %s", node.ExitStatus)
		}
		fmt.Fprintln(w)
	}
	if members, leader := s.MembersAndLeader(); members != nil {
		fmt.Fprintf(w, "members: %s\n", control.FormatNodes(members))
		if err := s.CheckMajority(); electsLeader && err != nil {
			fmt.Fprintln(w, err)
		} else if electsLeader && leader == nil {
			fmt.Fprintln(w, "no leader: an election is in progress, or no majority of the members is connected")
		}
	}
	for _, node := range s.Nodes {
		if node.Report != nil && node.Report.DiskStall != "" {
			fmt.Fprintf(w, "n%d is not ready: %s\n", node.ID, node.Report.DiskStall)
		}
	}
	if len(s.Cuts) > 0 {
		words := make([]string, len(s.Cuts))
		for i, cut := range s.Cuts {
			words[i] = fmt.Sprintf("%d→%d", cut.From, cut.To)
		}
		fmt.Fprintf(w, "cut: %s\n", strings.Join(words, " "))
	}
}

// describeRole returns a node's role in words.
func describeRole(report *adminapi.Status) string {
	if report.Leading {
		return cmp.Or(report.Role, "leading") + ", established"
	}
	return report.Role
}

// printClusterIntro prints the addresses of the cluster in dir, and suggests some commands to try
// on it.
func (a *app) printClusterIntro(dir string) error {
	layout, err := supervisor.ReadLayout(dir)
	if err != nil {
		return err
	}
	if first := layout.Nodes[0].Clients; !supervisor.HasDefaultPort(first) {
		a.Hint("the default ports were taken: node 1 serves at %s, and the others follow", first)
	}
	layout.Nodes = slices.DeleteFunc(layout.Nodes, func(n supervisor.NodeLayout) bool { return n.Removed })
	fmt.Fprintf(a.Out, "%d nodes of %s in %s\n", len(layout.Nodes), layout.Protocol, dir)
	try, scheme := "  quorumlab kv put a 1\n  quorumlab kv get a\n", ""
	if !nodeconfig.IsZooKeeper(layout.Protocol) {
		scheme = "http://"
		try = fmt.Sprintf("  curl http://%s/v1/command -d '{\"op\": \"put\", \"key\": \"a\", \"value\": \"1\"}'\n", layout.Nodes[0].Clients)
	}
	for _, node := range layout.Nodes {
		fmt.Fprintf(a.Out, "n%d  clients %s%s  admin http://%s\n", node.ID, scheme, node.Clients, node.Admin)
	}
	try += "  quorumlab cluster status\n" +
		"  quorumlab cluster crash 1\n  quorumlab cluster restart 1\n  quorumlab cluster partition '1|2,3'\n" +
		"  quorumlab cluster heal\n  quorumlab cluster down"
	a.Hint("try:\n%s", strings.ReplaceAll(try, cli.ProgramName, cli.CalledAs))
	return nil
}

// printStatus prints the status of a local cluster, as text or as JSON.
func (a *app) printStatus(ctx context.Context, c control.Cluster) error {
	status, err := c.Status(ctx)
	if err == nil {
		a.PrintResult(status, func() { writeStatus(a.Out, &status, c.SupportsReconfigure) })
	}
	return err
}

// newClusterCompare returns the command `cluster compare`, which checks whether all nodes hold the
// same data.
func newClusterCompare(a *app) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "compare", Short: "Check whether all nodes hold the same data, while they serve", Args: cli.NoArgs,
		Long: "Compare has each node compute a digest of all its data at the same log position. The exit code\n" +
			"is 1 if two digests differ, which no network fault explains, and 3 if they agree but a voting node\n" +
			"did not answer.\n\n" +
			"At the admin addresses, POST /mark at one node returns a {\"mark\": M}, and GET /digest?mark=M\n" +
			"returns the digest of each. The nodes also compare their data by themselves, about once a\n" +
			"minute: one that differs from the leader logs an error and counts it in the metric\n" +
			"digest_mismatches_count.",
		Example: "  quorumlab cluster compare || echo 'look at once' | mail operators",
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "how long nodes may take to answer")
	return a.onRunningCluster(cmd, func(ctx context.Context, c control.Cluster, _ []string) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		replicas, err := c.CompareReplicas(ctx)
		for i, r := range replicas {
			switch {
			case r.ID == 0:
				fmt.Fprintf(a.Out, "n?  %s  does not report its status\n", c.Nodes[i].Admin)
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
