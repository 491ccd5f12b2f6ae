package clustercmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/network/server/ensemble"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// writeStatus writes a cluster's status as text, with one line for each node. If the protocol elects a
// leader and there is none, it also says why.
func writeStatus(w io.Writer, s *ensemble.Status, electsLeader bool) {
	for _, node := range s.Nodes {
		fmt.Fprintf(w, "n%d  %-8s", node.ID, node.State)
		switch {
		case node.Report != nil:
			fmt.Fprintf(w, "  %-22s epoch %-4s revision %-8d %s  pid %d", servercmd.DescribeRole(node.Report), display.Term(node.Report.Epoch), node.Report.Revision, node.Clients, node.PID)
			fmt.Fprint(w, servercmd.DescribeCondition(node.Report))
		case node.State == supervisor.Running:
			fmt.Fprintf(w, "  does not answer  %s  pid %d", node.Clients, node.PID)
		case node.ExitStatus != "":
			fmt.Fprintf(w, "  %s", node.ExitStatus)
		}
		fmt.Fprintln(w)
	}
	if members, leader := s.MembersAndLeader(); members != nil {
		fmt.Fprintf(w, "members: %s\n%s", ensemble.FormatNodes(members), s.DescribeTree())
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
