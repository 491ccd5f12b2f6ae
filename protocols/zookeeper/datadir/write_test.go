package datadir

import (
	"bytes"
	"errors"
	"testing"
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
