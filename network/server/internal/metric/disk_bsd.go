//go:build darwin || freebsd

package metric

import "syscall"

// blockBytes returns the unit of the counts of blocks. What Linux calls Frsize is Bsize here.
func blockBytes(stats *syscall.Statfs_t) float64 { return float64(stats.Bsize) }
