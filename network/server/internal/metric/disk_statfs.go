//go:build linux || darwin || freebsd

package metric

import "syscall"

// DiskSpace returns the size of the file system that holds a folder, and how much of it an
// unprivileged process can still use, in bytes.
func DiskSpace(folder string) (size, available float64, err error) {
	var stats syscall.Statfs_t
	err = syscall.Statfs(folder, &stats)
	return float64(stats.Blocks) * blockBytes(&stats), float64(stats.Bavail) * blockBytes(&stats), err
}
