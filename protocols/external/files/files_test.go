package files

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"quorumlab/protocols/external/errno"
)

// contents returns the content of each file by path. A directory's path ends with a slash.
func contents(directory *File, prefix string) map[string]string {
	all := map[string]string{}
	for _, info := range directory.List() {
		f, _ := directory.Open(info.Name, OpenFlags{})
		if info.IsDirectory {
			all[prefix+info.Name+"/"] = ""
			maps.Copy(all, contents(f, prefix+info.Name+"/"))
		} else {
			data := make([]byte, info.Size)
			all[prefix+info.Name] = string(data[:f.ReadAt(data, 0)])
		}
		f.Close()
	}
	return all
}

// realContents is like contents, for a real folder.
func realContents(folder string) map[string]string {
	all := map[string]string{}
	fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, _ error) error {
		if data, _ := os.ReadFile(filepath.Join(folder, name)); !entry.IsDir() {
			all[name] = string(data)
		} else if name != "." {
			all[name+"/"] = ""
		}
		return nil
	})
	return all
}

// codeOf translates an error of the operating system.
func codeOf(err error) errno.Code {
	number, _ := errors.AsType[syscall.Errno](err)
	return map[syscall.Errno]errno.Code{
		syscall.ENOENT: errno.NoEntry, syscall.EEXIST: errno.Exists, syscall.EISDIR: errno.IsDirectory,
		syscall.ENOTDIR: errno.NotDirectory, syscall.ENOTEMPTY: errno.NotEmpty, syscall.EINVAL: errno.Invalid,
	}[number]
}

func randomPath(r *rand.Rand) string {
	name := string(rune('a' + r.IntN(3)))
	if r.IntN(2) == 0 {
		return path.Join(name, randomPath(r))
	}
	return name
}

// syncAll fsyncs a directory and everything below it.
func syncAll(f *File) {
	f.fs.FinishSyncs(f.StartSync().Mark, errno.Success)
	for _, info := range f.List() {
		below, _ := f.Open(info.Name, OpenFlags{})
		syncAll(below)
		below.Close()
	}
}

// Random calls give the same results as on the real file system. Fsyncs and crashes of the process
// change nothing visible, and a power failure loses nothing once everything has been synced.
func TestAgreesWithPackageOS(t *testing.T) {
	for seed := range uint64(20) {
		r, disk, folder := rand.New(rand.NewPCG(seed, 0)), New(), t.TempDir()
		for step := range 200 {
			name, other, root := randomPath(r), randomPath(r), disk.Root()
			real := filepath.Join(folder, name)
			var got errno.Code
			var err error
			call := r.IntN(9)
			switch call {
			case 0:
				got, err = root.Mkdir(name), os.Mkdir(real, 0o777)
			case 1:
				got, err = root.Remove(name, false), syscall.Unlink(real)
			case 2:
				got, err = root.Remove(name, true), syscall.Rmdir(real)
			case 3, 4:
				got, err = root.Rename(name, root, other), syscall.Rename(real, filepath.Join(folder, other))
				if got != errno.Success && err != nil {
					continue // Systems differ in which of several errors they report.
				}
			case 5:
				if f, code := root.Open(name, OpenFlags{}); code == errno.Success {
					disk.FinishSyncs(f.StartSync().Mark, errno.Success)
					f.Close()
				}
				contents(disk.AfterCrash(Crash{Power: true, Torn: true, Random: r.IntN}).Root(), "") // It must be a tree.
				disk = disk.AfterCrash(Crash{})
			default:
				got, err = modifyBoth(r, root, name, real)
			}
			if got != codeOf(err) {
				t.Fatalf("seed %d, step %d: call %d on %s gives %d, but the system gives %v", seed, step, call, name, got, err)
			}
		}
		want := realContents(folder)
		syncAll(disk.Root())
		for _, version := range []*FS{disk, disk.AfterCrash(Crash{Power: true})} {
			if got := contents(version.Root(), ""); !maps.Equal(got, want) {
				t.Fatalf("seed %d: the files are %q, want %q", seed, got, want)
			}
		}
	}
}

// modifyBoth opens a simulated and a real file in the same way, and writes to or truncates both.
func modifyBoth(r *rand.Rand, root *File, name, realName string) (errno.Code, error) {
	kind := r.IntN(4)
	f, code := root.Open(name, OpenFlags{Write: true, Create: kind > 0, Exclusive: kind == 2, Truncate: kind == 3})
	real, err := os.OpenFile(realName, os.O_RDWR|[]int{0, os.O_CREATE, os.O_CREATE | os.O_EXCL, os.O_CREATE | os.O_TRUNC}[kind], 0o666)
	if code != errno.Success || err != nil {
		return code, err
	}
	defer f.Close()
	defer real.Close()
	offset, data := r.Int64N(30), fmt.Append(nil, r.Uint32())
	if r.IntN(3) == 0 {
		return f.Truncate(offset), real.Truncate(offset)
	}
	_, err = real.WriteAt(data, offset)
	return f.WriteAt(data, offset), err
}

