// Package zkfolder reads and writes the folders of an Apache ZooKeeper server, and finds out whether the server may still change them.
//
// ZooKeeper takes no lock, so there are only signs. On Linux, a server that is visible in /proc is found by
// its configuration file, and one in another container by the log that it has open. Anywhere, a [Guard]
// notices that files have changed.
package zkfolder

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
)

// A Guard remembers the state of ZooKeeper's folders. Create it before reading them, and call Check afterwards
// and for as long as what was read is relied on.
type Guard struct {
	folders []string
	files   map[string]fileState
}

// fileState changes whenever a file is written.
type fileState struct{ size, modified int64 }

// NewGuard returns a guard for the given folders, which ZooKeeper names version-2. It returns an error if
// ZooKeeper is running on them.
func NewGuard(folders ...string) (*Guard, error) {
	g := &Guard{folders: folders}
	g.files = g.listFiles()
	return g, g.Check()
}

// Check returns an error if ZooKeeper is running on the folders, or has changed them since NewGuard.
func (g *Guard) Check() error {
	if process := findServer(g.folders); process != "" {
		return fmt.Errorf("ZooKeeper is still running on %s, as process %s", g.folders[0], process)
	}
	files := g.listFiles()
	changed := ""
	for path, state := range files {
		if strings.HasPrefix(filepath.Base(path), "log.") && isOpenForWriting(path) {
			return fmt.Errorf("ZooKeeper is still running: a process has %s open for writing", path)
		}
		if state != g.files[path] {
			changed = max(changed, path)
		}
	}
	if !maps.Equal(files, g.files) {
		return fmt.Errorf("ZooKeeper is still running, or was started again: %s has changed", cmp.Or(changed, g.folders[0]))
	}
	return nil
}

// listFiles returns the state of each file in the folders. Whoever reads them reports what is unreadable.
func (g *Guard) listFiles() map[string]fileState {
	files := map[string]fileState{}
	for _, folder := range g.folders {
		names, _ := fs.Glob(os.DirFS(folder), "*") // The pattern is well-formed.
		for _, name := range names {
			path := filepath.Join(folder, name)
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && isZooKeepers(name) {
				files[path] = fileState{size: info.Size(), modified: info.ModTime().UnixNano()}
			}
		}
	}
	return files
}

// isZooKeepers reports whether ZooKeeper writes files with this name.
func isZooKeepers(name string) bool {
	return strings.HasPrefix(name, "log.") || strings.HasPrefix(name, "snapshot.") || strings.HasSuffix(name, "Epoch")
}
