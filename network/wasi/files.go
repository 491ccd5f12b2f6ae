package wasi

import (
	"math"

	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/external/files"
)

// This file implements the calls on open files and directories. Those that take a path are in
// paths.go.

// diskFile is an open file or directory on the program's disk.
type diskFile struct {
	baseResource
	*files.File
	// offset is the position of the next read or write.
	offset int64
	// isReadable and isWritable hold the rights with which a file was opened.
	isReadable, isWritable bool
	// listing holds a directory's entries as they were when the program began to read them.
	listing []files.Info
}

// typeOf returns the WASI type of a file or directory.
func typeOf(info files.Info) byte {
	if info.IsDirectory {
		return typeDirectory
	}
	return typeRegular
}

// fileType returns typeRegular or typeDirectory.
func (f *diskFile) fileType() byte { return typeOf(f.Stat()) }

// Read reads at the current offset, and advances it.
func (f *diskFile) Read(buffer []byte) (int, errno.Code) {
	switch {
	case f.Stat().IsDirectory:
		return 0, errno.IsDirectory
	case !f.isReadable:
		return 0, errno.BadFile
	}
	n := f.ReadAt(buffer, f.offset)
	f.offset += int64(n)
	return n, errno.Success
}

// Write writes at the current offset, and advances it.
func (f *diskFile) Write(data []byte) (int, errno.Code) {
	if !f.isWritable {
		return 0, errno.BadFile
	}
	if code := f.WriteAt(data, f.offset); code != errno.Success {
		return 0, code
	}
	f.offset += int64(len(data))
	return len(data), errno.Success
}

// Close closes the file.
func (f *diskFile) Close() { f.File.Close() }

// pendingSync is an fsync that a program has started by opening /fsync/FD.
type pendingSync struct {
	baseResource
	sync *files.Sync
}

// CanRead reports whether the fsync has ended.
func (s pendingSync) CanRead() bool { return s.sync.Result != errno.Again }

// Read returns no bytes, but the result of the fsync.
func (s pendingSync) Read([]byte) (int, errno.Code) { return 0, s.sync.Result }

// onFile returns a system call that passes f the file on the disk that its first argument names.
// For any other open descriptor, the call returns otherwise.
func onFile(otherwise errno.Code, f func(p *instance, file *diskFile, args []uint64) errno.Code) systemCall {
	return onDescriptor(func(p *instance, d *descriptor, args []uint64) errno.Code {
		if file, is := d.resource.(*diskFile); is {
			return f(p, file, args)
		}
		return otherwise
	})
}

// provideFiles registers the calls for files and directories.
func provideFiles(replace replacer) {
	replace("fd_pread", onFile(errno.IllegalSeek, (*instance).pread), i32, i32, i32, i64, i32)
	replace("fd_pwrite", onFile(errno.IllegalSeek, (*instance).pwrite), i32, i32, i32, i64, i32)
	replace("fd_seek", onFile(errno.IllegalSeek, (*instance).seek), i32, i64, i32, i32)
	replace("fd_tell", onFile(errno.IllegalSeek, (*instance).tell), i32, i32)
	replace("fd_filestat_get", onDescriptor((*instance).filestatGet), i32, i32)
	replace("fd_filestat_set_size", onFile(errno.Invalid, (*instance).truncate), i32, i64)
	replace("fd_allocate", onFile(errno.Invalid, (*instance).allocate), i32, i64, i64)
	replace("fd_readdir", onFile(errno.NotSupported, (*instance).readdir), i32, i32, i32, i64, i32)
	replace("fd_sync", onFile(errno.Success, (*instance).sync), i32)
	replace("fd_datasync", onFile(errno.Success, (*instance).sync), i32)
	providePaths(replace)
}

// pread implements fd_pread(fd, vectors, count, offset, resultAddress).
func (p *instance) pread(file *diskFile, args []uint64) errno.Code {
	positioned := *file
	if positioned.offset = int64(args[3]); positioned.offset < 0 {
		return errno.Invalid
	}
	return p.transfer(args[1], args[2], args[4], positioned.Read)
}

// pwrite implements fd_pwrite(fd, vectors, count, offset, resultAddress).
func (p *instance) pwrite(file *diskFile, args []uint64) errno.Code {
	positioned := *file
	if positioned.offset = int64(args[3]); positioned.offset < 0 {
		return errno.Invalid
	}
	return p.syncIfFlagged(p.descriptor(args[0]), p.transfer(args[1], args[2], args[4], positioned.Write))
}

