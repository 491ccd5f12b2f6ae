package datadir

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/protocols/zookeeper/tree"
)

// change returns a transaction without a digest, whose body is a path and then the given numbers.
func change(zxid int64, op tree.Op, path string, numbers ...int32) []byte {
	b := appendInts(appendNumbers(appendInts(appendNumbers(nil, 1), 1), zxid, 0), int32(op))
	return appendInts(appendBuffer(b, []byte(path)), numbers...)
}

// Without digests, only the transactions of the next epoch can show that an epoch has lost its end.
func TestTransactionThatDoesNotFitShowsAGap(t *testing.T) {
	const next = 1<<32 | 1
	create := func(path string, creates int32) []byte {
		return appendInts(append(change(next, tree.Create, path, 0, 0), 0), creates)
	}
	for name, test := range map[string]struct{ fitting, misfitting []byte }{
		"no parent":           {create("/a.1/b", 1), create("/lost/b", 1)},
		"a lost deletion":     {create("/b", 2), create("/a.1", 2)},
		"lost siblings":       {create("/b", 2), create("/b", 3)},
		"no znode for data":   {change(next, tree.SetData, "/a.1", 0, 1), change(next, tree.SetData, "/lost", 0, 1)},
		"a lost version":      {change(next, tree.SetData, "/a.1", 0, 1), change(next, tree.SetData, "/a.1", 0, 2)},
		"no znode for an ACL": {change(next, tree.SetACL, "/a.1", 0, 1), change(next, tree.SetACL, "/lost", 0, 1)},
		"a lost ACL":          {change(next, tree.SetACL, "/a.1", 0, 1), change(next, tree.SetACL, "/a.1", 0, 2)},
	} {
		files := directoryFiles{"snapshot.0": snapshotOf(nil), "log.1": logOf(creation(1)), "log.100000001": logOf(test.fitting)}
		mustRead(t, files)
		files["log.100000001"] = logOf(test.misfitting)
		if _, err := Read(files.folder(), files.folder()); err == nil || !strings.Contains(err.Error(), "are missing") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestZerosBeforeTheLastTransactionAreNoTornWrite(t *testing.T) {
	log := logOf(creation(1), creation(2), creation(3))
	clear(log[len(logOf(creation(1))):len(logOf(creation(1), creation(2)))])
	files := directoryFiles{"snapshot.0": snapshotOf(nil), "log.1": log}
	if _, err := Read(files.folder(), files.folder()); err == nil || !strings.Contains(err.Error(), "followed by valid ones") {
		t.Errorf("got %v", err)
	}
}

func TestIncompleteHeaderIsATornWrite(t *testing.T) {
	for length := range logHeaderBytes {
		d := mustRead(t, directoryFiles{"snapshot.0": snapshotOf(nil), "log.1": logOf(creation(1)), "log.2": logOf()[:length]})
		if d.Zxid != 1 || len(d.TornWrites) != 1 {
			t.Errorf("with %d bytes: zxid %d, torn writes %v", length, d.Zxid, d.TornWrites)
		}
	}
}

// Reading a pipe or a device may never end.
func TestOnlyRegularFilesAreRead(t *testing.T) {
	for name, mode := range map[string]fs.FileMode{"snapshot.0": fs.ModeDevice, "log.1": fs.ModeNamedPipe} {
		folder := directoryFiles{"snapshot.0": snapshotOf(nil), "log.1": logOf(creation(1))}.folder().(fstest.MapFS)
		folder[name].Mode = mode
		if _, err := Read(folder, folder); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
