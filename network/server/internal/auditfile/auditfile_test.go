package auditfile

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/network/server/internal/metric"
)

// openInFolder opens the file "audit" in a new current folder.
func openInFolder(t *testing.T, config Config) *File {
	t.Chdir(t.TempDir())
	config.Name, config.Log = "audit", slog.New(slog.DiscardHandler)
	f, err := Open(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func write(t *testing.T, f *File, lines string) {
	t.Helper()
	if _, err := f.Write([]byte(lines)); err != nil {
		t.Fatal(err)
	}
}

func wantFiles(t *testing.T, want string) {
	t.Helper()
	got := map[string]string{}
	entries, _ := os.ReadDir(".")
	for _, entry := range entries {
		text, _ := os.ReadFile(entry.Name())
		got[entry.Name()] = string(text)
		if info, _ := entry.Info(); info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v", entry.Name(), info.Mode())
		}
	}
	if fmt.Sprint(got) != want {
		t.Errorf("got %q, want %q", fmt.Sprint(got), want)
	}
}

func TestFilesRollOverBetweenLines(t *testing.T) {
	f := openInFolder(t, Config{Files: 3, FileBytes: 5})
	write(t, f, "1\n2\n3\n")
	write(t, f, "4\na long line\n5\n")
	wantFiles(t, "map[audit:5\n audit.1:a long line\n audit.2:3\n4\n]")
}

func TestFileStaysBoundedIfItCannotRollOver(t *testing.T) {
	f := openInFolder(t, Config{Files: 2, FileBytes: 5})
	os.MkdirAll("audit.1/obstacle", 0o700) // Unlike the folder's mode, this also stops root.
	if n, err := f.Write([]byte("1\n2\n3\n")); n != 4 || !strings.Contains(fmt.Sprint(err), "lines are dropped") {
		t.Errorf("%d bytes are written, with the error %v", n, err)
	}
	os.RemoveAll("audit.1")
	write(t, f, "4\n")
	wantFiles(t, "map[audit:4\n audit.1:1\n2\n]")
}

func TestReopen(t *testing.T) {
	f := openInFolder(t, Config{})
	write(t, f, "1\n")
	os.Rename("audit", "old")
	if err := f.Reopen(); err != nil {
		t.Fatal(err)
	}
	write(t, f, "2\n")
	wantFiles(t, "map[audit:2\n old:1\n]")
}

func TestDeletedFileIsCreatedAgain(t *testing.T) {
	f := openInFolder(t, Config{})
	write(t, f, "1\n")
	os.Remove("audit")
	f.checkedAt = f.checkedAt.Add(-checkInterval)
	write(t, f, "2\n")
	wantFiles(t, "map[audit:2\n]")
}

func TestLinkedCopyKeepsItsContent(t *testing.T) {
	f := openInFolder(t, Config{})
	write(t, f, "1\n")
	os.Link("audit", "copy")
	f.checkedAt = f.checkedAt.Add(-checkInterval)
	write(t, f, "2\n")
	wantFiles(t, "map[audit:1\n2\n copy:1\n]")
}

func TestSmallDiskIsNotFilled(t *testing.T) {
	const diskBytes = 1 << 20
	f := openInFolder(t, Config{})
	f.diskSpace = func(folder string) (float64, float64, error) {
		return diskBytes, float64(diskBytes - metric.FolderSize(folder)), nil
	}
	for range 200 {
		write(t, f, strings.Repeat(strings.Repeat("x", 99)+"\n", 100))
	}
	if got := metric.FolderSize("."); got > diskBytes/4 || got < diskBytes/5 {
		t.Errorf("the files take %d bytes of %d", got, diskBytes)
	}
}

func TestStandardOutputIsNeitherRolledOverNorClosed(t *testing.T) {
	folder := t.TempDir()
	output, err := os.Create(filepath.Join(folder, "output"))
	link := filepath.Join(folder, "audit.log")
	if err = errors.Join(err, os.Symlink(output.Name(), link)); err != nil {
		t.Fatal(err)
	}
	defer func(original *os.File) { os.Stdout = original }(os.Stdout)
	os.Stdout = output
	file, err := Open(Config{Name: link, FileBytes: 4, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	const lines = "one\ntwo\n"
	_, err = file.Write([]byte(lines))
	if err = errors.Join(err, file.Reopen(), file.Close(), output.Close()); err != nil {
		t.Error(err)
	}
	if got, _ := os.ReadFile(output.Name()); string(got) != lines {
		t.Errorf("the standard output has %q", got)
	}
}
