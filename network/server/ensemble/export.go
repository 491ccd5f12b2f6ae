package ensemble

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// ExportOptions says how long an export waits for clients, and what it does then.
type ExportOptions struct {
	// Wait is how long clients may take to reconnect with ZooKeeper's passwords.
	Wait time.Duration
	// Force goes on after Wait. Otherwise the export is canceled then.
	Force bool
	// OnProgress is called with the number of sessions that are still awaited.
	OnProgress func(unprepared int)
}

// Exported is the result of an export.
type Exported struct {
	// Files says what each server has written.
	Files []adminapi.ExportFiles
	// Unprepared is the number of sessions that may be lost, because the export was forced.
	Unprepared int
}

// Export freezes the cluster of the given admin addresses, and has each server write its data where Apache ZooKeeper
// will look for it. The addresses must include all voters. It may be called again after a failure.
func Export(ctx context.Context, addresses []string, options ExportOptions) (result Exported, err error) {
	_, errs := adminapi.CheckExports(ctx, addresses)
	if err := cmp.Or(Failed(joinErrors(addresses, errs)), checkAllVotersAreNamed(ctx, addresses)); err != nil {
		return result, err
	}
	if result.Unprepared, err = freeze(ctx, addresses, options); err != nil {
		// The request may have been interrupted, and the clients must get their service and their passwords back.
		cancelCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		if cancelErr := CancelExport(cancelCtx, addresses); cancelErr != nil {
			return result, Inconclusive(fmt.Errorf("%w\nthe export cannot be canceled either: %w\n  hint: run quorumlab cluster export --cancel once there is a leader", err, cancelErr))
		}
		return result, Failed(fmt.Errorf("the export has been canceled: %w", err))
	}
	result.Files, errs = adminapi.WriteExports(ctx, addresses)
	// The members may have changed while the clients reconnected.
	if err := cmp.Or(joinErrors(addresses, errs), checkAllVotersAreNamed(ctx, addresses)); err != nil {
		return result, Failed(fmt.Errorf("%w\n  hint: do not start ZooKeeper. The cluster accepts no clients now: run this command again, or run it with --cancel", err))
	}
	return result, nil
}

// CancelExport lets a cluster serve again, and gives its clients random passwords. ZooKeeper must not have been started.
func CancelExport(ctx context.Context, addresses []string) error {
	_, err := adminapi.SetExportStage(ctx, addresses, adminapi.ExportStage{Stage: adminapi.NotExporting})
	return err
}

// checkAllVotersAreNamed returns an error unless all voters are among the addresses. Those without an
// export could otherwise elect a ZooKeeper server without the data.
func checkAllVotersAreNamed(ctx context.Context, addresses []string) error {
	var servers Ensemble
	for _, address := range addresses {
		servers = append(servers, Server{Admin: address})
	}
	status := servers.Status(ctx)
	members, leader := status.MembersAndLeader()
	if leader == nil {
		return Inconclusive(errors.New("none of these servers leads\n  hint: name all servers; `quorumlab cluster status` shows whether there is a leader"))
	}
	for _, node := range status.Nodes {
		if node.Report == nil || node.Report.Identity != leader.Report.Identity {
			return Failed(fmt.Errorf("%s does not answer, or belongs to another ensemble than the leader", node.Admin))
		}
		members = slices.DeleteFunc(members, func(id protocols.NodeID) bool { return id == node.ID })
	}
	if len(members) > 0 {
		return fmt.Errorf("the voters %s are not among the servers\n  hint: name all servers, also the observers", FormatNodes(members))
	}
	return nil
}

// freezeInterval is the pause between two attempts to freeze the tree.
const freezeInterval = 100 * time.Millisecond

// freeze prepares the sessions, and freezes the tree once all are. It returns the number of those that are not.
func freeze(ctx context.Context, addresses []string, options ExportOptions) (unprepared int, err error) {
	deadline := time.Now().Add(options.Wait)
	reached, err := adminapi.SetExportStage(ctx, addresses, adminapi.ExportStage{Stage: adminapi.Preparing})
	for err == nil && reached.Stage == adminapi.Preparing {
		isLate := time.Now().After(deadline)
		if isLate && !options.Force && reached.Unprepared > 0 {
			return 0, fmt.Errorf("the clients of %d sessions have not reconnected within %v, and would lose them\n"+
				"  hint: wait for longer than their session timeout with --wait, or give them up with --force", reached.Unprepared, options.Wait)
		}
		if options.OnProgress(reached.Unprepared); !tcp.Sleep(ctx, freezeInterval) {
			return 0, ctx.Err()
		}
		reached, err = adminapi.SetExportStage(ctx, addresses, adminapi.ExportStage{Stage: adminapi.Frozen, Force: isLate && options.Force})
	}
	if err == nil && reached.Stage != adminapi.Frozen {
		err = errors.New("the cluster has refused it: a restore is in progress, a server has yet to be upgraded, or somebody has canceled it")
	}
	return reached.Unprepared, err
}

// joinErrors returns the errors of the servers at the given addresses as one, or nil.
func joinErrors(addresses []string, errs []error) (all error) {
	for i, err := range errs {
		if err != nil {
			all = errors.Join(all, fmt.Errorf("%s: %w", addresses[i], err))
		}
	}
	return all
}
