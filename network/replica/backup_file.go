package replica

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// A backup is a line with backupPrefix and the name of the cluster, a line with a backupHeader, and frames. A frame has a length of four bytes,
// an encoded statemachine.Load, and the SHA-256 of everything before it in the file. The last Load says that it is the last.
const (
	backupPrefix    = "quorumlab replica backup 1 "
	backupPartBytes = 256 << 10
)

type backupHeader struct {
	types
	Origin backupOrigin
}

// backupOrigin lets Salvage continue a backup with a log. It is zero in backups of format 7.
type backupOrigin struct {
	Cluster bootstrap.Identity
	// Position is the last entry that the state reflects, or zero if no majority has confirmed that.
	Position protocols.EntryID
}

// backupContent is a copy of a state, with its agreed time.
type backupContent[S any] struct {
	state S
	now   int64
	backupHeader
}

func contentOf[C, R, S any](machine *statemachine.Machine[C, R, S], cluster bootstrap.Identity) backupContent[S] {
	return backupContent[S]{machine.State.Snapshot(), machine.Time, backupHeader{typesOf[C, R, S](), backupOrigin{Cluster: cluster}}}
}

func (c backupContent[S]) write(ctx context.Context, w io.Writer, cluster string, typeCodec *codec.Codec) error {
	sum := sha256.New()
	w = io.MultiWriter(w, sum)
	header, _ := json.Marshal(c.backupHeader) // It has only strings and integers.
	if _, err := fmt.Fprintf(w, "%s%q\n%s\n", backupPrefix, cluster, header); err != nil {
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

// A backupReader reads the frames of a backup.
type backupReader[S any] struct {
	// origin is verified together with the first frame.
	origin backupOrigin
	frames io.Reader
	sum    hash.Hash
	codec  *codec.Codec
}

// openBackup returns an error unless the backup is of the named cluster, and this program can read all of it.
func openBackup[C, R, S any](backup io.Reader, cluster string, typeCodec *codec.Codec) (*backupReader[S], error) {
	buffered, sum := bufio.NewReader(backup), sha256.New()
	line, _ := buffered.ReadSlice('\n') // A later read repeats the error.
	name, isBackup := strings.CutPrefix(strings.TrimSpace(string(line)), backupPrefix)
	if !isBackup {
		return nil, errors.New("this is no backup of a replica")
	} else if want := fmt.Sprintf("%q", cluster); name != want {
		return nil, fmt.Errorf("the backup is of the cluster %s, and this is %s", name, want)
	}
	sum.Write(line)
	var header backupHeader
	if next, _ := buffered.Peek(1); string(next) == "{" { // The oldest have no header, and a frame begins with a zero byte.
		line = readLongLine(buffered)
		sum.Write(line)
		if err := errors.Join(typesOf[C, R, S]().checkStored(string(line)), json.Unmarshal(line, &header)); err != nil {
			return nil, fmt.Errorf("the program's types do not fit those of the backup: %w", err)
		}
	}
	return &backupReader[S]{header.Origin, io.TeeReader(buffered, sum), sum, typeCodec}, nil
}

// readLongLine gives up after MaxCommandBytes.
func readLongLine(r *bufio.Reader) (line []byte) {
	for err := bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull) && len(line) < MaxCommandBytes; {
		var piece []byte
		piece, err = r.ReadSlice('\n')
		line = append(line, piece...)
	}
	return line
}

func (b *backupReader[S]) next() (load statemachine.Load[S], err error) {
	errDamaged := errors.New("the backup cannot be read: it is damaged or incomplete")
	read := func(count uint32) []byte {
		data := make([]byte, count)
		if _, readErr := io.ReadFull(b.frames, data); err == nil && readErr != nil {
			err = fmt.Errorf("%w: %w", errDamaged, readErr)
		}
		return data
	}
	length := binary.BigEndian.Uint32(read(4))
	encoded := read(min(length, MaxCommandBytes))
	want := b.sum.Sum(nil)
	if got := read(sha256.Size); err != nil {
		return load, err
	} else if !bytes.Equal(got, want) {
		return load, errDamaged
	}
	decoded, err := b.codec.DecodeCompatible(encoded)
	if err != nil {
		return load, fmt.Errorf("the backup cannot be read: %w", err)
	}
	load, isLoad := decoded.(statemachine.Load[S])
	if !isLoad {
		return load, errDamaged
	}
	return load, nil
}
