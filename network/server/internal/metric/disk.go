package metric

import (
	"io/fs"
	"os"
)

// FolderSize returns the total size of the files below a folder, in bytes.
func FolderSize(folder string) (size int64) {
	fs.WalkDir(os.DirFS(folder), ".", func(_ string, entry fs.DirEntry, _ error) error { // Files may disappear during the walk.
		if entry == nil || entry.IsDir() {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
