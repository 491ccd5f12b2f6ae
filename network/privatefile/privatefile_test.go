//go:build unix

package privatefile

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"
)

// enterSharedFolder changes to a new folder like /var/tmp. All whose name begins with "foreign" belongs to
// another user.
func enterSharedFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	trueOwner := ownerOf
	t.Cleanup(func() { ownerOf = trueOwner })
	ownerOf = func(info fs.FileInfo) uint32 {
		if strings.HasPrefix(info.Name(), "foreign") {
			return trueOwner(info) + 1
		}
		return trueOwner(info)
	}
	if err := errors.Join(
		os.Chmod(".", 0o777|fs.ModeSticky),
		os.WriteFile("foreign-file", nil, 0o666),
		syscall.Mkfifo("foreign-pipe", 0o666),
		os.Mkdir("foreign-folder", 0o777),
		os.MkdirAll("own/inner", 0o700),
		os.WriteFile("own/foreign-file", nil, 0o600),
		os.Symlink("own/new", "foreign-link"),
		os.Symlink("own/inner", "link"),
		os.Symlink("../foreign-link", "own/link"),
		os.Symlink("loop", "loop"),
	); err != nil {
		t.Fatal(err)
	}
}

func TestWhatAnotherUserHasPlantedIsRefused(t *testing.T) {
	enterSharedFolder(t)
	for name, want := range map[string]error{
		"new":                     nil,
		"link/new":                nil,
		"own/foreign-file":        nil,
		os.DevNull:                nil,
		"foreign-file":            ErrForeign,
		"foreign-pipe":            ErrForeign,
		"foreign-folder/new":      ErrForeign,
		"foreign-link":            ErrForeign,
		"own/link":                ErrForeign,
		"link/../../foreign-file": ErrForeign,
		"loop":                    syscall.ELOOP,
		"missing/new":             fs.ErrNotExist,
	} {
		file, err := Open(name, os.O_CREATE|os.O_WRONLY)
		if !errors.Is(err, want) {
			t.Errorf("opening %s: %v, want %v", name, err, want)
		}
		file.Close()
	}
	if info, err := os.Stat("new"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("a new file is not private: %v, %v", info, err)
	}
}

// Another user could take such a name between the check and its use.
func TestFreeNamesAreNotTrusted(t *testing.T) {
	enterSharedFolder(t)
	for name, want := range map[string]bool{"new": true, "link/../../new": true, "own/new": false, "own": false} {
		if _, isFree, err := resolve(name); isFree != want || err != nil {
			t.Errorf("%s is free for all: %t, %v", name, isFree, err)
		}
	}
	if _, err := Resolve("missing/new"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a name in a missing folder is resolved: %v", err)
	}
}

func TestOnlyOwnFoldersPass(t *testing.T) {
	enterSharedFolder(t)
	for folder, want := range map[string]bool{"own": true, "link": true, ".": false, "foreign-folder": false, "missing": false} {
		if err := CheckFolder(folder); (err == nil) != want {
			t.Errorf("the folder %s: %v", folder, err)
		}
	}
}

func TestCurrentFolderIsChecked(t *testing.T) {
	enterSharedFolder(t)
	t.Chdir("foreign-folder")
	if _, err := Resolve("new"); !errors.Is(err, ErrForeign) {
		t.Errorf("a relative name in another user's folder: %v", err)
	}
}

func TestLinksAreResolved(t *testing.T) {
	enterSharedFolder(t)
	if resolved, err := Resolve("link/../new"); err != nil || resolved != "own/new" {
		t.Errorf("the name is resolved to %q, %v", resolved, err)
	}
}
