// Package errno lists the error codes of WASI preview 1 that a simulated machine returns to an
// external program.
package errno

// Code is the result of a system call.
type Code uint16

// These are the results of system calls. Each comment gives the name in POSIX.
const (
	Success            Code = 0
	AddressInUse       Code = 3  // EADDRINUSE
	AddressUnavailable Code = 4  // EADDRNOTAVAIL
	Again              Code = 6  // EAGAIN
	BadFile            Code = 8  // EBADF
	Busy               Code = 10 // EBUSY
	ConnectionRefused  Code = 14 // ECONNREFUSED
	ConnectionReset    Code = 15 // ECONNRESET
	Exists             Code = 20 // EEXIST
	HostUnreachable    Code = 23 // EHOSTUNREACH
	Invalid            Code = 28 // EINVAL
	IO                 Code = 29 // EIO
	IsDirectory        Code = 31 // EISDIR
	TooManyFiles       Code = 33 // EMFILE
	NoEntry            Code = 44 // ENOENT
	NoSpace            Code = 51 // ENOSPC
	NotDirectory       Code = 54 // ENOTDIR
	NotEmpty           Code = 55 // ENOTEMPTY
	NotSocket          Code = 57 // ENOTSOCK
	NotSupported       Code = 58 // ENOTSUP
	BrokenPipe         Code = 64 // EPIPE
	IllegalSeek        Code = 70 // ESPIPE
	CrossDevice        Code = 75 // EXDEV
	NotCapable         Code = 76 // ENOTCAPABLE, which only WASI has
)
