package wal_test

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// setAside renames the segments and snapshots to *.damaged, and lets a store begin an empty log beside them.
func (f *fixture) setAside() {
	for _, path := range slices.Concat(f.segmentPaths(), paths(f.memory, "snapshot-")) {
		f.must(f.files.Rename(path, path+".damaged"))
	}
	f.overwrite("/node/sync-marker", 0, wal.SyncMarker(1e9, 1))
	if disk := f.open(); !disk.MetaDamaged || len(disk.Log) > 0 {
		f.t.Fatalf("the new log holds %+v", disk)
	}
	f.close()
}

// readings returns the result of Salvage, and checks that it changes no file.
func (f *fixture) readings() ([]wal.Reading, error) {
	before := f.readFiles()
	readings, err := wal.Salvage("/node", f.options)
	if !maps.EqualFunc(before, f.readFiles(), bytes.Equal) {
		f.t.Error("Salvage has changed the folder")
	}
	return readings, err
}

// salvage returns the only reading of the folder, which must be verified.
func (f *fixture) salvage() (protocols.Disk, error) {
	readings, err := f.readings()
	if err != nil {
		return protocols.Disk{}, err
	}
	if len(readings) != 1 || readings[0].IsUnverified {
		f.t.Errorf("the readings are %+v", readings)
	}
	return readings[0].Disk, nil
}

func (f *fixture) checkSnapshotIsLost() {
	f.t.Helper()
	disk, err := f.salvage()
	if f.must(err); !disk.SnapshotDamaged {
		f.t.Errorf("the loss of the snapshot does not show in %+v", disk)
	}
}

// checkUnverified checks that all readings have the snapshot, unverified, and that their logs are the given ones.
func (f *fixture) checkUnverified(snapshot Entry, logs ...[]protocols.Record) {
	f.t.Helper()
	readings, err := f.readings()
	if f.must(err); !slices.EqualFunc(readings, logs, func(r wal.Reading, log []protocols.Record) bool {
		return r.IsUnverified && r.Snapshot == snapshot && slices.Equal(r.Log, log)
	}) {
		f.t.Errorf("the readings are %+v", readings)
	}
}

func TestSalvageReadsALogThatWasSetAside(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.persistAllKinds()
		_, err := f.salvage()
		checkError(f.t, err, "the folder is in use")
		f.close()
		want := f.afterPowerFailure()
		for _, change := range []func(){func() {}, f.setAside} {
			change()
			got, err := f.salvage()
			if f.must(err); !equalDisks(want, got) {
				f.t.Error(difference(want, got))
			}
		}
		f.createEmpty(paths(f.memory, "snapshot-")...)
		f.checkSnapshotIsLost()
	})
}

func TestSalvageFindsASnapshotWhosePointerIsLost(t *testing.T) {
	snapshot := Entry{Number: 7}
	for _, writes := range [][]protocols.Write{
		{protocols.SaveSnapshot{Snapshot: snapshot, Before: 3}},
		{protocols.SaveSnapshot{Snapshot: snapshot}, protocols.Truncate{From: 1}}, // This one is from a peer.
	} {
		for _, intoHeader := range []int{0, wal.HeaderBytes} {
			withFixture(t, func(f *fixture) {
				f.options.SegmentBytes = 1 << 20
				f.open()
				f.persist(append([]protocols.Write{appendRecord(1), appendRecord(2)}, writes...)...)
				f.persist(appendRecord(3))
				f.close()
				path, snapshotPath := slices.Max(f.segmentPaths()), paths(f.memory, "snapshot-")[0]
				checksum := binary.BigEndian.AppendUint32(nil, crc32.Checksum(f.readFile(snapshotPath), crc32.MakeTable(crc32.Castagnoli)))
				f.overwrite(path, bytes.Index(f.readFile(path), checksum)-intoHeader, make([]byte, len(checksum)+intoHeader))
				f.checkUnverified(snapshot, []protocols.Record{Entry{Number: 3}}, []protocols.Record{nil})
				f.createEmpty(snapshotPath)
				f.checkSnapshotIsLost()
			})
		}
	}
}

