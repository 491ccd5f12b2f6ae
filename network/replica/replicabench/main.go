// Replicabench compares package replica with hashicorp/raft and Dragonboat. In this folder, on an idle machine:
//
//	go run . -dir FOLDER
//
// Each run starts three new nodes in this process, which talk by TCP on the loopback interface and keep their logs in FOLDER.
// Writers call the leader directly, each with one command of 100 bytes at a time. A write counts when a majority has
// forced it to disk and the leader has applied it. Afterwards every node must have applied all acknowledged writes.
// The systems take turns, and the table has the medians of the rounds and the total of the failed writes.
//
// Package replica has its default settings. The others have those that make them faster without giving up durability:
//
//   - hashicorp/raft has raft-wal behind a LogCache, BatchApplyCh, a BatchingFSM, and a MaxAppendEntries above the number
//     of writers. Its pipelining keeps the default, as its documentation recommends.
//   - Dragonboat runs on Pebble, its default log store, and on Tan, which its change log calls significantly faster.
//     It uses no-op sessions, which are its fastest.
//
// Two differences remain. Only package replica keeps sessions, which let it repeat a command safely. And only it takes
// snapshots, which are small here; the others are spared that work.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"quorumlab/network/replica"
	"quorumlab/scenarios/cluster/load"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v4/plugin/tan"
)

var (
	parent   = flag.String("dir", ".", "a `folder` on the disk to measure")
	rounds   = flag.Int("rounds", 5, "how often to run each system with each number of writers")
	warmup   = flag.Duration("warmup", 2*time.Second, "how long to run before measuring")
	duration = flag.Duration("duration", 5*time.Second, "how long to measure")
)

// A node is one server of a system under test.
type node interface {
	isLeader() bool
	// write returns when the command is committed, and applied at this node.
	write(ctx context.Context, command []byte) error
	// applied returns the number of a writer's last command in this node's own store.
	applied(ctx context.Context, writer int) (uint64, error)
	Close() error
}

// An openFunc starts the node that listens at addresses[index].
type openFunc func(dir string, addresses []string, index int) (node, error)

var systems = []struct {
	name string
	open openFunc
}{
	{"quorumlab Raft", quorumlabWith(replica.Raft)},
	{"hashicorp/raft", openHashicorp},
	{"quorumlab Zab", quorumlabWith(replica.Zab)},
	{"Dragonboat Pebble", dragonboatWith(nil)},
	{"quorumlab Paxos", quorumlabWith(replica.Paxos)},
	{"Dragonboat Tan", dragonboatWith(tan.Factory)},
}

func main() {
	flag.Parse()
	if *rounds < 1 {
		log.Fatal("use at least one round")
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	fmt.Println("system             writers  writes/s  p50 ms  p99 ms  failed")
	for _, writers := range []int{1, 64} {
		results := make([][]*load.Result, len(systems))
		for round := range *rounds {
			for turn := range systems {
				i := (round + turn) % len(systems) // Each round begins with another system.
				result, err := measure(ctx, systems[i].open, writers)
				if err != nil {
					log.Fatal(systems[i].name, ": ", err)
				}
				results[i] = append(results[i], result)
			}
		}
		for i, s := range systems {
			printRow(s.name, writers, results[i])
		}
	}
}

func printRow(name string, writers int, results []*load.Result) {
	var rates, p50, p99 []float64
	var failed uint64
	for _, result := range results {
		rates = append(rates, result.PerSecond())
		p50 = append(p50, result.Percentile(50).Seconds()*1000)
		p99 = append(p99, result.Percentile(99).Seconds()*1000)
		failed += result.Failed
	}
	fmt.Printf("%-17s  %7d  %8.0f  %6.2f  %6.2f  %6d\n", name, writers, median(rates), median(p50), median(p99), failed)
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}

// measure runs the load on a new cluster.
func measure(ctx context.Context, open openFunc, writers int) (*load.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, *warmup+*duration+time.Minute)
	defer cancel()
	addresses, err := findFreeAddresses(3)
	if err != nil {
		return nil, err
	}
	var nodes []node
	for index := range addresses {
		dir, err := os.MkdirTemp(*parent, "replicabench-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		n, err := open(dir, addresses, index)
		if err != nil {
			return nil, err
		}
		defer n.Close()
		nodes = append(nodes, n)
	}
	runtime.GC() // No system should pay for the garbage of the one before.
	return runLoad(ctx, nodes, writers)
}

// runLoad returns the measurements only if all nodes have applied all acknowledged writes.
func runLoad(ctx context.Context, nodes []node, writers int) (*load.Result, error) {
	var leader int
	if !await(ctx, func() bool {
		leader = slices.IndexFunc(nodes, node.isLeader)
		return leader >= 0
	}) {
		return nil, fmt.Errorf("no leader was elected: %w", ctx.Err())
	}
	acknowledged := make([]uint64, writers)
	write := func(_ context.Context, writer int, _ uint64) error { // The end of the load interrupts no write.
		err := nodes[leader].write(ctx, newCommand(writer, acknowledged[writer]+1))
		if err == nil {
			acknowledged[writer]++
		}
		return err
	}
	result := load.Run(ctx, load.Options{Clients: writers, Warmup: *warmup, Duration: *duration, Do: write})
	if result.Done == 0 || ctx.Err() != nil {
		return nil, errors.Join(errors.New("the run was interrupted, or no write has succeeded"), result.FirstError)
	}
	for index, n := range nodes {
		for writer, want := range acknowledged {
			if !await(ctx, func() bool {
				got, err := n.applied(ctx, writer)
				return err == nil && got >= want
			}) {
				return nil, fmt.Errorf("node %d lacks some of the %d acknowledged writes of writer %d", index+1, want, writer)
			}
		}
	}
	return result, nil
}

// await reports whether isDone has become true before ctx has ended.
func await(ctx context.Context, isDone func() bool) bool {
	for !isDone() {
		if ctx.Err() != nil {
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
	return true
}

func findFreeAddresses(count int) ([]string, error) {
	var addresses []string
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close() // It stays open until the end, so that the ports differ.
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}
