package ensemble

import (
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
	// Addresses holds the admin addresses of the servers that have written it.
	Addresses []string
	// Missing holds the voters that have not, which are a minority.
	Missing []protocols.NodeID
	// Files says what each of Addresses has written.
	Files []adminapi.ExportFiles
	// Unprepared is the number of sessions that may be lost, because the export was forced.
	Unprepared int
}

// Export freezes the cluster of the given admin addresses, and has each server write its data where Apache ZooKeeper
// will look for it. A majority of the voters must answer. It may be called again after a failure.
func Export(ctx context.Context, addresses []string, options ExportOptions) (result Exported, err error) {
	if addresses, _, err = findMajority(ctx, addresses); err != nil {
		return result, err
	}
	if _, errs := adminapi.CheckExports(ctx, addresses); errors.Join(errs...) != nil {
		return result, Failed(joinErrors(addresses, errs))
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
	// The members may have changed while the clients reconnected.
	if result.Addresses, result.Missing, err = findMajority(ctx, addresses); err == nil {
		var errs []error
		result.Files, errs = adminapi.WriteExports(ctx, result.Addresses)
		err = joinErrors(result.Addresses, errs)
	}
	if err != nil {
		return result, Failed(fmt.Errorf("%w\n  hint: do not start ZooKeeper. The cluster accepts no clients now: run this command again, or run it with --cancel", err))
	}
	return result, nil
}

// findMajority returns the addresses of the leader and of the servers that it reaches, and the voters that are not among
// them. Those must be a minority: every quorum of ZooKeeper then has an export, whose zxid wins the election.
func findMajority(ctx context.Context, addresses []string) (found []string, missing []protocols.NodeID, err error) {
	var servers Ensemble
	for _, address := range addresses {
		servers = append(servers, Server{Admin: address})
	}
	status := servers.Status(ctx)
	if !status.Up {
		return nil, nil, Inconclusive(status.Nodes[0].Err)
	}
	voters, leader := status.MembersAndLeader()
	if leader == nil {
		return nil, nil, Inconclusive(errors.New("none of these servers leads\n  hint: name all servers; without a majority, use quorumlab data export"))
	}
	missing = slices.Clone(voters)
	for _, node := range status.Nodes {
		switch {
		case node.Report == nil:
		case node.Report.Identity != leader.Report.Identity:
			return nil, nil, Failed(fmt.Errorf("%s belongs to another ensemble than the leader", node.Admin))
		case node.ID == leader.ID || slices.Contains(leader.Report.Connected, node.ID):
			found = append(found, node.Admin)
			missing = slices.DeleteFunc(missing, func(id protocols.NodeID) bool { return id == node.ID })
		}
	}
	if 2*len(missing) >= len(voters) {
		return nil, nil, fmt.Errorf("the voters %s are not among the servers that answer\n  hint: name all servers, also the observers", FormatNodes(missing))
	}
	return found, missing, nil
}

// CancelExport lets a cluster serve again, and gives its clients random passwords. ZooKeeper must not have been started.
func CancelExport(ctx context.Context, addresses []string) error {
	_, err := adminapi.SetExportStage(ctx, addresses, adminapi.ExportStage{Stage: adminapi.NotExporting})
	if errors.Is(err, tcp.ErrUnknown) {
		return Inconclusive(err)
	}
	return Failed(err)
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
		err = errors.New("the cluster has refused it: a restore is in progress, a client has just created a znode that ZooKeeper would not keep, or somebody has canceled it")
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
