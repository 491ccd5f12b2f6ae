package wal_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// folder holds the content of a store's files, by path.
type folder map[string][]byte

func (f *fixture) readFiles() folder {
	files := folder{}
	for _, path := range paths(f.memory, "") {
		if filepath.Base(path) != "LOCK" {
			files[path] = f.readFile(path)
		}
	}
	return files
}

// writeFiles replaces the fixture's file system with one that durably holds the given files.
func (f *fixture) writeFiles(files folder) {
	f.memory = newMemoryFS()
	f.files.FS = f.memory
	for path, content := range files {
		f.createEmpty(path)
		f.overwrite(path, 0, content)
	}
}

// with returns a copy of the folder in which one file has the given content.
func (files folder) with(path string, content []byte) folder {
	changed := maps.Clone(files)
	changed[path] = content
	return changed
}

func (f *fixture) encode(record protocols.Record) []byte {
	b, err := f.options.Codec.AppendCanonical(nil, record)
	f.must(err)
	return b
}

// expectLog opens and closes the store, which must be intact and hold exactly the given records.
func (f *fixture) expectLog(situation string, want ...protocols.Record) {
	f.t.Helper()
	disk := f.open()
	f.close()
	if disk.DescribeDamage() != "" || !slices.Equal(disk.Log, want) {
		f.t.Fatalf("%s: the log has %d records, want %d; damage: %q", situation, len(disk.Log), len(want), disk.DescribeDamage())
	}
}

// limitedFS is a file system whose segments cannot be written beyond an offset, as on a full disk.
type limitedFS struct {
	wal.FS
	limit int
}

func (l limitedFS) Open(name string) (wal.File, error) {
	file, err := l.FS.Open(name)
	if err != nil || !strings.Contains(name, "log-") {
		return file, err
	}
	return limitedFile{file, l.limit}, nil
}

type limitedFile struct {
	wal.File
	limit int
}

func (l limitedFile) WriteAt(b []byte, at int64) (int, error) {
	if int(at)+len(b) <= l.limit {
		return l.File.WriteAt(b, at)
	}
	n, err := l.File.WriteAt(b[:max(0, l.limit-int(at))], at)
	return n, errors.Join(err, syscall.ENOSPC)
}

// withChecksumOfZeros returns b with four more bytes, such that replacing all of it with zeros changes no
// CRC-32C, whatever precedes or follows it and whatever the salt is.
func withChecksumOfZeros(b []byte) []byte {
	remainder := ^crc32.Update(^uint32(0), crc32.MakeTable(crc32.Castagnoli), b)
	return binary.LittleEndian.AppendUint32(b, remainder)
}

// hostileWrite holds a store's files before and after it has appended a value full of imitations.
type hostileWrite struct {
	before, after folder
	// path is that of the segment, in which the frame begins at start and ends before end.
	path       string
	start, end int
	// acknowledged is the only record before the hostile one.
	acknowledged, hostile Entry
}

// writeHostileValue appends a value that imitates the frames which could follow. If isReused is true, the
// segment's file has held the same imitations before.
func (f *fixture) writeHostileValue(isReused bool) (w hostileWrite) {
	f.options.SegmentBytes = 4 << 10
	f.open()
	f.persist(recordOf(f.options.SegmentBytes))
	other := f.readFile(f.segmentPaths()[0])
	// These are the numbers of the segment, of the hostile frame and of the first record. They are checked below.
	segment, sequence, first := uint64(3), uint64(6), uint64(2)
	if isReused {
		segment, sequence, first = 10, 14, 4
	}
	value := withChecksumOfZeros(wal.Imitations(sequence, first, first+1, f.encode(Entry{Text: "forged"}), other))
	w.acknowledged, w.hostile = Entry{Text: "acknowledged"}, Entry{Text: string(value)}
	if isReused {
		stale := protocols.Append{Record: Entry{Text: strings.Repeat(string(value), 20)}}
		f.persist(compactBefore(2), stale)
		f.persist(compactBefore(3), stale)
	}
	f.persist(compactBefore(first), protocols.Append{Record: w.acknowledged})
	w.path = fmt.Sprintf("/log/log-%016x", segment)
	w.before = f.readFiles()
	f.persist(protocols.Append{Record: w.hostile})
	w.after = f.readFiles()
	f.close()
	payload := f.encode(w.hostile)
	w.start = bytes.Index(w.after[w.path], payload) - wal.HeaderBytes
	w.end = w.start + wal.HeaderBytes + len(payload)
	if w.start < 0 || binary.BigEndian.Uint64(w.after["/node/sync-marker"]) != sequence || isReused != bytes.Contains(w.before[w.path], value) {
		f.t.Fatalf("the imitations do not fit the log in %q", f.segmentPaths())
	}
	return w
}

