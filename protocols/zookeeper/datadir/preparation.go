package datadir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"

	"quorumlab/protocols/zookeeper/tree"
)

// A Preparation reads the folders of a running ZooKeeper server, so that little remains to be read once it has stopped.
//
// What it has read may become void. A new leader can have the server truncate its log, or replace its data by a
// snapshot, and an operator can replace the files. So the data is kept only as long as all of this holds:
//
//   - The last transaction that was read is still in its place. In Zab, logs that share a transaction agree up to it.
//   - No snapshot up to the one that was read is new or has changed.
//   - Every later snapshot is named after a transaction that has been replayed, and since then the data has had the
//     digest of ZooKeeper's leader. A server without digests therefore has each new snapshot read.
type Preparation struct {
	snapshots, logs fs.FS
	// data is nil if nothing valid has been read.
	data *Data
	// before holds the state of each snapshot at the time when reading began.
	before map[string]fileState
}

// fileState changes whenever a file is written.
type fileState struct{ size, modified int64 }

// NewPreparation returns a preparation that has read nothing. Its arguments are those of Read.
func NewPreparation(snapshots, logs fs.FS) *Preparation {
	return &Preparation{snapshots: snapshots, logs: logs}
}

// keptStates is the number of states that a preparation keeps for the comparison of copies, however long it lasts.
const keptStates = 1 << 18

// Advance reads what the server has written since the last call, and returns the last zxid. After an error, which may
// pass, the next call reads everything again.
func (p *Preparation) Advance() (zxid int64, err error) {
	if p.data == nil {
		p.before = p.listSnapshots()
		if p.data, err = read(p.snapshots, p.logs, true); err != nil {
			return 0, err
		}
		p.data.SkippedSnapshots = nil // ZooKeeper may have been writing them.
	}
	d := p.data
	if err = p.follow(true); err == nil {
		err = d.updateDraft()
	}
	if err != nil {
		p.data = nil
		return 0, err
	}
	if len(d.states) > 2*keptStates {
		d.states = slices.Clone(d.states[len(d.states)-keptStates:])
	}
	return d.Zxid, nil
}

// Size returns the size of the tree so far. The last call of Advance must have succeeded.
func (p *Preparation) Size() tree.Size { return p.data.Size() }

// Finish reads the rest, and returns the data. The server must have stopped. An error says why what was read
// before cannot be relied on, and only Read can then tell whether the folders are sound.
func (p *Preparation) Finish() (*Data, error) {
	defer func() { p.data = nil }()
	if p.data == nil {
		return nil, errors.New("nothing had been read yet")
	} else if err := p.follow(false); err != nil {
		return nil, err
	}
	p.data.DigestMismatch, p.data.epochStart = p.data.leader.mismatch, readEpochStart(p.snapshots)
	return p.data, nil
}

// follow replays the new transactions, and returns an error if the data has become void.
func (p *Preparation) follow(isRunning bool) error {
	d, logs := p.data, listFiles(p.logs, "log")
	if len(logs) == 0 && !isRunning {
		return ErrNoLog
	}
	if end := d.end; end.file != "" {
		if found, err := readFrom(p.logs, end.file, end.offset, isRunning && len(end.frame) < blockBytes); err != nil || !bytes.HasPrefix(found, end.frame) {
			return fmt.Errorf("%s has been truncated or replaced", end.file)
		}
	}
	unread := slices.DeleteFunc(slices.Clone(logs), func(name string) bool { return zxidOf(name) < zxidOf(d.end.file) })
	d.TornWrites = slices.DeleteFunc(d.TornWrites, func(torn *CorruptionError) bool { return slices.Contains(unread, torn.File) })
	d.setGrowingLog(logs, isRunning)
	if err := d.readLogs(p.logs, unread, math.MaxInt64); err != nil {
		return err
	}
	later, err := p.checkSnapshots()
	if err != nil || isRunning {
		return err
	}
	return d.checkComplete(append([]string{d.snapshot}, later...), logs)
}

// checkSnapshots returns the names of the snapshots after the one that was read, in order. It returns an error if the server's
// data may have been replaced. The log may lag behind a snapshot, which is then checked by a later call.
func (p *Preparation) checkSnapshots() (later []string, err error) {
	d, states := p.data, p.listSnapshots()
	for _, name := range listFiles(p.snapshots, "snapshot") {
		zxid := zxidOf(name)
		state, exists := states[name]
		switch {
		case zxid <= zxidOf(d.snapshot):
			if exists && state != p.before[name] {
				return nil, fmt.Errorf("%s has been written", name)
			}
		case zxid <= d.Zxid && (int32(zxid) == 0 || d.hasSkipped(zxid) || d.leader.equalAt <= zxid):
			return nil, fmt.Errorf("%s may hold more than the logs", name)
		default:
			later = append(later, name)
		}
	}
	if _, exists := states[d.snapshot]; !exists && len(later) == 0 {
		return nil, fmt.Errorf("%s has been removed", d.snapshot)
	}
	return later, nil
}

// listSnapshots returns the state of each snapshot.
func (p *Preparation) listSnapshots() map[string]fileState {
	states := map[string]fileState{}
	for _, name := range listFiles(p.snapshots, "snapshot") {
		if info, err := fs.Stat(p.snapshots, name); err == nil {
			states[name] = fileState{size: info.Size(), modified: info.ModTime().UnixNano()}
		}
	}
	return states
}
