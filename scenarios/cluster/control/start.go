package control

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/ensemble"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
)

const (
	// StartTimeout is how long a cluster may take to become ready.
	StartTimeout = 60 * time.Second
	// majorityTimeout is how long a starting cluster may lack a majority of members that can vote.
	majorityTimeout = 10 * time.Second
)

// Start starts the supervisor, the background process that runs the nodes of the cluster in dir,
// and waits until the cluster is ready. commandLine holds the supervisor's program path and
// arguments. If a minority of the nodes exits, Start passes their errors to warn, and still
// succeeds.
func Start(ctx context.Context, dir string, commandLine []string, warn func(error)) error {
	log, err := privatefile.Open(filepath.Join(dir, "log"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	defer log.Close()
	command := exec.Command(commandLine[0], commandLine[1:]...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = unixprocess.NewSession() // The supervisor also outlives the terminal.
	if err := command.Start(); err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() {
		err := command.Wait()
		output, _ := os.ReadFile(log.Name())
		exited <- fmt.Errorf("the supervisor has ended (%v). Its output:\n%s", err, output)
	}()
	return ensemble.Failed(Cluster{Dir: dir}.awaitReady(ctx, exited, warn))
}

// awaitReady waits until every node of a starting cluster is ready or has exited. It fails if at
// least half of the nodes exit, if too few can vote, or if supervisorExited reports the end of the
// process that runs the nodes. If only a minority of the nodes exits, it passes their errors to
// warn.
func (c Cluster) awaitReady(ctx context.Context, supervisorExited <-chan error, warn func(error)) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	var lastErr error
	for start := time.Now(); ; {
		response, err := supervisor.Send(ctx, c.Dir, supervisor.Request{})
		if err == nil {
			nodes := slices.DeleteFunc(response.Nodes, func(n supervisor.ProcessStatus) bool { return n.State == supervisor.Removed })
			exited, exitErr := c.exitedNodes(nodes)
			switch {
			case len(exited) == len(nodes):
				c.Send(ctx, supervisor.Request{Down: true})
				return exitErr
			case 2*len(exited) >= len(nodes): // The other nodes stay up, because they may have the only intact data.
				return fmt.Errorf("%w\n  hint: the other nodes run, but cannot serve alone. Once the disks are repaired: quorumlab cluster restart N."+
					"\n        If they cannot be repaired: quorumlab cluster backup --local N saves the data of node N", exitErr)
			}
			if c.Layout, err = supervisor.ReadLayout(c.Dir); err == nil {
				err = c.CheckReady(ctx, exited...)
			}
			if err == nil {
				if exitErr != nil {
					warn(fmt.Errorf("the others serve, but %w", exitErr))
				}
				return nil
			}
		}
		if time.Since(start) > majorityTimeout {
			if status, _ := c.Status(ctx); status.IsStuck() {
				return fmt.Errorf("the nodes run, but do not serve: %w", status.CheckMajority())
			}
		}
		if ctx.Err() == nil {
			lastErr = err
		}
		select {
		case err := <-supervisorExited:
			return err
		case <-ctx.Done():
			return fmt.Errorf("the cluster does not serve: %w; the last output of node 1:\n%s", lastErr, c.logTail(1, 3))
		case <-time.After(pollInterval):
		}
	}
}

// exitedNodes returns the IDs of the nodes whose processes have exited, according to the statuses
// in nodes. The error quotes the last lines of each such node's log, and is nil if none has exited.
func (c Cluster) exitedNodes(nodes []supervisor.ProcessStatus) (ids []protocols.NodeID, err error) {
	for _, node := range nodes {
		if node.State == supervisor.Exited {
			ids = append(ids, node.ID)
			err = errors.Join(err, fmt.Errorf("node %d has ended (%s). Its output:\n%s", node.ID, node.ExitStatus, c.logTail(node.ID, 10)))
		}
	}
	return ids, err
}

// logTail returns the given number of lines from the end of a node's log.
func (c Cluster) logTail(id protocols.NodeID, lines int) string {
	return supervisor.LastLines(filepath.Join(c.Dir, fmt.Sprintf("n%d", id), "log"), lines)
}

// restartTimeout is how long RestartNode waits for a node that neither answers nor exits. A node with an
// empty disk may stay silent until it reaches a peer.
const restartTimeout = 3 * time.Second

// RestartNode starts a node that is down, and waits until it answers. If the node exits instead, the error
// holds the end of its log.
func (c Cluster) RestartNode(ctx context.Context, id protocols.NodeID) error {
	if err := c.Send(ctx, supervisor.Request{Fault: &sim.Fault{Kind: sim.RestartNode, Node: id}}); err != nil {
		return err
	}
	for deadline := time.Now().Add(restartTimeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		status, err := c.Status(ctx)
		if err != nil {
			return err
		}
		if node := status.Nodes[id-1]; node.Report != nil || node.State != supervisor.Running {
			_, err := c.exitedNodes([]supervisor.ProcessStatus{{ID: node.ID, State: node.State, ExitStatus: node.ExitStatus}})
			return ensemble.Failed(err)
		}
	}
	return nil
}
