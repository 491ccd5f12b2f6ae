package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Folder is a version-2 folder: its file names and a way to open a file.
type Folder struct {
	Names []string
	Open  func(name string) (io.ReadCloser, error)
}

// Errors for folders that hold only part of a server's data. A server writes a snapshot when it
// starts, and a log with its first transaction; a snapshot is incomplete without the log.
var (
	ErrNoSnapshot = errors.New("there is no snapshot")
	ErrNoLog      = errors.New("there is no log")
)

// Read returns the data of a server whose snapshots and logs are in two folders, or in one.
// It takes the newest intact snapshot, provided the logs have everything after it.
func Read(snapshots, logs Folder) (*Data, error) {
	var d *Data
	var passed []error
	names := files(snapshots.Names, "snapshot")
	if len(names) > 0 && len(files(logs.Names, "log")) == 0 {
		return nil, ErrNoLog
	}
	for _, name := range slices.Backward(names) {
		err := snapshots.read(name, func(from io.Reader) (err error) {
			d, err = ReadSnapshot(name, from)
			return err
		})
		if err == nil {
			break
		}
		if _, damaged := errors.AsType[*Damage](err); !damaged {
			return nil, err
		}
		d, passed = nil, append(passed, err)
	}
	if d == nil {
		return nil, errors.Join(append(passed, ErrNoSnapshot)...)
	}
	for _, name := range behind(logs.Names, d.Zxid) {
		if err := logs.read(name, func(from io.Reader) error { return d.ReadLog(name, from) }); err != nil {
			return nil, errors.Join(append(passed, err)...)
		}
	}
	if newest, _ := numbered(names[len(names)-1], "snapshot"); d.Zxid < newest {
		return nil, errors.Join(append(passed, fmt.Errorf("and the logs end at transaction 0x%x, before it", d.Zxid))...)
	}
	d.Passed = passed
	return d, nil
}

func (f Folder) read(name string, read func(io.Reader) error) error {
	file, err := f.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return read(file)
}

// numbered returns the zxid in a file name, or false if the file is of another kind.
func numbered(name, kind string) (int64, bool) {
	rest, ok := strings.CutPrefix(name, kind+".")
	if kind == "snapshot" {
		rest = strings.TrimSuffix(strings.TrimSuffix(rest, ".gz"), ".snappy")
	}
	zxid, err := strconv.ParseUint(rest, 16, 63)
	return int64(zxid), ok && err == nil
}

// files returns the files of one kind, in increasing zxid order.
func files(names []string, kind string) []string {
	of := slices.DeleteFunc(slices.Clone(names), func(name string) bool { _, ok := numbered(name, kind); return !ok })
	slices.SortFunc(of, func(a, b string) int {
		first, _ := numbered(a, kind)
		second, _ := numbered(b, kind)
		return cmp.Or(cmp.Compare(first, second), strings.Compare(a, b))
	})
	return of
}

// behind returns the logs that may have transactions after a zxid, in order.
func behind(names []string, zxid int64) []string {
	logs := files(names, "log")
	for len(logs) > 1 {
		if next, _ := numbered(logs[1], "log"); next > zxid+1 {
			break
		}
		logs = logs[1:]
	}
	return logs
}
