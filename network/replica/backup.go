package replica

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// A backup is a line with backupPrefix and the name of the cluster, a line with the types, and frames. A frame has a length of four bytes,
// an encoded statemachine.Load, and the SHA-256 of everything before it in the file. The last Load says that it is the last.
const (
	backupPrefix    = "quorumlab replica backup 1 "
	backupPartBytes = 256 << 10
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
	if err := b.inspectLatest(ctx, func(node protocols.Node) { content = contentOf(machineOf[C, R, S](node)) }); err != nil {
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
	return contentOf(machine).write(ctx, w, b.config.Cluster, b.disk.Codec)
}

// backupContent is a copy of a state, with its agreed time and the description of its types.
type backupContent[S any] struct {
	state S
	now   int64
	types types
}

func contentOf[C, R, S any](machine *statemachine.Machine[C, R, S]) backupContent[S] {
	return backupContent[S]{machine.State.Snapshot(), machine.Time, typesOf[C, R, S]()}
}

func (c backupContent[S]) write(ctx context.Context, w io.Writer, cluster string, typeCodec *codec.Codec) error {
	sum := sha256.New()
	w = io.MultiWriter(w, sum)
	if _, err := fmt.Fprintf(w, "%s%q\n%s\n", backupPrefix, cluster, c.types.encode()); err != nil {
		return err
	}
	parts := codec.Split(c.state, backupPartBytes)
	for i, part := range parts {
		load := typeCodec.Canonical(statemachine.Load[S]{Index: i, Part: part, IsLast: i == len(parts)-1, Time: c.now})
		if len(load) > MaxCommandBytes {
			return fmt.Errorf("the state has a key of about %d bytes, which no command could restore", len(load))
		}
		_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(load))), load...))
		if err == nil {
			_, err = w.Write(sum.Sum(nil))
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (b typedBackups[C, R, S]) restore(ctx context.Context, backup io.Reader) error {
	buffered, sum := bufio.NewReader(backup), sha256.New()
	header, _ := buffered.ReadSlice('\n') // A later read repeats the error.
	cluster, isBackup := strings.CutPrefix(strings.TrimSpace(string(header)), backupPrefix)
	if !isBackup {
		return notDone(errors.New("this is no backup of a replica"))
	} else if want := fmt.Sprintf("%q", b.config.Cluster); cluster != want {
		return notDone(fmt.Errorf("the backup is of the cluster %s, and this is %s", cluster, want))
	}
	sum.Write(header)
	if err := typesOf[C, R, S]().checkBackup(buffered, sum); err != nil {
		return notDone(err)
	}
	for attempt := b.client.NextNumber(); ; {
		load, err := b.readLoad(io.TeeReader(buffered, sum), sum)
		if err != nil {
			return notDone(fmt.Errorf("the backup cannot be read: %w", err))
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

// readLoad reads one frame from r, which also writes to sum.
func (b typedBackups[C, R, S]) readLoad(r io.Reader, sum hash.Hash) (load statemachine.Load[S], err error) {
	errDamaged := errors.New("it is damaged or incomplete")
	read := func(count uint32) []byte {
		data := make([]byte, count)
		if _, readErr := io.ReadFull(r, data); err == nil && readErr != nil {
			err = fmt.Errorf("%w: %w", errDamaged, readErr)
		}
		return data
	}
	length := binary.BigEndian.Uint32(read(4))
	encoded := read(min(length, MaxCommandBytes))
	want := sum.Sum(nil)
	if got := read(sha256.Size); err != nil {
		return load, err
	} else if !bytes.Equal(got, want) {
		return load, errDamaged
	}
	decoded, err := b.disk.Codec.DecodeCompatible(encoded)
	load, isLoad := decoded.(statemachine.Load[S])
	if err == nil && !isLoad {
		err = errDamaged
	}
	return load, err
}
