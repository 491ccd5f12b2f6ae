package wal_test

import (
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"quorumlab/network/wal"
)

// memoryFS is a wal.FS in memory that can simulate a power failure. The content of a file and the entries of a
// folder are durable only once that file or that folder has been synced. The model follows that of Pebble's MemFS.
type memoryFS struct {
	mu     sync.Mutex
	root   *inode
	locked map[string]bool
}

// An inode is a folder if its entries are not nil, and otherwise a file.
type inode struct {
	data, syncedData       []byte
	entries, syncedEntries map[string]*inode
}

func newFolderInode() *inode { return &inode{entries: map[string]*inode{}} }

func newMemoryFS() *memoryFS { return &memoryFS{root: newFolderInode(), locked: map[string]bool{}} }

// crash returns what a power failure would leave now, if it kept nothing that is not durable.
func (m *memoryFS) crash() *memoryFS { return m.crashKeeping(0, 0) }

// crashKeeping is like crash, but each block of a file and each change to a folder survives with the given probability.
func (m *memoryFS) crashKeeping(percent int, seed uint64) *memoryFS {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := rand.New(rand.NewPCG(seed, 0))
	crashed := newMemoryFS()
	crashed.root = m.root.afterCrash(func() bool { return r.IntN(100) < percent })
	return crashed
}

// afterCrash returns a durable copy. A name that was removed returns unless its folder was synced.
func (n *inode) afterCrash(survives func() bool) *inode {
	if n.entries != nil {
		kept := newFolderInode()
		maps.Copy(kept.entries, n.syncedEntries)
		for _, name := range slices.Sorted(maps.Keys(n.entries)) {
			if survives() {
				kept.entries[name] = n.entries[name]
			}
		}
		for _, name := range slices.Sorted(maps.Keys(kept.entries)) {
			kept.entries[name] = kept.entries[name].afterCrash(survives)
		}
		kept.syncedEntries = maps.Clone(kept.entries)
		return kept
	}
	const blockBytes = 4096
	kept := &inode{data: slices.Clone(n.syncedData)}
	for at := 0; at < len(n.data); at += blockBytes {
		if survives() {
			kept.write(n.data[at:min(at+blockBytes, len(n.data))], at)
		}
	}
	kept.syncedData = slices.Clone(kept.data)
	return kept
}

func (n *inode) write(b []byte, at int) {
	n.data = append(n.data, make([]byte, max(at+len(b)-len(n.data), 0))...)
	copy(n.data[at:], b)
}

// find returns the inode at a path, or nil.
func (m *memoryFS) find(name string) *inode {
	n := m.root
	for part := range strings.SplitSeq(name, "/") {
		if part != "" && n != nil {
			n = n.entries[part]
		}
	}
	return n
}

// with calls use for the inode at a path, and returns an error if there is none.
func (m *memoryFS) with(name string, use func(*inode)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.find(name)
	if n == nil {
		return &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	use(n)
	return nil
}

func (m *memoryFS) Create(name string) (wal.File, error) {
	file := &memoryFile{fs: m, name: name, inode: &inode{}}
	return file, m.with(path.Dir(name), func(folder *inode) { folder.entries[path.Base(name)] = file.inode })
}

func (m *memoryFS) Open(name string) (wal.File, error) {
	file := &memoryFile{fs: m, name: name}
	return file, m.with(name, func(n *inode) { file.inode = n })
}

func (m *memoryFS) Rename(from, to string) error {
	return m.with(from, func(n *inode) {
		delete(m.find(path.Dir(from)).entries, path.Base(from))
		m.find(path.Dir(to)).entries[path.Base(to)] = n
	})
}

func (m *memoryFS) Remove(name string) error {
	return m.with(name, func(*inode) { delete(m.find(path.Dir(name)).entries, path.Base(name)) })
}

func (m *memoryFS) RemoveGradually(name string) error { return m.Remove(name) }

func (m *memoryFS) Truncate(name string, size int64) error {
	return m.with(name, func(n *inode) {
		n.data = n.data[:min(int(size), len(n.data))]
		n.syncedData = slices.Clone(n.data)
	})
}

func (m *memoryFS) List(name string) (names []string, err error) {
	err = m.with(name, func(n *inode) { names = slices.Collect(maps.Keys(n.entries)) })
	return names, err
}

func (m *memoryFS) MakeFolder(name string) error {
	return m.with(path.Dir(name), func(parent *inode) {
		if parent.entries[path.Base(name)] == nil {
			parent.entries[path.Base(name)] = newFolderInode()
		}
	})
}

func (m *memoryFS) SyncFolder(name string) error {
	return m.with(name, func(n *inode) { n.syncedEntries = maps.Clone(n.entries) })
}

func (m *memoryFS) Lock(name string) (io.Closer, error) {
	if _, err := m.Create(name); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locked[name] {
		return nil, syscall.EAGAIN
	}
	m.locked[name] = true
	return &memoryFile{fs: m, lock: name}, nil
}

// content returns a copy of what a file holds.
func (m *memoryFS) content(t *testing.T, name string) (content []byte) {
	t.Helper()
	if err := m.with(name, func(n *inode) { content = slices.Clone(n.data) }); err != nil {
		t.Fatal(err)
	}
	return content
}

// replace changes what a file holds, as damage would.
func (m *memoryFS) replace(name string, content []byte) {
	m.with(name, func(n *inode) { n.data, n.syncedData = content, slices.Clone(content) })
}

// memoryFile is an open file or a lock of a memoryFS. It panics if it is used after Close.
type memoryFile struct {
	fs    *memoryFS
	name  string
	inode *inode
	lock  string
}

func (f *memoryFile) Claim() error {
	if found, err := f.fs.Open(f.name); err != nil || found.(*memoryFile).inode != f.inode {
		return wal.ErrVanished
	}
	return nil
}

func (f *memoryFile) ReadAt(b []byte, at int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if n := copy(b, f.inode.data[min(int(at), len(f.inode.data)):]); n < len(b) {
		return n, io.EOF
	}
	return len(b), nil
}

func (f *memoryFile) WriteAt(b []byte, at int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	f.inode.write(b, int(at))
	return len(b), nil
}

func (f *memoryFile) Sync() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	f.inode.syncedData = append(f.inode.syncedData[:0], f.inode.data...)
	return nil
}

func (f *memoryFile) Close() error {
	m := f.fs
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.locked, f.lock)
	f.fs = nil
	return nil
}

// A file system that forgot nothing would let every test of a crash pass.
func TestMemoryFSForgetsWhatIsNotDurable(t *testing.T) {
	m := newMemoryFS()
	file, _ := m.Create("/file")
	file.WriteAt([]byte("durable"), 0)
	file.Sync()
	if _, err := m.crash().Open("/file"); err == nil {
		t.Error("the file has survived without a sync of its folder")
	}
	m.SyncFolder("/")
	file.WriteAt([]byte("volatile"), 0)
	m.Rename("/file", "/renamed")
	if none, all := m.crash().content(t, "/file"), m.crashKeeping(100, 0).content(t, "/renamed"); string(none) != "durable" || string(all) != "volatile" {
		t.Errorf("the crashes leave %q and %q", none, all)
	}
}
