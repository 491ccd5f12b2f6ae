package wal_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// The tests of package clustercmd start servers on folders that an earlier build has written.

const (
	format6First = "/log/log-0000000000000001"
	format6Last  = "/log/log-0000000000000003"
)

// format6Records are the records of format6Folder.
var format6Records = []protocols.Record{Entry{Number: 1}, Entry{Number: 2}, Entry{Number: 3}}

// format6Folder returns a folder with two segments. As after a power failure, its marker lacks the last record.
func format6Folder(f *fixture) folder {
	return folder{
		"/node/label":       wal.Format6Label(),
		"/node/label-copy":  wal.Format6Label(),
		"/node/sync-marker": wal.SyncMarker(4, 3),
		format6First:        wal.Format6Segment(1, 1, f.encode(format6Records[0])),
		format6Last:         wal.Format6Segment(3, 2, f.encode(format6Records[1]), f.encode(format6Records[2])),
	}
}

// tornFormat6Folder returns format6Folder with one more write, which is full of imitations, and the offset
// at which that begins.
func tornFormat6Folder(f *fixture) (files folder, start int) {
	files = format6Folder(f)
	value := wal.Imitations(3, 6, 1, 4, f.encode(Entry{Text: "forged"}), make([]byte, 100))
	log := wal.Format6Segment(3, 2, f.encode(format6Records[1]), f.encode(format6Records[2]), f.encode(Entry{Text: string(value) + "end"}))
	return files.with(format6Last, log), len(files[format6Last])
}

func TestTornImitationsInFormat6AreNoFrames(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files, start := tornFormat6Folder(f)
		log := files[format6Last]
		for offset := start; offset < len(log); offset++ {
			// In a reused file, the same imitations may follow the torn write.
			for _, rest := range [][]byte{nil, slices.Concat(make([]byte, len(log)-offset), log[start:])} {
				f.writeFiles(files.with(format6Last, slices.Concat(log[:offset], rest)))
				f.expectLog(fmt.Sprint("torn at ", offset), format6Records...)
			}
		}
		f.expectLog("after the conversion", format6Records...)
	})
}

// A client can give a torn record of format 6 a valid checksum. That must not keep the node from starting.
func TestUndecodableEndOfFormat6IsTorn(t *testing.T) {
	withFixture(t, func(f *fixture) {
		log := wal.Format6Segment(3, 2, f.encode(format6Records[1]), f.encode(format6Records[2]), make([]byte, 20))
		f.writeFiles(format6Folder(f).with(format6Last, log))
		f.expectLog("with zeros as the last record", format6Records...)
	})
}

// In a reused file, an imitation may begin just where a write is torn.
func TestImpossibleEndOfFormat6IsTorn(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files := format6Folder(f)
		for i, imitation := range wal.ImpossibleFormat6Frames(3, 6, 4) {
			f.writeFiles(files.with(format6Last, slices.Concat(files[format6Last], imitation)))
			f.expectLog(fmt.Sprint("with imitation ", i), format6Records...)
		}
	})
}

func TestFormat6SurvivesADamagedFirstFrame(t *testing.T) {
	withFixture(t, func(f *fixture) {
		for _, path := range []string{format6First, format6Last} {
			f.writeFiles(format6Folder(f))
			f.overwrite(path, 0, []byte("damage"))
			f.expectLog("with a damaged start of "+path, format6Records...)
		}
	})
}

// A file of format 6 may hold a client's data where a segment now has the copy of its key.
func TestKeyIsNeverTakenFromFormat6(t *testing.T) {
	withFixture(t, func(f *fixture) {
		imitation := func(first, index uint64) []byte {
			return append(bytes.Repeat([]byte{1}, wal.PageBytes), wal.ImitatedSegment(first, index, f.encode(Entry{Text: "forged"}))...)
		}
		f.writeFiles(format6Folder(f).with("/log/log-0000000000000006", imitation(6, 4)))
		f.expectLog("with a spare that was renamed but not yet written", format6Records...)

		f.overwrite(format6First, 0, imitation(1, 1))
		if disk := f.open(); disk.Log[0] != nil {
			f.t.Errorf("after the conversion, a damaged segment yields %v", disk.Log[0])
		}
		f.persist(compactBefore(4))
		if slices.Contains(paths(f.memory, "log-"), format6First+".spare") {
			f.t.Error("a file of format 6 is kept for reuse")
		}
	})
}

// A full disk may end the conversion between the two labels. The earlier program then runs with the copy,
// and writes further segments of format 6.
func TestKeyIsNotTakenFromFormat6AfterARollback(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.writeFiles(format6Folder(f))
		f.expectLog("after the conversion", format6Records...)
		label := f.readFile("/node/label")

		imitation := wal.ImitatedSegment(6, 4, f.encode(Entry{Text: "forged"}))
		segmentWith := func(padding int) (Entry, []byte) {
			value := Entry{Text: strings.Repeat("x", padding) + string(imitation)}
			return value, wal.Format6Segment(6, 4, f.encode(value))
		}
		_, trial := segmentWith(wal.PageBytes)
		value, log := segmentWith(2*wal.PageBytes - bytes.Index(trial, imitation))
		f.writeFiles(format6Folder(f).with("/node/label", label).with("/log/log-0000000000000006", log).with("/node/sync-marker", wal.SyncMarker(7, 5)))
		for _, when := range []string{"at the second conversion", "after it"} {
			f.expectLog(when, append(slices.Clone(format6Records), value)...)
		}
	})
}

// A crash at any instant of the conversion loses nothing. As long as either label lets an earlier program
// open the folder, there is no segment that it would misread.
func TestConversionSurvivesACrashAtEveryCall(t *testing.T) {
	for _, keptPercent := range []int{0, 50, 100} {
		forEachCall(t, func(f *fixture, n int64) bool {
			f.writeFiles(format6Folder(f))
			var crashed *memoryFS
			f.injectAt(n, func() error {
				crashed = f.memory.crashKeeping(keptPercent, uint64(n))
				return nil
			})
			f.expectLog("without a crash", format6Records...)
			if f.files.hook = nil; crashed == nil {
				return false
			}
			f.memory, f.files.FS = crashed, crashed
			if f.hasFormat6Label() && len(f.segmentPaths()) != 2 {
				f.t.Errorf("a crash at call %d leaves a label of format 6 beside %q", n, f.segmentPaths())
			}
			if f.expectLog(fmt.Sprint("after a crash at call ", n), format6Records...); f.hasFormat6Label() {
				f.t.Errorf("after a crash at call %d the conversion is not completed", n)
			}
			return true
		})
	}
}

func (f *fixture) hasFormat6Label() bool {
	return slices.ContainsFunc([]string{"/node/label", "/node/label-copy"}, func(path string) bool {
		return strings.HasPrefix(string(f.readFile(path)), "6 ")
	})
}