// perform runs calls such as "append a text; sync a; rename a b" on a new file system.
func perform(script string) *FS {
	disk := New()
	root := disk.Root()
	for call := range strings.SplitSeq(script, "; ") {
		words := strings.Fields(call)
		f, _ := root.Open(words[1], OpenFlags{Create: words[0] == "append"})
		switch words[0] {
		case "append":
			f.WriteAt([]byte(words[2]), f.Stat().Size)
		case "overwrite":
			f.WriteAt([]byte(words[2]), 0)
		case "mkdir":
			root.Mkdir(words[1])
		case "remove":
			root.Remove(words[1], false)
		case "rename":
			root.Rename(words[1], root, words[2])
		case "start":
			f.StartSync()
		case "finish":
			disk.FinishSyncs(disk.lastSync, errno.Success)
		case "sync":
			disk.FinishSyncs(f.StartSync().Mark, errno.Success)
		case "fail":
			disk.FinishSyncs(f.StartSync().Mark, errno.IO)
		case "crash":
			disk = disk.AfterCrash(Crash{})
			root = disk.Root()
		}
	}
	return disk
}

// outcomes returns the different results of many crashes, each as "path=content path=content".
func outcomes(disk *FS, crash Crash) []string {
	found := map[string]bool{}
	crash.Random = rand.New(rand.NewPCG(1, 1)).IntN
	for range 1000 {
		var parts []string
		for name, content := range contents(disk.AfterCrash(crash).Root(), "") {
			parts = append(parts, name+"="+strings.ReplaceAll(content, "\x00", "0"))
		}
		found[strings.Join(slices.Sorted(slices.Values(parts)), " ")] = true
	}
	return slices.Sorted(maps.Keys(found))
}

func TestWhatSurvives(t *testing.T) {
	const durable = "append a x; sync a; sync .; "
	power, torn := Crash{Power: true}, Crash{Power: true, Torn: true}
	for name, c := range map[string]struct {
		script string
		crash  Crash
		want   string
	}{
		"the process alone loses nothing":      {"append a x", Crash{}, "a=x"},
		"a restart makes nothing durable":      {"append a x; crash .", power, ""},
		"a file's fsync leaves out its name":   {"append a x; sync a", power, ""},
		"a folder's fsync leaves out the data": {"append a x; sync .", power, "a="},
		"a folder has a name too":              {"mkdir d; append d/a x; sync d/a; sync d", power, ""},
		"an fsync covers one file":             {durable + "append a y; append b z; sync b; sync .", power, "a=x b=z"},
		"an fsync covers only earlier writes":  {durable + "append a y; start a; append a z; finish a", power, "a=xy"},
		"an fsync in flight is not done":       {durable + "append a y; start a", power, "a=x"},
		"it may complete just before":          {durable + "append a y; start a", Crash{Power: true, Synced: 3}, "a=xy"},
		"a failed fsync loses its data":        {durable + "append a y; fail a; sync a", Crash{}, "a=x"},
		"the oldest changes are kept":          {durable + "append a y; append a z", Crash{Power: true, Keep: 1}, "a=xy"},
		"a deleted file comes back":            {durable + "remove a", power, "a=x"},
		"a move is atomic":                     {"mkdir d; append a x; sync a; rename a d/b; sync d; sync .", power, "d/= d/b=x"},
		"a rename overtakes the data":          {durable + "append b y; rename b a", torn, "a= | a=0 | a=x | a=x b= | a=x b=0 | a=x b=y | a=y"},
		"a safe replacement":                   {durable + "append b y; sync b; rename b a", torn, "a=x | a=x b=y | a=y"},
		"names are reordered":                  {"mkdir c; mkdir d", torn, " | c/= | c/= d/= | d/="},
		"an append is torn":                    {durable + "append a yz", torn, "a=x | a=x00 | a=xy | a=xyz"},
		"a sector is overwritten atomically":   {"append a ab; sync a; sync .; overwrite a yz", torn, "a=ab | a=yz"},
		"a sector's writes stay in order":      {durable + "append a y; append a z", torn, "a=x | a=x0 | a=x00 | a=xy | a=xy0 | a=xyz"},
	} {
		if got := strings.Join(outcomes(perform(c.script), c.crash), " | "); got != c.want {
			t.Errorf("%s: after %q the files are %q, want %q", name, c.script, got, c.want)
		}
	}
}

func TestSectorsAreReordered(t *testing.T) {
	old, written := strings.Repeat("o", SectorSize), strings.Repeat("w", SectorSize)
	got := outcomes(perform("append a "+old+old+"; sync a; sync .; overwrite a "+written+written), Crash{Power: true, Torn: true})
	if want := []string{"a=" + old + old, "a=" + old + written, "a=" + written + old, "a=" + written + written}; !slices.Equal(got, want) {
		t.Errorf("there are %d outcomes, want each sector old or new: %q", len(got), got)
	}
}

func TestDeletedFileStaysOpenAndCounts(t *testing.T) {
	root := New().Root()
	deleted, _ := root.Open("a", OpenFlags{Create: true})
	other, _ := root.Open("b", OpenFlags{Create: true})
	root.Remove("a", false)
	deleted.WriteAt([]byte("x"), 0)
	if code := other.Truncate(Capacity); code != errno.NoSpace || deleted.Stat().Size != 1 {
		t.Errorf("the result is %d, and the open file has %d bytes", code, deleted.Stat().Size)
	}
	if deleted.Close(); !other.canGrowTo(Capacity) {
		t.Error("closing a deleted file frees no space")
	}
}
