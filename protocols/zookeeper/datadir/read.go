package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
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
// newest intact snapshot, and fails unless the logs hold all later transactions.
func Read(snapshots, logs fs.FS) (*Data, error) {
	if len(listFiles(snapshots, "snapshot")) > 0 && len(listFiles(logs, "log")) == 0 {
		return nil, ErrNoLog
	}
	return read(snapshots, logs)
}

// ReadWithoutLog is like Read, for a server that is known to have no logs in any other directory.
func ReadWithoutLog(snapshots fs.FS) (*Data, error) { return read(snapshots, snapshots) }

// read implements Read, but does not require a log.
func read(snapshots, logs fs.FS) (*Data, error) {
	names, logNames := listFiles(snapshots, "snapshot"), listFiles(logs, "log")
	var skipped []error
	for _, name := range slices.Backward(names) {
		content, err := fs.ReadFile(snapshots, name)
		if err != nil {
			return nil, err
		}
		d, err := readSnapshot(name, content)
		if err != nil {
			skipped = append(skipped, err)
			continue
		}
		if err = d.readLogs(logs, logNames); err == nil && d.Zxid < zxidOf(names[len(names)-1]) {
			err = fmt.Errorf("the logs end at transaction 0x%x, before the newest snapshot", d.Zxid)
		}
		if err != nil {
			return nil, errors.Join(append(skipped, err)...)
		}
		d.SkippedSnapshots = skipped
		return d, nil
	}
	return nil, errors.Join(append(skipped, ErrNoSnapshot)...)
}

// readLogs replays, in order, the log files that may hold transactions after the snapshot.
func (d *Data) readLogs(logs fs.FS, names []string) error {
	for len(names) > 1 && zxidOf(names[1]) <= d.Zxid+1 {
		names = names[1:]
	}
	for _, name := range names {
		content, err := fs.ReadFile(logs, name)
		if err == nil {
			err = d.readLog(name, content)
		}
		if err != nil {
			return err
		}
	}
	return nil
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
