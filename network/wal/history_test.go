package wal_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// writeGenerations fills a store with 60 records, and a snapshot after each tenth that lags by two. It returns the folder.
func writeGenerations(t *testing.T, retention wal.Retention) string {
	dir := t.TempDir()
	var writes []protocols.Write
	for index := uint64(1); index <= 60; index++ {
		if writes = append(writes, appendRecord(index)); index%10 == 0 && index < 60 {
			writes = append(writes, compactBefore(index-1))
		}
	}
	synctest.Test(t, func(t *testing.T) {
		store, listener, _ := recoverStore(t, dir, wal.Options{Codec: recordCodec(t), SegmentBytes: 300, Retention: retention})
		for i, write := range writes {
			mark := uint64(i + 1)
			store.Persist(protocols.Persist{Mark: mark, Writes: []protocols.Write{write}})
			if err := listener.await(mark); err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // While one removal of obsolete files runs, the store leaves the next to a later sync.
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	})
	return dir
}

func readGeneration(g wal.Generation) (log []protocols.Record, err error) {
	_, err = g.Snapshot()
	for record, recordErr := range g.Records() {
		log, err = append(log, record), errors.Join(err, recordErr)
	}
	return log, err
}

func TestHistoryHasWhatIsRetained(t *testing.T) {
	for name, c := range map[string]struct {
		retention   wal.Retention
		generations int
	}{
		"nothing":          {wal.Retention{}, 1},
		"by number":        {wal.Retention{Snapshots: 3}, 3},
		"by size":          {wal.Retention{Snapshots: 3, Bytes: 1 << 20}, 6},
		"by records":       {wal.Retention{Snapshots: 2, Records: 10, RecordsBytesMax: 1 << 20}, 3},
		"too many records": {wal.Retention{Snapshots: 2, Records: 1000, RecordsBytesMax: 1}, 2},
		"everything":       {wal.Retention{Snapshots: math.MaxInt}, 6},
		"a short disk":     {wal.Retention{Snapshots: math.MaxInt, IsDiskShort: func(snapshot, history int64) bool { return snapshot > 0 && history > 0 }}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := writeGenerations(t, c.retention)
			options := wal.Options{Codec: recordCodec(t), OnDamage: func(file, problem string) { t.Error(file, problem) }}
			generations, _, err := wal.ReadHistory(dir, options)
			if err != nil || len(generations) != c.generations {
				t.Fatalf("%d generations, %v", len(generations), err)
			}
			for i, generation := range generations {
				end := 10 * (7 - len(generations) + i)
				var want []protocols.Record
				for number := max(1, end-11); number <= end; number++ {
					want = append(want, Entry{Number: uint64(number)})
				}
				if log, err := readGeneration(generation); err != nil || !slices.Equal(log, want) {
					t.Errorf("generation %d is %+v, %v", i, log, err)
				}
			}
		})
	}
}

func TestDamagedHistoryIsReportedAndHarmless(t *testing.T) {
	dir := writeGenerations(t, wal.Retention{Snapshots: math.MaxInt})
	old, _ := filepath.Glob(filepath.Join(dir, "log-*.old"))
	if err := os.Remove(old[len(old)/2]); err != nil {
		t.Fatal(err)
	}
	reports := 0
	options := wal.Options{Codec: recordCodec(t), OnDamage: func(string, string) { reports++ }}
	if _, _, err := wal.ReadHistory(dir, options); err != nil || reports != 1 {
		t.Errorf("%d reports of one missing file, %v", reports, err)
	}
	store, _, disk := recoverStore(t, dir, options)
	defer store.Close()
	if len(disk.Log) != 12 || reports != 1 {
		t.Errorf("recovery gives %+v, and reports damage %d times", disk, reports-1)
	}
}

func TestPurgeDuringAReadIsNoDamage(t *testing.T) {
	for _, pattern := range []string{"snapshot-*.old", "log-*.old"} {
		for _, purge := range []func(string) error{os.Remove, func(name string) error { return os.Truncate(name, 1) }} {
			dir := writeGenerations(t, wal.Retention{Snapshots: 3})
			generations, _, err := wal.ReadHistory(dir, wal.Options{Codec: recordCodec(t), OnDamage: func(file, problem string) { t.Error(file, problem) }})
			old, _ := filepath.Glob(filepath.Join(dir, pattern))
			for _, name := range old {
				err = errors.Join(err, purge(name))
			}
			if err != nil {
				t.Fatal(err)
			}
			if _, err := readGeneration(generations[0]); !errors.Is(err, wal.ErrPurged) {
				t.Error(pattern, err)
			}
		}
	}
}

// Whichever segment is lost, also the one with the truncation, a replaced record never returns.
func TestHistoryLacksTruncatedRecords(t *testing.T) {
	writes := []protocols.Write{appendRecord(1), appendRecord(92), appendRecord(93), protocols.Truncate{From: 2}, appendRecord(2), appendRecord(3), appendRecord(4)}
	for lost := range len(writes) {
		dir, options := t.TempDir(), wal.Options{Codec: recordCodec(t), SegmentBytes: 1, Retention: wal.Retention{Snapshots: math.MaxInt}}
		store, listener, _ := recoverStore(t, dir, options)
		for i, write := range writes {
			store.Persist(protocols.Persist{Mark: uint64(i + 1), Writes: []protocols.Write{write}})
			if err := listener.await(uint64(i + 1)); err != nil {
				t.Fatal(err)
			}
		}
		err := store.Close()
		if segments, _ := filepath.Glob(filepath.Join(dir, "log-*")); lost > 0 {
			err = errors.Join(err, os.Remove(segments[lost]))
		}
		generations, _, readErr := wal.ReadHistory(dir, options)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		log, err := readGeneration(generations[0])
		hasReplaced := slices.ContainsFunc(log, func(r protocols.Record) bool { return r != nil && r.(Entry).Number > 90 })
		if err != nil || hasReplaced || len(log) < 4 && !slices.Contains(log, nil) || lost == 0 && slices.Contains(log, nil) {
			t.Errorf("without segment %d the log is %v, %v", lost, log, err)
		}
	}
}
