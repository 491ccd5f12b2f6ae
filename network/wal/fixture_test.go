package wal_test

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// fileCall is one call of a method of wal.FS or wal.File.
type fileCall struct{ method, path string }

// is reports whether the call is of the given method, on a file whose name begins with prefix.
func (c fileCall) is(method, prefix string) bool {
	return c.method == method && strings.HasPrefix(filepath.Base(c.path), prefix)
}

// hookedFS is a file system in which a test can delay or fail any call.
type hookedFS struct {
	wal.FS
	// hook, if not nil, runs before each call. If it returns an error, the call fails.
	hook func(fileCall) error
	// open counts the open files and the locks.
	open atomic.Int64
}

func (h *hookedFS) call(method, path string, operation func(path string) error) error {
	if h.hook != nil {
		if err := h.hook(fileCall{method, path}); err != nil {
			return err
		}
	}
	return operation(path)
}

func callWithResult[T any](h *hookedFS, method, path string, operation func(string) (T, error)) (result T, err error) {
	err = h.call(method, path, func(string) error {
		result, err = operation(path)
		return err
	})
	return result, err
}

func (h *hookedFS) openWith(method, path string, open func(string) (wal.File, error)) (wal.File, error) {
	file, err := callWithResult(h, method, path, open)
	if err != nil {
		return nil, err
	}
	h.open.Add(1)
	return hookedFile{file, &hookedCloser{closer: file, fs: h, path: path}}, nil
}

func (h *hookedFS) Lock(path string) (io.Closer, error) {
	lock, err := callWithResult(h, "Lock", path, h.FS.Lock)
	if err != nil {
		return nil, err
	}
	h.open.Add(1)
	return &hookedCloser{closer: lock, fs: h, path: path}, nil
}

func (h *hookedFS) Create(path string) (wal.File, error) {
	return h.openWith("Create", path, h.FS.Create)
}

func (h *hookedFS) Open(path string) (wal.File, error) { return h.openWith("Open", path, h.FS.Open) }

func (h *hookedFS) List(path string) ([]string, error) {
	return callWithResult(h, "List", path, h.FS.List)
}

func (h *hookedFS) Remove(path string) error { return h.call("Remove", path, h.FS.Remove) }

func (h *hookedFS) RemoveGradually(path string) error {
	return h.call("RemoveGradually", path, h.FS.Remove)
}

func (h *hookedFS) Truncate(path string, size int64) error {
	return h.call("Truncate", path, func(string) error { return h.FS.Truncate(path, size) })
}

func (h *hookedFS) MakeFolder(path string) error { return h.call("MakeFolder", path, h.FS.MakeFolder) }

func (h *hookedFS) SyncFolder(path string) error { return h.call("SyncFolder", path, h.FS.SyncFolder) }

func (h *hookedFS) Rename(from, to string) error {
	return h.call("Rename", to, func(string) error { return h.FS.Rename(from, to) })
}

// hookedCloser closes a file or lock of a hookedFS. Like the kernel, it does so even if it returns an error.
type hookedCloser struct {
	closer   io.Closer
	fs       *hookedFS
	path     string
	isClosed bool
}

func (c *hookedCloser) Close() error {
	if c.isClosed {
		return errors.New("the file is already closed")
	}
	c.isClosed = true
	c.fs.open.Add(-1)
	err := c.closer.Close()
	return c.fs.call("Close", c.path, func(string) error { return err })
}

// hookedFile is an open file of a hookedFS.
type hookedFile struct {
	file wal.File
	*hookedCloser
}

func (f hookedFile) Claim() error { return f.file.Claim() }

func (f hookedFile) ReadAt(b []byte, at int64) (int, error) {
	return callWithResult(f.fs, "ReadAt", f.path, func(string) (int, error) { return f.file.ReadAt(b, at) })
}

func (f hookedFile) WriteAt(b []byte, at int64) (int, error) {
	return callWithResult(f.fs, "WriteAt", f.path, func(string) (int, error) { return f.file.WriteAt(b, at) })
}

func (f hookedFile) Sync() error {
	return f.fs.call("Sync", f.path, func(string) error { return f.file.Sync() })
}

// fixture is a store in memory and in virtual time. Its folders are /node and /log, and each batch
// starts a new segment.
type fixture struct {
	t        *testing.T
	memory   *memoryFS
	files    *hookedFS
	options  wal.Options
	store    *wal.Store
	listener *syncListener
	// mark is that of the latest Persist.
	mark uint64
}

// withFixture runs a test whose store is not open yet, and checks that no file, lock or goroutine remains.
func withFixture(t *testing.T, test func(f *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, memory: newMemoryFS()}
		f.files = &hookedFS{FS: f.memory}
		f.options = wal.Options{
			Codec: recordCodec(t), FS: f.files, LogDir: "/log", SegmentBytes: 1, Monitor: wal.NewMonitor(0, slog.New(slog.DiscardHandler)),
		}
		defer f.close()
		test(f)
	})
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) open() (disk protocols.Disk) {
	f.t.Helper()
	f.store, f.listener, disk = recoverStore(f.t, "/node", f.options)
	return disk
}

func (f *fixture) close() {
	f.t.Helper()
	if f.store != nil {
		f.must(f.store.Close())
	}
	if open, stats := f.files.open.Load(), f.options.Monitor.Stats(); open != 0 || stats.File != "" {
		f.t.Errorf("%d files or locks are still open, and the monitor reports %+v", open, stats)
	}
}

// persist queues writes, and waits until the store has nothing more that it can do.
func (f *fixture) persist(writes ...protocols.Write) {
	f.mark++
	f.store.Persist(protocols.Persist{Mark: f.mark, Writes: writes})
	virtualtime.Sleep(time.Second)
	synctest.Wait()
}

// paths returns the sorted paths of the files in both folders whose names begin with prefix.
func paths(files *memoryFS, prefix string) (all []string) {
	for _, folder := range []string{"/node", "/log"} {
		names, _ := files.List(folder) // A missing folder has no files.
		for _, name := range names {
			if strings.HasPrefix(name, prefix) {
				all = append(all, filepath.Join(folder, name))
			}
		}
	}
	slices.Sort(all)
	return all
}

// afterPowerFailure returns what a store would recover if the power failed now.
func (f *fixture) afterPowerFailure() protocols.Disk {
	f.t.Helper()
	options := f.options
	options.FS = f.memory.crash()
	store, _, disk := recoverStore(f.t, "/node", options)
	f.must(store.Close())
	return disk
}

// injectAt runs fault before the n-th call from now on. The result then points to that call.
func (f *fixture) injectAt(n int64, fault func() error) *fileCall {
	var calls atomic.Int64
	affected := new(fileCall)
	f.files.hook = func(call fileCall) error {
		if calls.Add(1) != n {
			return nil
		}
		*affected = call
		return fault()
	}
	return affected
}

// forEachCall runs a test with n = 1, 2, ..., until it reports that there was no n-th call.
func forEachCall(t *testing.T, test func(f *fixture, n int64) (wasInjected bool)) {
	for n, more := int64(1), true; more; n++ {
		withFixture(t, func(f *fixture) { more = test(f, n) })
		if n == 1 && !more {
			t.Error("no fault was injected")
		}
	}
}
