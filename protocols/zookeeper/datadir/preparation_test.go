package datadir

import (
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"testing"
)

// Open makes h a folder that shows later changes.
func (h directoryFiles) Open(name string) (fs.File, error) { return h.folder().Open(name) }

// The files of real servers grow by a few bytes at a time, and are read after each step.
func TestPreparationGivesWhatReadGives(t *testing.T) {
	for version, all := range folders(t) {
		for _, step := range []int{37, 500} {
			snapshots := listFiles(all, "snapshot")
			live := directoryFiles{snapshots[0]: all[snapshots[0]]}
			p := NewPreparation(live, live)
			for _, name := range listFiles(all, "log") {
				for written := 0; written < len(all[name])+step; written += step {
					live[name] = slices.Clone(all[name])
					if clear(live[name][min(written, len(all[name])):]); written == 0 {
						live[name] = nil
					}
					if _, err := p.Advance(); err != nil {
						t.Fatalf("%s, after %d bytes of %s: %v", version, written, name, err)
					}
				}
			}
			maps.Copy(live, all)
			got, err := p.Finish()
			if err != nil {
				t.Fatal(err)
			}
			want := mustRead(t, all)
			if !slices.Equal(contentOf(takeOver(t, got)), contentOf(takeOver(t, want))) || len(got.TornWrites) > 0 || got.DigestMismatch != nil {
				t.Errorf("%s: the prepared data is %q, and has the flaws %v, %v", version, contentOf(takeOver(t, got)), got.TornWrites, got.DigestMismatch)
			}
			if a, b := got.Offer().States, want.Offer().States; !reflect.DeepEqual(a[len(a)-1], b[len(b)-1]) {
				t.Errorf("%s: the offers end with %v and %v", version, a[len(a)-1], b[len(b)-1])
			}
		}
	}
}

func TestPreparationNoticesWhatMakesItVoid(t *testing.T) {
	const second = 2 << 32 // This begins the next epoch.
	empty, other := snapshotOf(nil), snapshotOf(nil, snapshotNode("/other", -1, 0))
	three := logOf(creation(1), creation(2), creation(3))
	sameZxid := creation(3)
	sameZxid[0]++ // Its session differs.
	// confirmed returns the transaction with the given zxid, and the digest that follows from the three before.
	confirmed := func(zxid int64) []byte {
		d := mustRead(t, directoryFiles{"snapshot.0": empty, "log.1": three, fileName("log", zxid): logOf(creation(zxid))})
		return appendNumbers(appendInts(creation(zxid), digestVersion), int64(d.digests.zooKeeper))
	}
	for name, test := range map[string]struct {
		changes directoryFiles // A nil file is removed.
		isVoid  bool
	}{
		"nothing happens":               {},
		"the log grows":                 {changes: directoryFiles{"log.1": logOf(creation(1), creation(2), creation(3), creation(4))}},
		"a new leader takes a snapshot": {changes: directoryFiles{"snapshot.3": []byte("unread"), "log.200000001": logOf(confirmed(second + 1))}},
		"old files are purged":          {changes: directoryFiles{"snapshot.0": nil, "snapshot.2": []byte("unread"), "log.4": logOf(confirmed(4))}},

		"the log is truncated":            {directoryFiles{"log.1": logOf(creation(1), creation(2))}, true},
		"it is truncated, and continued":  {directoryFiles{"log.1": logOf(creation(1), creation(2)), "log.200000001": logOf(creation(second + 1))}, true},
		"it is another ensemble's":        {directoryFiles{"log.1": logOf(creation(1), creation(2), sameZxid)}, true},
		"it is removed":                   {directoryFiles{"log.1": nil, "log.4": logOf(creation(4))}, true},
		"it is damaged further on":        {directoryFiles{"log.1": slices.Concat(three, []byte("torn"), logOf(creation(4))[logHeaderBytes:])}, true},
		"a log is missing":                {directoryFiles{"log.5": logOf(creation(5))}, true},
		"the snapshot is replaced":        {directoryFiles{"snapshot.0": other}, true},
		"it is removed with no successor": {directoryFiles{"snapshot.0": nil}, true},
		"the leader sends a snapshot":     {directoryFiles{"snapshot.7": other}, true},
		"and goes on in its epoch":        {directoryFiles{"snapshot.7": other, "log.200000001": logOf(confirmed(second + 1))}, true},
		"its snapshot begins the epoch":   {directoryFiles{"snapshot.200000000": other, "log.200000001": logOf(confirmed(second + 1))}, true},
		"no digest follows a snapshot":    {directoryFiles{"snapshot.3": other, "log.4": logOf(creation(4))}, true},
		"nothing follows it":              {directoryFiles{"snapshot.4": other, "log.4": logOf(confirmed(4))}, true},
		"the leader's digest differs": {directoryFiles{
			"snapshot.3": other, "log.4": logOf(appendNumbers(appendInts(creation(4), digestVersion), 1)),
		}, true},
	} {
		for _, isSeenEarly := range []bool{false, true} {
			live := directoryFiles{"snapshot.0": empty, "log.1": three}
			p := NewPreparation(live, live)
			if zxid, err := p.Advance(); zxid != 3 || err != nil {
				t.Fatal(zxid, err)
			}
			maps.Copy(live, test.changes)
			maps.DeleteFunc(live, func(_ string, content []byte) bool { return content == nil })
			if isSeenEarly {
				p.Advance()
			}
			if _, err := p.Finish(); (err != nil) != test.isVoid {
				t.Errorf("%s, seen early: %t: %v", name, isSeenEarly, err)
			}
		}
	}
}
