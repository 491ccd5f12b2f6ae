package admin_test

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// stoppedNode has a tree, and a log that it has not applied.
type stoppedNode struct {
	protocols.Node
	*kv.Sessions
	log []protocols.Record
}

func (n stoppedNode) UncommittedEntries() ([]protocols.Record, uint64) { return n.log, 1 }

// loggedBatch is a record that holds the requests of sessions.
type loggedBatch []tree.Entry

func (loggedBatch) Origin() (protocols.ClientID, uint64) { return 0, 0 }
func (b loggedBatch) ClientCommand() protocols.Command   { return tree.Batch{Entries: b} }

// opening returns a record that opens a session, whose ID is the zxid.
func opening() loggedBatch { return loggedBatch{{Operation: tree.Operation{Op: tree.CreateSession}}} }

// creation returns a record with a session's request to create an open znode.
func creation(session int64, number uint64, path string) loggedBatch {
	return loggedBatch{{Session: session, Attachment: 1, Number: number, Operation: tree.Operation{Op: tree.Create, Path: path, ACL: tree.OpenACL()}}}
}

// backUpAndRestore returns the tree that results from a local backup of a node with the given log, and
// the number of writes that the backup says it has left out.
func backUpAndRestore(t *testing.T, log ...protocols.Record) (*tree.Tree, int) {
	t.Helper()
	var backup bytes.Buffer
	node := stoppedNode{Sessions: kv.NewSessions(tree.New()), log: log}
	if err := admin.New(admin.Config{Store: admin.TreeStore}).CaptureLocalBackup(node)(&backup); err != nil {
		t.Fatal(err)
	}
	restored, parts := tree.New(), 0
	header, _, err := adminapi.ReadBackup(&backup, func(header adminapi.BackupHeader, part adminapi.BackupPart) error {
		parts++
		restored.Apply(tree.Load{Backup: "b", Part: parts, Last: part.IsLast, Zxid: int64(header.Revision), Nodes: part.Znodes})
		return nil
	})
	if err != nil || !restored.LoadStatus.Done {
		t.Fatal(err, restored.LoadStatus)
	}
	return restored, header.LeftOut
}

func TestWritesBehindAMissingRecordAreSalvaged(t *testing.T) {
	restored, _ := backUpAndRestore(t,
		opening(), creation(1, 1, "/a"), nil, opening(),
		creation(1, 4, "/c/d"), // This one has overtaken its predecessor, and is submitted again.
		creation(1, 3, "/c"), creation(1, 4, "/c/d"), creation(4, 1, "/e"),
		creation(1, 6, "/never-executed"))
	for path, want := range map[string]int64{"/a": 2, "/c": 5, "/c/d": 6, "/e": 7, "/never-executed": 0} {
		if stat, _ := restored.Stat(path); stat.Czxid != want {
			t.Errorf("%s has the zxid %d, want %d", path, stat.Czxid, want)
		}
	}
}

// loggedLoad is a record that holds a part of a backup.
type loggedLoad tree.Load

func (loggedLoad) Origin() (protocols.ClientID, uint64) { return 0, 0 }
func (l loggedLoad) ClientCommand() protocols.Command   { return tree.Load(l) }

func TestLoadWithAMissingPartIsSalvaged(t *testing.T) {
	parts := [][]string{{"/a"}, {"/a/child", "/b", "/b/child"}, {"/c"}}
	for lost, test := range []struct {
		paths   string
		leftOut int
	}{
		{"/b /b/child /c /later", 1},
		{"/a /c /later", 0},
		{"/a /a/child /b /b/child /later", 0},
	} {
		var log []protocols.Record
		for i, paths := range parts {
			part := loggedLoad{Backup: "b", Part: i + 1, Last: i == len(parts)-1, Zxid: 99}
			for _, path := range paths {
				part.Nodes = append(part.Nodes, tree.Znode{Path: path, Czxid: 99, ACL: tree.OpenACL()})
			}
			log = append(log, part)
		}
		log[lost] = nil
		restored, leftOut := backUpAndRestore(t, append(log, opening(), creation(1<<40+1, 1, "/later"))...)
		var paths []string
		for z := range restored.Znodes() {
			if z.Czxid != 0 {
				paths = append(paths, z.Path)
			}
		}
		slices.Sort(paths)
		if got := strings.Join(paths, " "); got != test.paths || leftOut != test.leftOut {
			t.Errorf("without part %d, the tree has %s, and %d writes are left out", lost+1, got, leftOut)
		}
	}
}

