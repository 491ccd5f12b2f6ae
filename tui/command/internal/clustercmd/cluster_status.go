package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/display"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// clusterStatus is what `cluster status` reports.
type clusterStatus struct {
	Schema   int            `json:"schema"`
	Dir      string         `json:"dir"`
	Protocol string         `json:"protocol"`
	Up       bool           `json:"up"`
	Nodes    []nodeStatus   `json:"nodes"`
	Cuts     []network.Pair `json:"cuts"`
}

// nodeStatus is what is known of one node.
type nodeStatus struct {
	supervisor.ProcessStatus
	Clients string `json:"clients"`
	Admin   string `json:"admin"`
	// Door is the node's own status report, nil if it gives none.
	Door *adminapi.Status `json:"door,omitempty"`
}

// newClusterStatus makes `cluster status`.
func newClusterStatus(l *app) *cobra.Command {
	cmd := clusterVerb(&cobra.Command{
		Use: "status", Short: "Show the nodes of a cluster, and which links are cut", Args: cli.NoArgs,
	}, func(ctx context.Context, c located, _ []string) error {
		l.Hint("the cluster in %s", c.dir)
		return l.tellStatus(ctx, c.dir)
	})
	return l.WithJSONFlag(cmd)
}

// statusWithin is how long a node may take to report its status.
const statusWithin = time.Second

// statusOf asks the supervisor and all nodes.
func statusOf(ctx context.Context, dir string) (clusterStatus, error) {
	s := clusterStatus{Schema: 1, Dir: dir, Cuts: []network.Pair{}}
	layout, err := supervisor.ReadLayout(dir)
	if err != nil {
		return s, err
	}
	s.Protocol = layout.Protocol
	report, err := supervisor.Send(ctx, dir, supervisor.Request{})
	if err != nil && !errors.Is(err, supervisor.ErrDown) {
		return s, err
	}
	s.Up = err == nil
	s.Cuts = append(s.Cuts, report.Cuts...)
	for i, node := range layout.Nodes {
		status := nodeStatus{ProcessStatus: supervisor.ProcessStatus{ID: node.ID, State: "down"}, Clients: node.Clients, Admin: node.Admin}
		if node.Removed {
			status.State = "removed"
		} else if i < len(report.Nodes) {
			status.ProcessStatus = report.Nodes[i]
		}
		if status.State == "running" {
			asking, cancel := context.WithTimeout(ctx, statusWithin)
			if said, err := adminapi.GetStatus(asking, node.Admin); err == nil {
				status.Door = &said
			}
			cancel()
		}
		s.Nodes = append(s.Nodes, status)
	}
	return s, nil
}

// tellStatus shows the status of a cluster.
func (l *app) tellStatus(ctx context.Context, dir string) error {
	s, err := statusOf(ctx, dir)
	if err != nil {
		return err
	}
	p, err := l.Catalog.Lookup(s.Protocol)
	l.PrintResult(s, func() { s.print(l.Out, err == nil && p.SupportsReconfigure) })
	return nil
}

// noMajority says why the members cannot elect a leader even if the network is whole; "" if they can.
func (s *clusterStatus) noMajority() string {
	members, _ := s.voters()
	reached, recovering := 0, 0
	for _, node := range s.Nodes {
		if node.Door != nil && slices.Contains(members, node.ID) {
			if reached++; node.Door.Recovering {
				recovering++
			}
		}
	}
	if 2*(reached-recovering) > len(members) {
		return ""
	}
	why := fmt.Sprintf("no majority: %d of the %d members can be reached", reached, len(members))
	if recovering > 0 {
		why += fmt.Sprintf(", but %d of them with a replaced or damaged disk\n"+
			"  hint: start the members with the disks that they had; if most are lost for good, see `quorumlab cluster backup --help`", recovering)
	}
	return why
}

// print lists the nodes. For a protocol whose members elect a leader it also says why none serves.
func (s *clusterStatus) print(w io.Writer, elects bool) {
	for _, node := range s.Nodes {
		fmt.Fprintf(w, "n%d  %-8s", node.ID, node.State)
		switch {
		case node.Door != nil:
			role := node.Door.Role
			if node.Door.Leading {
				role = cmp.Or(role, "leading") + ", established"
			}
			fmt.Fprintf(w, "  %-22s epoch %-4s revision %-8d %s  pid %d", role, display.Term(node.Door.Epoch), node.Door.Revision, node.Clients, node.PID)
			if node.Door.Recovering {
				fmt.Fprint(w, "  recovering")
			}
		case node.State == "running":
			fmt.Fprintf(w, "  says nothing  %s  pid %d", node.Clients, node.PID)
		case node.ExitStatus != "":
			fmt.Fprintf(w, "  %s", node.ExitStatus)
		}
		fmt.Fprintln(w)
	}
	if members, leader := s.voters(); members != nil {
		fmt.Fprintf(w, "members: %s\n", joinNodes(members))
		if why := s.noMajority(); elects && why != "" {
			fmt.Fprintln(w, why)
		} else if elects && leader == nil {
			fmt.Fprintln(w, "no leader: an election is under way, or no majority of the members is connected")
		}
	}
	for _, node := range s.Nodes {
		if node.Door != nil && node.Door.DiskStall != "" {
			fmt.Fprintf(w, "n%d is not ready: %s\n", node.ID, node.Door.DiskStall)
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

// tellCluster says what there is, and what can be tried.
func (l *app) tellCluster(dir string) error {
	layout, err := supervisor.ReadLayout(dir)
	if err != nil {
		return err
	}
	if first := layout.Nodes[0].Clients; !supervisor.HasDefaultPort(first) {
		l.Hint("the usual ports were taken: node 1 serves at %s, and the others follow", first)
	}
	layout.Nodes = slices.DeleteFunc(layout.Nodes, func(n supervisor.NodeLayout) bool { return n.Removed })
	fmt.Fprintf(l.Out, "%d nodes of %s in %s\n", len(layout.Nodes), layout.Protocol, dir)
	try, scheme := "  quorumlab kv put a 1\n  quorumlab kv get a\n", ""
	if !nodeconfig.Znodes(layout.Protocol) {
		scheme = "http://"
		try = fmt.Sprintf("  curl http://%s/v1/command -d '{\"op\": \"put\", \"key\": \"a\", \"value\": \"1\"}'\n", layout.Nodes[0].Clients)
	}
	for _, node := range layout.Nodes {
		fmt.Fprintf(l.Out, "n%d  clients %s%s  operators http://%s\n", node.ID, scheme, node.Clients, node.Admin)
	}
	l.Hint("try:\n" + try + "  quorumlab cluster status\n" +
		"  quorumlab cluster crash 1\n  quorumlab cluster restart 1\n  quorumlab cluster partition '1|2,3'\n" +
		"  quorumlab cluster heal\n  quorumlab cluster down")
	return nil
}
