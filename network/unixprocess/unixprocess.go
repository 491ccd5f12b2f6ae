// Package unixprocess has what quorumlab needs of Unix to control other processes: groups, signals and locks. On other
// systems it lets the lab compile. The commands that depend on it must check [IsSupported] there.
package unixprocess

import (
	"errors"
	"fmt"
	"runtime"
)

// ErrUnsupported is the error of whatever needs this package on a system where IsSupported is false.
var ErrUnsupported = fmt.Errorf("%w on %s\n  hint: use Linux or macOS; on Windows, install WSL", errors.ErrUnsupported, runtime.GOOS)