// A write is torn at every offset. A killed process leaves its beginning, and a power failure may leave its end.
func TestTornImitationsAreNoFrames(t *testing.T) {
	for _, isReused := range []bool{false, true} {
		withFixture(t, func(f *fixture) {
			w := f.writeHostileValue(isReused)
			before, after := w.before[w.path], w.after[w.path]
			before = append(before, make([]byte, max(0, len(after)-len(before)))...)
			for offset := w.start; offset <= w.end; offset++ {
				for name, torn := range map[string][]byte{
					"beginning": slices.Concat(after[:offset], before[offset:]),
					"end":       slices.Concat(before[:offset], after[offset:]),
				} {
					want := []protocols.Record{w.acknowledged}
					if bytes.Equal(torn[:w.end], after[:w.end]) {
						want = append(want, w.hostile)
					}
					f.writeFiles(w.before.with(w.path, torn))
					f.expectLog(fmt.Sprintf("with isReused=%v and the %s of a write torn at %d", isReused, name, offset), want...)
				}
			}
		})
	}
}

func TestImitationsOnAFullDiskAreNoFrames(t *testing.T) {
	withFixture(t, func(f *fixture) {
		w := f.writeHostileValue(false)
		for limit := w.start; limit < w.end; limit++ {
			f.writeFiles(w.before.with(w.path, w.before[w.path][:w.start]))
			f.files.FS = limitedFS{f.files.FS, limit}
			f.open()
			f.persist(protocols.Append{Record: w.hostile})
			checkError(f.t, f.listener.await(f.mark), "make room")
			f.close()
			f.files.FS = f.memory
			f.expectLog(fmt.Sprint("with a disk that is full at ", limit), w.acknowledged)
		}
	})
}

// If the sync marker is lost too, unreadable bytes at the end may have been a promise. The records stay.
func TestUnreadableEndKeepsTheRecords(t *testing.T) {
	withFixture(t, func(f *fixture) {
		w := f.writeHostileValue(false)
		f.writeFiles(w.after.with(w.path, w.after[w.path][:w.end-1]).with("/node/sync-marker", nil))
		for start := range 2 {
			disk := f.open()
			f.close()
			if !disk.MetaDamaged || disk.Snapshot == nil || !slices.Equal(disk.Log, []protocols.Record{w.acknowledged}) {
				f.t.Errorf("start %d: the disk holds %+v, want the snapshot, one record and damaged metadata", start+1, disk)
			}
		}
	})
}

// Only zeros that begin between two frames look like the end of an older copy of the log.
func TestZerosThatBeginWithinAFrameAreAnUnreadableEnd(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 0
		last := Entry{Text: "the last record"}
		f.open()
		f.persist(appendRecord(1), protocols.Append{Record: last}, protocols.SetMeta{Meta: Entry{Text: "a promise"}})
		f.close()
		path, payload := f.segmentPaths()[0], f.encode(last)
		files, log := f.readFiles().with("/node/sync-marker", nil), f.readFile(path)
		start := bytes.Index(log, payload) - wal.HeaderBytes
		for end := start + 1; end < start+wal.HeaderBytes+len(payload); end++ {
			f.writeFiles(files.with(path, append(log[:end:end], make([]byte, len(log)-end)...)))
			disk := f.open()
			f.close()
			if !disk.MetaDamaged && len(bytes.Trim(log[start:end], "\x00")) > 0 {
				f.t.Fatalf("with zeros from byte %d of the frame, the lost promise goes unnoticed", end-start)
			}
		}
	})
}

// The write in which recovery records an unreadable end may be torn too.
func TestUnreadableEndIsRememberedAfterAnotherCrash(t *testing.T) {
	withFixture(t, func(f *fixture) {
		w := f.writeHostileValue(false)
		before := w.after.with(w.path, w.after[w.path][:w.end-1]).with("/node/sync-marker", nil)
		f.writeFiles(before)
		f.open()
		f.close()
		last := slices.Max(f.segmentPaths())
		whole := bytes.TrimRight(f.readFile(last), "\x00")
		for end := len(whole) - 512; end <= len(whole); end++ {
			f.writeFiles(before.with(last, whole[:end]))
			disk := f.open()
			f.close()
			if !disk.MetaDamaged {
				f.t.Fatalf("torn at byte %d, the damage is forgotten", end)
			}
		}
	})
}

// The marker is outdated, a synced frame is lost, and the only frame that says so is torn.
func TestTornFrameBehindDamageKeepsTheRecords(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 0
		f.open()
		f.persist(appendRecord(1))
		before := f.readFiles()
		f.persist(protocols.Append{Record: Entry{Text: "lost"}})
		f.persist(protocols.Append{Record: Entry{Text: "torn"}})
		f.close()
		path := f.segmentPaths()[0]
		log := f.readFile(path)
		log[bytes.Index(log, f.encode(Entry{Text: "lost"}))-1] ^= 1
		log[bytes.Index(log, []byte("torn"))] ^= 1
		f.writeFiles(before.with(path, log))
		if disk := f.open(); disk.MetaDamaged || !slices.Equal(disk.Log, []protocols.Record{Entry{Number: 1}, nil, nil}) {
			f.t.Errorf("the disk holds %+v, want one intact record and two damaged ones", disk)
		}
	})
}
