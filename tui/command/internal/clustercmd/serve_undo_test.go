package clustercmd

import (
	"bufio"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// connect opens or resumes a session at s.
func (s *zooServer) connect(request zookeeper.ConnectRequest) (*rawSession, zookeeper.ConnectResponse) {
	s.t.Helper()
	conn, err := net.Dial("tcp", s.clients)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	k := &rawSession{t: s.t, conn: conn, in: bufio.NewReader(conn)}
	request.Timeout = 40_000
	response, err := jute.DecodeConnectResponse(k.exchange(jute.AppendConnectRequest(nil, request)))
	if err != nil || response.Session == 0 {
		s.t.Fatalf("%+v, %v", response, err)
	}
	return k, response
}

// mustSucceed runs a command line with runShell, and returns its output. It may use the variable $admin.
func (s *zooServer) mustSucceed(line string) string {
	s.t.Helper()
	code, output := s.runShell("admin='--servers " + s.admin + "'; " + line)
	if code != 0 {
		s.t.Fatalf("%s: code %d, %s\nthe log:\n%s", line, code, output, s.read("stderr"))
	}
	return output
}

// The deletion is several snapshots ago by the time that it is undone.
func TestRecursiveDeleteIsUndone(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine + "quorumlab.parameters.snapCount=10\n")
	s.await("GET /readyz", "ok\n")
	k, session := s.connect(zookeeper.ConnectRequest{})
	paths := []string{k.create("/app", 0), k.create("/app/queue", 0), k.create("/app/queue/item", tree.PersistentSequential)}
	k.call(tree.Operation{Op: tree.SetData, Path: "/app/queue", Data: "precious", Version: -1})
	for i := range paths {
		k.call(tree.Operation{Op: tree.Delete, Path: paths[len(paths)-1-i], Version: -1})
	}
	for range 50 {
		k.create("/later", tree.PersistentSequential)
	}

	deletion := regexp.MustCompile(fmt.Sprintf(`(0x\w+) .* deleted +/app/queue/item0+ +session %#x +ip:127.0.0.1`, session.Session))
	log := s.mustSucceed("ls quorumlab/snapshot*.old && quorumlab data verify . && quorumlab data log . /app")
	found := deletion.FindStringSubmatch(log)
	if found == nil {
		t.Fatalf("the log does not say who has deleted the znode:\n%s", log)
	}
	before := ".@before:" + found[1]
	s.mustSucceed("quorumlab data backup .@before:/app - | quorumlab cluster restore - --subtree /app $admin")
	s.mustSucceed("quorumlab data diff " + before + " . /app")
	if got := k.call(tree.Operation{Op: tree.GetData, Path: "/app/queue"}); got.Data != "precious" || got.Stat.Version != 1 {
		t.Errorf("the znode has been restored as %+v", got)
	}
	if next := k.create("/app/queue/item", tree.PersistentSequential); next != "/app/queue/item0000000001" {
		t.Errorf("the next sequential znode is %s", next)
	}
	producer, _ := s.connect(zookeeper.ConnectRequest{})
	k.create("/jobs", 0)
	k.call(tree.Operation{Op: tree.Delete, Path: k.create("/jobs/old", 0), Version: -1})
	k.call(tree.Operation{Op: tree.Delete, Path: producer.create("/jobs/new", 0), Version: -1})
	s.check("", []shellCase{
		{"quorumlab data list $(quorumlab data list .@before:/jobs 2>&1 | grep -o '[.]@before:0x.*:/jobs') /jobs", 0, "/jobs/new"},
		{"quorumlab data list .@before:0x2:/jobs", cli.ExitViolated, "none of the deletions"},
		{"quorumlab data diff " + before + " . | grep -c 'added  */later'", 0, "50"},
		{"quorumlab data list . /app --largest 1", 0, " 4 "},
		{"quorumlab data list .@0xffffff", cli.ExitUsage, "the history ends at"},
		{"quorumlab data list .@2001-01-01T00:00:00Z", cli.ExitUsage, "before the history's first operation"},
		{"quorumlab data list .@2999-01-01T00:00:00Z", cli.ExitUsage, "after the history's last operation"},
		{"quorumlab data list . /app --json | tr -d ' \\n'", 0, `[{"path":"/app","znodes":4,`},
		{"ln -s . a && ln -s . a@b && quorumlab data list a@b@before:/app /app/queue", 0, "item0000000000"},
		{"ln -s . a@0x5 && quorumlab data list a@0x5", cli.ExitUsage, "is ambiguous"},
		{"quorumlab data verify - </dev/null", cli.ExitUsage, "is empty"},
		{"quorumlab data list .@yesterday", cli.ExitUsage, "neither a zxid nor a time"},
		{"quorumlab data backup . b && quorumlab cluster restore b --subtree /app --servers " + s.admin, cli.ExitUsage, "requires a login"},
		{"for old in quorumlab/snapshot*.old; do echo >$old; done; quorumlab data verify .", cli.ExitViolated, "snapshot"},
		{"quorumlab data backup " + before + " c", cli.ExitViolated, "add --allow-uncommitted"}, // The damage may hide a gap.
		{"quorumlab data backup " + before + " c --allow-uncommitted", 0, "may never have been committed"},
	})
}

