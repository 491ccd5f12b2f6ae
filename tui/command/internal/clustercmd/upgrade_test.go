package clustercmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// upgradeEdits turn the source of this program into that of a later version, by the compatibility rules of
// package codec: they raise the wire version, add a message that leaders send, and fields at the end of a message, a log record and
// a part of snapshots. Each pattern must match exactly once in the non-test files of its package.
var upgradeEdits = []struct{ dir, pattern, replacement string }{
	{"network/tcp", `\tProtocolVersion = \d+`, "$0 + 1"},

	{"protocols/kv", `(?s)(type Session struct \{.*?)\n\}`, "$1\nAdded string\n}"},
	{"protocols/kv", `(append\(s.Open, Session\{.*)\}`, `$1, Added: "of a later version"}`},

	{"protocols/zab", `(?s)(type Transaction struct \{.*?)\n\}`, "$1\nAdded any\n}"},
	{"protocols/zab", `(Transaction\{Zxid: .*Command: command)\}`, "$1, Added: Novelty{Text: novelty}}"},
	{"protocols/zab", `\{"zab.Ping",`, `{"zab.Novelty", Novelty{}}, $0`},
	{"protocols/zab", `l\.Contact\.onPing\(.*`, "$0\nout.Send(n.Nodes[p], Novelty{leading.Epoch, novelty})"},
	{"protocols/zab", `func \(m Ping\) (\w+\(\) \((?:\w+ )?Epoch.*)`, "$0\nfunc (m Novelty) $1"},
	{"protocols/zab", `func \(m Ping\) (\w+\(n \*Node.*\)) \{`, noveltyHandler + "type Novelty struct { Epoch Epoch; Text string }\n$0"},

	{"protocols/paxos", `(?s)(type Vote struct \{.*?)\n\}`, "$1\nAdded any\n}"},
	{"protocols/paxos", `(Append\{Record: Vote\{.*)\}\}`, "$1, Added: Novelty{Text: novelty}}}"},
	{"protocols/paxos", `\{"paxos.Heartbeat",`, `{"paxos.Novelty", Novelty{}}, $0`},
	{"protocols/paxos", `(out\.Send\(id, )Heartbeat\{`, "${1}Novelty{novelty})\n$0"},
	{"protocols/paxos", `func \(m Heartbeat\) (\w+\(n \*Node.*\)) \{`, noveltyHandler + "type Novelty struct{ Text string }\n$0"},
}

// noveltyHandler is the source of the new message's handler, whose signature is the pattern's first group.
const noveltyHandler = `const novelty = "of a later version"
func (m Novelty) $1 { println("received", m.Text) }
`

// moduleRoot is the folder of go.mod.
const moduleRoot = "../../../.."

