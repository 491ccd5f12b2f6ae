package clustercmd

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/network/replica"
	"quorumlab/tui/command/internal/cli"
)

// waysOut is what an operator can do with the stopped folders of one kind of cluster, as the table in
// runbooks/damaged-log.md says. A text contains all values that are there.
type waysOut interface {
	// fill writes the values to a cluster of three nodes, and returns their folders after it has stopped.
	fill(values []string) (folders []string)
	verify(folder string) (isIntact bool)
	inspect(folder string) (count int)
	backUp(folders []string, file string) (isComplete bool)
	startAnew(file string) (text string)
}

func TestWaysOut(t *testing.T) {
	t.Parallel()
	kinds := []string{"zookeeper", "raft", "twopc", "replica raft", "replica paxos", "zab", "paxos", "zookeeper-paxos", "threepc", "paxoscommit", "replica zab", "primarybackup", "quorumstore"}
	for _, kind := range kinds[:effort.Of(4, 4, len(kinds))] {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			var ways waysOut = &serverWays{t: t, protocol: kind}
			if protocol, isReplica := strings.CutPrefix(kind, "replica "); isReplica {
				ways = &replicaWays{t, replica.Protocol(protocol)}
			}
			checkWaysOut(t, ways, kind)
		})
	}
}

// checkWaysOut loses the third node. With a commit protocol, the values are those of the first.
func checkWaysOut(t *testing.T, ways waysOut, kind string) {
	values, dir := []string{"value-1", "value-2", "value-3", "value-4"}, t.TempDir()
	folders := ways.fill(values)
	isSharded, isRanked := strings.Contains(kind, "pc") || strings.Contains(kind, "commit"), kind != "primarybackup" && kind != "quorumstore"
	left := folders[:2]
	if !isRanked {
		left = folders[:1]
	}
	if !ways.verify(folders[0]) || ways.inspect(folders[0]) != len(values) {
		t.Fatalf("an intact folder is damaged, or shows %d values", ways.inspect(folders[0]))
	}
	if isComplete := ways.backUp(left, filepath.Join(dir, "left")); isComplete == isSharded {
		t.Errorf("without the third node, the backup is complete: %v", isComplete)
	}
	wantValues(t, ways.startAnew(filepath.Join(dir, "left")), values...)

	damage(t, folders[0], values[2])
	if ways.verify(folders[0]) || ways.backUp(folders[:1], filepath.Join(dir, "salvaged")) {
		t.Error("the damage is not reported")
	}
	salvaged, _ := os.ReadFile(filepath.Join(dir, "salvaged"))
	wantValues(t, string(salvaged), values[:2]...)
	if kind != "primarybackup" { // Its log ends at the damage.
		wantValues(t, string(salvaged), values[3])
	}
	if isRanked && !isSharded {
		damage(t, folders[1], values[0]) // Each of the two logs has what the other has lost.
		ways.backUp(left, filepath.Join(dir, "best"))
		best, _ := os.ReadFile(filepath.Join(dir, "best"))
		wantValues(t, string(best), values...)
	}
}

func wantValues(t *testing.T, text string, values ...string) {
	t.Helper()
	if slices.ContainsFunc(values, func(value string) bool { return !strings.Contains(text, value) }) {
		t.Errorf("want all of %q in %q", values, text)
	}
}

