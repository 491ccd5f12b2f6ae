package metric

import (
	"cmp"
	"syscall"
)

// blockBytes returns the unit of the counts of blocks. Bsize is only the best size of a transfer, which on
// virtiofs and other FUSE systems may be 256 times as large.
func blockBytes(stats *syscall.Statfs_t) float64 { return float64(cmp.Or(stats.Frsize, stats.Bsize)) }
