//go:build !linux

package supervisor

import (
	"context"
	"errors"
	"os"

	"quorumlab/protocols"
)

var errNoNamespaces = errors.New("only Linux has network namespaces")

// IsIsolated reports whether Isolate has started this process.
func IsIsolated() bool { return false }

// Isolate needs Linux.
func Isolate(context.Context) (exitCode int, err error) { return 0, errNoNamespaces }

// Settle needs Linux.
func Settle() error { return errNoNamespaces }

func newNamespace() (*os.File, error) { return nil, errNoNamespaces }

func (namespaces) enter(_ protocols.NodeID, f func() error) error { return f() }

func openPort(string) (*os.File, error) { return nil, errNoNamespaces }

func processesIn(*os.File, string, []*os.Process) []int { return nil }
