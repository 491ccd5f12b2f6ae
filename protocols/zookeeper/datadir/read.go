package datadir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols/zookeeper"
)

// These errors report that a ZooKeeper data directory lacks its snapshots or its transaction logs.
// Both are needed: a server writes a snapshot when it starts and a log with its first transaction,
// and a snapshot alone is incomplete.
var (
	ErrNoSnapshot = errors.New("there is no snapshot")
	ErrNoLog      = errors.New("there is no log")
)

// Read rebuilds the state of an Apache ZooKeeper server from its directories of snapshots and of
// transaction logs. ZooKeeper names both "version-2", and they may be the same. Read uses the
// newest intact snapshot, and fails unless the logs hold all later transactions. The files must implement io.ReaderAt.
func Read(snapshots, logs fs.FS) (*Data, error) {
	if len(listFiles(snapshots, "snapshot")) > 0 && len(listFiles(logs, "log")) == 0 {
		return nil, ErrNoLog
	}
	return read(snapshots, logs, false)
}

// ReadWithoutLog is like Read, for a server that is known to have no logs in any other directory.
func ReadWithoutLog(snapshots fs.FS) (*Data, error) { return read(snapshots, snapshots, false) }

// read implements Read, but does not require a log. If isRunning is true, the newest log may be growing.
func read(snapshots, logs fs.FS, isRunning bool) (*Data, error) {
	names, logNames := listFiles(snapshots, "snapshot"), listFiles(logs, "log")
	var skipped []error
	for i, name := range slices.Backward(names) {
		content, err := readFile(snapshots, name)
		if err != nil {
			return nil, err
		}
		d, err := readSnapshot(name, content)
		if err != nil {
			skipped = append(skipped, err)
			continue
		}
		d.setGrowingLog(logNames, isRunning)
		if err = d.readLogs(logs, logNames, math.MaxInt64); err == nil {
			err = d.checkComplete(names[i:], logNames)
		}
		if err != nil {
			return nil, errors.Join(append(skipped, err)...)
		}
		d.SkippedSnapshots, d.epochStart = skipped, readEpochStart(snapshots)
		d.DigestMismatch = d.leader.mismatch
		if len(d.states) == 0 { // Nothing has followed the snapshot, so it is not fuzzy.
			d.states = []zookeeper.CopyState{{Zxid: d.Zxid, Digest: d.digests.own}}
		}
		d.addEarlierStates(snapshots, logs, names[:i], logNames)
		return d, nil
	}
	return nil, errors.Join(append(skipped, ErrNoSnapshot)...)
}

// readEpochStart returns the zxid that begins the epoch in the file currentEpoch, or 0. A standalone server has no such file.
func readEpochStart(snapshots fs.FS) int64 {
	text, _ := readFile(snapshots, "currentEpoch")
	epoch, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 31)
	if err != nil {
		return 0
	}
	return int64(epoch) << 32
}

// checkComplete returns an error if anything in the folders shows that the replay has missed transactions.
// snapshots holds the names of the snapshot that was read and of the newer ones, and logs those of all logs.
func (d *Data) checkComplete(snapshots, logs []string) error {
	if d.Zxid < zxidOf(snapshots[len(snapshots)-1]) {
		return fmt.Errorf("the logs end at transaction 0x%x, before the newest snapshot", d.Zxid)
	}
	if d.Zxid < d.lastChange {
		return fmt.Errorf("the logs end at transaction 0x%x, but %s has changes up to 0x%x", d.Zxid, snapshots[0], d.lastChange)
	}
	known := []int64{d.lastChange}
	for _, name := range snapshots[1:] {
		known = append(known, zxidOf(name))
	}
	for _, zxid := range known {
		if d.hasSkipped(zxid) {
			return fmt.Errorf("the logs lack transaction 0x%x, which a snapshot includes", zxid)
		}
	}
	for _, name := range logs { // A log is named after its first transaction, even if it has lost that.
		if first := zxidOf(name); first > d.Zxid && !d.isNext(first) {
			return d.gapBefore(first, name, 0)
		}
	}
	if d.leader.gap != nil && d.leader.mismatch != nil {
		return d.leader.gap
	}
	return nil
}

