package replica

import (
	"context"
	"errors"
	"io"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/support/statemachine"
)

// Backup writes the state to w, with all commands that were acknowledged before the call. The replica goes on serving meanwhile.
// After an error, what has been written is no backup, and Restore refuses it.
func (r *Replica[M, C, R]) Backup(ctx context.Context, w io.Writer) error {
	return r.backups.write(tcp.AsOperator(ctx), w)
}

// BackupLocal is like Backup, but asks no other replica, so it works without a majority. The backup has what Salvage would
// find in this replica's folder. If that is known to be incomplete, BackupLocal fails.
func (r *Replica[M, C, R]) BackupLocal(ctx context.Context, w io.Writer) error {
	return r.backups.writeLocal(ctx, w)
}

// Restore gives a new cluster the state in a backup. That may have another protocol and other members, but must have the same Config.Cluster, and no
// command so far. The state changes at one instant, after the whole backup has been verified. The clients of SubmitAs are not part of it.
//
// The error wraps ErrNotDone or ErrUnknown. In both cases Restore may be called again, and is refused if it has succeeded.
func (r *Replica[M, C, R]) Restore(ctx context.Context, backup io.Reader) error {
	return r.backups.restore(tcp.AsOperator(ctx), backup)
}

// backups hides the type of the snapshots from Replica.
type backups interface {
	write(context.Context, io.Writer) error
	writeLocal(context.Context, io.Writer) error
	restore(context.Context, io.Reader) error
}

type typedBackups[C, R, S any] struct{ *host }

func (b typedBackups[C, R, S]) write(ctx context.Context, w io.Writer) error {
	var content backupContent[S]
	err := b.inspectLatest(ctx, func(node protocols.Node) {
		machine := machineOf[C, R, S](node)
		content = contentOf(machine, b.client.Driver().Identity())
		if machine.IsUsed { // A restore may yet follow an earlier entry.
			content.Origin.Position = realnode.LastApplied(node)
		}
	})
	if err != nil {
		return err
	}
	return content.write(ctx, w, b.config.Cluster, b.disk.Codec)
}

func (b typedBackups[C, R, S]) writeLocal(ctx context.Context, w io.Writer) (err error) {
	defer recoverApply(&err)
	var c realnode.Copy
	if err := b.inspectLocal(ctx, func(node protocols.Node) { c = realnode.Capture(node) }); err != nil {
		return err
	} else if c.IsFlawed() {
		return notDone(errors.New("this replica has lost a part of its data\n  hint: close all replicas, and give their folders to Salvage"))
	}
	machine := b.identity.Protocol.NewMachine(nil).(*statemachine.Machine[C, R, S])
	c.CopyTo(machine)
	return contentOf(machine, b.client.Driver().Identity()).write(ctx, w, b.config.Cluster, b.disk.Codec)
}

func (b typedBackups[C, R, S]) restore(ctx context.Context, backup io.Reader) error {
	reader, err := openBackup[C, R, S](backup, b.config.Cluster, b.disk.Codec)
	if err != nil {
		return notDone(err)
	}
	for attempt := b.client.NextNumber(); ; {
		load, err := reader.next()
		if err != nil {
			return notDone(err)
		}
		load.Attempt = attempt
		result, err := b.execute(ctx, load, func(ctx context.Context, command protocols.Command) tcp.Response {
			answer := b.submitWrite(ctx, command)
			if !load.IsLast && (errors.Is(answer.Err, tcp.ErrUnknown) || answer.Refusal == protocols.SessionExpired) {
				return tcp.Response{Refusal: protocols.NoQuorum} // Only the last part changes the state.
			}
			return answer
		})
		if refusal, _ := result.(string); refusal != "" {
			return notDone(errors.New(refusal))
		}
		if err != nil || load.IsLast {
			return err
		}
	}
}
