package wal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

const consentFile = "/node/accept-unproven-writes"

// longRecord does not fit into the page in which it begins.
var longRecord = Entry{Text: strings.Repeat("x", wal.PageBytes)}

// crashedFormat6Folder returns format6Folder with two more records beyond the marker: the given one, and a short one.
func crashedFormat6Folder(f *fixture, record protocols.Record) (files folder, log []protocols.Record) {
	log = append(slices.Clone(format6Records), record, Entry{Number: 5})
	segment := wal.Format6Segment(3, 2, f.encode(log[1]), f.encode(log[2]), f.encode(log[3]), f.encode(log[4]))
	return format6Folder(f).with(format6Last, segment), log
}

// expectWithheld opens and closes the store, whose log must be that of crashedFormat6Folder without the last two records.
func (f *fixture) expectWithheld(situation string) {
	f.t.Helper()
	disk := f.open()
	f.close()
	if !slices.Equal(disk.Damaged, []uint64{4, 5}) || !slices.Equal(disk.Log, append(slices.Clone(format6Records), nil, nil)) {
		f.t.Fatalf("%s: of %d records, damaged are %v", situation, len(disk.Log), disk.Damaged)
	}
}

func TestRecordsThatATornWriteCanForgeAreWithheld(t *testing.T) {
	const neverReused = 1 << 20
	for name, test := range map[string]struct {
		record       Entry
		segmentBytes int
		marker       []byte
		isWithheld   bool
	}{
		"in the stale part of a reused file":  {record: longRecord, segmentBytes: 1, isWithheld: true},
		"with a sector of zeros":              {record: Entry{Text: string(make([]byte, 1024))}, segmentBytes: neverReused, isWithheld: true},
		"in a page that was cleared":          {record: Entry{Text: strings.Repeat("x", 1024)}, segmentBytes: 1},
		"in a new file":                       {record: longRecord, segmentBytes: neverReused},
		"after a clean stop":                  {record: longRecord, segmentBytes: 1, marker: wal.SyncMarker(7, 6)},
		"in the first write to a reused file": {record: Entry{Text: strings.Repeat("x", 1024)}, segmentBytes: 1, marker: wal.SyncMarker(2, 2), isWithheld: true},
	} {
		withFixture(t, func(f *fixture) {
			f.options.SegmentBytes = test.segmentBytes
			var reported string
			f.options.OnDamage = func(_, problem string) { reported += problem }
			files, log := crashedFormat6Folder(f, test.record)
			if test.marker != nil {
				files = files.with("/node/sync-marker", test.marker)
			}
			f.writeFiles(files)
			if test.isWithheld {
				f.expectWithheld(name)
				f.expectWithheld(name + ", after the conversion")
				f.createEmpty(consentFile)
				f.expectLog(name+", with consent", log...)
				f.must(f.files.Remove(consentFile))
			}
			f.expectLog(name, log...)
			if strings.Contains(reported, consentFile) != test.isWithheld {
				f.t.Errorf("%s: the report is %q", name, reported)
			}
		})
	}
}

func TestPurgeDoesNotProveARecord(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 4 * wal.PageBytes
		files, _ := crashedFormat6Folder(f, longRecord)
		f.writeFiles(files.with(format6Last, slices.Concat(files[format6Last], wal.Format6EndMark(3), make([]byte, f.options.SegmentBytes))))
		f.open()
		f.store.Synchronize()
		virtualtime.Sleep(3 * wal.PurgeInterval)
		f.close()
		f.expectWithheld("after a purge")
	})
}

func TestDamageAfterTheConversionDoesNotProveARecord(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files, _ := crashedFormat6Folder(f, longRecord)
		f.writeFiles(files)
		f.expectWithheld("at the conversion")
		f.overwrite(slices.Max(f.segmentPaths()), wal.PreambleBytes, make([]byte, 512))
		f.expectWithheld("without the first frame that has a key")
	})
}

func TestPeerReplacesWithheldRecords(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files, _ := crashedFormat6Folder(f, longRecord)
		f.writeFiles(files)
		f.open()
		f.persist(protocols.Truncate{From: 4}, appendRecord(4))
		f.close()
		f.expectLog("after the repair", append(slices.Clone(format6Records), Entry{Number: 4})...)
	})
}

func TestSalvageWithholdsUnprovenRecords(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files, log := crashedFormat6Folder(f, longRecord)
		f.writeFiles(files)
		disk, err := f.salvage()
		if f.must(err); !slices.Equal(disk.Damaged, []uint64{4, 5}) || disk.Log[3] != nil {
			f.t.Errorf("damaged are %v", disk.Damaged)
		}
		f.createEmpty(consentFile)
		disk, err = f.salvage()
		if f.must(err); !slices.Equal(disk.Log, log) {
			f.t.Errorf("with consent, damaged are %v", disk.Damaged)
		}
	})
}

func TestUnprovenPromiseNeedsConsent(t *testing.T) {
	withFixture(t, func(f *fixture) {
		files, log := crashedFormat6Folder(f, longRecord)
		f.writeFiles(files.with(format6Last, slices.Concat(files[format6Last], wal.Format6Promise(3, 8, 6, f.encode(Entry{Number: 9})))))
		if _, err := wal.New("/node", f.options).Recover(nil); err == nil || !strings.Contains(err.Error(), consentFile) || !f.hasFormat6Label() {
			f.t.Fatalf("the folder is converted, or the error is %v", err)
		}
		if disk, err := f.salvage(); err != nil || !slices.Equal(disk.Damaged, []uint64{4, 5}) || disk.Meta != nil {
			f.t.Errorf("salvage finds the metadata %v and the damage %v: %v", disk.Meta, disk.Damaged, err)
		}
		f.createEmpty(consentFile)
		f.expectLog("with consent", log...)
		f.must(f.files.Remove(consentFile))
		f.expectLog("after the conversion", log...)
	})
}

func TestNoCrashOfTheConversionProvesARecord(t *testing.T) {
	for _, keptPercent := range []int{0, 50, 100} {
		forEachCall(t, func(f *fixture, n int64) bool {
			files, log := crashedFormat6Folder(f, longRecord)
			f.writeFiles(files)
			var crashed *memoryFS
			f.injectAt(n, func() error {
				crashed = f.memory.crashKeeping(keptPercent, uint64(n))
				return nil
			})
			f.expectWithheld("without a crash")
			if f.files.hook = nil; crashed == nil {
				return false
			}
			f.memory, f.files.FS = crashed, crashed
			situation := fmt.Sprint("after a crash at call ", n)
			f.expectWithheld(situation)
			f.expectWithheld(situation + " and a restart")
			f.createEmpty(consentFile)
			f.expectLog(situation+", with consent", log...)
			return true
		})
	}
}
