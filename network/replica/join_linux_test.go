package replica_test

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/replica"
)

var (
	stateMegabytes = flag.Int("state", 20, "the size in MB of the state in BenchmarkJoin")
	noteBytes      = flag.Int("note", 1000, "the size in bytes of each of its notes")
)

// configVariable makes the test's program a replica with the configuration in it, which obeys its standard input.
const configVariable = "REPLICA_CONFIG"

func TestMain(m *testing.M) {
	if text := os.Getenv(configVariable); text != "" {
		var config replica.Config
		json.Unmarshal([]byte(text), &config)
		r, err := replica.Open(NewNotes, config)
		if err != nil {
			panic(err)
		}
		obey(r)
		return
	}
	m.Run()
}

// report is the answer of a replica's process to each line.
type report struct {
	replica.Status
	Notes      int
	Writes     int64
	PeakMemory string
}

func obey(r *notesReplica) {
	ctx := context.Background()
	var writes atomic.Int64
	submit := func(command Append) {
		if _, err := r.Submit(ctx, command); err != nil {
			panic(err)
		}
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var megabytes, pieces int
		fmt.Sscanf(lines.Text(), "fill %d %d", &megabytes, &pieces)
		for i := range megabytes {
			submit(Append{Name: fmt.Sprint(i), Text: strings.Repeat("x", 1e6), Pieces: pieces})
		}
		for i := 0; i < 16 && lines.Text() == "load"; i++ {
			go func() {
				for ; ; writes.Add(1) {
					submit(Append{Name: fmt.Sprint("load", i), Text: strings.Repeat("y", 100), Pieces: 1})
				}
			}()
		}
		var answer report
		r.Read(ctx, func(n *Notes) { answer.Notes = len(n.Texts) })
		status, _ := os.ReadFile("/proc/self/status")
		answer.Status, answer.Writes, answer.PeakMemory = r.Status(), writes.Load(), regexp.MustCompile(`VmHWM:\s*(.*)`).FindStringSubmatch(string(status))[1]
		json.NewEncoder(os.Stdout).Encode(answer)
	}
}

// startProcess starts a replica, and returns a function that gives it a line.
func startProcess(b *testing.B, config replica.Config) (ask func(string) report, kill func()) {
	self, _ := os.Executable()
	text, _ := json.Marshal(config)
	child := exec.Command(self)
	child.Env, child.Stderr = append(os.Environ(), configVariable+"="+string(text)), b.Output()
	input, _ := child.StdinPipe()
	output, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		b.Fatal(err)
	}
	kill = sync.OnceFunc(func() {
		child.Process.Kill()
		child.Wait()
	})
	b.Cleanup(kill)
	answers := json.NewDecoder(output)
	return func(line string) (answer report) {
		io.WriteString(input, line+"\n")
		if err := answers.Decode(&answer); err != nil {
			b.Fatal(err)
		}
		return answer
	}, kill
}

// BenchmarkJoin gives a fourth process an empty folder while three others hold a large state and serve 16 writers.
// It measures the time until that one serves a read, and fails if there is an election.
func BenchmarkJoin(b *testing.B) {
	for _, protocol := range []replica.Protocol{replica.Raft, replica.Zab, replica.Paxos} {
		b.Run(string(protocol), func(b *testing.B) {
			config := replica.Config{Protocol: protocol, Members: []replica.ID{1, 2, 3}, Peers: replica.Peers{}}
			for id := range replica.ID(4) {
				config.Peers[id+1] = freeAddress()
			}
			var ask [5]func(string) report
			var kill func()
			start := func(id replica.ID) {
				config.ID, config.Dir = id, b.TempDir()
				ask[id], kill = startProcess(b, config)
			}
			for id := range replica.ID(4) {
				start(id + 1)
			}
			ask[4]("")
			kill()
			leader := ask[1](fmt.Sprint("fill ", *stateMegabytes, " ", 1e6 / *noteBytes)).Leader
			before, began := ask[leader]("load"), time.Now()
			start(4)
			joined := ask[4]("")
			b.ReportMetric(float64(time.Since(began)), "ns/op")
			after := ask[leader]("")
			b.Logf("%d notes, %d writes meanwhile; peak memory: %s at the new replica, %s at the leader (before: %s)",
				joined.Notes, after.Writes-before.Writes, joined.PeakMemory, after.PeakMemory, before.PeakMemory)
			if after.Epoch != before.Epoch || joined.Notes < before.Notes {
				b.Errorf("the epoch was %d, and is %d", before.Epoch, after.Epoch)
			}
		})
	}
}