func TestSalvageReadsASnapshotThatFailsItsChecksum(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.persist(appendRecord(1), protocols.SaveSnapshot{Snapshot: Entry{Text: "abc"}, Before: 2}, appendRecord(2))
		f.close()
		path := paths(f.memory, "snapshot-")[0]
		f.overwrite(path, bytes.Index(f.readFile(path), []byte("abc")), []byte("x"))
		f.checkUnverified(Entry{Text: "xbc"}, []protocols.Record{Entry{Number: 2}}, []protocols.Record{nil})
	})
}

func TestSalvageFindsASnapshotWhoseLogIsLost(t *testing.T) {
	for _, logDir := range []string{"", "/log"} {
		withFixture(t, func(f *fixture) {
			f.options.LogDir = logDir
			f.open()
			f.persist(appendRecord(1), protocols.SaveSnapshot{Snapshot: Entry{Number: 7}, Before: 2}, appendRecord(2))
			f.close()
			for _, path := range paths(f.memory, "log-") {
				f.must(f.files.Remove(path))
			}
			f.checkUnverified(Entry{Number: 7}, []protocols.Record{nil})
		})
	}
}

// The log is cut off at every offset, with and without the other witnesses of its end.
func TestSalvageNeverOverlooksASnapshotFromAPeer(t *testing.T) {
	snapshot := Entry{Number: 7}
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 1 << 20
		f.open()
		f.persist(protocols.Append{Record: Entry{Text: "replaced"}})
		f.persist(protocols.SaveSnapshot{Snapshot: snapshot}, protocols.Truncate{From: 1})
		f.close()
		path, snapshotPath := slices.Max(f.segmentPaths()), paths(f.memory, "snapshot-")[0]
		log := f.readFile(path)
		for end := len(bytes.TrimRight(log, "\x00")); end > bytes.Index(log, []byte("replaced")); end-- {
			f.overwrite(path, end, []byte{0})
			for _, lost := range []string{"", "/node/sync-marker", snapshotPath} {
				var content []byte
				if lost != "" {
					content = f.readFile(lost)
					f.createEmpty(lost)
				}
				readings, err := f.readings()
				isFound := slices.ContainsFunc(readings, func(r wal.Reading) bool { return r.Snapshot == snapshot })
				if lost == snapshotPath && err == nil && !readings[0].SnapshotDamaged || lost != snapshotPath && !isFound {
					f.t.Fatalf("with %d bytes of the log and without %q, the readings are %+v, and the error %v", end, lost, readings, err)
				}
				if lost != "" {
					f.overwrite(lost, 0, content)
				}
			}
		}
	})
}

// A service manager starts the node long before an operator salvages its folder.
func TestStartKeepsASnapshotThatALostLogMayHavePointedTo(t *testing.T) {
	snapshot := Entry{Number: 7}
	for name, loseEnd := range map[string]func(f *fixture, path string, end int){
		"the log is removed":  func(f *fixture, path string, _ int) { f.must(f.files.Remove(path)) },
		"the log is zeroed":   func(f *fixture, path string, end int) { f.overwrite(path, end, make([]byte, 1000)) },
		"the end is not zero": func(f *fixture, path string, end int) { f.overwrite(path, end+10, make([]byte, 1000)) },
	} {
		withFixture(t, func(f *fixture) {
			f.options.SegmentBytes, f.options.LogDir = 1<<20, ""
			f.open()
			f.persist(protocols.Append{Record: Entry{Text: "replaced"}})
			path := slices.Max(f.segmentPaths())
			end := len(bytes.TrimRight(f.readFile(path), "\x00"))
			f.persist(protocols.SaveSnapshot{Snapshot: snapshot}, protocols.Truncate{From: 1})
			f.close()
			loseEnd(f, path, end)
			f.createEmpty("/node/sync-marker")
			for range 2 {
				if disk := f.open(); !disk.MetaDamaged {
					f.t.Errorf("%s: the node would go on from %+v, and begin another history than its snapshot's", name, disk)
				}
				f.close()
			}
			readings, err := f.readings()
			if !slices.ContainsFunc(readings, func(r wal.Reading) bool { return r.Snapshot == snapshot }) {
				f.t.Errorf("%s: the readings are %+v, and the error %v", name, readings, err)
			}
		})
	}
}

