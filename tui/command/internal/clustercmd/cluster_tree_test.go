package clustercmd

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// keeper is a client of ZooKeeper's.
type keeper struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
	zxid int64 // the last that it has seen
}

// keeper connects to the first node, as a client that has seen a zxid elsewhere.
func (c *town) keeper(seen int64) *keeper {
	c.t.Helper()
	layout, err := supervisor.ReadLayout(c.dir)
	if err != nil {
		c.t.Fatal(err)
	}
	conn, err := net.Dial("tcp", layout.ClientAddresses()[0])
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	k := &keeper{t: c.t, conn: conn, in: bufio.NewReader(conn)}
	welcome, err := jute.DecodeConnectResponse(k.exchange(jute.AppendConnectRequest(nil, zookeeper.ConnectRequest{Timeout: 10_000, LastZxid: seen})))
	if err != nil || welcome.Session == 0 {
		c.t.Fatalf("%+v, %v", welcome, err)
	}
	return k
}

func (k *keeper) exchange(packet []byte) []byte {
	k.t.Helper()
	if _, err := k.conn.Write(packet); err != nil {
		k.t.Fatal(err)
	}
	got, err := jute.ReadPacket(k.in, 1<<20)
	if err != nil {
		k.t.Fatal(err)
	}
	return got
}

func (k *keeper) ask(o tree.Operation) tree.Result {
	k.t.Helper()
	answer, err := jute.DecodeResponse(k.exchange(jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: o})), o.Op)
	if err != nil {
		k.t.Fatal(err)
	}
	k.zxid = max(k.zxid, answer.Zxid)
	return answer.Result
}

// create creates a node that everybody may write.
func (k *keeper) create(path string, flags tree.Flags) string {
	k.t.Helper()
	done := k.ask(tree.Operation{Op: tree.Create, Path: path, Flags: flags, ACL: tree.OpenACL()})
	if done.Code != tree.OK {
		k.t.Fatalf("%s: %d", path, done.Code)
	}
	return done.Path
}

// TestClusterBackupOfTree: a cluster that is restored while its old one had gone on is the same to
// clients, who can go on with it; all its copies are equal.
func TestClusterBackupOfTree(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--protocol", "zookeeper")
	ann := c.keeper(0)
	ann.create("/queue", tree.Persistent)
	ann.create("/queue/job-", tree.PersistentSequential)
	ann.ask(tree.Operation{Op: tree.Delete, Path: ann.create("/queue/job-", tree.PersistentSequential), Version: -1})
	ann.ask(tree.Operation{Op: tree.SetData, Path: "/queue", Data: "\xff", Version: 0})
	want := ann.ask(tree.Operation{Op: tree.GetData, Path: "/queue"})
	ann.create("/mine", tree.Ephemeral)
	file := filepath.Join(t.TempDir(), "backup")
	if code, _, said := c.run("cluster", "backup", file); code != 0 || !strings.Contains(said, "6 znodes at zxid 0x") || !strings.Contains(said, "without sessions and their ephemeral nodes") {
		t.Errorf("code %d, %s", code, said)
	}
	c.must("cluster", "compare")
	ann.create("/queue/late", tree.Persistent) // after the backup
	if code, _, said := c.run("cluster", "restore", file); code != cli.ExitViolated || !strings.Contains(said, "not from this backup") {
		t.Errorf("into a cluster with znodes: code %d, %s", code, said)
	}

	c.must("cluster", "down")
	c.dir = t.TempDir()
	c.must("cluster", "up", "--dir", c.dir, "--protocol", "zookeeper")
	early := c.keeper(0)
	c.must("cluster", "restore", file)
	if _, err := early.in.ReadByte(); !errors.Is(err, io.EOF) {
		t.Errorf("who was there before the znodes goes on: %v", err)
	}
	c.must("cluster", "compare")
	bob := c.keeper(ann.zxid)
	if got := bob.ask(tree.Operation{Op: tree.GetData, Path: "/queue"}); got.Data != want.Data || got.Stat != want.Stat {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := bob.ask(tree.Operation{Op: tree.GetChildren, Path: "/"}).Children; !slices.Equal(got, []string{"queue", "zookeeper"}) {
		t.Errorf("the root has %v", got)
	}
	if got := bob.create("/queue/job-", tree.PersistentSequential); got != "/queue/job-0000000002" {
		t.Errorf("the next job is %s", got)
	}
	if got := bob.ask(tree.Operation{Op: tree.Exists, Path: "/queue"}).Stat; got.Pzxid <= ann.zxid {
		t.Errorf("a new zxid is %x, an old one %x", got.Pzxid, ann.zxid)
	}
	for limit := time.Now().Add(20 * time.Second); ; {
		config := bob.ask(tree.Operation{Op: tree.GetData, Path: "/zookeeper/config"})
		if strings.HasPrefix(config.Data, "server.1=") && config.Stat.Mzxid > ann.zxid {
			break
		} else if time.Now().After(limit) {
			t.Fatalf("the new cluster does not tell of its own servers: %+v", config)
		}
	}

	bob.create("/last", tree.Persistent)
	c.must("cluster", "compare") // node 3 has it
	for _, node := range []string{"1", "2", "3"} {
		c.must("cluster", "crash", node)
	}
	c.must("cluster", "restart", "3")
	c.must("cluster", "backup", "--force", "--local", "3", file)
	if saved, err := os.ReadFile(file); err != nil || !strings.Contains(string(saved), `{"path":"/last",`) {
		t.Errorf("of a node alone is saved %.2000s, %v", saved, err)
	}
}

// TestClusterImport: what a server of ZooKeeper held is in a new cluster, by way of a backup.
func TestClusterImport(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--protocol", "zookeeper", "--nodes", "1")
	file := filepath.Join(t.TempDir(), "old")
	code, _, said := c.run("cluster", "import", "../../../../protocols/zookeeper/datadir/testdata/3.9.5", file)
	if code != 0 || !strings.Contains(said, "22 znodes, as of transaction 0x21") || !strings.Contains(said, "not imported: 2 sessions with 1 ephemeral node") {
		t.Fatalf("code %d, %s", code, said)
	}
	c.must("cluster", "restore", file)
	ann := c.keeper(0x21)
	if got := ann.ask(tree.Operation{Op: tree.GetData, Path: "/app"}); got.Data != "two" || got.Stat.Mzxid != 0x16 || got.Stat.Version != 1 {
		t.Errorf("%+v", got)
	}
	if got := ann.create("/queue/job-", tree.PersistentSequential); got != "/queue/job-0000000004" {
		t.Errorf("the next job is %s", got)
	}
	if got := ann.ask(tree.Operation{Op: tree.GetData, Path: "/zookeeper/quota/queue/zookeeper_stats"}).Data; got != "count=5,bytes=11" {
		t.Errorf("of the quota is used %s", got)
	}
}