// A takeover reads the exported files as ZooKeeper would, and accepts only the passwords that ZooKeeper accepts.
func TestExportKeepsDataAndSessions(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	settings := superDigestLine + "dataLogDir=" + s.dir + "/log\n"
	s.start(settings)
	s.await("GET /readyz", "ok\n")
	k, session := s.connect(zookeeper.ConnectRequest{})
	k.create("/lock", tree.Ephemeral)
	last := k.create("/item", tree.PersistentSequential)
	if code, output := s.runShell("quorumlab cluster export --wait 1ms --servers " + s.admin); code != cli.ExitViolated || !strings.Contains(output, "have not reconnected") {
		t.Fatalf("an export that would lose a session: code %d, %s", code, output)
	}
	for _, route := range []string{"PUT /export", "POST /export", "GET /commands/snapshot", "POST /commands/restore"} {
		if status, answer := s.request(route, "", `{"stage":"preparing"}`); status != 401 {
			t.Errorf("%s without a login: %d %s", route, status, answer)
		}
	}

	if status, answer := s.request("PUT /export", superLogin, `{"stage":"preparing"}`); status != 200 {
		t.Fatal(status, answer)
	}
	for range 2 {
		k, session = s.connect(zookeeper.ConnectRequest{Session: session.Session, Password: session.Password})
	}
	s.mustSucceed("quorumlab cluster export $admin")
	s.await("GET /readyz", "exported")
	s.kill()
	s.mustSucceed("mv version-2 aside; quorumlab serve --check --config zoo.cfg 2>&1 | grep 'export is gone' && mv aside version-2")
	s.mustSucceed("touch log/version-2/log.fff; quorumlab data export . new 2>&1 | grep 'are newer'")
	s.mustSucceed("quorumlab serve --check --config zoo.cfg 2>&1 | grep 'only current data' && rm log/version-2/log.fff")
	s.mustSucceed("rm -r quorumlab log/quorumlab")
	s.start(settings)
	s.await("GET /readyz", "ok\n")
	k, _ = s.connect(zookeeper.ConnectRequest{Session: session.Session, Password: session.Password, LastZxid: k.zxid})
	if got := k.call(tree.Operation{Op: tree.Exists, Path: "/lock"}); got.Stat.EphemeralOwner != session.Session {
		t.Errorf("the ephemeral znode is %+v", got)
	}
	if next := k.create("/item", tree.PersistentSequential); next <= last {
		t.Errorf("%s follows %s", next, last)
	}
}

// ZooKeeper would start on an outdated snapshot, and on empty folders, but not on a log that it cannot read.
func TestCanceledExportIsWithdrawn(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine)
	s.mustRun("kv put a 1")
	for _, restarts := range []bool{false, true} {
		s.mustSucceed("quorumlab cluster export $admin")
		if restarts {
			s.kill()
			s.start(superDigestLine)
			s.await("GET /readyz", "exported")
		}
		s.mustSucceed("ls version-2/snapshot.* && ! ls version-2/log.* && quorumlab cluster export --cancel $admin")
		s.mustRun("kv put a 2")
		s.awaitLog("export has been withdrawn")
		s.mustSucceed("grep withdrawn version-2/log.* && ! ls version-2/snapshot.* && quorumlab serve --check --config zoo.cfg")
	}
}

func TestSnapshotCommandFillsANewServer(t *testing.T) {
	t.Parallel()
	from, to := newZooServer(t, 1), newZooServer(t, 1)
	from.start(superDigestLine)
	to.start(superDigestLine)
	from.mustRun("kv put greeting hello")
	to.await("GET /readyz", "ok\n")
	_, snapshot := from.request("GET /commands/snapshot?streaming=true", superLogin, "")
	if status, answer := to.request("POST /commands/restore", superLogin, snapshot); status != 200 {
		t.Fatal(status, answer)
	}
	if got := to.mustRun("kv get greeting"); got != "hello\n" {
		t.Errorf("the value is %q", got)
	}
}

