// Package auditfile keeps the audit log in a bounded number of files of bounded size, as ZooKeeper's
// configuration of Logback does. When the file NAME is full, it becomes NAME.1, that one becomes NAME.2, and
// so on. The oldest is deleted.
//
// The files often share a disk with the data, and a server stops if that is full. So they are kept
// smaller if they would otherwise take more than a quarter of the space that is free without them.
package auditfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/internal/metric"
)

const (
	defaultFiles     = 10
	defaultFileBytes = 10 << 20
	// spaceDivisor is the ratio of the free space to the most that the files take.
	spaceDivisor = 4
	// measureBytes is how much is written between two measurements of the free space.
	measureBytes = 64 << 10
	// checkInterval is how long lines may still go to a file that was renamed, deleted or linked without a Reopen.
	checkInterval = 100 * time.Millisecond
)

// Config configures a File.
type Config struct {
	// Name is the file that is written. A device, a pipe or the standard output is never rolled over.
	Name string
	// Files is the number of files, including the one that is written. 0 stands for 10.
	Files int
	// FileBytes is the largest size of a file, unless its only line is longer. 0 stands for 10 MiB.
	FileBytes int64
	// Log receives a warning if the disk is too small for these limits.
	Log *slog.Logger
}

// A File is an audit log that only its owner can read. Any goroutine may use it.
type File struct {
	config Config
	// diskSpace is metric.DiskSpace, except in tests.
	diskSpace func(folder string) (size, available float64, err error)

	mu sync.Mutex
	// file is nil after a failure to open it, and the next write tries again.
	file *os.File
	// target is config.Name without symbolic links, or "" if it cannot be rolled over.
	target string
	// size is the size of file, and limit the most that the free space allows.
	size, limit int64
	// unmeasured counts the bytes that were written since size and limit were measured.
	unmeasured int64
	// checkedAt is when mustReopen last looked.
	checkedAt time.Time
	hasWarned bool
	isClosed  bool
}

// Open opens the audit log for appending, and creates it and its folder if necessary.
func Open(config Config) (*File, error) {
	config.Files = cmp.Or(config.Files, defaultFiles)
	config.FileBytes = cmp.Or(config.FileBytes, defaultFileBytes)
	f := &File{config: config, diskSpace: metric.DiskSpace}
	if err := f.open(); err != nil {
		return nil, err
	}
	if f.target != "" {
		f.file.Chmod(0o600) // Earlier builds let the group read. This fails if another user owns the file.
	}
	return f, nil
}

// open opens the file under its configured name.
func (f *File) open() error {
	name := f.config.Name
	if _, err := privatefile.Resolve(name); errors.Is(err, privatefile.ErrForeign) {
		return err
	}
	if stream := standardStreamAt(name); stream != nil {
		f.file, f.target = stream, ""
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := privatefile.Open(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY)
	if err != nil {
		return err
	}
	f.file, f.target = file, ""
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		resolved, _ := filepath.EvalSymlinks(name)
		f.target = cmp.Or(resolved, name)
		f.measure()
	}
	return nil
}

// standardStreamAt returns the standard output or error if name leads to it, and otherwise nil. It belongs to
// whoever started the server, and may be a socket or another user's pipe, which cannot be opened by name.
func standardStreamAt(name string) *os.File {
	named, _ := os.Stat(name)
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if info, _ := stream.Stat(); os.SameFile(info, named) {
			return stream
		}
	}
	return nil
}

// closeFile closes a file, which may be nil, unless it is the standard output or error.
func closeFile(file *os.File) error {
	if file == os.Stdout || file == os.Stderr {
		return nil
	}
	return file.Close()
}

// nameOf returns the name of the file that has been rolled over the given number of times.
func (f *File) nameOf(age int) string {
	if age == 0 {
		return f.target
	}
	return fmt.Sprintf("%s.%d", f.target, age)
}

// measure updates size, which logrotate may have reset, and limit.
func (f *File) measure() {
	f.unmeasured, f.limit = 0, f.config.FileBytes
	if info, err := f.file.Stat(); err == nil {
		f.size = info.Size()
	}
	diskBytes, available, err := f.diskSpace(filepath.Dir(f.target))
	if err != nil || diskBytes == 0 { // Some file systems report no size.
		return
	}
	for age := range f.config.Files {
		if info, err := os.Stat(f.nameOf(age)); err == nil {
			available += float64(info.Size())
		}
	}
	f.limit = min(f.limit, int64(available)/spaceDivisor/int64(f.config.Files))
	if f.limit < f.config.FileBytes && !f.hasWarned {
		f.hasWarned = true
		f.config.Log.Warn("the audit log keeps smaller files than are configured, so that it cannot fill the disk", "file", f.target, "bytes", f.limit,
			"hint", "free some space, or move the audit log to another disk")
	}
}

// Write appends whole lines. It never divides one between two files, and fails rather than exceed the limits.
func (f *File) Write(lines []byte) (written int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isClosed {
		return 0, fs.ErrClosed
	}
	if f.file == nil {
		err = f.open()
	} else if f.mustReopen() {
		f.reopen() // If this fails, the old file is better than none.
	}
	for err == nil && written < len(lines) {
		part := f.fittingLines(lines[written:])
		if len(part) == 0 {
			if err = f.rollOver(); err != nil {
				err = fmt.Errorf("the file is full, and lines are dropped until the server may rename and create files in its folder: %w", err)
			}
			continue
		}
		var n int
		n, err = f.file.Write(part)
		written += n
		f.size += int64(n)
		f.unmeasured += int64(len(part))
	}
	return written, err
}

// mustReopen reports whether another program has renamed, deleted or linked the file. It looks at most once in
// checkInterval.
func (f *File) mustReopen() bool {
	if f.target == "" || time.Since(f.checkedAt) < checkInterval {
		return false
	}
	f.checkedAt = time.Now()
	written, _ := f.file.Stat()
	named, _ := os.Stat(f.config.Name)
	return !os.SameFile(written, named) || privatefile.HasOtherLinks(written)
}

// fittingLines returns as many of the lines as fit into the file, and at least one if that is empty.
func (f *File) fittingLines(lines []byte) []byte {
	if f.target == "" {
		return lines
	}
	if f.unmeasured >= measureBytes {
		f.measure()
	}
	room := max(f.limit-f.size, 0)
	if int64(len(lines)) <= room {
		return lines
	}
	end := bytes.LastIndexByte(lines[:room], '\n') + 1
	if end == 0 && f.size == 0 {
		end = cmp.Or(bytes.IndexByte(lines, '\n')+1, len(lines))
	}
	return lines[:end]
}

// rollOver deletes the oldest file, renames the others, and begins a new one.
func (f *File) rollOver() error {
	oldest := f.config.Files - 1
	if err := os.Remove(f.nameOf(oldest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for age := oldest; age > 0; age-- {
		if err := os.Rename(f.nameOf(age-1), f.nameOf(age)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	f.file.Close()
	f.file = nil
	return f.open()
}

// Reopen opens the file under its name again, after another program has renamed it. If that fails, the
// old file stays in use.
func (f *File) Reopen() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reopen()
}

// reopen is Reopen for a caller that holds f.mu.
func (f *File) reopen() error {
	old := f.file
	if err := f.open(); err != nil {
		return err
	}
	closeFile(old)
	return nil
}

// Close closes the file.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isClosed = true
	return closeFile(f.file)
}
