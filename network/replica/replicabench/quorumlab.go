package main

import (
	"context"
	"log/slog"
	"os"
	"quorumlab/network/replica"
)

type quorumlabNode struct {
	*replica.Replica[*store, []byte, bool]
}

func quorumlabWith(protocol replica.Protocol) openFunc {
	return func(dir string, addresses []string, index int) (node, error) {
		peers := replica.Peers{}
		for i, address := range addresses {
			peers[replica.ID(i+1)] = address
		}
		logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
		r, err := replica.Open(newStore, replica.Config{Protocol: protocol, ID: replica.ID(index + 1), Dir: dir, Peers: peers, Log: logger})
		return quorumlabNode{r}, err
	}
}

func (n quorumlabNode) isLeader() bool {
	status := n.Status()
	return status.Leader == status.ID
}

func (n quorumlabNode) write(ctx context.Context, command []byte) error {
	_, err := n.Submit(ctx, command)
	return err
}

func (n quorumlabNode) applied(ctx context.Context, writer int) (number uint64, err error) {
	err = n.ReadLocal(ctx, func(s *store) { number = s.lastNumber(writer) })
	return number, err
}