func TestExportThatZooKeeperWouldDamageIsRefused(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine)
	s.await("GET /readyz", "ok\n")
	k, _ := s.connect(zookeeper.ConnectRequest{})
	k.call(tree.Operation{Op: tree.CreateTTL, Path: "/lease", Flags: tree.WithTTL, TTL: 1e9, ACL: tree.OpenACL()})
	s.mustSucceed("quorumlab cluster export $admin 2>&1 | grep 'extendedTypesEnabled=true, or'")
	k.call(tree.Operation{Op: tree.CloseSession}) // The connection has not been disturbed.
	s.mustSucceed("echo extendedTypesEnabled=true >>zoo.cfg && quorumlab cluster export $admin")
}

func TestEmptyBackupReplacesNoOther(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine)
	s.mustRun("kv put a precious")
	s.mustSucceed("quorumlab cluster backup b $admin")
	s.mustRun("kv delete a")
	s.mustRun("kv put zookeeper/quota/a left")
	s.mustSucceed("! quorumlab cluster backup b --force $admin && grep precious b")
}

func TestUndoSparesNewerZnodes(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine)
	s.await("GET /readyz", "ok\n")
	k, _ := s.connect(zookeeper.ConnectRequest{})
	fill := func(data string) []string {
		paths := []string{k.create("/a", 0), k.create("/a/job-", tree.PersistentSequential), k.create("/a/setting", 0)}
		for _, path := range paths[1:] {
			k.call(tree.Operation{Op: tree.SetData, Path: path, Data: data, Version: -1})
		}
		return paths
	}
	paths := fill("old")
	s.mustSucceed("quorumlab cluster backup saved $admin")
	for i := range paths {
		k.call(tree.Operation{Op: tree.Delete, Path: paths[len(paths)-1-i], Version: -1})
	}
	fill("new")
	const undo = "quorumlab cluster restore saved --subtree /a $admin"
	s.check("QUORUMLAB_LOGIN="+superLogin+" admin='--servers "+s.admin+"'", []shellCase{
		{undo + " --dry-run", cli.ExitViolated, "conflict  /a/setting  data"},
		{undo, cli.ExitViolated, "nothing was changed"},
		{undo + " --keep /a/setting", 0, "renumber  /a/job-0000000000  /a/job-0000000002"},
		{undo + " --overwrite /a", 0, "0 created, 1 reverted"},
	})
	for path, want := range map[string]string{"/a/job-0000000000": "new", "/a/job-0000000002": "old", "/a/setting": "old"} {
		if got := k.call(tree.Operation{Op: tree.GetData, Path: path}).Data; got != want {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
}

// The names of the subtree exceed what a client accepts in one listing.
func TestClientThatFilledTheTreeIsFoundAndItsSubtreeDeleted(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine)
	s.await("GET /readyz", "ok\n")
	filler, fillerSession := s.connect(zookeeper.ConnectRequest{})
	grower, growerSession := s.connect(zookeeper.ConnectRequest{})
	busy, _ := s.connect(zookeeper.ConnectRequest{})
	large := strings.Repeat("x", 900_000)
	filler.create("/leak", 0)
	for range 20 {
		filler.create("/leak/"+large, tree.PersistentSequential)
	}
	filler.create(filler.create("/leak/parent", 0)+"/child", 0)
	busy.create("/list", 0)
	grower.call(tree.Operation{Op: tree.SetData, Path: "/list", Data: large, Version: -1})
	busy.call(tree.Operation{Op: tree.SetData, Path: "/list", Data: large, Version: -1})
	busy.call(tree.Operation{Op: tree.Delete, Path: busy.create("/"+large, 0), Version: -1})
	busy.create("/last", 0)
	s.check("", []shellCase{
		{"quorumlab data writers . | sed -n 3p", 0, fmt.Sprintf("session %#x  /leak", fillerSession.Session)},
		{"quorumlab data writers . | tail -n 1", 0, fmt.Sprintf("900000    session %#x  /list", growerSession.Session)},
	})
	s.mustRun("kv delete --recursive leak")
	if root := busy.call(tree.Operation{Op: tree.GetChildren, Path: "/"}); strings.Join(root.Children, " ") != "last list zookeeper" {
		t.Errorf("the root has the children %.100q", root.Children)
	}
}

func TestUndoBeyondTheQuotaIsRefused(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine + "quorumlab.parameters.treeQuota=1200000\n")
	s.await("GET /readyz", "ok\n")
	k, _ := s.connect(zookeeper.ConnectRequest{})
	create := func(path string) {
		k.call(tree.Operation{Op: tree.Create, Path: path, Data: strings.Repeat("x", 800_000), ACL: tree.OpenACL()})
	}
	create("/a")
	s.mustSucceed("quorumlab cluster backup saved $admin")
	s.mustRun("kv delete a")
	create("/b")
	s.mustSucceed("quorumlab cluster restore saved --subtree /a $admin 2>&1 | grep 'exceeds its quota'")
	s.mustRun("kv delete b")
	s.mustSucceed("quorumlab cluster restore saved --subtree /a $admin")
}
