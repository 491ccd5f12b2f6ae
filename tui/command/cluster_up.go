package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/tcp/cluster"
	"quorumlab/protocols"
)

// newClusterUp makes `cluster up`.
func newClusterUp(l *lab) *cobra.Command {
	var flags clusterFlags
	var foreground bool
	cmd := &cobra.Command{
		Use:   "up --dir DIR",
		Short: "Start a cluster, and return when it serves",
		Long: "Up starts a cluster that keeps everything in one folder, and returns when it serves. If\n" +
			"the folder already has a cluster, that one is started again with its data; if it is\n" +
			"already up, nothing happens.",
		Example: "  quorumlab cluster up --dir /tmp/q\n  quorumlab cluster up --dir /tmp/p --protocol paxos --nodes 5 --tls",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			dir := flags.dir
			if dir == "" {
				return usage("quorumlab cluster up --dir /tmp/q", "cluster up needs --dir DIR")
			}
			dir, err := filepath.Abs(dir)
			if err != nil {
				return err
			}
			flags.given = func(name string) bool { return cmd.Flags().Changed(name) }
			return l.clusterUp(cmd.Context(), dir, &flags, foreground)
		},
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&foreground, "foreground", false, "stay until interrupted, and then take the cluster down")
	return cmd
}

func (l *lab) clusterUp(ctx context.Context, dir string, flags *clusterFlags, foreground bool) error {
	if _, err := cluster.Send(ctx, dir, cluster.Order{}); err == nil {
		if err := flags.fit(dir); err != nil {
			return err
		}
		l.hint("the cluster in %s is already up", dir)
		rememberCluster(dir)
		return l.tellCluster(dir)
	}
	if layout, err := cluster.ReadLayout(dir); err == nil {
		flags.take(layout)
	}
	if _, err := flags.options(l, dir, ""); err != nil { // before anything is there
		return err
	}
	program, err := keepProgram(dir)
	if err != nil {
		return usage("name a folder that can be written to; it need not exist", "%v", err)
	}
	var ended <-chan error
	if foreground {
		done := make(chan error, 1)
		go func() { done <- l.supervise(ctx, dir, program, flags) }()
		ended = done
	} else if ended, err = background(dir, program, flags); err != nil {
		return err
	}
	if err := l.awaitCluster(ctx, dir, ended); err != nil {
		return err
	}
	rememberCluster(dir)
	if err := l.tellCluster(dir); err != nil || !foreground {
		return err
	}
	return <-ended
}

// keepProgram copies this program into the cluster's folder: the binary of `go run` is
// deleted when it returns, and a node may have to be restarted.
func keepProgram(dir string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	name := filepath.Join(dir, programName)
	if here, err := os.Stat(self); err == nil {
		if there, err := os.Stat(name); err == nil && os.SameFile(here, there) {
			return name, nil
		}
	}
	os.Remove(name + ".new")
	if os.Link(self, name+".new") != nil {
		if err := copyProgram(self, name+".new"); err != nil {
			return "", err
		}
	}
	return name, os.Rename(name+".new", name)
}

func copyProgram(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}

// background starts the supervisor as a process that outlives this one.
func background(dir, program string, flags *clusterFlags) (<-chan error, error) {
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command := exec.Command(program, append([]string{"cluster", "supervise"}, flags.arguments(dir)...)...)
	command.Stdout, command.Stderr = log, log
	cluster.Background(command)
	if err := command.Start(); err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		err := command.Wait()
		said, _ := os.ReadFile(filepath.Join(dir, "log"))
		ended <- fmt.Errorf("the supervisor has ended (%v). Its output:\n%s", err, said)
	}()
	return ended, nil
}

// upWithin is how long a cluster may take to serve.
const upWithin = 60 * time.Second

// nodeEnded reports how a node exited, with the end of its log.
func nodeEnded(dir string, node cluster.ProcessStatus) error {
	return fmt.Errorf("node %d has ended (%s). Its output:\n%s",
		node.ID, node.Last, cluster.LastLines(filepath.Join(dir, fmt.Sprintf("n%d", node.ID), "log"), 10))
}

// awaitCluster waits until all nodes answer a read.
func (l *lab) awaitCluster(ctx context.Context, dir string, ended <-chan error) error {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	var why error
	for {
		report, err := cluster.Send(ctx, dir, cluster.Order{})
		if err == nil {
			report.Nodes = slices.DeleteFunc(report.Nodes, func(n cluster.ProcessStatus) bool { return n.State == "removed" })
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
				cluster.Send(ctx, dir, cluster.Order{Down: true})
				return failure(said)
			case 2*len(gone) >= len(report.Nodes): // those that run may have what the others lost
				return failure(fmt.Errorf("%w\n  hint: the other nodes run, but cannot serve alone. Once the disks are repaired: quorumlab cluster restart N."+
					"\n        If they cannot be repaired: quorumlab cluster backup --local N saves what node N knows", said))
			}
			var layout cluster.Layout
			if layout, err = cluster.ReadLayout(dir); err == nil {
				err = layout.Ready(ctx, gone...)
			}
			if err == nil {
				if said != nil {
					l.hint("the others serve, but %v", said)
				}
				return nil
			}
		}
		if ctx.Err() == nil {
			why = err
		}
		select {
		case err := <-ended:
			return failure(err)
		case <-ctx.Done():
			return failure(fmt.Errorf("the cluster does not serve: %w; the last output of node 1:\n%s", why, cluster.LastLines(filepath.Join(dir, "n1", "log"), 3)))
		case <-ticker.C:
		}
	}
}
