package servercmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
	"quorumlab/tui/command/internal/cli"
)

// A backup is described by its cluster, its revision, which is also its number of keys, and the backups that were restored before.
func backupOf(identity string, revision uint64, restored ...adminapi.BackupHeader) adminapi.BackupHeader {
	h := adminapi.BackupHeader{Schema: 1, Protocol: "raft", Identity: identity, Revision: revision, Time: time.Unix(int64(revision), 0)}
	for _, r := range restored {
		h.Ancestors = append(h.Ancestors, adminapi.Ancestor{Identity: r.Identity, Revision: r.Revision, Time: r.Time})
	}
	return h
}

func contentOf(h adminapi.BackupHeader) []byte {
	keys := kv.NewJournal()
	for i := range h.Revision {
		keys.Values.Set(string(rune('a'+i)), h.Identity)
	}
	var content bytes.Buffer
	adminapi.WriteBackup(&content, h, keys)
	return content.Bytes()
}

func quietApp() *App {
	return &App{Console: &cli.Console{Out: io.Discard, Err: io.Discard, Progress: cli.NewProgress(io.Discard, false)}}
}

func TestBackupNeverDestroysTheOnlyCopy(t *testing.T) {
	a1, a2 := backupOf("a", 1), backupOf("a", 2)
	b := backupOf("b", 3, a1)
	incomplete := b
	incomplete.Missing = 1
	for name, test := range map[string]struct {
		file, next         adminapi.BackupHeader
		isReplaced, isKept bool
	}{
		"the next night":            {a1, a2, true, false},
		"a node that lags":          {a2, a1, true, true},
		"it was restored":           {a1, b, true, false},
		"an older one was":          {a2, b, true, true},
		"after two restores":        {a2, backupOf("c", 4, a1, b), true, true},
		"restored once more":        {b, backupOf("c", 4, a1), true, true},
		"another cluster":           {a1, backupOf("x", 5), false, false},
		"another cluster's restore": {a1, backupOf("y", 5, backupOf("x", 1)), false, false},
		"the old servers":           {b, a2, false, false},
		"an empty one":              {a1, backupOf("b", 0, a1), false, false},
		"an incomplete one":         {a1, incomplete, false, false},
	} {
		file := filepath.Join(t.TempDir(), "backup")
		os.WriteFile(file, contentOf(test.file), 0o600)
		os.WriteFile(file+".kept-1", nil, 0o600)
		_, err := quietApp().saveBackup(bytes.NewReader(contentOf(test.next)), file)
		now, _ := os.ReadFile(file)
		kept, _ := os.ReadFile(file + ".kept-2")
		if (err == nil) != test.isReplaced || bytes.Equal(now, contentOf(test.file)) == test.isReplaced || bytes.Equal(kept, contentOf(test.file)) != test.isKept {
			t.Errorf("%s: %v; the file has %s, and its copy %s", name, err, now, kept)
		}
	}
}

func TestBackupOutlastsAnElectionAndABrokenDownload(t *testing.T) {
	content, attempts, reports := contentOf(backupOf("a", 3)), 0, 0
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/last-backup" {
			reports++
		} else if r.URL.Path != "/backup" {
			return
		} else if attempts++; attempts < 3 {
			http.Error(w, `{"error": "no-quorum"}`, http.StatusServiceUnavailable)
		} else if attempts == 3 {
			w.Header().Set("Content-Length", "9999")
			w.Write(content[:len(content)/2])
		} else {
			w.Write(content)
		}
	}))
	file := filepath.Join(t.TempDir(), "backup")
	err := quietApp().downloadBackup(t.Context(), []string{node.URL}, adminapi.DownloadOptions{Patience: time.Minute, CanRestart: true}, file)
	node.Close()
	if saved, _ := os.ReadFile(file); err != nil || !bytes.Equal(saved, content) || reports != 1 {
		t.Errorf("%v; %d reports of %s", err, reports, saved)
	}
}

func TestBackupOntoAFullDiskSaysSo(t *testing.T) {
	const full = "/dev/full"
	content := contentOf(backupOf("a", 3))
	for size := range content {
		a := quietApp()
		a.Out = &smallDisk{size}
		if _, err := a.saveBackup(bytes.NewReader(content), standardStream); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("with room for %d bytes: %v", size, err)
		}
	}
	if _, err := os.Stat(full); err == nil {
		if _, err := quietApp().saveBackup(bytes.NewReader(content), full); fmt.Sprint(err) != full+": "+syscall.ENOSPC.Error() {
			t.Error(err)
		}
	}
}

type smallDisk struct{ free int }

func (d *smallDisk) Write(b []byte) (n int, err error) {
	if n = min(len(b), d.free); n < len(b) {
		err = syscall.ENOSPC
	}
	d.free -= n
	return n, err
}

func TestRescueIsInconclusiveIfItNamesAKey(t *testing.T) {
	dir, restored := t.TempDir(), backupOf("a", 2)
	write := func(name string, h adminapi.BackupHeader) string {
		os.WriteFile(filepath.Join(dir, name), contentOf(h), 0o600)
		return filepath.Join(dir, name)
	}
	for revision := range uint64(4) {
		sources := []string{write("b", backupOf("b", 2, restored)), write("a", backupOf("a", revision))}
		err := (&dataFlags{App: quietApp()}).backUp(t.Context(), sources, filepath.Join(dir, fmt.Sprint(revision)), nil, false)
		exit, _ := errors.AsType[*cli.ExitError](err)
		if isLater := revision > restored.Revision; isLater != (err != nil) || isLater && (exit == nil || exit.Code != cli.ExitInconclusive) {
			t.Errorf("with the ancestor's revision %d: %v", revision, err)
		}
	}
}
