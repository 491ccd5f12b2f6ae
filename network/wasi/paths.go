package wasi

import (
	"path"
	"strconv"
	"strings"

	"quorumlab/protocols/external"
	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/external/files"
)

// rootDirectory is the folder "/", which is the only preopened one. The disk, the sockets and the
// asynchronous fsyncs have paths below it. It cannot be listed.
type rootDirectory struct{ baseResource }

// fileType returns typeDirectory.
func (rootDirectory) fileType() byte { return typeDirectory }

// providePaths registers the calls that take a path.
func providePaths(replace replacer) {
	always := func(code errno.Code) systemCall { return func(*instance, []uint64) errno.Code { return code } }
	replace("fd_prestat_get", (*instance).prestatGet, i32, i32)
	replace("fd_prestat_dir_name", (*instance).prestatName, i32, i32, i32)
	replace("path_open", (*instance).pathOpen, i32, i32, i32, i32, i32, i64, i64, i32, i32)
	replace("path_filestat_get", (*instance).pathFilestatGet, i32, i32, i32, i32, i32)
	replace("path_create_directory", onPath(errno.Success, (*files.File).Mkdir), i32, i32, i32)
	replace("path_unlink_file", onPath(errno.NoEntry, func(f *files.File, name string) errno.Code { return f.Remove(name, false) }), i32, i32, i32)
	replace("path_remove_directory", onPath(errno.NoEntry, func(f *files.File, name string) errno.Code { return f.Remove(name, true) }), i32, i32, i32)
	replace("path_rename", (*instance).pathRename, i32, i32, i32, i32, i32, i32)
	replace("path_readlink", always(errno.Invalid), i32, i32, i32, i32, i32, i32) // No file is a link.
	replace("path_link", always(errno.NotSupported), i32, i32, i32, i32, i32, i32, i32)
	replace("path_symlink", always(errno.NotSupported), i32, i32, i32, i32, i32)
	replace("path_filestat_set_times", always(errno.NotSupported), i32, i32, i32, i32, i64, i64, i32)
	replace("fd_filestat_set_times", always(errno.NotSupported), i32, i64, i64, i32)
	replace("fd_advise", always(errno.Success), i32, i64, i64, i32)
}

// prestatGet implements fd_prestat_get(fd, resultAddress).
func (p *instance) prestatGet(args []uint64) errno.Code {
	if args[0] != rootFolder {
		return errno.BadFile
	}
	copy(p.memoryAt(args[1], 8), "\x00\x00\x00\x00\x01\x00\x00\x00")
	return errno.Success
}

// prestatName implements fd_prestat_dir_name(fd, nameAddress, length).
func (p *instance) prestatName(args []uint64) errno.Code {
	copy(p.memoryAt(args[1], 1), "/")
	return errno.Success
}

// location is a path that a program has passed to a system call.
type location struct {
	// directory is the directory on the disk at which name starts. It is nil if the path is not on
	// the disk, and name is then absolute.
	directory *files.File
	name      string
}

// locate reads a path from the program's memory. fd is the directory at which the path starts.
func (p *instance) locate(fd, address, length uint64) (location, errno.Code) {
	name, d := string(p.memoryAt(address, length)), p.descriptor(fd)
	if d == nil {
		return location{}, errno.BadFile
	}
	switch start := d.resource.(type) {
	case *diskFile:
		return location{start.File, name}, errno.Success
	case rootDirectory:
		name = path.Join("/", name)
		if below, is := strings.CutPrefix(name+"/", external.DataFolder+"/"); is && p.machine.Files != nil {
			return location{p.machine.Files.Root(), below + "."}, errno.Success
		}
		return location{name: name}, errno.Success
	}
	return location{}, errno.NotDirectory
}

// onPath returns a system call whose arguments are a directory and a path. It calls f if the path
// is on the disk, and returns otherwise if it is not.
func onPath(otherwise errno.Code, f func(directory *files.File, name string) errno.Code) systemCall {
	return func(p *instance, args []uint64) errno.Code {
		switch at, code := p.locate(args[0], args[1], args[2]); {
		case code != errno.Success:
			return code
		case at.directory == nil:
			return otherwise
		default:
			return f(at.directory, at.name)
		}
	}
}

// pathOpen implements path_open(fd, lookupFlags, path, length, openFlags, rights, inheritedRights,
// descriptorFlags, resultAddress).
func (p *instance) pathOpen(args []uint64) errno.Code {
	const create, directory, exclusive, truncate = 1, 2, 4, 8
	const rightToRead, rightToWrite = 1 << 1, 1 << 6
	at, code := p.locate(args[0], args[2], args[3])
	if code != errno.Success {
		return code
	}
	flags := files.OpenFlags{
		Create: args[4]&create != 0, Directory: args[4]&directory != 0, Exclusive: args[4]&exclusive != 0,
		Truncate: args[4]&truncate != 0, Write: args[5]&rightToWrite != 0 && args[4]&directory == 0,
	}
	var opened resource
	switch {
	case at.directory != nil:
		file := &diskFile{isReadable: args[5]&rightToRead != 0, isWritable: flags.Write}
		file.File, code = at.directory.Open(at.name, flags)
		opened = file
	case flags.Create:
		littleEndian.PutUint32(p.memoryAt(args[8], 4), logFile)
		return errno.Success
	default:
		opened, code = p.openSpecial(at.name)
	}
	if code != errno.Success {
		return code
	}
	return p.addDescriptor(opened, args[7], args[8])
}

// openSpecial opens an absolute path that is not on the disk.
func (p *instance) openSpecial(name string) (resource, errno.Code) {
	switch folder, last := path.Split(name); {
	case name == "/":
		return rootDirectory{}, errno.Success
	case folder == "/fsync/":
		switch r := p.resourceNamed(last).(type) {
		case *diskFile:
			return pendingSync{sync: r.StartSync()}, errno.Success
		case nil:
			return nil, errno.BadFile
		}
		return pendingSync{sync: &files.Sync{}}, errno.Success // There is nothing to wait for.
	case p.machine.Streams != nil:
		return p.openSocketPath(folder, last)
	}
	return nil, errno.NoEntry
}

// resourceNamed returns the resource whose descriptor has the given decimal number, or nil.
func (p *instance) resourceNamed(digits string) resource {
	if number, err := strconv.ParseUint(digits, 10, 32); err == nil && p.descriptor(number) != nil {
		return p.descriptor(number).resource
	}
	return nil
}

// pathFilestatGet implements path_filestat_get(fd, lookupFlags, path, length, resultAddress).
func (p *instance) pathFilestatGet(args []uint64) errno.Code {
	at, code := p.locate(args[0], args[2], args[3])
	switch {
	case code != errno.Success:
		return code
	case at.directory == nil && at.name == "/":
		p.storeFilestat(rootDirectory{}, args[4])
		return errno.Success
	case at.directory == nil:
		return errno.NoEntry
	}
	file, code := at.directory.Open(at.name, files.OpenFlags{})
	if code == errno.Success {
		p.storeFilestat(&diskFile{File: file}, args[4])
		file.Close()
	}
	return code
}

// pathRename implements path_rename(fd, path, length, newFD, newPath, newLength).
func (p *instance) pathRename(args []uint64) errno.Code {
	from, code := p.locate(args[0], args[1], args[2])
	if code != errno.Success {
		return code
	}
	switch to, code := p.locate(args[3], args[4], args[5]); {
	case code != errno.Success:
		return code
	case from.directory == nil || to.directory == nil:
		return errno.CrossDevice
	default:
		return from.directory.Rename(from.name, to.directory, to.name)
	}
}
