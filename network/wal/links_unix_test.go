//go:build unix

package wal_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// linkFiles does what `cp -al` does. When the test ends, it checks that no file of the copy has changed.
func linkFiles(t *testing.T, dir string) {
	kept := t.TempDir()
	names, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, name := range names {
		link := filepath.Join(kept, filepath.Base(name))
		before, err := os.ReadFile(name)
		if err = errors.Join(err, os.Link(name, link)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if after, err := os.ReadFile(link); err != nil || !bytes.Equal(before, after) {
				t.Errorf("the copy of %s has changed: %d bytes before, %d after, error %v", filepath.Base(name), len(before), len(after), err)
			}
		})
	}
}

// The folder is linked after every step, so each file is linked while it is open, obsolete, spare and reused.
func TestLinkedCopyOfAFolderStaysWhole(t *testing.T) {
	for _, retention := range []wal.Retention{{}, {Snapshots: 2}} {
		synctest.Test(t, func(t *testing.T) {
			dir, next := t.TempDir(), uint64(1)
			options := wal.Options{Codec: recordCodec(t), SegmentBytes: reusedSegmentBytes, Retention: retention}
			for range 3 {
				store, listener, disk := recoverStore(t, dir, options)
				if disk.DescribeDamage() != "" || disk.First+uint64(len(disk.Log)) != next {
					t.Errorf("the log begins at %d with %d records, and should end before %d; damage: %q", disk.First, len(disk.Log), next, disk.DescribeDamage())
				}
				for range 12 {
					store.Persist(protocols.Persist{Mark: next, Writes: []protocols.Write{recordOf(reusedSegmentBytes * 2 / 3), compactBefore(next)}})
					if err := listener.await(next); err != nil {
						t.Fatal(err)
					}
					next++
					virtualtime.Sleep(wal.PurgeInterval/8 + time.Second)
					synctest.Wait()
					linkFiles(t, dir)
				}
				if err := store.Close(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// No time passes here, so only the snapshot makes the store look for links.
func TestLinkedCopyGetsNoPointerToALaterSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store, listener, _ := recoverStore(t, dir, wal.Options{Codec: recordCodec(t)})
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{recordOf(10)}})
		err := listener.await(1)
		synctest.Wait()
		linkFiles(t, dir)
		store.Persist(protocols.Persist{Mark: 2, Writes: []protocols.Write{compactBefore(2)}})
		if err := errors.Join(err, listener.await(2), store.Close()); err != nil {
			t.Fatal(err)
		}
	})
}

func TestOSLeavesOtherLinksAlone(t *testing.T) {
	files := wal.OS{}
	for change, c := range map[string]struct {
		apply func(name string) error
		// size is that of the changed file, or -1 if it is gone.
		size int64
	}{
		"Create":          {func(name string) error { return wal.CreateEmptyFile(files, name) }, 0},
		"Truncate":        {func(name string) error { return files.Truncate(name, 5) }, 5},
		"RemoveGradually": {files.RemoveGradually, -1},
	} {
		t.Run(change, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(name, make([]byte, 3<<20), 0o600); err != nil {
				t.Fatal(err)
			}
			linkFiles(t, filepath.Dir(name))
			err, size := c.apply(name), int64(-1)
			if info, err := os.Stat(name); err == nil {
				size = info.Size()
			}
			if err != nil || size != c.size {
				t.Errorf("the size is %d, want %d; error %v", size, c.size, err)
			}
		})
	}
}