// writeLaterSource applies upgradeEdits to copies of the source, and returns the path of a file for `go build -overlay`.
func writeLaterSource(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs(moduleRoot)
	if err != nil {
		t.Fatal(err)
	}
	dir, overlay := t.TempDir(), map[string]string{}
	for i, edit := range upgradeEdits {
		pattern, matches := regexp.MustCompile(edit.pattern), 0
		names, _ := filepath.Glob(filepath.Join(root, edit.dir, "*.go"))
		for _, name := range names {
			text, err := os.ReadFile(cmp.Or(overlay[name], name))
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(name, "_test.go") || !pattern.Match(text) {
				continue
			}
			matches += len(pattern.FindAll(text, -1))
			overlay[name] = filepath.Join(dir, fmt.Sprint(i, ".go"))
			if err := os.WriteFile(overlay[name], pattern.ReplaceAll(text, []byte(edit.replacement)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if matches != 1 {
			t.Fatalf("%s matches %d times in %s", edit.pattern, matches, edit.dir)
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": overlay})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "overlay.json"), list, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "overlay.json")
}

// The upgrade itself is a long test, so a change of a protocol would otherwise break it unnoticed.
func TestUpgradeEditsFitTheSource(t *testing.T) { writeLaterSource(t) }

// buildLater builds the program with upgradeEdits applied, and returns the path of the executable.
func buildLater(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), cli.ProgramName)
	build := exec.Command("go", "build", "-buildvcs=false", "-overlay", writeLaterSource(t), "-o", program, ".")
	build.Dir = moduleRoot
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}

// testTimeout is how long a cluster may take for a single write, or a node to become ready.
const testTimeout = 30 * time.Second

// writers is a group of clients that write continuously, each to a key of its own, and check that
// no acknowledged write is lost.
type writers struct {
	t *testing.T
	// acked gets a value for each acknowledged write while a goroutine is receiving.
	acked   chan struct{}
	stop    atomic.Bool
	clients sync.WaitGroup
}

// startWriters starts the given number of writers.
func (c *testCluster) startWriters(clients int) *writers {
	c.t.Helper()
	l := &writers{t: c.t, acked: make(chan struct{})}
	for i := range clients {
		client := adminapi.NewCommandClient(rotate(i, c.clientAddresses()), adminapi.RetryOptions{AttemptTimeout: 500 * time.Millisecond})
		l.clients.Go(func() {
			l.run(client, fmt.Sprint("k", i))
		})
	}
	return l
}

// run changes a key again and again, each time only if the write before it is still there.
func (l *writers) run(client *adminapi.CommandClient, key string) {
	command := kv.Command{Op: kv.CAS, Key: key, Absent: true}
	var longest time.Duration
	for number := 1; !l.stop.Load(); number++ {
		command.Value = fmt.Sprint(number)
		begin := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
		result, err := client.Do(ctx, command)
		for errors.Is(err, tcp.ErrUnknown) && ctx.Err() == nil { // A repeated compare-and-set finds its own value.
			if result, err = client.Do(ctx, command); result == (kv.Result{Found: true, Value: command.Value}) {
				result = kv.Result{Swapped: true}
			}
		}
		cancel()
		if r, ok := result.(kv.Result); err != nil || !ok || !r.Swapped {
			l.t.Errorf("%+v after %v: %+v, %v", command, time.Since(begin), result, err)
			return
		}
		longest = max(longest, time.Since(begin))
		command.Expect, command.Absent = command.Value, false
		select {
		case l.acked <- struct{}{}:
		default:
		}
	}
	l.t.Logf("%s: %s writes, the longest took %v", key, command.Expect, longest)
}

// await waits for writes that are acknowledged from now on.
func (l *writers) await(writes int) {
	l.t.Helper()
	limit := time.After(testTimeout)
	for range writes {
		select {
		case <-l.acked:
		case <-limit:
			l.t.Fatal("the cluster does not serve")
		}
	}
}

// replaceProgram restarts a node with another program, as in a rolling upgrade, while the writers
// continue.
func (c *testCluster) replaceProgram(node int, program string, l *writers) {
	c.t.Helper()
	c.mustRun("cluster", "stop", fmt.Sprint(node))
	l.await(500) // more than the logs of the others keep: the node gets a snapshot
	name := filepath.Join(c.dir, cli.ProgramName)
	if err := copyProgram(program, name+".new"); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Rename(name+".new", name); err != nil {
		c.t.Fatal(err)
	}
	c.mustRun("cluster", "restart", fmt.Sprint(node))
	c.awaitReady()
	l.await(100)
}

// awaitReady waits until all nodes are ready.
func (c *testCluster) awaitReady() {
	c.t.Helper()
	for limit := time.Now().Add(testTimeout); ; {
		layout, err := supervisor.ReadLayout(c.dir)
		if err == nil {
			err = layout.CheckReady(c.t.Context())
		}
		if err == nil {
			return
		} else if time.Now().After(limit) {
			c.t.Fatalf("%v: %s%s%s", err, c.log(1), c.log(2), c.log(3))
		}
	}
}

// log returns the log of a node.
func (c *testCluster) log(node int) string {
	text, err := os.ReadFile(filepath.Join(c.dir, fmt.Sprint("n", node), "log"))
	if err != nil {
		c.t.Fatal(err)
	}
	return string(text)
}

// TestRollingUpgrade: a cluster under load is upgraded node after node to a version with a new
// message and new fields, and then one node goes back, with what the later version left on its
// disk. The cluster serves all the time, and no write is lost.
func TestRollingUpgrade(t *testing.T) {
	if os.Getenv("QUORUMLAB_LARGE") == "" {
		t.Skip("set QUORUMLAB_LARGE=1: it builds another version of the program")
	}
	this, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	later := buildLater(t)
	for protocol, sets := range map[string][]string{
		"zab":   {"--set", "snapCount=100", "--set", "commitLogCount=5"},
		"paxos": {"--set", "snapshot=100", "--set", "retain=5"},
	} {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, append(sets, "--protocol", protocol)...)
			l := c.startWriters(4)
			defer l.clients.Wait()
			defer l.stop.Store(true)
			for node := 1; node <= 3; node++ {
				c.replaceProgram(node, later, l)
			}
			logs, err := filepath.Glob(filepath.Join(c.dir, "n1", "data", "log-*"))
			if err != nil {
				t.Fatal(err)
			}
			var disk []byte
			for _, name := range logs {
				content, _ := os.ReadFile(name) // it may be gone by now
				disk = append(disk, content...)
			}
			if !bytes.Contains(disk, []byte("of a later version")) {
				t.Error("the new field is not on the disk of node 1")
			}
			c.replaceProgram(1, this, l)
			const dropped = "messages of a newer version of quorumlab are dropped"
			for limit := time.Now().Add(testTimeout); !strings.Contains(c.log(1), dropped); l.await(100) {
				if time.Now().After(limit) {
					t.Fatalf("node 1 gets no new message: %s", c.log(1))
				}
			}
			l.await(500)
			if lines := strings.Count(c.log(1), dropped); lines != 1 {
				t.Errorf("node 1 tells %d times of one new message: %s", lines, c.log(1))
			}
			if !strings.Contains(c.log(2)+c.log(3), "received of a later version") {
				t.Error("the new nodes do not get the new message")
			}
		})
	}
}

// copyProgram copies a file, and makes the copy executable.
func copyProgram(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o755)
}
