//go:build !unix

package tcp

import "math"

// OpenFilesMax returns how many files and sockets the process may have open. This system sets no limit.
func OpenFilesMax() int { return math.MaxInt32 }