// hasSkipped reports whether the replay has gone from one epoch to a later one past the given transaction.
func (d *Data) hasSkipped(zxid int64) bool {
	return int32(zxid) != 0 && slices.ContainsFunc(d.jumps, func(j jump) bool { return j.from < zxid && zxid < j.to })
}

// maxComparableLag is the number of transactions by which another copy may lag, and still be compared with
// this one if this one's snapshot is very recent. It is well above what a leader has in flight.
const maxComparableLag = 10_000

// addEarlierStates extends d.states backwards, if it is short, by a replay from one of the older snapshots.
// These need not be intact or connect with the logs, so a replay counts only if it arrives at the same state.
func (d *Data) addEarlierStates(snapshots, logs fs.FS, names, logNames []string) {
	if len(d.states) >= maxComparableLag {
		return
	}
	first := d.states[0]
	for len(names) > 1 && zxidOf(names[1]) <= first.Zxid-maxComparableLag {
		names = names[1:]
	}
	for _, name := range names {
		content, err := readFile(snapshots, name)
		if err != nil {
			continue
		}
		earlier, err := readSnapshot(name, content)
		if err != nil {
			continue
		}
		earlier.growingLog = d.growingLog
		if earlier.readLogs(logs, logNames, first.Zxid) != nil || earlier.digests.own != first.Digest {
			continue
		}
		states := slices.DeleteFunc(earlier.states, func(s zookeeper.CopyState) bool { return s.Zxid >= first.Zxid })
		d.states = append(states, d.states...)
		return
	}
}

// setGrowingLog records that the last of the given logs may be growing, or if isRunning is false that none is.
func (d *Data) setGrowingLog(names []string, isRunning bool) {
	d.growingLog = ""
	if isRunning && len(names) > 0 {
		d.growingLog = names[len(names)-1]
	}
}

// readLogs replays, in order, the log files that may hold transactions after the snapshot, up to the zxid last.
func (d *Data) readLogs(logs fs.FS, names []string, last int64) error {
	for len(names) > 1 && zxidOf(names[1]) <= d.Zxid+1 {
		names = names[1:]
	}
	for _, name := range names {
		if zxidOf(name) > last {
			break
		}
		var offset int64
		if name == d.end.file {
			offset = d.end.offset
		}
		content, err := readFrom(logs, name, offset, name == d.growingLog)
		if err == nil {
			err = d.readLog(name, offset, content, last)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readFile returns the content of a regular file.
func readFile(folder fs.FS, name string) ([]byte, error) { return readFrom(folder, name, 0, false) }

// blockBytes is the number of zeros that are taken for the end of a growing log. ZooKeeper preallocates 64 MiB.
const blockBytes = 1 << 20

// readFrom returns the content of a regular file from offset on. If stopsAtZeros is true, it leaves out what follows a block
// of zeros. It refuses a pipe or a device, which may never end.
func readFrom(folder fs.FS, name string, offset int64, stopsAtZeros bool) ([]byte, error) {
	info, err := fs.Stat(folder, name)
	if err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	file, err := folder.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rest := io.NewSectionReader(file.(io.ReaderAt), offset, max(info.Size()-offset, 0))
	step := rest.Size()
	if stopsAtZeros {
		step = blockBytes
	}
	var content []byte
	for left := rest.Size(); left > 0; left -= step {
		before := len(content)
		content = slices.Grow(content, int(min(step, left)))
		block := content[before : before+int(min(step, left))]
		if _, err := io.ReadFull(rest, block); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		content = content[:before+len(block)]
		if stopsAtZeros && bytes.Count(block, []byte{0}) == len(block) {
			break
		}
	}
	return content, nil
}

// zxidOf returns the zxid in the name of a snapshot or log file, or -1 if the name has none.
func zxidOf(name string) int64 {
	_, number, _ := strings.Cut(strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".snappy"), ".")
	zxid, err := strconv.ParseUint(number, 16, 63)
	if err != nil {
		return -1
	}
	return int64(zxid)
}

// listFiles returns the names of the files of one kind, "snapshot" or "log", in increasing zxid
// order.
func listFiles(folder fs.FS, kind string) []string {
	names, _ := fs.Glob(folder, kind+".*") // the pattern is well-formed
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(zxidOf(a), zxidOf(b)) })
	return slices.DeleteFunc(names, func(name string) bool { return zxidOf(name) < 0 })
}
