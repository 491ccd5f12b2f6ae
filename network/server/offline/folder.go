package offline

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/wal"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A Folder is the data folder of a server.
type Folder struct {
	generations []wal.Generation
	folders     []string
	header      adminapi.BackupHeader
	// Damage describes each file that has been found damaged so far.
	Damage []string
}

// OpenFolder reads the index of a server's dataDir, or of its subfolder quorumlab. logs is the server's dataLogDir,
// or "" if the log is where the folder says.
func OpenFolder(data, logs string) (*Folder, error) {
	typeCodec, err := codec.NewCodec(kv.Types().With(bootstrap.Types(), zookeeper.Protocol("zookeeper", zab.Protocol()).Types))
	if err != nil {
		return nil, err
	}
	f := &Folder{header: adminapi.BackupHeader{Schema: 1, Local: true}}
	onDamage := func(file, problem string) {
		if text := file + " " + problem; !slices.Contains(f.Damage, text) {
			f.Damage = append(f.Damage, text)
		}
	}
	f.folders = []string{ownSubfolder(data), cmp.Or(ownSubfolder(logs), wal.LogFolder(ownSubfolder(data)))}
	var identity string
	f.generations, identity, err = wal.ReadHistory(ownSubfolder(data), wal.Options{Codec: typeCodec, LogDir: ownSubfolder(logs), OnDamage: onDamage})
	if err != nil {
		return nil, err
	}
	fmt.Sscanf(identity, "%s node %d, %s", &f.header.Cluster, &f.header.Node, &f.header.Protocol) // The next line checks the result.
	if f.header.Protocol != "zookeeper" {
		return nil, fmt.Errorf("%s is the folder of %q, and only that of the protocol zookeeper has a history, and can be read while its server runs\n"+
			"  hint: stop the server and name the folder alone, or use quorumlab cluster backup", data, identity)
	}
	if len(f.generations) == 0 {
		return nil, fmt.Errorf("%s has no readable log\n  hint: name the server's dataLogDir with --logs, or see quorumlab cluster salvage --help", data)
	}
	return f, nil
}

// ownSubfolder returns the subfolder that a server with a zoo.cfg uses, if the folder has one, and otherwise the folder.
func ownSubfolder(folder string) string {
	own := filepath.Join(folder, nodeconfig.OwnFolder)
	if info, err := os.Stat(own); err == nil && info.IsDir() && folder != "" {
		return own
	}
	return folder
}

// ErrDamaged is wrapped by the error for a part of the history that cannot be read.
var ErrDamaged = errors.New("the history is damaged")

// StateAt returns the state at a point of the history. It fails rather than return another.
func (f *Folder) StateAt(point Point) (State, error) {
	var next *replay
	var nextErr error
	for _, generation := range slices.Backward(f.generations) {
		r, err := newReplay(generation)
		if errors.Is(err, ErrDamaged) { // An older snapshot may reach the point.
			nextErr = err
			continue
		} else if err != nil {
			return State{}, err
		}
		if point.precedes(r.tree.Zxid, r.tree.Time) {
			next, nextErr = r.start(), nil
			continue
		}
		r.until = point
		err = r.run(next)
		switch {
		case r.hasArrived && (r.tree.Zxid == 0 || r.tree.Zxid != point.Zxid && point.Zxid != 0 || r.isUndated && point.Zxid == 0):
			return State{}, errors.New("the history has no state for that point, which is before the ensemble got its data\n  hint: quorumlab data log shows the zxids of all changes")
		case r.hasArrived:
		case err != nil || nextErr != nil:
			return State{}, cmp.Or(err, nextErr)
		case next != nil && r.last != next.last:
			return State{}, fmt.Errorf("the history has a gap from %s to %s\n  hint: use the folder of another server", r.position(), next.position())
		case point.Zxid > r.tree.Zxid && next == nil:
			return State{}, fmt.Errorf("the history ends at %s", r.position())
		case point.Time.After(time.Now()) && point.Time.UnixMilli() > r.tree.Time:
			return State{}, fmt.Errorf("%s is in the future\n  hint: check the time zone; the history ends at %s", point.Time.UTC().Format(TimeLayout), r.position())
		}
		header := f.header
		header.Epoch, header.Revision, header.Time = uint64(r.last.Epoch()), uint64(r.tree.Zxid), time.UnixMilli(r.tree.Time).UTC()
		header.Damaged = r.tree.Zxid == 0 // This may be a new disk, which has yet to get the data.
		header.PartlyRestored = r.tree.LoadStatus.InProgress()
		return State{Tree: r.tree, Header: header, folders: f.folders, IsBeforeGap: nextErr != nil || next != nil && !r.hasLogged(next.last)}, nil
	}
	if nextErr != nil {
		return State{}, nextErr
	}
	return State{}, fmt.Errorf("the history begins at %s\n  hint: another server may have kept more; autopurge.snapRetainCount says how much", next.position())
}

// A Position is a state's zxid, and the time of its last operation.
type Position struct {
	// Zxid is the zxid of the last operation.
	Zxid int64 `json:"zxid"`
	// Time is the time on the leader's clock. It is zero before the first operation.
	Time time.Time `json:"time,omitzero"`
}

// TimeLayout is how positions and changes show a time. ParsePoint accepts it.
const TimeLayout = "2006-01-02T15:04:05.000Z07:00"

// String returns the zxid and the time.
func (p Position) String() string {
	if p.Time.IsZero() {
		return fmt.Sprintf("zxid %#x", p.Zxid)
	}
	return fmt.Sprintf("zxid %#x (%s)", p.Zxid, p.Time.Format(TimeLayout))
}

// A Span is a part of a folder's history without a gap.
type Span struct {
	// From is its first state.
	From Position
	// To is its last state.
	To Position
}

// Replay executes the folder's whole history, and calls onChange, unless it is nil, for each change to a znode. It returns the
// parts that it could execute. It adds to f.Damage what it could not, and each snapshot that differs from the replay.
func (f *Folder) Replay(ctx context.Context, onChange func(Change)) (spans []Span, err error) {
	var previous *replay
	for i := 0; i <= len(f.generations) && ctx.Err() == nil; i++ {
		var next *replay
		if i < len(f.generations) {
			if next, err = newReplay(f.generations[i]); errors.Is(err, ErrDamaged) || errors.Is(err, wal.ErrPurged) {
				continue // The store has named a damaged file.
			} else if err != nil {
				return spans, err
			}
		}
		if previous != nil {
			from := previous.position()
			previous.onChange = onChange
			f.replayUntil(previous, next)
			if last := len(spans) - 1; last >= 0 && spans[last].To == from {
				from, spans = spans[last].From, spans[:last]
			}
			spans = append(spans, Span{from, previous.position()})
		}
		previous = next
	}
	return spans, ctx.Err()
}

// replayUntil executes the log of r up to the snapshot of next, which may be nil, and compares the two.
func (f *Folder) replayUntil(r, next *replay) {
	if err := r.run(next); err != nil {
		f.Damage = append(f.Damage, err.Error())
	} else if next != nil && r.last == next.last && digestOf(r.tree) != digestOf(next.tree) {
		f.Damage = append(f.Damage, fmt.Sprintf("the snapshot at %s differs from what the log before it gives", next.position()))
	}
}

func digestOf(t *tree.Tree) (sum [sha256.Size]byte) {
	hash, snapshot := sha256.New(), t.BaseSnapshot()
	for key, value := range snapshot.Entries() {
		fmt.Fprintf(hash, "%d %d %s%s", len(key), len(value), key, value)
	}
	return [sha256.Size]byte(hash.Sum(nil))
}
