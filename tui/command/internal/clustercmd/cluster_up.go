package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// newClusterUp makes `cluster up`.
func newClusterUp(l *app) *cobra.Command {
	var flags clusterFlags
	cmd := &cobra.Command{
		Use:   "up --dir DIR",
		Short: "Start a cluster, and return when it serves",
		Long: "Up starts a cluster that keeps everything in one folder, and returns when it serves. If\n" +
			"the folder already has a cluster, that one is started again with its data; if it is\n" +
			"already up, nothing happens.",
		Example: "  quorumlab cluster up --dir /tmp/q\n  quorumlab cluster up --dir /tmp/p --protocol paxos --nodes 5 --tls",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if flags.Dir == "" {
				return cli.UsageError("quorumlab cluster up --dir /tmp/q", "cluster up needs --dir DIR")
			}
			if flags.Dir, err = filepath.Abs(flags.Dir); err != nil {
				return err
			}
			if err := l.clusterUp(cmd.Context(), &flags, cmd.Flags().Changed); err != nil {
				return err
			}
			rememberCluster(flags.Dir)
			return l.tellCluster(flags.Dir)
		},
	}
	flags.add(cmd)
	return cmd
}

// clusterUp returns when the cluster serves. The flags that were not given are as its folder says.
func (l *app) clusterUp(ctx context.Context, flags *clusterFlags, given func(flag string) bool) error {
	dir := flags.Dir
	layout, err := supervisor.ReadLayout(dir)
	if err == nil && !given("nodes") {
		flags.Nodes = len(layout.Nodes)
	}
	if err == nil && !given("protocol") {
		flags.Protocol = layout.Protocol
	}
	if _, err := supervisor.Send(ctx, dir, supervisor.Request{}); err == nil {
		if flags.Nodes != len(layout.Nodes) || flags.Protocol != layout.Protocol {
			return cli.UsageError("use another folder, or take that cluster down and delete its data",
				"%s has a cluster of %d nodes of %s, and it is up", dir, len(layout.Nodes), layout.Protocol)
		}
		l.Hint("the cluster in %s is already up", dir)
		return nil
	}
	if _, err := flags.options(l); err != nil { // before anything is there
		return err
	}
	program, err := supervisor.InstallProgram(dir)
	if err != nil {
		return cli.UsageError("name a folder that can be written to; it need not exist", "%v", err)
	}
	ended, err := background(program, flags)
	if err != nil {
		return err
	}
	return l.awaitCluster(ctx, dir, ended)
}

// background starts the supervisor as a process that outlives this one.
func background(program string, flags *clusterFlags) (<-chan error, error) {
	log, err := os.Create(filepath.Join(flags.Dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command := exec.Command(program, append([]string{"cluster", "supervise"}, flags.arguments()...)...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // it outlives the terminal, too
	if err := command.Start(); err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		err := command.Wait()
		said, _ := os.ReadFile(log.Name())
		ended <- fmt.Errorf("the supervisor has ended (%v). Its output:\n%s", err, said)
	}()
	return ended, nil
}

// upWithin is how long a cluster may take to serve; recoversWithin is how long it may
// lack a majority of members that can vote.
const upWithin, recoversWithin = 60 * time.Second, 10 * time.Second

// nodeEnded reports how a node exited, with the end of its log.
func nodeEnded(dir string, node supervisor.ProcessStatus) error {
	return fmt.Errorf("node %d has ended (%s). Its output:\n%s",
		node.ID, node.ExitStatus, supervisor.LastLines(filepath.Join(dir, fmt.Sprintf("n%d", node.ID), "log"), 10))
}

// awaitCluster waits until all nodes answer a read.
func (l *app) awaitCluster(ctx context.Context, dir string, ended <-chan error) error {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	var why error
	for begun := time.Now(); ; {
		report, err := supervisor.Send(ctx, dir, supervisor.Request{})
		if err == nil {
			report.Nodes = slices.DeleteFunc(report.Nodes, func(n supervisor.ProcessStatus) bool { return n.State == "removed" })
			var gone []protocols.NodeID
			var said error
			for _, node := range report.Nodes {
				if node.State == "exited" {
					gone = append(gone, node.ID)
					said = errors.Join(said, nodeEnded(dir, node))
				}
			}
			switch {
			case len(gone) == len(report.Nodes):
				supervisor.Send(ctx, dir, supervisor.Request{Down: true})
				return failure(said)
			case 2*len(gone) >= len(report.Nodes): // those that run may have what the others lost
				return failure(fmt.Errorf("%w\n  hint: the other nodes run, but cannot serve alone. Once the disks are repaired: quorumlab cluster restart N."+
					"\n        If they cannot be repaired: quorumlab cluster backup --local N saves what node N knows", said))
			}
			var layout supervisor.Layout
			if layout, err = supervisor.ReadLayout(dir); err == nil {
				err = layout.CheckReady(ctx, gone...)
			}
			if err == nil {
				if said != nil {
					l.Hint("the others serve, but %v", said)
				}
				return nil
			}
		}
		if time.Since(begun) > recoversWithin {
			if s, _ := statusOf(ctx, dir); s.stuck() {
				return failure(errors.New("the nodes run, but do not serve: " + s.noMajority()))
			}
		}
		if ctx.Err() == nil {
			why = err
		}
		select {
		case err := <-ended:
			return failure(err)
		case <-ctx.Done():
			return failure(fmt.Errorf("the cluster does not serve: %w; the last output of node 1:\n%s", why, supervisor.LastLines(filepath.Join(dir, "n1", "log"), 3)))
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// stuck reports whether all nodes have started, and yet too few of them may vote.
func (s *clusterStatus) stuck() bool {
	starting := slices.ContainsFunc(s.Nodes, func(n nodeStatus) bool { return n.State == "running" && n.Door == nil })
	return s.Up && !starting && s.noMajority() != ""
}
