package datadir

import (
	"encoding/binary"
	"hash/adler32"
	"slices"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

// FuzzSnapshot checks that any snapshot with a correct checksum gives an error or a tree, never a
// panic.
func FuzzSnapshot(f *testing.F) {
	for _, all := range folders(f) {
		for _, name := range listFiles(all.folder(), "snapshot") {
			f.Add(all[name], uint8(0))
			f.Add(all[name], uint8(1))
			f.Add(all[name], uint8(2))
		}
	}
	f.Fuzz(func(_ *testing.T, content []byte, compressed uint8) {
		name := [...]string{"snapshot.0", "snapshot.0.gz", "snapshot.0.snappy"}[compressed%3]
		if compressed%3 == 0 {
			content = append(slices.Clone(content), 0, 0, 0, 1, '/')
			content = binary.BigEndian.AppendUint64(content, uint64(adler32.Checksum(content)))
			content = append(content, 0, 0, 0, 1, '/')
		}
		if d, err := readSnapshot(name, content); err == nil {
			loadIntoTree(d)
		}
	})
}

// FuzzTransaction checks that any transaction after a snapshot gives an error or a tree, never a
// panic.
func FuzzTransaction(f *testing.F) {
	all := folders(f)["3.8.6"]
	for _, name := range listFiles(all.folder(), "log") {
		for in := (&input{rest: all[name][16:]}); in.err == nil; in.bool() {
			in.long()
			f.Add(in.bytes())
		}
	}
	f.Fuzz(func(t *testing.T, packed []byte) {
		d, err := readSnapshot("snapshot.14", all["snapshot.14"])
		if err != nil {
			t.Fatal(err)
		}
		if len(packed) >= 20 {
			packed = slices.Clone(packed)
			binary.BigEndian.PutUint64(packed[12:], uint64(d.Zxid+1))
		}
		if d.execute(&input{file: "log.15", rest: packed}) == nil {
			loadIntoTree(d)
		}
	})
}

// loadIntoTree loads the data into a new tree, and ignores errors.
func loadIntoTree(d *Data) {
	if load, _, err := d.Load(); err == nil {
		tree.New().Apply(load)
	}
}
