//go:build unix

package tcp

import (
	"math"
	"syscall"
)

// MaxOpenFiles returns how many files and sockets the process may have open (RLIMIT_NOFILE). The Go
// runtime has already raised the soft limit to the hard one.
func MaxOpenFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 1024 // This is the traditional default.
	}
	return int(min(limit.Cur, math.MaxInt32))
}
