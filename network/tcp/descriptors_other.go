//go:build !unix

package tcp

import "math"

// MaxOpenFiles returns how many files and sockets the process may have open. This system sets no limit.
func MaxOpenFiles() int { return math.MaxInt32 }
