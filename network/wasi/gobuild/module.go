package gobuild

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/mod/modfile"
)

// Language is the version of Go in quorumlab's own go.mod.
const Language = "1.27.0"

// fileBytesMax limits each file that ReadFile reads.
const fileBytesMax = 1 << 20

// ReadFile returns the content of a source file that somebody else has written. It refuses pipes, devices and large files.
func ReadFile(files fs.FS, name string) ([]byte, error) {
	if info, err := fs.Stat(files, name); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > fileBytesMax {
		return nil, fmt.Errorf("%s is not a file of at most %d MiB", name, fileBytesMax>>20)
	}
	return fs.ReadFile(files, name)
}

// Module is the part of a go.mod that is safe to take from somebody else. A replacement could name any folder, and a
// toolchain would be downloaded.
type Module struct {
	// Path is the module's path.
	Path string
	// Language is its version of Go, but at most the constant Language.
	Language string
	// requirements holds its lines `require`.
	requirements string
}

// ReadModule reads the go.mod with the given name.
func ReadModule(files fs.FS, name string) (*Module, error) {
	text, err := ReadFile(files, name)
	if err != nil {
		return nil, err
	}
	file, err := modfile.ParseLax(name, text, nil)
	if err != nil {
		return nil, err
	}
	if file.Module == nil {
		return nil, fmt.Errorf("%s names no module", name)
	}
	m := &Module{Path: file.Module.Mod.Path, Language: Language}
	if file.Go != nil && version.Compare("go"+file.Go.Version, "go"+Language) < 0 {
		m.Language = file.Go.Version
	}
	for _, r := range file.Require {
		m.requirements += fmt.Sprintf("require %q %q\n", r.Mod.Path, r.Mod.Version)
	}
	return m, nil
}

// File returns the module's go.mod.
func (m *Module) File() []byte {
	return fmt.Appendf(nil, "module %q\ngo %s\n%s", m.Path, m.Language, m.requirements)
}

// BuildFiles is like Build for a module with the given files, which are keyed by their paths. It ignores o.Dir,
// and builds the package at the module's root.
func BuildFiles(ctx context.Context, files map[string][]byte, o Options) (err error) {
	if o.Dir, err = os.MkdirTemp("", "quorumlab-module"); err != nil {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	defer os.RemoveAll(o.Dir)
	for name, text := range files {
		name = filepath.Join(o.Dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, text, 0o666)); err != nil {
			return fmt.Errorf("%w: %w", ErrToolchain, err)
		}
	}
	o.isTemporary = true
	return Build(ctx, o)
}
