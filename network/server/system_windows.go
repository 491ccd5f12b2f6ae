package server

import (
	"context"
	"net"
	"os"

	"quorumlab/network/unixprocess"
)

// No server runs on Windows. This file lets the lab compile there.

var dialPeer func(ctx context.Context, address string) (net.Conn, error)

func listenTCP(string) (net.Listener, error) { return nil, unixprocess.ErrUnsupported }

func handleSignals(chan<- os.Signal) (stop func()) { return func() {} }

func checkWriteAccess(string) error { return unixprocess.ErrUnsupported }

func availableMemory() uint64 { return 0 }
