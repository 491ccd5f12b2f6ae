package wasi

import (
	"slices"

	"quorumlab/protocols/external/errno"
)

// This file holds a program's table of descriptors, and the calls that apply to all of them.

// These are the descriptors that are always open. logFile stands for every file that the program
// creates outside its disk, and is an alias of standard error. Creating such files is allowed
// because many programs write a log under /tmp and exit if they cannot.
const stdin, stdout, stderr, rootFolder, logFile = 0, 1, 2, 3, 4

// maxDescriptors limits the open descriptors of a process, like RLIMIT_NOFILE.
const maxDescriptors = 4096

// These are the bits of a descriptor's flags.
const flagAppend, flagDataSync, flagNonblock, flagSync = 1, 2, 4, 16

// These are the types of file in WASI.
const typeUnknown, typeDirectory, typeRegular, typeSocket = 0, 3, 4, 6

// resource is what a descriptor refers to. Its methods never wait, but return errno.Again.
type resource interface {
	// fileType returns the type of file, such as typeRegular.
	fileType() byte
	// Read and Write return the number of bytes that they have moved.
	Read(buffer []byte) (int, errno.Code)
	Write(data []byte) (int, errno.Code)
	// CanRead and CanWrite report whether Read or Write would not return errno.Again.
	CanRead() bool
	CanWrite() bool
	Close()
}

// descriptor is an open descriptor.
type descriptor struct {
	resource
	// flags holds bits such as flagNonblock.
	flags uint16
}

// baseResource can be neither read nor written. Other resources embed it, and replace some methods.
type baseResource struct{}

// fileType returns typeUnknown, as for a pipe.
func (baseResource) fileType() byte { return typeUnknown }

// Read fails.
func (baseResource) Read([]byte) (int, errno.Code) { return 0, errno.BadFile }

// Write fails.
func (baseResource) Write([]byte) (int, errno.Code) { return 0, errno.BadFile }

// CanRead returns true.
func (baseResource) CanRead() bool { return true }

// CanWrite returns true.
func (baseResource) CanWrite() bool { return true }

// Close does nothing.
func (baseResource) Close() {}

// inputPipe is the standard input of an instance.
type inputPipe struct {
	baseResource
	p *instance
}

// CanRead reports whether the simulator has supplied input that the program has not read.
func (in inputPipe) CanRead() bool { return len(in.p.stdin) > 0 }

// Read takes input that the simulator has supplied.
func (in inputPipe) Read(buffer []byte) (int, errno.Code) {
	if !in.CanRead() {
		return 0, errno.Again
	}
	n := copy(buffer, in.p.stdin)
	in.p.stdin = in.p.stdin[n:]
	return n, errno.Success
}

// outputPipe is the standard output or the log of an instance.
type outputPipe struct {
	baseResource
	p     *instance
	isLog bool
}

// Write collects the program's output, and aborts a program that writes too much.
func (out outputPipe) Write(data []byte) (int, errno.Code) {
	if out.isLog {
		out.p.log(data)
	} else if !out.p.print(data) {
		out.p.abort(tooMuchOutput)
	}
	return len(data), errno.Success
}

// openStandardDescriptors fills the table of a new process. nonblocking applies to standard input.
func (p *instance) openStandardDescriptors(nonblocking bool) {
	log := outputPipe{p: p, isLog: true}
	p.descriptors = []*descriptor{
		stdin: {resource: inputPipe{p: p}}, stdout: {resource: outputPipe{p: p}}, stderr: {resource: log},
		rootFolder: {resource: rootDirectory{}}, logFile: {resource: log},
	}
	if nonblocking {
		p.descriptors[stdin].flags = flagNonblock
	}
}

// descriptor returns the open descriptor with the given number, or nil.
func (p *instance) descriptor(number uint64) *descriptor {
	if number >= uint64(len(p.descriptors)) {
		return nil
	}
	return p.descriptors[number]
}

