package main

import (
	"context"
	"fmt"
	"os/exec"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/supervisor"
	"slices"
	"strconv"
	"strings"
)

// quorumlab is a cluster of twopc with its default parameters. The writers are spread evenly over its nodes.
type quorumlab struct {
	dir     string
	admins  []string
	clients []*adminapi.CommandClient
}

// key begins with a letter that says which node owns it.
func (a account) key() string { return fmt.Sprintf("%c%d", 'a'+a.server, a.number) }

func (q *quorumlab) start(ctx context.Context, dir string, writers int) error {
	q.dir = dir
	ranges := strings.Join(strings.Split("bcdefghijklmnopqrstuvwxyz"[:*servers-1], ""), ",")
	up := exec.CommandContext(ctx, *program, "cluster", "up", "--dir", dir, "--direct", "--protocol", "twopc",
		"--nodes", strconv.Itoa(*servers), "--set", "ranges="+ranges)
	if output, err := up.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	layout, err := supervisor.ReadLayout(dir)
	if err != nil {
		return err
	}
	q.admins = layout.AdminAddresses()
	for i := range writers {
		node := layout.ClientAddresses()[i%*servers]
		q.clients = append(q.clients, adminapi.NewCommandClient([]string{node}, adminapi.RetryOptions{SingleRound: true}))
	}
	var puts []kv.Command
	for i := range *servers * *accounts {
		puts = append(puts, kv.Command{Op: kv.Put, Key: account{i / *accounts, i % *accounts}.key(), Value: strconv.Itoa(balance)})
	}
	for batch := range slices.Chunk(puts, 100) {
		if _, err := q.clients[0].Do(ctx, kv.Transaction{Commands: batch}); err != nil {
			return err
		}
	}
	return nil
}

func (q *quorumlab) transfer(ctx context.Context, writer int, from, to account) error {
	_, err := q.clients[writer].Do(ctx, kv.Transfer(from.key(), to.key(), 1)) // An abort is an error.
	return err
}

func (q *quorumlab) sum(ctx context.Context) (sum int, err error) {
	backup, err := adminapi.OpenBackup(ctx, q.admins, false)
	if err != nil {
		return 0, err
	}
	defer backup.Close()
	_, _, err = adminapi.ReadBackup(backup, func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		for _, put := range part.Puts {
			amount, _ := strconv.Atoi(put.Value) // Anything else shows in the sum.
			sum += amount
		}
		return nil
	})
	return sum, err
}

func (q *quorumlab) stop() { exec.Command(*program, "cluster", "down", "--dir", q.dir).Run() }
