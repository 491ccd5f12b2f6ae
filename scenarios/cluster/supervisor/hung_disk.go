package supervisor

import "quorumlab/network/wal"

// FS returns the machine's file system, wrapped so that fsyncs block while an injected fault makes
// the disk hang.
func (i *Injector) FS() wal.FS { return hangingFS{injector: i} }

// awaitDisk blocks for as long as an injected fault makes the disk hang.
func (i *Injector) awaitDisk() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for i.hung {
		i.resumed.Wait()
	}
}

// hangingFS is the real file system, except that its fsyncs block while an injected fault makes the
// disk hang.
type hangingFS struct {
	wal.OS
	injector *Injector
}

// Create makes an empty file whose fsyncs block while an injected fault makes the disk hang.
func (f hangingFS) Create(name string) (wal.File, error) { return f.wrap(f.OS.Create(name)) }

// Open opens a file whose fsyncs block while an injected fault makes the disk hang.
func (f hangingFS) Open(name string) (wal.File, error) { return f.wrap(f.OS.Open(name)) }

// wrap makes the fsyncs of a newly opened file block while an injected fault makes the disk hang.
// It passes err on if that is not nil.
func (f hangingFS) wrap(file wal.File, err error) (wal.File, error) {
	if err != nil {
		return nil, err
	}
	return hangingFile{File: file, injector: f.injector}, nil
}

// SyncFolder fsyncs a folder. It first blocks for as long as an injected fault makes the disk hang.
func (f hangingFS) SyncFolder(name string) error {
	f.injector.awaitDisk()
	return f.OS.SyncFolder(name)
}

// hangingFile is a file whose Sync blocks while an injected fault makes the disk hang.
type hangingFile struct {
	wal.File
	injector *Injector
}

// Sync fsyncs the file. It first blocks for as long as an injected fault makes the disk hang.
func (f hangingFile) Sync() error {
	f.injector.awaitDisk()
	return f.File.Sync()
}
