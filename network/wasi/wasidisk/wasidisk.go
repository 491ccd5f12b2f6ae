// Package wasidisk lets a Go program that runs as a simulated node fsync a file without stopping
// its other goroutines.
//
// A program uses its disk, the folder /data, through package os. WASI has only one thread, so
// os.File.Sync stops the whole program until the fsync returns. A real process goes on meanwhile,
// and some bugs, such as acknowledging a write too early, show only then.
package wasidisk

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"strconv"
)

// Sync is like file.Sync, but blocks only the calling goroutine. The file may be a folder. On
// systems other than WASI, Sync calls file.Sync.
func Sync(file *os.File) error {
	if runtime.GOOS != "wasip1" {
		return file.Sync()
	}
	// Opening this path starts the fsync, and reading it waits for the result.
	_, err := os.ReadFile("/fsync/" + strconv.Itoa(int(file.Fd())))
	runtime.KeepAlive(file)
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		failure.Op, failure.Path = "sync", file.Name()
	}
	return err
}
