package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// ReplaceFile follows a symbolic link, keeps the permissions, and leaves the old contents in place
// if writing fails.
func TestReplace(t *testing.T) {
	if IsRegularFile(os.DevNull) || !IsRegularFile(filepath.Join(t.TempDir(), "none")) {
		t.Error("a device can be replaced, or a new file cannot be made")
	}
	folder := t.TempDir()
	name, link := filepath.Join(folder, "kept"), filepath.Join(folder, "link")
	if err := errors.Join(os.WriteFile(name, []byte("old"), 0o600), os.Symlink(name, link)); err != nil {
		t.Fatal(err)
	}
	full := errors.New("the disk is full")
	for _, test := range []struct {
		fails error
		want  string
	}{{full, "old"}, {nil, "new"}} {
		err := ReplaceFile(link, func(w io.Writer) error {
			_, err := io.WriteString(w, "new")
			return errors.Join(err, test.fails)
		})
		if !errors.Is(err, test.fails) {
			t.Errorf("%v, want %v", err, test.fails)
		}
		if kept, err := os.ReadFile(name); err != nil || string(kept) != test.want {
			t.Errorf("%q, %v; want %q", kept, err, test.want)
		}
	}
	if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("who may read it has changed: %v, %v", info, err)
	}
	if info, err := os.Lstat(link); err != nil || info.Mode()&os.ModeSymlink == 0 {
		t.Errorf("the link was replaced by a file: %v", err)
	}
	if entries, err := os.ReadDir(folder); err != nil || len(entries) != 2 {
		t.Errorf("%d files, %v", len(entries), err)
	}
}

func TestPrivateFileInheritsNothing(t *testing.T) {
	for _, suffix := range []string{"", ".new"} {
		name := filepath.Join(t.TempDir(), "backup")
		planted, err := os.Create(name + suffix)
		if err = errors.Join(err, planted.Chmod(0o666)); err != nil {
			t.Fatal(err)
		}
		defer planted.Close()
		if err := ReplacePrivateFile(name, func(w io.Writer) error {
			_, err := io.WriteString(w, "secret")
			return err
		}); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("others may read the file: %v, %v", info, err)
		}
		if leaked, _ := io.ReadAll(planted); len(leaked) > 0 {
			t.Errorf("whoever has opened backup%s reads %q", suffix, leaked)
		}
	}
}

// A scheduled backup may begin before the previous one has ended.
func TestOverlappingReplacementsDoNotMix(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup")
	err := ReplacePrivateFile(name, func(w io.Writer) error {
		ReplacePrivateFile(name, func(io.Writer) error { return errors.New("the later one fails") })
		_, err := io.WriteString(w, "whole")
		return err
	})
	if kept, _ := os.ReadFile(name); err != nil || string(kept) != "whole" {
		t.Errorf("the file holds %q: %v", kept, err)
	}
}

func TestOnlyAbandonedTemporaryFilesAreRemoved(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup")
	for suffix, test := range map[string]struct {
		age    time.Duration
		isKept bool
	}{".ABCDEFGH.new": {time.Hour, false}, ".ABCDEFG2.new": {time.Minute, true}, ".new": {time.Hour, true}} {
		changed := time.Now().Add(-test.age)
		err := errors.Join(os.WriteFile(name+suffix, nil, 0o600), os.Chtimes(name+suffix, changed, changed))
		if err = errors.Join(err, ReplacePrivateFile(name, func(io.Writer) error { return nil })); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(name + suffix); (err == nil) != test.isKept {
			t.Errorf("backup%s: %v", suffix, err)
		}
	}
}
