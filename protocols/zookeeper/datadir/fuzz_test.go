package datadir

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"iter"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/golang/snappy"

	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// FuzzFolder reads a folder with a snapshot and a log whose checksums and zxids are right, so that any
// content gets past them. transactions holds each transaction after its length.
func FuzzFolder(f *testing.F) {
	for _, all := range folders(f) {
		for i, name := range listFiles(all.folder(), "snapshot") {
			content, _ := decompress(name, all[name])
			var transactions []byte
			for _, packed := range transactionsOf(all) {
				if int64(binary.BigEndian.Uint64(packed[12:])) > zxidOf(name) {
					transactions = appendBuffer(transactions, packed)
				}
			}
			f.Add(content[:bytes.Index(content, endMarker)], transactions, uint8(i), uint8(zxidOf(name)))
		}
	}
	f.Fuzz(func(t *testing.T, body, transactions []byte, compression, snapshotZxid uint8) {
		zxid := int64(snapshotZxid)
		name, snapshot := compress(fileName("snapshot", zxid), sealSnapshot(body), compression)
		var log [][]byte
		for in := (&input{rest: transactions}); len(in.rest) > 0 && in.err == nil; {
			if packed := slices.Clone(in.bytes()); len(packed) >= 20 {
				zxid++
				binary.BigEndian.PutUint64(packed[12:], uint64(zxid))
				log = append(log, packed)
			}
		}
		checkFolder(t, directoryFiles{name: snapshot, "log.1": logOf(log...)})
	})
}

// FuzzFiles reads a folder in which one file has any content.
func FuzzFiles(f *testing.F) {
	sound := folders(f)["3.8.6"]
	names := []string{"snapshot.14", "snapshot.14.gz", "snapshot.14.snappy", "log.15"}
	for i, name := range names[:3] {
		_, content := compress(name, sound["snapshot.14"], uint8(i))
		f.Add(content, uint8(i))
	}
	f.Add(bytes.TrimRight(sound["log.15"], "\x00"), uint8(3))
	f.Fuzz(func(t *testing.T, content []byte, which uint8) {
		files := directoryFiles{"snapshot.14": sound["snapshot.14"], "log.15": sound["log.15"]}
		files[names[int(which)%len(names)]] = content
		checkFolder(t, files)
	})
}

// compress returns the name and the content of a snapshot that is plain, in gzip or in Snappy.
func compress(name string, content []byte, compression uint8) (string, []byte) {
	switch compression % 3 {
	case 1:
		var packed bytes.Buffer
		stream, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
		stream.Write(content)
		stream.Close()
		return name + ".gz", packed.Bytes()
	case 2:
		return name + ".snappy", appendBuffer([]byte("\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01"), snappy.Encode(nil, content))
	}
	return name, content
}

// checkFolder checks that a folder gives an error or a well-formed tree, at a cost in memory that is in
// proportion to its size. It returns that error.
func checkFolder(t *testing.T, files directoryFiles) error {
	limit := uint64(4 << 20)
	for _, content := range files {
		limit += 5000 * uint64(min(len(content), 8<<10)) // gzip multiplies small files by up to 1,000.
		limit += 20 * uint64(len(content))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	d, err := Read(files.folder(), files.folder())
	var parts iter.Seq[restore.Part]
	if err == nil {
		parts, err = d.Takeover(takeoverTime)
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > limit {
		t.Fatalf("%d bytes were allocated, more than %d", allocated, limit)
	}
	if err != nil {
		return err
	}
	if states := d.Offer().States; states[len(states)-1].Zxid != d.Zxid {
		t.Fatalf("the data ends at %#x, and its states are %v", d.Zxid, states)
	}
	loaded := tree.New()
	for part := range parts {
		if status := loaded.Apply(part).(restore.Result); status.Refusal != "" {
			t.Fatal(status)
		}
	}
	checkTree(t, loaded)
	loaded.EndSessions()
	checkTree(t, loaded)
	return nil
}

// checkTree checks that the built-in znodes exist, and that each znode has a parent which counts it.
func checkTree(t *testing.T, loaded *tree.Tree) {
	children := map[string]int32{}
	for z := range loaded.Znodes() {
		if z.Path != "/" {
			children[z.Path[:max(1, strings.LastIndexByte(z.Path, '/'))]]++
		}
	}
	children["/zookeeper/quota"] += 0
	children[configPath] += 0
	for path, count := range children {
		if stat, exists := loaded.Stat(path); !exists || stat.NumChildren != count || stat.EphemeralOwner != 0 {
			t.Fatalf("%q has %d children and the stat %+v; it exists: %t", path, count, stat, exists)
		}
	}
}

func TestHostileFolders(t *testing.T) {
	bombName, bomb := compress("snapshot.0", make([]byte, 100<<20), 1)
	sharedACL := appendBuffer(appendBuffer(appendInts(appendNumbers(appendInts(nil, 1), 1), 1, 31), []byte("digest")), make([]byte, 1<<20))
	var sharing []byte
	for i := range 300 {
		sharing = append(sharing, snapshotNode(fileName("/a", int64(i)), 1, 0)...)
	}
	imitations := bytes.Repeat(appendInts([]byte{'B'}, 0, 1, 13<<15), 80_000) // Each has 13 bytes, and ends at a 'B'.
	for want, files := range map[string]directoryFiles{
		"expands to more than":   {bombName: bomb, "log.1": nil},
		"share ACLs":             {"snapshot.0": snapshotOf(sharedACL, sharing), "log.1": nil},
		"followed by valid ones": {"snapshot.0": snapshotOf(nil), "log.1": append(logOf(), imitations...)},
		"is there twice":         {"snapshot.0": snapshotOf(nil, snapshotNode("", -1, 0)), "log.1": nil},
		"is not persistent":      {"snapshot.0": snapshotOf(nil, snapshotNode("/zookeeper", -1, 5)), "log.1": nil},
		"child of an ephemeral":  {"snapshot.0": snapshotOf(nil, snapshotNode("/e", -1, 5), snapshotNode("/e/c", -1, 0)), "log.1": nil},
	} {
		if err := checkFolder(t, files); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