// addDescriptor gives a resource the lowest free number, and stores that at resultAddress.
func (p *instance) addDescriptor(r resource, flags, resultAddress uint64) errno.Code {
	number := slices.Index(p.descriptors, nil)
	if number < 0 {
		if number = len(p.descriptors); number == maxDescriptors {
			r.Close()
			return errno.TooManyFiles
		}
		p.descriptors = append(p.descriptors, nil)
	}
	p.descriptors[number] = &descriptor{r, uint16(flags)}
	littleEndian.PutUint32(p.memoryAt(resultAddress, 4), uint32(number))
	return errno.Success
}

// onDescriptor returns a system call that passes f the descriptor in its first argument.
func onDescriptor(f func(p *instance, d *descriptor, args []uint64) errno.Code) systemCall {
	return func(p *instance, args []uint64) errno.Code {
		if d := p.descriptor(args[0]); d != nil {
			return f(p, d, args)
		}
		return errno.BadFile
	}
}

// provideDescriptors registers the calls that apply to every kind of descriptor.
func provideDescriptors(replace replacer) {
	replace("fd_fdstat_get", onDescriptor((*instance).fdstatGet), i32, i32)
	replace("fd_fdstat_set_flags", onDescriptor((*instance).fdstatSetFlags), i32, i32)
	replace("fd_read", onDescriptor((*instance).read), i32, i32, i32, i32)
	replace("fd_write", onDescriptor((*instance).write), i32, i32, i32, i32)
	replace("fd_close", onDescriptor((*instance).close), i32)
}

// fdstatGet implements fd_fdstat_get(fd, resultAddress). It grants all rights, from which C's
// library derives those of the files that it opens.
func (p *instance) fdstatGet(d *descriptor, args []uint64) errno.Code {
	const allRights = 1<<30 - 1
	stat := p.memoryAt(args[1], 24)
	clear(stat)
	stat[0] = d.fileType()
	littleEndian.PutUint16(stat[2:], d.flags)
	littleEndian.PutUint64(stat[8:], allRights)
	littleEndian.PutUint64(stat[16:], allRights)
	return errno.Success
}

// fdstatSetFlags implements fd_fdstat_set_flags(fd, flags).
func (p *instance) fdstatSetFlags(d *descriptor, args []uint64) errno.Code {
	d.flags = uint16(args[1])
	return errno.Success
}

// close implements fd_close(fd). The standard descriptors stay open.
func (p *instance) close(d *descriptor, args []uint64) errno.Code {
	if args[0] > logFile {
		d.Close()
		p.descriptors[args[0]] = nil
	}
	return errno.Success
}

// block suspends the program until ready returns true, unless the descriptor is non-blocking.
func (p *instance) block(d *descriptor, ready func() bool) {
	for d.flags&flagNonblock == 0 && !ready() {
		p.wait(0)
	}
}

// read implements fd_read(fd, vectors, count, resultAddress).
func (p *instance) read(d *descriptor, args []uint64) errno.Code {
	p.block(d, d.CanRead)
	return p.transfer(args[1], args[2], args[3], d.Read)
}

// write implements fd_write(fd, vectors, count, resultAddress).
func (p *instance) write(d *descriptor, args []uint64) errno.Code {
	p.block(d, d.CanWrite)
	if file, is := d.resource.(*diskFile); is && d.flags&flagAppend != 0 {
		file.offset = file.Stat().Size
	}
	return p.syncIfFlagged(d, p.transfer(args[1], args[2], args[3], d.Write))
}

// transfer calls move with each of count I/O vectors, until one is not moved completely. It stores
// the number of bytes at resultAddress, and fails only if that number is 0.
func (p *instance) transfer(vectors, count, resultAddress uint64, move func(buffer []byte) (int, errno.Code)) errno.Code {
	moved := 0
	for list := p.memoryAt(vectors, 8*count); len(list) > 0; list = list[8:] {
		buffer := p.memoryAt(uint64(littleEndian.Uint32(list)), uint64(littleEndian.Uint32(list[4:])))
		n, code := move(buffer)
		if moved += n; code != errno.Success && moved == 0 {
			return code
		}
		if n < len(buffer) {
			break
		}
	}
	littleEndian.PutUint32(p.memoryAt(resultAddress, 4), uint32(moved))
	return errno.Success
}
