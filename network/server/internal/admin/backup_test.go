package admin_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// adminRequest sends an HTTP request to the admin address, and returns the status code and the
// body.
func (h *testNode) adminRequest(method, path, body string) (int, string) {
	h.t.Helper()
	request, err := http.NewRequest(method, h.admin.URL+path, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		h.t.Fatal(err)
	}
	defer response.Body.Close()
	said, err := io.ReadAll(response.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return response.StatusCode, strings.TrimSpace(string(said))
}

// keysOf returns the lines of a backup that have keys.
func keysOf(backup string) (keys []string) {
	for line := range strings.Lines(backup) {
		if strings.HasPrefix(line, `{"key":`) {
			keys = append(keys, line)
		}
	}
	return keys
}

// TestBackup checks that a restore reproduces the keys of a backup, even over several attempts, and
// rejects a damaged backup and a cluster with other keys.
func TestBackup(t *testing.T) {
	old, young := newTestNode(t, "zab", nil), newTestNode(t, "paxos", nil)
	client := old.client()
	values := []string{"", "1", "\xff\x00", "\r\n\u2028<>\"", strings.Repeat("v", 20_000)}
	for i := range 60 {
		value := values[i%len(values)]
		if i == 17 {
			value = strings.Repeat("\x01", 1<<20) // JSON makes six bytes of each
		}
		if _, err := client.Do(t.Context(), kv.Command{Op: kv.Put, Key: fmt.Sprintf("k%02d", i), Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	_, backup := old.adminRequest("GET", "/backup", "")
	if got := keysOf(backup); len(got) != 60 || got[2] != `{"key":"k02","base64":"/wA="}`+"\n" {
		t.Fatalf("the backup has %d keys: %.1000s", len(got), backup)
	}
	lines := strings.SplitAfter(backup, "\n")
	half := strings.Join(lines[:len(lines)/2], "")
	for _, test := range []struct{ backup, want string }{
		{"", "the input is empty"},
		{`{"schema":2}`, "not a backup in a format"},
		{strings.Replace(backup, `"1"`, `"2"`, 1), "lines 1 to 20 do not match"},
		{strings.Replace(backup, `"node":1`, `"node":2`, 1), "lines 1 to 20 do not match"},
		{lines[0] + "rubbish", "line 2 is neither"},
	} {
		if status, said := young.adminRequest("PUT", "/backup", test.backup); status != 400 || !strings.Contains(said, test.want) {
			t.Errorf("%d %s, want %s", status, said, test.want)
		}
	}
	if _, said := young.request("GET", "/v1/status", "", nil); !strings.Contains(said, `"keys":0`) {
		t.Errorf("of a damaged part something was written: %s", said)
	}
	if status, said := young.adminRequest("PUT", "/backup", half); status != 400 || !strings.Contains(said, fmt.Sprintf("cut off after line %d", len(lines)/2)) {
		t.Errorf("half of it: %d %s", status, said)
	}
	if _, said := young.request("GET", "/v1/status", "", nil); !strings.Contains(said, `"keys":0`) || !strings.Contains(said, `"procedure":"restore"`) {
		t.Errorf("after half of it: %s", said)
	}
	if status, said := young.adminRequest("GET", "/backup", ""); status != 409 {
		t.Errorf("a backup after half of it: %d %s", status, said)
	}
	for _, want := range []string{`{"count":60,"written":60}`, `{"count":60,"written":0}`} {
		if status, said := young.adminRequest("PUT", "/backup", backup); status != 200 || said != want {
			t.Errorf("%d %s, want %s", status, said, want)
		}
	}
	_, again := young.adminRequest("GET", "/backup", "")
	if strings.Join(keysOf(again), "") != strings.Join(keysOf(backup), "") {
		t.Error("what was restored is not what there was")
	}
	young.request("POST", "/v1/command", `{"op":"put","key":"k","value":"new"}`, nil)
	if status, said := young.adminRequest("PUT", "/backup", backup); status != 409 || !strings.Contains(said, "have changed since") {
		t.Errorf("into a cluster with another key: %d %s", status, said)
	}
}

// treeBackup returns a backup of a tree with nodes of all kinds, and how many there are.
func treeBackup(t *testing.T, taken time.Time) (backup string, count int) {
	t.Helper()
	load := tree.Load{Part: 1, Last: true, Zxid: 1<<32 + 7, Nodes: []tree.Znode{
		{Path: "/", Pzxid: 1<<32 + 7, Creates: 80},
		{Path: "/jobs", Data: "\xff\x00", Czxid: 1<<32 + 1, Mzxid: 1<<32 + 2, Pzxid: 1<<32 + 3, Ctime: 5, Mtime: 6, Version: 7, Creates: 8, Aversion: 9},
		{Path: "/jobs/é", NoData: true, ACL: []tree.ACL{{Permissions: 5, Identity: tree.Identity{Scheme: "digest", ID: "a:\xff"}}, {Permissions: 1, Identity: tree.Identity{Scheme: "world", ID: "anyone"}}}},
		{Path: "/container", Container: true},
		{Path: "/timed", TTL: 1 << 39},
		{Path: "/large", Data: strings.Repeat("\x01", 5<<18)}, // JSON makes six bytes of each
	}}
	for i := range 70 {
		load.Nodes = append(load.Nodes, tree.Znode{Path: fmt.Sprintf("/jobs/%02d", i), Data: strings.Repeat("d", 1000)})
	}
	whole := tree.New()
	if done := whole.Apply(load).(tree.LoadStatus); done.Error != "" {
		t.Fatal(done.Error)
	}
	var written strings.Builder
	if err := adminapi.WriteBackup(&written, adminapi.BackupHeader{Schema: 1, Revision: uint64(load.Zxid), Time: taken}, whole); err != nil {
		t.Fatal(err)
	}
	return written.String(), whole.Nodes.Count
}

// znodesOf returns the lines of a backup that have znodes.
func znodesOf(backup string) string {
	return strings.Join(slices.DeleteFunc(strings.SplitAfter(backup, "\n"), func(line string) bool { return !strings.HasPrefix(line, `{"path":`) }), "")
}

// TestBackupOfTree checks that a restore reproduces the znodes of a backup, even over several
// attempts. A half-restored tree cannot be backed up, and a cluster with other znodes rejects the
// restore.
func TestBackupOfTree(t *testing.T) {
	backup, count := treeBackup(t, time.Time{})
	h, keys := newTestNode(t, "zookeeper", nil), newTestNode(t, "zab", nil)
	lines := strings.SplitAfter(backup, "\n")
	for _, test := range []struct {
		of                 *testNode
		method, path, body string
		status             int
		want               string
	}{
		{keys, "PUT", "/backup", backup, 400, "the backup has znodes, and this cluster keeps keys"},
		{h, "PUT", "/backup", strings.Join(lines[:len(lines)/2], ""), 400, "cut off after"},
		{h, "GET", "/backup", "", 409, "the cluster is empty"},
		{h, "GET", "/backup?local=yes", "", 409, "the cluster is empty"},
		{h, "PUT", "/backup", backup, 200, fmt.Sprintf(`{"count":%d,"written":`, count)},
		{h, "PUT", "/backup", backup, 200, fmt.Sprintf(`{"count":%d,"written":0}`, count)},
		{h, "PUT", "/backup", strings.Replace(backup, `"d`, `"e`, 1), 400, "do not match"},
	} {
		if status, said := test.of.adminRequest(test.method, test.path, test.body); status != test.status || !strings.Contains(said, test.want) {
			t.Errorf("%s of %d bytes: %d %s, want %s", test.method, len(test.body), status, said, test.want)
		}
	}
	_, again := h.adminRequest("GET", "/backup", "")
	if want := znodesOf(backup); strings.Count(want, "\n") != count || znodesOf(again+"\n") != want {
		t.Errorf("what was restored is not what there was: %.3000s", again)
	}
	if status, said := h.adminRequest("PUT", "/backup", emptyTreeBackup(t, 5, time.Now())); status != 409 || !strings.Contains(said, "another one") {
		t.Errorf("another backup into the same cluster: %d %s", status, said)
	}
	keys.request("POST", "/v1/command", `{"op":"put","key":"k","value":"v"}`, nil)
	_, ofKeys := keys.adminRequest("GET", "/backup", "")
	if status, said := newTestNode(t, "zookeeper", nil).adminRequest("PUT", "/backup", ofKeys+"\n"); status != 400 || !strings.Contains(said, "the backup has keys") {
		t.Errorf("keys as znodes: %d %s", status, said)
	}
}

// TestDigest checks that equal replicas have equal digests, and different replicas different ones.
func TestDigest(t *testing.T) {
	a, b := newTestNode(t, "zab", nil), newTestNode(t, "paxos", nil)
	trees := []*testNode{newTestNode(t, "zookeeper", nil), newTestNode(t, "zookeeper", nil)}
	digest := func(h *testNode) string {
		_, marked := h.adminRequest("POST", "/mark", "")
		name := strings.Split(marked, `"`)[3]
		status, said := h.adminRequest("GET", "/digest?mark="+name, "")
		_, sum, found := strings.Cut(said, `"sha256":`)
		if status != 200 || !found {
			t.Fatalf("%s, and then %d %s", marked, status, said)
		}
		return strings.Trim(sum, `"}`)
	}
	if digest(a) != digest(b) {
		t.Error("empty copies differ")
	}
	for i, h := range []*testNode{a, b} {
		h.request("POST", "/v1/command", `{"op":"put","key":"a","value":"1"}`, nil)
		if differ := digest(a) != digest(b); differ != (i == 0) {
			t.Errorf("after %d of them has a key: do they differ? %v", i+1, differ)
		}
	}
	backup, _ := treeBackup(t, time.Now().Add(time.Hour))
	for i, h := range trees {
		h.adminRequest("PUT", "/backup?above=0x3000000000000000", backup) // Otherwise the zxids and the times differ by the clock.
		if differ := digest(trees[0]) != digest(trees[1]); differ != (i == 0) {
			t.Errorf("after %d of them has znodes: do they differ? %v", i+1, differ)
		}
	}
	if status, said := a.adminRequest("GET", "/digest?mark=other", ""); status != 410 {
		t.Errorf("at a mark that is not known: %d %s", status, said)
	}
}

// appendEntry is a log entry that appends text to a key.
type appendEntry struct {
	request uint64
	text    string
}

func (e appendEntry) Origin() (protocols.ClientID, uint64) { return 1, e.request }

func (e appendEntry) ClientCommand() protocols.Command {
	return kv.Command{Op: kv.Append, Key: "k", Value: e.text}
}

// Retries put a request into the log several times. A local backup executes it once, whether or not
// the node has applied its first copy.
func TestLocalBackupSkipsDuplicates(t *testing.T) {
	a, b, c := appendEntry{1, "a"}, appendEntry{2, "b"}, appendEntry{3, "c"}
	node := &fakeReplica{Sessions: kv.NewSessions(kv.NewJournal()), uncommitted: []protocols.Record{a, b, c, c}}
	for _, applied := range []appendEntry{a, b} {
		node.Apply(1, applied.request, applied.ClientCommand())
	}
	var backup strings.Builder
	if err := admin.New(admin.Config{ID: 1, Store: admin.JournalStore}).CaptureLocalBackup(node)(&backup); err != nil {
		t.Fatal(err)
	}
	if keys := keysOf(backup.String()); len(keys) != 1 || !strings.Contains(keys[0], `"a b c"`) {
		t.Errorf("the backup holds %q, want each of a, b and c once", keys)
	}
}
