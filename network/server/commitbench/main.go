// Commitbench compares quorumlab's two-phase commit with two-phase commit over PostgreSQL servers. In this folder:
//
//	go build -C ../../.. . && go run . -dir FOLDER
//
// Both systems run as processes on this machine, with their data in FOLDER, and are reached by TCP. Each transfer moves
// money between two servers, and counts when both have forced their prepared records and the coordinator its
// decision. Neither waits for the second phase. PostgreSQL's coordinator is in this process, which saves it the round
// trip that a client of quorumlab needs. A transfer that fails is counted, and not repeated.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"quorumlab/scenarios/cluster/load"
	"syscall"
	"time"
)

var (
	program  = flag.String("quorumlab", "../../../quorumlab", "the `program` quorumlab")
	binaries = flag.String("postgres", "", "the `folder` of PostgreSQL's initdb and pg_ctl (default: Debian's)")
	parent   = flag.String("dir", ".", "a `folder` on the disk to measure, which the user postgres can enter if you are root")
	servers  = flag.Int("servers", 3, "number of servers, from 2 to 26")
	accounts = flag.Int("accounts", 1000, "number of accounts at each server")
	warmup   = flag.Duration("warmup", 3*time.Second, "how long to run before measuring")
	duration = flag.Duration("duration", 10*time.Second, "how long to measure")
)

// balance is what each account has at first.
const balance = 1_000_000

// An account has a number at one server. Both are counted from 0.
type account struct{ server, number int }

// A bank is one of the systems under test.
type bank interface {
	// start starts the servers with their data in dir, and creates the accounts.
	start(ctx context.Context, dir string, writers int) error
	// transfer moves 1 between accounts at different servers. A writer has one call at a time.
	transfer(ctx context.Context, writer int, from, to account) error
	// sum returns the total of all accounts.
	sum(ctx context.Context) (int, error)
	// stop ends what start has started, even if that has failed.
	stop()
}

func main() {
	flag.Parse()
	if *servers < 2 || *servers > 26 || *accounts < 1 {
		log.Fatal("use 2 to 26 servers, and at least one account")
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	fmt.Println("system      writers  transfers/s  p50 ms  p99 ms  failed")
	for _, writers := range []int{1, 64} {
		if err := measure(ctx, "quorumlab", &quorumlab{}, writers); err != nil {
			log.Fatal("quorumlab: ", err)
		}
		if err := measure(ctx, "PostgreSQL", &postgres{}, writers); err != nil {
			log.Fatal("PostgreSQL: ", err)
		}
	}
}

// measure runs the load on new servers, and prints a row if the sum is right afterwards.
func measure(ctx context.Context, name string, b bank, writers int) error {
	dir, err := os.MkdirTemp(*parent, "commitbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	defer b.stop()
	if err := b.start(ctx, dir, writers); err != nil {
		return err
	}
	transfer := func(_ context.Context, writer int, _ uint64) error { // The end of the load interrupts no transfer.
		from := account{rand.IntN(*servers), rand.IntN(*accounts)}
		to := account{(from.server + 1 + rand.IntN(*servers-1)) % *servers, rand.IntN(*accounts)}
		return b.transfer(ctx, writer, from, to)
	}
	result := load.Run(ctx, load.Options{Clients: writers, Warmup: *warmup, Duration: *duration, Do: transfer})
	if result.Done == 0 {
		return errors.Join(errors.New("no transfer has succeeded"), result.FirstError)
	}
	sum, err := b.sum(ctx)
	if err != nil {
		return err
	}
	if want := *servers * *accounts * balance; sum != want {
		return fmt.Errorf("the sum is %d, and was %d", sum, want)
	}
	milliseconds := func(percent float64) float64 { return result.Percentile(percent).Seconds() * 1000 }
	fmt.Printf("%-10s  %7d  %11.0f  %6.2f  %6.2f  %6d\n", name, writers, result.PerSecond(), milliseconds(50), milliseconds(99), result.Failed)
	return nil
}
