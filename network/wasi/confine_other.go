//go:build !linux

package wasi

import (
	"errors"
	"os/exec"
)

// canConfine reports whether this system can confine a native program as external.Machine.IsConfined asks.
func canConfine() bool { return false }

func startConfined(*exec.Cmd) error { return errors.ErrUnsupported }