// The disk loses synced frames in a power failure, so the marker must be on the disk by then.
func TestStartKeepsASnapshotWhosePointerALyingDiskHasLost(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 1 << 20
		f.open()
		f.persist(appendRecord(1))
		path := slices.Max(f.segmentPaths())
		end := len(bytes.TrimRight(f.readFile(path), "\x00"))
		f.persist(protocols.SaveSnapshot{Snapshot: Entry{Number: 7}, Before: 2})
		crashed := f.memory.crash()
		f.close()
		f.memory, f.files.FS = crashed, crashed
		f.overwrite(path, end, make([]byte, 1000))
		if disk := f.open(); !disk.SnapshotDamaged || len(paths(f.memory, "snapshot-")) != 1 {
			f.t.Errorf("the disk is %+v, and the snapshots are %v", disk, paths(f.memory, "snapshot-"))
		}
	})
}

// A start cannot know that the gap held no pointer to a snapshot.
func TestSalvageNeedsNoSnapshotThatNeverExisted(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 1 << 20
		f.open()
		f.persist(appendRecord(1), protocols.Append{Record: Entry{Text: "before"}}, protocols.SetMeta{Meta: Entry{}})
		f.persist(protocols.Append{Record: Entry{Text: "after"}}, appendRecord(2))
		f.close()
		path := slices.Max(f.segmentPaths())
		from, to := bytes.Index(f.readFile(path), []byte("before")), bytes.Index(f.readFile(path), []byte("after"))
		f.overwrite(path, from, make([]byte, to-from))
		if disk := f.open(); !disk.SnapshotDamaged {
			f.t.Fatalf("the start finds %+v", disk)
		}
		f.close()
		disk, err := f.salvage()
		if f.must(err); !slices.Contains(disk.Log, protocols.Record(Entry{Number: 2})) {
			f.t.Errorf("the log is %v", disk.Log)
		}
	})
}

func TestSalvageBelievesNoImitation(t *testing.T) {
	withFixture(t, func(f *fixture) {
		const segment = "/log/log-0000000000000001"
		f.options.SegmentBytes = 0
		imitations := wal.Imitations(3, 1, 2, f.encode(Entry{Text: "forged"}), make([]byte, 100))
		f.open()
		f.persist(appendRecord(1), protocols.Append{Record: Entry{Text: string(imitations) + "end"}})
		f.close()
		files := f.readFiles()
		f.writeFiles(files.with(segment, files[segment][:bytes.LastIndex(files[segment], []byte("end"))]))
		f.setAside()
		var reported []string
		f.options.OnDamage = func(file, _ string) { reported = append(reported, file) }
		disk, err := f.salvage()
		if f.must(err); !slices.Equal(disk.Log, []protocols.Record{Entry{Number: 1}}) || !slices.Equal(slices.Compact(reported), []string{segment + ".damaged"}) {
			f.t.Errorf("the log is %v, and reported are %q", disk.Log, reported)
		}
	})
}

func TestSalvageContinuesBehindDamage(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.persist(appendRecord(1), protocols.Append{Record: Entry{Text: "lost"}}, appendRecord(3), protocols.Append{Record: Entry{Text: "last"}})
		f.close()
		path := slices.Max(f.segmentPaths())
		for _, text := range []string{"lost", "last"} {
			f.overwrite(path, bytes.Index(f.readFile(path), []byte(text))-wal.HeaderBytes, make([]byte, 20))
		}
		disk, err := f.salvage()
		if f.must(err); !slices.Equal(disk.Log, []protocols.Record{Entry{Number: 1}, nil, Entry{Number: 3}, nil}) {
			f.t.Errorf("the log is %v", disk.Log)
		}
	})
}

