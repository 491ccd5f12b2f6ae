package wal_test

import (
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

// reportingStore is a store on the real disk, with the results of its writes.
type reportingStore struct {
	*wal.Store
	reports chan error
}

func openReporting(t *testing.T, dir string, options wal.Options) (reportingStore, error) {
	s := reportingStore{wal.New(dir, options), make(chan error, 2)}
	_, err := s.Recover(func(_ uint64, err error) { s.reports <- err })
	t.Cleanup(func() { s.Close() })
	return s, err
}

func (s reportingStore) write() error {
	s.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.SetLabel{Label: "label"}, protocols.Truncate{From: 1}}})
	return <-s.reports
}

func TestNothingIsDurableInAFileThatARestartWouldNotFind(t *testing.T) {
	lastSegment := func(dir string) string {
		names, _ := filepath.Glob(dir + "/log-????????????????")
		return names[len(names)-1]
	}
	move := func(name string) error { return os.Rename(name, name+".moved") }
	replace := func(dir string) error { return errors.Join(move(dir), os.CopyFS(dir, os.DirFS(dir+".moved"))) }
	for name, lose := range map[string]func(dir, logDir string) error{
		"delete the folder":        func(dir, _ string) error { return os.RemoveAll(dir) },
		"move the folder":          func(dir, _ string) error { return move(dir) },
		"replace the folder":       func(dir, _ string) error { return replace(dir) },
		"delete the log's folder":  func(_, logDir string) error { return os.RemoveAll(logDir) },
		"replace the log's folder": func(_, logDir string) error { return replace(logDir) },
		"delete the segment":       func(_, logDir string) error { return os.Remove(lastSegment(logDir)) },
	} {
		for _, logName := range []string{"data", "log"} {
			for _, next := range []string{"write", "new segment", "idle"} {
				synctest.Test(t, func(t *testing.T) {
					top := t.TempDir()
					dir, options := top+"/data", wal.Options{Codec: recordCodec(t), LogDir: top + "/" + logName}
					if next == "new segment" {
						options.SegmentBytes = 1
					}
					s, err := openReporting(t, dir, options)
					if err != nil || s.write() != nil {
						t.Fatal(err)
					}
					synctest.Wait()
					if err := lose(dir, options.LogDir); err != nil {
						t.Fatal(err)
					}
					virtualtime.Sleep(5 * time.Millisecond)
					start := time.Now()
					if next == "idle" {
						err = <-s.reports
					} else {
						err = s.write()
					}
					if !errors.Is(err, wal.ErrVanished) || time.Since(start) > 10*time.Second {
						t.Errorf("%s, with the log in %s, then %s: %v after %v", name, logName, next, err, time.Since(start))
					}
				})
			}
		}
	}
}

func TestOnlyCopyDoesNotBeginAnewAfterItHasVanished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, options := t.TempDir()+"/data", wal.Options{Codec: recordCodec(t), IsOnlyCopy: true}
		must := func(errs ...error) {
			t.Helper()
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
		}
		wantRefusal := func(what string) {
			t.Helper()
			if _, err := openReporting(t, dir, options); !errors.Is(err, wal.ErrVanished) {
				t.Fatalf("%s: %v", what, err)
			}
		}
		s, err := openReporting(t, dir, options)
		must(err, s.write())
		synctest.Wait() // The label's files are replaced after the write has been reported.
		must(os.CopyFS(dir+".older", os.DirFS(dir)), s.write(), os.Rename(dir, dir+".moved"), s.Close())
		wantRefusal("no folder")
		must(os.Rename(dir+".older", dir))
		wantRefusal("an older copy")
		must(os.RemoveAll(dir), os.Rename(dir+".moved", dir))
		s, err = openReporting(t, dir, options)
		must(err, s.write(), s.Close(), os.RemoveAll(dir))
		_, err = openReporting(t, dir, options) // The operator has removed the folder of a stopped node.
		must(err)
	})
}

func TestLossIsRecordedIfTheFoldersAboveHaveVanishedToo(t *testing.T) {
	for _, gone := range []string{"/lib/one", "/lib"} {
		synctest.Test(t, func(t *testing.T) {
			top, options := t.TempDir(), wal.Options{Codec: recordCodec(t), IsOnlyCopy: true}
			dir := top + "/lib/one/data"
			s, err := openReporting(t, dir, options)
			if err != nil || s.write() != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if err := errors.Join(os.Rename(top+gone, top+"/moved"), s.Close()); err != nil {
				t.Fatal(err)
			}
			if _, err := openReporting(t, dir, options); !errors.Is(err, wal.ErrVanished) {
				t.Fatalf("without %s: %v", gone, err)
			}
			if err := os.Rename(top+"/moved", top+gone); err != nil {
				t.Fatal(err)
			}
			for _, dir := range []string{top + "/lib/two/data", dir} {
				if _, err := openReporting(t, dir, options); err != nil {
					t.Errorf("after %s is back: %v", gone, err)
				}
			}
		})
	}
}
