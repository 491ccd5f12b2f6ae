package supervisor

import "quorumlab/network/wal"

// FS returns the machine's file system, with an fsync that does not return while the disk hangs.
func (i *Injector) FS() wal.FS { return hangingFS{injector: i} }

// awaitDisk returns when the disk does not hang.
func (i *Injector) awaitDisk() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for i.hung {
		i.resumed.Wait()
	}
}

type hangingFS struct {
	wal.OS
	injector *Injector
}

func (f hangingFS) Create(name string) (wal.File, error) { return f.wrap(f.OS.Create(name)) }

func (f hangingFS) Open(name string) (wal.File, error) { return f.wrap(f.OS.Open(name)) }

func (f hangingFS) wrap(file wal.File, err error) (wal.File, error) {
	if err != nil {
		return nil, err
	}
	return hangingFile{File: file, injector: f.injector}, nil
}

func (f hangingFS) SyncFolder(name string) error {
	f.injector.awaitDisk()
	return f.OS.SyncFolder(name)
}

type hangingFile struct {
	wal.File
	injector *Injector
}

func (f hangingFile) Sync() error {
	f.injector.awaitDisk()
	return f.File.Sync()
}
