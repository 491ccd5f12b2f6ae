package scaffold

import (
	"errors"
	"go/build"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// packageFolders lists the folders of quorumlab's root that hold its packages. Any other may be the user's.
var packageFolders = strings.Fields("protocols network sim checker scenarios reports tui")

// listBuildFiles returns the paths, relative to root, of the license and of the files that Go reads to build quorumlab.
// It takes every package, because a user may import any, and because some commands compile programs when they run.
func listBuildFiles(root string) ([]string, error) {
	names := []string{"LICENSE", "go.mod", "go.sum"}
	source := os.DirFS(root)
	err := fs.WalkDir(source, ".", func(folder string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if folder != "." && !canHoldPackages(source, folder) {
			return fs.SkipDir
		}
		files, err := listPackageFiles(root, folder)
		names = append(names, files...)
		return err
	})
	return names, err
}

// canHoldPackages reports whether Go would look for packages of quorumlab in a folder below its root.
func canHoldPackages(source fs.FS, folder string) bool {
	top, _, _ := strings.Cut(folder, "/")
	_, err := fs.Stat(source, path.Join(folder, "go.mod"))
	isOtherModule := err == nil
	return slices.Contains(packageFolders, top) && path.Base(folder) != "testdata" && !isOtherModule
}

// listPackageFiles returns the Go files in a folder of root, except tests, and the files that they embed.
func listPackageFiles(root, folder string) ([]string, error) {
	context := build.Default
	context.UseAllFiles = true // The module may be built for any system, and with any tags.
	pkg, err := context.ImportDir(filepath.Join(root, folder), 0)
	if _, isEmpty := errors.AsType[*build.NoGoError](err); isEmpty {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var names []string
	for _, name := range pkg.GoFiles {
		names = append(names, path.Join(folder, name))
	}
	for _, pattern := range pkg.EmbedPatterns {
		embedded, err := listMatchingFiles(os.DirFS(root), path.Join(folder, strings.TrimPrefix(pattern, "all:")))
		if err != nil {
			return nil, err
		}
		names = append(names, embedded...)
	}
	return names, nil
}

// listMatchingFiles returns the files that match a pattern, and all files below the folders that match it.
func listMatchingFiles(source fs.FS, pattern string) ([]string, error) {
	matches, err := fs.Glob(source, pattern)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, match := range matches {
		err := fs.WalkDir(source, match, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return names, nil
}