// damage flips a bit of each copy of a text in the log of a folder.
func damage(t *testing.T, folder, text string) {
	names, _ := filepath.Glob(filepath.Join(folder, "log-*"))
	for _, name := range names {
		content, _ := os.ReadFile(name)
		if err := os.WriteFile(name, bytes.ReplaceAll(content, []byte(text), append([]byte{text[0] ^ 1}, text[1:]...)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

type serverWays struct {
	*testCluster
	t        *testing.T
	protocol string
}

func (w *serverWays) start(protocol string) *testCluster {
	if strings.Contains(protocol, "pc") || strings.Contains(protocol, "commit") {
		return startCluster(w.t, "--protocol", protocol, "--direct", "--set", "ranges=x y,z")
	}
	return startCluster(w.t, "--protocol", protocol, "--direct")
}

func (w *serverWays) fill(values []string) (folders []string) {
	w.testCluster = w.start(w.protocol)
	for _, value := range values {
		w.mustRun("kv", "put", "key"+value[len(value)-1:], value)
	}
	for i := 1; i <= 3; i++ {
		folders = append(folders, filepath.Join(w.dir, fmt.Sprint("n", i), "data"))
	}
	w.run("cluster", "compare") // It lets the followers catch up.
	w.mustRun("cluster", "down")
	return folders
}

func (w *serverWays) verify(folder string) bool {
	code, _, _ := w.run("data", "verify", folder)
	return code == 0
}

func (w *serverWays) inspect(folder string) (count int) {
	for _, word := range strings.Fields(w.mustRun("data", "list", folder)) {
		if strings.HasPrefix(filepath.Base(word), "key") && strings.ContainsAny(word, "1234") {
			count++
		}
	}
	return count
}

func (w *serverWays) backUp(folders []string, file string) bool {
	code, _, errText := w.run(slices.Concat([]string{"data", "backup"}, folders, []string{file})...)
	if code != 0 && code != cli.ExitInconclusive {
		w.t.Fatalf("code %d, %s", code, errText)
	}
	return code == 0
}

func (w *serverWays) startAnew(file string) string {
	protocol := w.protocol
	if protocol == "primarybackup" || protocol == "quorumstore" {
		protocol = "raft"
	}
	c := w.start(protocol)
	c.mustRun("cluster", "restore", file)
	return c.mustRun("cluster", "backup", "-")
}

// texts is a state machine that keeps its commands.
type texts struct{ All []string }

func newTexts() *texts { return &texts{} }

func (s *texts) Apply(text string) int {
	s.All = append(s.All, text)
	return len(s.All)
}

func (s *texts) Snapshot() []string   { return slices.Clone(s.All) }
func (s *texts) Restore(all []string) { s.All = slices.Clone(all) }

type replicaWays struct {
	t        *testing.T
	protocol replica.Protocol
}

func (w *replicaWays) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *replicaWays) open(size int) (replicas []*replica.Replica[*texts, string, int], folders []string) {
	peers := replica.Peers{}
	for i := range size {
		peers[replica.ID(i+1)] = unusedAddress(w.t)
	}
	for i := range size {
		config := replica.Config{Protocol: w.protocol, ID: replica.ID(i + 1), Dir: w.t.TempDir(), Peers: peers, Tick: 50 * time.Millisecond, Log: slog.New(slog.DiscardHandler)}
		r, err := replica.Open(newTexts, config)
		w.must(err)
		w.t.Cleanup(func() { r.Close() })
		replicas, folders = append(replicas, r), append(folders, config.Dir)
	}
	return replicas, folders
}

func (w *replicaWays) fill(values []string) []string {
	replicas, folders := w.open(3)
	for _, value := range values {
		_, err := replicas[0].Submit(w.t.Context(), value)
		w.must(err)
	}
	for _, r := range replicas {
		w.must(r.Read(w.t.Context(), func(*texts) {}))
	}
	for _, r := range replicas {
		w.must(r.Close())
	}
	return folders
}

func (w *replicaWays) salvage(folders ...string) *replica.Salvaged[*texts] {
	s, err := replica.Salvage(newTexts, folders...)
	w.must(err)
	return s
}

func (w *replicaWays) verify(folder string) bool { return len(w.salvage(folder).Damage) == 0 }
func (w *replicaWays) inspect(folder string) int { return len(w.salvage(folder).State.All) }

func (w *replicaWays) backUp(folders []string, file string) bool {
	var backup bytes.Buffer
	s := w.salvage(folders...)
	w.must(s.Backup(&backup))
	w.must(os.WriteFile(file, backup.Bytes(), 0o600))
	return !s.IsIncomplete
}

func (w *replicaWays) startAnew(file string) (text string) {
	backup, err := os.ReadFile(file)
	w.must(err)
	replicas, _ := w.open(1)
	w.must(replicas[0].Restore(w.t.Context(), bytes.NewReader(backup)))
	w.must(replicas[0].Read(w.t.Context(), func(s *texts) { text = fmt.Sprint(s.All) }))
	return text
}
