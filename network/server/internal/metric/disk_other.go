//go:build !(linux || darwin || freebsd)

package metric

import "errors"

// DiskSpace returns errors.ErrUnsupported, because this system has no statfs.
func DiskSpace(string) (size, available float64, err error) { return 0, 0, errors.ErrUnsupported }