// The truncation is lost together with the record that follows it.
func TestSalvageTakesNoTruncatedRecordForItsReplacement(t *testing.T) {
	first := Entry{Number: 1}
	for name, test := range map[string]struct {
		from  uint64
		later []protocols.Write
		want  []protocols.Record
	}{
		"the log is shorter":    {2, []protocols.Write{appendRecord(4)}, []protocols.Record{first, nil, Entry{Number: 4}}},
		"the log is refilled":   {3, []protocols.Write{appendRecord(4)}, []protocols.Record{first, Entry{Number: 2}, nil, Entry{Number: 4}}},
		"a truncation follows":  {2, []protocols.Write{protocols.Truncate{From: 3}}, []protocols.Record{first, nil}},
		"only the marker knows": {2, nil, []protocols.Record{first, nil}},
	} {
		for _, segmentBytes := range []int{1, 1 << 20} {
			withFixture(t, func(f *fixture) {
				f.options.SegmentBytes = segmentBytes
				f.open()
				f.persist(appendRecord(1), appendRecord(2), appendRecord(3), protocols.Truncate{From: test.from}, protocols.Append{Record: Entry{Text: "lost"}})
				path := slices.Max(f.segmentPaths())
				if test.later != nil {
					f.persist(test.later...)
				}
				f.close()
				f.overwrite(path, bytes.Index(f.readFile(path), []byte("lost"))-wal.HeaderBytes-20, make([]byte, 40))
				disk, err := f.salvage()
				if f.must(err); !slices.Equal(disk.Log, test.want) {
					f.t.Errorf("%s, with segments of %d bytes: the log is %v", name, segmentBytes, disk.Log)
				}
			})
		}
	}
}

// A rescue would take a truncated record's ID for that of the one in its place, and "repair" that from a deposed leader's log.
func TestOnlyTheLastRecordAtAnIndexIsASuspect(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 1 << 20
		f.open()
		entry := func(text string) protocols.Write { return protocols.Append{Record: Entry{Text: text}} }
		f.persist(entry("kept"), entry("orphan"))
		f.persist(protocols.Truncate{From: 2})
		f.persist(entry("acknowledged"))
		f.persist(entry("later"))
		f.close()
		path := slices.Max(f.segmentPaths())
		damage := func(text string, offset int, wrong []byte) {
			f.overwrite(path, bytes.Index(f.readFile(path), []byte(text))+offset, wrong)
		}
		damage("kept", 0, []byte("w"))
		damage("orphan", 0, []byte("X"))
		damage("acknowledged", -wal.HeaderBytes/2, make([]byte, wal.HeaderBytes/2+4))
		readings, err := f.readings()
		if f.must(err); !maps.Equal(readings[0].Suspects, map[uint64]protocols.Record{1: Entry{Text: "wept"}}) {
			t.Errorf("the suspects are %v", readings[0].Suspects)
		}
	})
}

func TestSalvageTakesOnlyTheCorrectionThatTheTagConfirms(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 1 << 20
		f.open()
		f.persist(protocols.Append{Record: Entry{Text: "wept, kept"}})
		f.persist(protocols.Append{Record: Entry{Text: "later"}})
		f.close()
		path := slices.Max(f.segmentPaths())
		f.overwrite(path, bytes.Index(f.readFile(path), []byte("kept")), []byte("w"))
		for right, want := range map[string]protocols.Record{"kept": Entry{Text: "wept, kept"}, "lept": nil} {
			f.options.Corrections = map[[2]string]bool{{"wept", right}: true, {"later", "water"}: true}
			disk, err := f.salvage()
			if f.must(err); !slices.Equal(disk.Log, []protocols.Record{want, Entry{Text: "later"}}) {
				t.Errorf("with %s for wept, the log is %v", right, disk.Log)
			}
		}
	})
}