// seek implements fd_seek(fd, offset, whence, resultAddress).
func (p *instance) seek(file *diskFile, args []uint64) errno.Code {
	origins := [...]int64{0, file.offset, file.Stat().Size}
	if args[2] >= uint64(len(origins)) || origins[args[2]]+int64(args[1]) < 0 {
		return errno.Invalid
	}
	file.offset = origins[args[2]] + int64(args[1])
	littleEndian.PutUint64(p.memoryAt(args[3], 8), uint64(file.offset))
	return errno.Success
}

// tell implements fd_tell(fd, resultAddress).
func (p *instance) tell(file *diskFile, args []uint64) errno.Code {
	littleEndian.PutUint64(p.memoryAt(args[1], 8), uint64(file.offset))
	return errno.Success
}

// filestatGet implements fd_filestat_get(fd, resultAddress).
func (p *instance) filestatGet(d *descriptor, args []uint64) errno.Code {
	p.storeFilestat(d.resource, args[1])
	return errno.Success
}

// storeFilestat describes a resource at an address. All times of all files are the same.
func (p *instance) storeFilestat(r resource, address uint64) {
	var info files.Info
	if file, is := r.(*diskFile); is {
		info = file.Stat()
	}
	const device, links, time = 1, 1, uint64(epoch)
	stat := p.memoryAt(address, 64)
	for i, field := range [...]uint64{device, info.Inode, uint64(r.fileType()), links, uint64(info.Size), time, time, time} {
		littleEndian.PutUint64(stat[8*i:], field)
	}
}

// truncate implements fd_filestat_set_size(fd, size).
func (p *instance) truncate(file *diskFile, args []uint64) errno.Code {
	return p.resize(file, args[1])
}

// allocate implements fd_allocate(fd, offset, length).
func (p *instance) allocate(file *diskFile, args []uint64) errno.Code {
	return p.resize(file, max(args[1]+args[2], uint64(file.Stat().Size)))
}

// resize sets the size of a file, and charges the program for the added bytes.
func (p *instance) resize(file *diskFile, size uint64) errno.Code {
	if !file.isWritable || size > math.MaxInt64 {
		return errno.Invalid
	}
	before := file.Stat().Size
	code := file.Truncate(int64(size))
	p.spendFuel(uint64(max(0, file.Stat().Size-before)) / 64)
	return code
}

// readdir implements fd_readdir(fd, buffer, length, cookie, resultAddress). A cookie is an index
// into the listing. The last entry is cut off if the buffer is too small, as WASI demands.
func (p *instance) readdir(file *diskFile, args []uint64) errno.Code {
	if !file.Stat().IsDirectory {
		return errno.NotDirectory
	}
	if args[3] == 0 {
		file.listing = file.List()
	}
	buffer, used := p.memoryAt(args[1], args[2]), 0
	for i := args[3]; i < uint64(len(file.listing)) && used < len(buffer); i++ {
		info := file.listing[i]
		entry := littleEndian.AppendUint64(littleEndian.AppendUint64(nil, i+1), info.Inode)
		entry = append(littleEndian.AppendUint32(entry, uint32(len(info.Name))), typeOf(info), 0, 0, 0)
		used += copy(buffer[used:], append(entry, info.Name...))
	}
	littleEndian.PutUint32(p.memoryAt(args[4], 4), uint32(used))
	return errno.Success
}

// sync implements fd_sync(fd) and fd_datasync(fd). It suspends the whole program until the
// simulator ends the fsync.
func (p *instance) sync(file *diskFile, _ []uint64) errno.Code {
	s := file.StartSync()
	for s.Result == errno.Again {
		p.wait(0)
	}
	return s.Result
}

// syncIfFlagged follows a successful write with an fsync if the file was opened with O_SYNC or
// O_DSYNC. It returns the result of both.
func (p *instance) syncIfFlagged(d *descriptor, writeResult errno.Code) errno.Code {
	if file, is := d.resource.(*diskFile); is && writeResult == errno.Success && d.flags&(flagSync|flagDataSync) != 0 {
		return p.sync(file, nil)
	}
	return writeResult
}
