package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"quorumlab/network/server/zkfolder"
	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper/datadir"
)

const (
	// stopCheckInterval is the time between two checks whether ZooKeeper has stopped. Clients wait for half of it.
	stopCheckInterval = 200 * time.Millisecond
	// advanceInterval is the time between two readings of ZooKeeper's newest log.
	advanceInterval = time.Second
	// retryIntervalMax is the longest time for which a preparation rests after failures. Each attempt reads a whole snapshot.
	retryIntervalMax = time.Minute
)

// planStart is like preflight. With WithPreparation it does not return a plan before ZooKeeper has stopped.
func (s *server) planStart(ctx context.Context) (startPlan, error) {
	plan, err := s.preflight()
	if err == nil && s.prepares && plan.zooKeeperRuns == nil {
		s.log.Info("there is nothing to prepare, because no ZooKeeper runs on data that this server is to take over")
	}
	for err == nil && s.prepares && plan.zooKeeperRuns != nil {
		if err = s.prepare(ctx, plan.parameters); err == nil {
			plan, err = s.preflight()
		}
	}
	return plan, err
}

// prepare reads ZooKeeper's folders into s.preparation, and keeps that up to date until ZooKeeper has stopped.
func (s *server) prepare(ctx context.Context, parameters map[string]string) error {
	snapshots, logs, err := s.zooKeeperFolders()
	if err != nil {
		return err
	}
	s.log.Info("ZooKeeper is running, and the node reads its data meanwhile", "folder", snapshots)
	s.notifySystemd("READY=1\nSTATUS=reading ZooKeeper's data")
	if s.preparation == nil {
		s.preparation = datadir.NewPreparation(os.DirFS(snapshots), os.DirFS(logs))
	}
	isPrepared, rest, next := false, advanceInterval, time.Now()
	for tcp.Sleep(ctx, stopCheckInterval) {
		_, err := zkfolder.NewGuard(snapshots, logs)
		hasStopped := err == nil && s.checkPortsAreFree() == nil
		if !hasStopped && time.Now().Before(next) {
			continue
		} else if err := s.checkMembersAreCurrent(hasStopped); err != nil {
			return err
		} else if hasStopped {
			s.log.Info("ZooKeeper has stopped")
			return nil
		}
		began := time.Now()
		zxid, err := s.preparation.Advance()
		switch {
		case err != nil:
			isPrepared, rest = false, min(2*rest, retryIntervalMax)
			s.log.Warn("the node is not prepared, and will read ZooKeeper's data again", "reason", err)
			s.notifySystemd("STATUS=reading ZooKeeper's data")
		case !isPrepared && time.Since(began) < advanceInterval: // Otherwise much has been written meanwhile.
			if err := s.checkCopyFits(parameters, s.preparation.Size()); err != nil {
				return err
			}
			isPrepared = true
			s.log.Info("the node is prepared, and takes over when ZooKeeper stops", "zxid", fmt.Sprintf("%#x", zxid))
			s.notifySystemd("STATUS=prepared; waiting for ZooKeeper to stop")
		}
		if err == nil {
			rest = advanceInterval
		}
		next = time.Now().Add(rest)
	}
	return ctx.Err()
}

// checkMembersAreCurrent returns an error if ZooKeeper has been reconfigured since the configuration was read. The
// former members could otherwise serve beside a majority of the present ones. A running ZooKeeper may be rewriting the files.
func (s *server) checkMembersAreCurrent(hasStopped bool) error {
	c := s.config
	now, err := c.Reread()
	if err != nil && hasStopped {
		return err
	} else if err == nil && (now.ID != c.ID || !maps.Equal(now.Peers, c.Peers) || !slices.Equal(now.Members, c.Members)) {
		return failure(errors.New("the ensemble's members have changed during the preparation\n  hint: start this server again, if it is still a member"))
	}
	return nil
}

// checkPortsAreFree returns an error if another process listens for clients at this node's addresses. In another container, an
// idle ZooKeeper may show no other sign of running.
func (s *server) checkPortsAreFree() error {
	for _, address := range []string{s.config.Listen.Clients, s.config.ZooKeeper.Secure} {
		if address == "" {
			continue
		}
		if listener, err := listenTCP(address); err == nil {
			listener.Close()
		} else if errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
	return nil
}
