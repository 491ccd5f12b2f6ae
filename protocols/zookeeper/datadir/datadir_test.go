package datadir

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// The directories in testdata come from real servers of the versions that they are named after.
// Each server was killed twice. The file want.jsonl holds what its client saw last, while the
// client had an ephemeral znode in /eph.

// directoryFiles holds the contents of a directory's files by name.
type directoryFiles map[string][]byte

func (h directoryFiles) folder() fs.FS {
	folder := fstest.MapFS{}
	for name, content := range h {
		folder[name] = &fstest.MapFile{Data: content}
	}
	return folder
}

func folders(t testing.TB) map[string]directoryFiles {
	t.Helper()
	all := map[string]directoryFiles{}
	names, err := filepath.Glob("testdata/3.*/*")
	if err != nil || len(names) == 0 {
		t.Fatalf("no folders: %v", err)
	}
	for _, name := range names {
		version := filepath.Base(filepath.Dir(name))
		if all[version] == nil {
			all[version] = directoryFiles{}
		}
		if all[version][filepath.Base(name)], err = os.ReadFile(name); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// clientView is a znode as a client of the real server saw it.
type clientView struct {
	Path string
	Data []byte
	Null bool
	Stat tree.Stat
	ACL  []struct {
		Perms      tree.Permissions
		Scheme, ID string
	}
}

// loadTree returns a new tree into which the server's data has been loaded.
func loadTree(t testing.TB, d *Data) *tree.Tree {
	t.Helper()
	load, _, err := d.Load()
	if err != nil {
		t.Fatal(err)
	}
	planted := tree.New()
	if done := planted.Apply(load).(restore.Result); done.Refusal != "" {
		t.Fatal(done)
	}
	planted.CountQuotas()
	return planted
}

// TestRealFolders checks that reading from any snapshot of a real server gives the znodes that its
// client saw.
func TestRealFolders(t *testing.T) {
	for version, all := range folders(t) {
		snapshots := listFiles(all.folder(), "snapshot")
		if len(snapshots) < 2 {
			t.Fatalf("%s has %v", version, snapshots)
		}
		for _, name := range snapshots {
			t.Run(version+"/"+name, func(t *testing.T) {
				d, err := Read(directoryFiles{name: all[name]}.folder(), all.folder())
				if err != nil {
					t.Fatal(err)
				}
				if d.Zxid != 0x21 || len(d.Sessions) != 2 || len(d.TornWrites) > 0 || len(d.SkippedSnapshots) > 0 || d.Configuration() != "" {
					t.Errorf("zxid %x, sessions %v, torn %v", d.Zxid, d.Sessions, d.TornWrites)
				}
				compare(t, loadTree(t, d), all["want.jsonl"])
			})
		}
	}
}

func compare(t *testing.T, got *tree.Tree, want []byte) {
	t.Helper()
	ann := []tree.Identity{{Scheme: "digest", ID: "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM="}}
	count := 0
	for line := range bytes.Lines(want) {
		var w clientView
		if err := json.Unmarshal(line, &w); err != nil {
			t.Fatal(err)
		}
		count++
		if w.Path == "/eph" { // the session has ended
			w.Stat.NumChildren--
			w.Stat.Cversion++
			w.Stat.Pzxid = 0x22
		}
		data := got.Read(0, tree.Operation{Op: tree.GetData, Path: w.Path, Identities: ann})
		if w.Path == configPath {
			continue
		}
		if data.Data != string(w.Data) || data.NoData != w.Null || data.Stat != w.Stat {
			t.Errorf("%s: %+v, want %+v", w.Path, data, w)
		}
		var acl []tree.ACL
		for _, a := range w.ACL {
			acl = append(acl, tree.ACL{Permissions: a.Perms, Identity: tree.Identity{Scheme: a.Scheme, ID: a.ID}})
		}
		if stored := got.Read(0, tree.Operation{Op: tree.GetACL, Path: w.Path, Identities: ann}).ACL; !reflect.DeepEqual(stored, acl) {
			t.Errorf("%s has %v, want %v", w.Path, stored, acl)
		}
	}
	if got.Nodes.Count != count || count < 20 {
		t.Errorf("%d nodes, want %d", got.Nodes.Count, count)
	}
}

// TestCorruption checks that changing or truncating a file at any position is either reported or
// harmless.
func TestCorruption(t *testing.T) {
	for version, all := range folders(t) {
		whole, err := Read(all.folder(), all.folder())
		if err != nil {
			t.Fatal(err)
		}
		want := loadTree(t, whole).Nodes
		snapshots, logs := listFiles(all.folder(), "snapshot"), listFiles(all.folder(), "log")
		stored := 0
		for _, name := range []string{snapshots[len(snapshots)-1], logs[len(logs)-1]} {
			content := all[name]
			try := func(what string, at int, changed []byte) {
				damaged := directoryFiles{name: changed}
				for _, other := range []string{snapshots[len(snapshots)-1], logs[len(logs)-1]} {
					if other != name {
						damaged[other] = all[other]
					}
				}
				d, err := Read(damaged.folder(), damaged.folder())
				if err != nil {
					if stored++; !strings.Contains(err.Error(), name) {
						t.Errorf("%s, %s %s at %d: %v", version, name, what, at, err)
					}
				} else if len(d.TornWrites) > 0 {
					stored++
				} else if got := loadTree(t, d); what == "changed" && !reflect.DeepEqual(got.Nodes, want) {
					t.Errorf("%s, %s changed at %d gives another tree", version, name, at)
				}
			}
			for at := range bytes.TrimRight(content, "\x00") {
				changed := slices.Clone(content)
				changed[at] ^= 0x41
				try("changed", at, changed)
				try("cut", at, content[:at])
			}
		}
		if stored < 1000 {
			t.Errorf("%s: %d errors", version, stored)
		}
	}
}

// TestRead checks which files Read uses, and its errors if files are missing.
func TestRead(t *testing.T) {
	all := folders(t)["3.8.6"]
	damaged := slices.Clone(all["snapshot.14"])
	damaged[100] ^= 1
	with := func(names string, and directoryFiles) directoryFiles {
		for name := range strings.FieldsSeq(names) {
			and[name] = all[name]
		}
		return and
	}
	for _, test := range []struct {
		files directoryFiles
		want  string // of the error, or what was passed
	}{
		{with("log.1", directoryFiles{}), "there is no snapshot"},
		{with("snapshot.14", directoryFiles{}), "there is no log"},
		{with("snapshot.0.gz log.1 log.13 log.15", directoryFiles{"snapshot.14": damaged}), "snapshot.14 is damaged at byte"},
		{with("snapshot.0.gz log.1", directoryFiles{"snapshot.14": damaged}), "the logs end at transaction 0x12, before the newest snapshot"},
		{with("snapshot.0.gz log.1 log.15", directoryFiles{}), "log.15 is damaged at byte 28: transaction 0x15 follows 0x12, and those between them are missing"},
		{with("snapshot.14 log.15", directoryFiles{"log.22": nil, "snapshot.x": nil, "currentEpoch": []byte("1")}), ""},
	} {
		d, err := Read(test.files.folder(), test.files.folder())
		said := ""
		if err != nil {
			said = err.Error()
		} else if len(d.SkippedSnapshots) > 0 {
			said = d.SkippedSnapshots[0].Error()
		}
		if !strings.Contains(said, test.want) || test.want == "" && said != "" {
			t.Errorf("%q, want %q", said, test.want)
		}
	}
}
