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

	"quorumlab/network/internal/realnode"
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

// historyProtocol is the only one whose history can be read.
const historyProtocol = "zookeeper"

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
	typeCodec, err := codec.NewCodec(kv.Types().With(bootstrap.Types(), zookeeper.Protocol(historyProtocol, zab.Protocol()).Types))
	if err != nil {
		return nil, err
	}
	f := &Folder{header: adminapi.BackupHeader{Schema: 1, Local: true, Unranked: true}} // It does not read the current epoch.
	onDamage := func(file, problem string) { f.addDamage(file + " " + problem) }
	f.folders = []string{ownSubfolder(data), cmp.Or(ownSubfolder(logs), wal.LogFolder(ownSubfolder(data)))}
	var identity string
	f.generations, identity, err = wal.ReadHistory(ownSubfolder(data), wal.Options{Codec: typeCodec, LogDir: ownSubfolder(logs), OnDamage: onDamage})
	if err != nil {
		return nil, err
	}
	node, _ := realnode.SplitIdentity(identity)
	f.header.Cluster, f.header.Node, f.header.Protocol = node.Cluster, node.ID, node.Protocol.Name
	if f.header.Protocol != historyProtocol {
		return nil, fmt.Errorf("%s is the folder of %q, and only that of the protocol zookeeper has a history, and can be read while its server runs\n"+
			"  hint: stop the server and name the folder alone, or use quorumlab cluster backup", data, identity)
	}
	record, _ := wal.New(ownSubfolder(data), wal.Options{Codec: typeCodec, Identity: identity}).ReadLabel()
	if label, _ := record.(bootstrap.Label); label.Complete { // A cluster that is restored from this folder needs it as its ancestor.
		f.header.Identity = label.Identity().String()
	}
	if len(f.generations) == 0 {
		return nil, fmt.Errorf("%s has no readable log\n  hint: name the server's dataLogDir with --logs, or see network/server/runbooks/damaged-log.md", data)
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
var ErrDamaged = wal.ErrDamaged

// StateAt returns the state at a point of the history. It fails rather than return another.
func (f *Folder) StateAt(point Point) (_ State, err error) {
	if !point.Time.IsZero() {
		if point.Zxid, err = f.zxidAt(point.Time); err != nil {
			return State{}, err
		}
	}
	var next *checkpoint
	var nextErr error
	for _, generation := range slices.Backward(f.generations) {
		r, err := newReplay(generation)
		if errors.Is(err, ErrDamaged) { // An older snapshot may reach the point.
			nextErr = err
			continue
		} else if err != nil {
			return State{}, err
		}
		if r.until = cmp.Or(point.Zxid, r.until); r.until < r.tree.Zxid {
			next, nextErr = &checkpoint{Position: r.position(), last: r.last}, nil
			continue
		}
		isConnected, err := r.run(next)
		switch {
		case err != nil:
			return State{}, err
		case r.tree.Zxid == r.until:
		case r.tree.Zxid > r.until:
			return State{}, errors.New("the history has no state for that point, which is before the ensemble got its data" + logHint)
		case nextErr != nil:
			return State{}, nextErr
		case next != nil:
			return State{}, fmt.Errorf("the history has a gap from %s to %s\n  hint: use the folder of another server", r.position(), next.Position)
		case point.Zxid != 0:
			return State{}, fmt.Errorf("the history ends at %s", r.position())
		}
		header := f.header
		header.Epoch, header.Revision, header.Time = uint64(r.last.Epoch()), uint64(r.tree.Zxid), time.UnixMilli(r.tree.Time).UTC()
		header.Damaged = r.tree.Zxid == 0 // This may be a new disk, which has yet to get the data.
		header.PartlyRestored, header.Ancestors = r.tree.LoadStatus.InProgress(), adminapi.AncestorsOf(r.tree)
		return State{Tree: r.tree, Header: header, folders: f.folders, IsBeforeGap: nextErr != nil || next != nil && !isConnected}, nil
	}
	if nextErr != nil {
		return State{}, nextErr
	}
	return State{}, fmt.Errorf("the history begins at %s\n  hint: another server may have kept more; autopurge.snapRetainCount says how much", next.Position)
}

const logHint = "\n  hint: name a zxid; quorumlab data log shows those of all changes"

// zxidAt returns the zxid that was current at a time. The history must show that: it must have an operation up to that
// time, whose successor is later, and no leader's clock may have shown that time twice.
func (f *Folder) zxidAt(at time.Time) (int64, error) {
	var before, after Position // These are the last operation up to that time, and the first after it.
	var afterFrom int64
	spans, err := f.replay(context.Background(), observers{onStep: func(from, to, millis int64) {
		if position := (Position{to, time.UnixMilli(millis).UTC()}); millis <= at.UnixMilli() {
			before = position
		} else if after.Zxid == 0 {
			after, afterFrom = Position{from + 1, position.Time}, from
		}
	}})
	spans = slices.DeleteFunc(spans, func(s Span) bool { return before.Zxid < s.From.Zxid || s.To.Zxid < before.Zxid })
	switch text := at.UTC().Format(TimeLayout); {
	case err != nil:
		return 0, err
	case before.Zxid == 0 && after.Zxid == 0:
		return 0, errors.New("the history has no operation with a time\n  hint: leave out the point, or use the folder of another server")
	case before.Zxid == 0:
		return 0, fmt.Errorf("%s is before the history's first operation, at %s\n  hint: check the time zone; another server may have kept more", text, after)
	case after.Zxid == 0 && before.Time.UnixMilli() < at.UnixMilli():
		return 0, fmt.Errorf("%s is after the history's last operation, at %s\n  hint: check the time zone, and whether this server lags; for its last state, leave out the point", text, before)
	case len(spans) > 1:
		return 0, fmt.Errorf("at %s this server had writes that were never committed\n  hint: use the folder of another server", text)
	case after.Zxid != 0 && afterFrom < before.Zxid:
		return 0, fmt.Errorf("%s is ambiguous, because the clock has stepped back between %s and %s%s", text, after, before, logHint)
	case afterFrom > before.Zxid:
		return 0, fmt.Errorf("the history has a gap or a restore between %s and %s%s", before, after, logHint)
	}
	return before.Zxid, nil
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
	return f.replay(ctx, observers{onChange: onChange})
}

func (f *Folder) replay(ctx context.Context, o observers) (spans []Span, err error) {
	for i, generation := range f.generations {
		next, err := f.checkpointAfter(i)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return spans, err
		}
		r, err := newReplay(generation)
		if errors.Is(err, ErrDamaged) || isLost(err) && next != nil {
			continue
		} else if err != nil {
			return spans, err
		}
		from := r.position()
		r.observers = o
		switch isConnected, err := r.run(next); {
		case errors.Is(err, ErrDamaged):
			f.addDamage(err.Error())
		case err != nil && (next == nil || !isLost(err)): // A purge must not pass for the end of the history.
			return spans, err
		case isConnected && digestOf(r.tree) != next.digest:
			f.addDamage(fmt.Sprintf("the snapshot at %s differs from what the log before it gives", next.Position))
		}
		if last := len(spans) - 1; last >= 0 && spans[last].To == from {
			from, spans = spans[last].From, spans[:last]
		}
		spans = append(spans, Span{from, r.position()})
	}
	return spans, ctx.Err()
}

// isLost reports whether a replay may go on with the next generation after err. The store names a damaged file itself.
func isLost(err error) bool { return errors.Is(err, ErrDamaged) || errors.Is(err, wal.ErrPurged) }

// checkpointAfter returns the first readable snapshot after the generation with the given index, or nil.
func (f *Folder) checkpointAfter(index int) (*checkpoint, error) {
	for _, generation := range f.generations[index+1:] {
		if r, err := newReplay(generation); err == nil {
			return &checkpoint{r.position(), r.last, digestOf(r.tree)}, nil
		} else if !isLost(err) {
			return nil, err
		}
	}
	return nil, nil
}

func (f *Folder) addDamage(text string) {
	if !slices.Contains(f.Damage, text) {
		f.Damage = append(f.Damage, text)
	}
}

func digestOf(t *tree.Tree) (sum [sha256.Size]byte) {
	hash, snapshot := sha256.New(), t.BaseSnapshot()
	for key, value := range snapshot.Entries() {
		fmt.Fprintf(hash, "%d %d %s%s", len(key), len(value), key, value)
	}
	return [sha256.Size]byte(hash.Sum(nil))
}
