package datadir

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

// The trees are those of real servers, with every kind of znode and ACL.
func TestWrittenSnapshotIsReadAsItWas(t *testing.T) {
	for version, all := range folders(t) {
		written := loadTree(t, mustRead(t, all))
		var file, stream bytes.Buffer
		if err := errors.Join(WriteSnapshot(&file, written), StreamSnapshot(&stream, written)); err != nil {
			t.Fatal(err)
		}
		for _, content := range [][]byte{file.Bytes(), stream.Bytes()} {
			d, err := ReadStream(content)
			if err != nil {
				t.Fatal(version, err)
			}
			compare(t, loadTree(t, d), all["want.jsonl"])
		}
	}
}

func TestUnloadableTreesAreRefused(t *testing.T) {
	for path, isLoadable := range map[string]bool{
		"/zookeeper/quota/a/zookeeper_limits":                 true,
		"/zookeeper/quota/zookeeper_limits":                   false,
		"/zookeeper/quota/zookeeper_limitsX/zookeeper_limits": false,
		strings.Repeat("/a", 1000):                            true,
		strings.Repeat("/a", 1001):                            false,
	} {
		load := tree.Load{Part: 1, Last: true}
		for end := range len(path) + 1 {
			if end > 0 && (end == len(path) || path[end] == '/') {
				load.Nodes = append(load.Nodes, tree.Znode{Path: path[:end]})
			}
		}
		loaded := tree.New()
		if status := loaded.Apply(load).(tree.LoadStatus); status.Error != "" {
			t.Fatal(status.Error)
		}
		if err := loaded.CheckExportable(); (err == nil) != isLoadable {
			t.Errorf("%.60s: %v", path, err)
		}
	}
}