func TestSessionsBehindAMissingRecordAreSalvaged(t *testing.T) {
	ann := []tree.Identity{{Scheme: "digest", ID: "ann:x"}}
	request := func(session int64, number uint64, o tree.Operation) loggedBatch {
		return loggedBatch{{Session: session, Attachment: 1, Number: number, Operation: o}}
	}
	moved := creation(1, 2, "/a")
	moved[0].Attachment = 2
	expiry := request(0, 0, tree.Operation{Op: tree.ExpireSession, Session: 3, Attachment: 1})
	closing := tree.Operation{Op: tree.CloseSession}
	for name, test := range map[string]struct {
		log []protocols.Record
		// path exists unless one write is left out.
		path    string
		leftOut int
	}{
		"opened in the gap":  {[]protocols.Record{nil, creation(3, 2, "/a"), creation(3, 2, "/a")}, "/a", 0},
		"moved in the gap":   {[]protocols.Record{nil, moved}, "/a", 0},
		"opened after it":    {[]protocols.Record{nil, opening(), creation(9, 1, "/a")}, "/a", 0},
		"logged in after it": {[]protocols.Record{nil, request(3, 1, tree.Operation{Op: tree.Authenticate, Identities: ann}), creation(3, 2, "/ann/a")}, "/ann/a", 0},
		"a late duplicate":   {[]protocols.Record{nil, creation(1, 1, "/ann")}, "/ann", 0},
		"expired after it":   {[]protocols.Record{nil, expiry, creation(3, 1, "/a")}, "/a", 1},
		"closed after it":    {[]protocols.Record{nil, request(3, 1, closing), creation(3, 2, "/a")}, "/a", 1},
		"closed before it":   {[]protocols.Record{request(1, 2, closing), nil, moved}, "/a", 1},
		"a lost parent":      {[]protocols.Record{nil, creation(1, 3, "/a/b")}, "/a/b", 1},
		// Session 3 was opened in the gap, and was refused. Ann's session has the ID 4.
		"another's login": {[]protocols.Record{nil, request(0, 0, tree.Operation{Op: tree.CreateSession, Identities: ann}), creation(3, 1, "/ann/a")}, "/ann/a", 1},
	} {
		protected := creation(1, 1, "/ann")
		protected[0].Operation.ACL = []tree.ACL{{Permissions: tree.All, Identity: ann[0]}}
		restored, leftOut := backUpAndRestore(t, append([]protocols.Record{opening(), protected}, test.log...)...)
		if _, exists := restored.Stat(test.path); leftOut != test.leftOut || exists != (leftOut == 0) {
			t.Errorf("%s: %s exists: %t, and %d writes are left out", name, test.path, exists, leftOut)
		}
	}
}

func TestBackupKeepsWhatImitatesItsStructure(t *testing.T) {
	texts := []string{
		"", "\n{\"count\":1,\"end\":true,\"sha256\":\"00\"}\n", `","path":"/x`, `\ud800\`, "\xff\xc0\x80", "\xed\xa0\x80",
		"\ufffd", "\u2028\u2029", "\x00\r\x1b", "\U0001F600", "<&>", " ",
	}
	log := []protocols.Record{opening()}
	original := tree.New()
	original.Apply(opening().ClientCommand())
	add := func(path, text string) {
		record := creation(1, uint64(len(log)), path)
		o := &record[0].Operation
		o.Data = text
		o.ACL = append(o.ACL, tree.ACL{Permissions: -1, Identity: tree.Identity{Scheme: "digest", ID: "user:" + text[:min(len(text), 8)] + "x"}})
		original.Apply(record.ClientCommand())
		log = append(log, record)
	}
	for i, text := range texts {
		add("/"+string(rune('a'+i)), text)
		add("/a/"+text, text)
	}
	want := slices.Collect(original.Znodes())
	restored, _ := backUpAndRestore(t, log...)
	if got := slices.Collect(restored.Znodes()); len(want) < 4+len(texts) || !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%+v\nwant\n%+v", got, want)
	}
}
