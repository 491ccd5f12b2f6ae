package supervisor

import "quorumlab/network/wal"

// FS returns the machine's file system, with an fsync that does not return while the disk hangs.
func (i *Injector) FS() wal.FS { return hangingFS{injector: i} }

// awaitDisk blocks for as long as the disk hangs.
func (i *Injector) awaitDisk() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for i.hung {
		i.resumed.Wait()
	}
}

// hangingFS is the real file system, except that its fsyncs block while the injector's disk hangs.
type hangingFS struct {
	wal.OS
	injector *Injector
}

// Create implements wal.FS.
func (f hangingFS) Create(name string) (wal.File, error) { return f.wrap(f.OS.Create(name)) }

// Open implements wal.FS.
func (f hangingFS) Open(name string) (wal.File, error) { return f.wrap(f.OS.Open(name)) }

// wrap turns the result of Create or Open into a hangingFile.
func (f hangingFS) wrap(file wal.File, err error) (wal.File, error) {
	if err != nil {
		return nil, err
	}
	return hangingFile{File: file, injector: f.injector}, nil
}

// SyncFolder implements wal.FS.
func (f hangingFS) SyncFolder(name string) error {
	f.injector.awaitDisk()
	return f.OS.SyncFolder(name)
}

// hangingFile is a file whose Sync blocks while the injector's disk hangs.
type hangingFile struct {
	wal.File
	injector *Injector
}

// Sync implements wal.File.
func (f hangingFile) Sync() error {
	f.injector.awaitDisk()
	return f.File.Sync()
}
