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

// rawSession is a ZooKeeper session that exchanges single packets with one server.
type rawSession struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
	// zxid is the highest zxid that the session has seen.
	zxid int64
}

// openSession opens a session at the first node, as a client that has already seen the given zxid.
func (c *testCluster) openSession(seen int64) *rawSession {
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
	k := &rawSession{t: c.t, conn: conn, in: bufio.NewReader(conn)}
	welcome, err := jute.DecodeConnectResponse(k.exchange(jute.AppendConnectRequest(nil, zookeeper.ConnectRequest{Timeout: 10_000, LastZxid: seen})))
	if err != nil || welcome.Session == 0 {
		c.t.Fatalf("%+v, %v", welcome, err)
	}
	return k
}

// exchange sends a packet and returns the next packet from the server.
func (k *rawSession) exchange(packet []byte) []byte {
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

// call executes an operation and returns its result.
func (k *rawSession) call(o tree.Operation) tree.Result {
	k.t.Helper()
	answer, err := jute.DecodeResponse(k.exchange(jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: o})), o.Op)
	if err != nil {
		k.t.Fatal(err)
	}
	k.zxid = max(k.zxid, answer.Zxid)
	return answer.Result
}

// create creates a node that everybody may write.
func (k *rawSession) create(path string, flags tree.Flags) string {
	k.t.Helper()
	done := k.call(tree.Operation{Op: tree.Create, Path: path, Flags: flags, ACL: tree.OpenACL()})
	if done.Code != tree.OK {
		k.t.Fatalf("%s: %d", path, done.Code)
	}
	return done.Path
}

// TestClusterBackupOfTree checks that a restored cluster shows clients the znodes of the backup,
// accepts clients that saw later zxids of the old cluster, and has equal replicas.
func TestClusterBackupOfTree(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "zookeeper")
	ann := c.openSession(0)
	ann.create("/queue", tree.Persistent)
	ann.create("/queue/job-", tree.PersistentSequential)
	ann.call(tree.Operation{Op: tree.Delete, Path: ann.create("/queue/job-", tree.PersistentSequential), Version: -1})
	ann.call(tree.Operation{Op: tree.SetData, Path: "/queue", Data: "\xff", Version: 0})
	want := ann.call(tree.Operation{Op: tree.GetData, Path: "/queue"})
	ann.create("/mine", tree.Ephemeral)
	file := filepath.Join(t.TempDir(), "backup")
	if code, _, errText := c.run("cluster", "backup", file); code != 0 || !strings.Contains(errText, "6 znodes at zxid 0x") || !strings.Contains(errText, "without sessions and their ephemeral nodes") {
		t.Errorf("code %d, %s", code, errText)
	}
	c.mustRun("cluster", "compare")
	ann.create("/queue/late", tree.Persistent) // after the backup
	if code, _, errText := c.run("cluster", "restore", file); code != cli.ExitViolated || !strings.Contains(errText, "clients have written") {
		t.Errorf("into a cluster with znodes: code %d, %s", code, errText)
	}

	c.mustRun("cluster", "down")
	c.dir = t.TempDir()
	c.mustRun("cluster", "up", "--dir", c.dir, "--protocol", "zookeeper")
	early := c.openSession(0)
	c.mustRun("cluster", "restore", file)
	if _, err := early.in.ReadByte(); !errors.Is(err, io.EOF) {
		t.Errorf("who was there before the znodes goes on: %v", err)
	}
	c.mustRun("cluster", "compare")
	bob := c.openSession(ann.zxid)
	if got := bob.call(tree.Operation{Op: tree.GetData, Path: "/queue"}); got.Data != want.Data || got.Stat != want.Stat {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := bob.call(tree.Operation{Op: tree.GetChildren, Path: "/"}).Children; !slices.Equal(got, []string{"queue", "zookeeper"}) {
		t.Errorf("the root has %v", got)
	}
	if got := bob.create("/queue/job-", tree.PersistentSequential); got != "/queue/job-0000000002" {
		t.Errorf("the next job is %s", got)
	}
	if got := bob.call(tree.Operation{Op: tree.Exists, Path: "/queue"}).Stat; got.Pzxid <= ann.zxid {
		t.Errorf("a new zxid is %x, an old one %x", got.Pzxid, ann.zxid)
	}
	for limit := time.Now().Add(20 * time.Second); ; {
		config := bob.call(tree.Operation{Op: tree.GetData, Path: "/zookeeper/config"})
		if strings.HasPrefix(config.Data, "server.1=") && config.Stat.Mzxid > ann.zxid {
			break
		} else if time.Now().After(limit) {
			t.Fatalf("the new cluster does not tell of its own servers: %+v", config)
		}
	}

	bob.create("/last", tree.Persistent)
	c.mustRun("cluster", "compare") // node 3 has it
	for _, node := range []string{"1", "2", "3"} {
		c.mustRun("cluster", "crash", node)
	}
	c.mustRun("cluster", "restart", "3")
	file += "-local" // The first file is from another cluster.
	c.mustRun("cluster", "backup", "--local", "3", file)
	if saved, err := os.ReadFile(file); err != nil || !strings.Contains(string(saved), `{"path":"/last",`) {
		t.Errorf("of a node alone is saved %.2000s, %v", saved, err)
	}
}

// TestClusterImport checks that the data of a ZooKeeper server reaches a new cluster through
// `cluster import` and `cluster restore`.
func TestClusterImport(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "zookeeper", "--nodes", "1")
	file := filepath.Join(t.TempDir(), "old")
	code, _, errText := c.run("cluster", "import", "../../../../protocols/zookeeper/datadir/testdata/3.9.5", file)
	if code != 0 || !strings.Contains(errText, "22 znodes, as of transaction 0x21") || !strings.Contains(errText, "not imported: 2 sessions with 1 ephemeral node") {
		t.Fatalf("code %d, %s", code, errText)
	}
	if shared := t.TempDir(); os.Chmod(shared, os.ModeSticky|0o777) == nil {
		if code, _, errText := c.run("cluster", "import", shared, file+"2"); code == 0 || !strings.Contains(errText, "all users can write") {
			t.Errorf("a folder in which others may have planted files: code %d, %s", code, errText)
		}
	}
	c.mustRun("cluster", "restore", file)
	ann := c.openSession(0x21)
	if got := ann.call(tree.Operation{Op: tree.GetData, Path: "/app"}); got.Data != "two" || got.Stat.Mzxid != 0x16 || got.Stat.Version != 1 {
		t.Errorf("%+v", got)
	}
	if got := ann.create("/queue/job-", tree.PersistentSequential); got != "/queue/job-0000000004" {
		t.Errorf("the next job is %s", got)
	}
	if got := ann.call(tree.Operation{Op: tree.GetData, Path: "/zookeeper/quota/queue/zookeeper_stats"}).Data; got != "count=5,bytes=11" {
		t.Errorf("of the quota is used %s", got)
	}
}
