package assignment

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"quorumlab/network/wasi/gobuild"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/assignment/raftlab"
)

// Submission is what a student has handed in.
type Submission struct {
	// IsSandboxed is true if it runs under WASI, where it can reach nothing but its simulated disk and links. Otherwise it
	// is a native program, which can do all that the user of quorumlab can.
	IsSandboxed bool
	// Raft is the solution of the Raft lab, or nil for another assignment.
	Raft *raftlab.Solution

	// write writes the program to a file.
	write func(ctx context.Context, o gobuild.Options) error
}

// Find returns the submission at a path within the folder root. It reads nothing outside that folder, even through a
// symbolic link, and needs root to stay open until the submission has been built.
func (a *Assignment) Find(root *os.Root, name string) (*Submission, error) {
	files := root.FS()
	if a.Interface == RaftLab {
		solution, err := raftlab.Find(files, name)
		if err != nil {
			return nil, err
		}
		return &Submission{IsSandboxed: true, Raft: solution, write: solution.Build}, nil
	}
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return findProgram(root, name, info)
	}
	if _, err := fs.Stat(files, path.Join(name, "main.go")); err == nil {
		return &Submission{IsSandboxed: true, write: func(ctx context.Context, o gobuild.Options) error { return buildGo(ctx, files, name, o) }}, nil
	}
	for _, file := range []string{"node.wasm", "node.py", "node"} {
		if info, err := fs.Stat(files, path.Join(name, file)); err == nil && !info.IsDir() {
			return findProgram(root, path.Join(name, file), info)
		}
	}
	return nil, errors.New("the folder has none of main.go, node.wasm, node.py and node")
}

// programBytesMax limits the size of a program. One in Go has about 5 MiB.
const programBytesMax = 64 << 20

// findProgram returns the submission that is a module, a script in Python or another executable.
func findProgram(root *os.Root, name string, info fs.FileInfo) (*Submission, error) {
	if !info.Mode().IsRegular() || info.Size() > programBytesMax {
		return nil, fmt.Errorf("%s is not a file of at most %d MiB", name, programBytesMax>>20)
	}
	content, err := root.ReadFile(name)
	if err != nil {
		return nil, err
	}
	file, err := filepath.Abs(filepath.Join(root.Name(), name))
	if err != nil {
		return nil, err
	}
	isModule, isPython := bytes.HasPrefix(content, []byte("\x00asm")), path.Ext(name) == ".py"
	if !isModule && !isPython && (info.Mode()&0o111 == 0 || external.IsTranscript(content)) {
		return nil, fmt.Errorf("%s is neither WebAssembly, nor Python, nor executable", name)
	}
	if !isModule { // A native program stays where it is, beside the files that it may need.
		command := "'" + strings.ReplaceAll(file, "'", `'\''`) + "'"
		if isPython {
			command = "python3 -B " + command
		}
		content = []byte("#!/bin/sh\nexec " + command + "\n")
	}
	write := func(_ context.Context, o gobuild.Options) error { return os.WriteFile(o.Output, content, 0o777) }
	return &Submission{IsSandboxed: isModule, write: write}, nil
}

// sourceBytesMax limits the Go files of a submission together.
const sourceBytesMax = 8 << 20

// buildGo compiles a copy of the Go files in and below a folder. Assembly and embedded files are left out, because they
// could include files from elsewhere.
func buildGo(ctx context.Context, files fs.FS, dir string, o gobuild.Options) error {
	module, err := gobuild.ReadModule(files, path.Join(dir, "go.mod"))
	if errors.Is(err, fs.ErrNotExist) {
		module = &gobuild.Module{Path: "node", Language: gobuild.Language}
	} else if err != nil {
		return err
	}
	copied, size := map[string][]byte{"go.mod": module.File()}, 0
	below, err := fs.Sub(files, dir)
	if err != nil {
		return err
	}
	err = fs.WalkDir(below, ".", func(name string, entry fs.DirEntry, err error) error {
		isIgnored := strings.ContainsAny(path.Base(name)[:1], "._") // Go ignores these too, such as the lock files of editors.
		if err == nil && !entry.IsDir() && !isIgnored && (path.Ext(name) == ".go" || name == "go.sum") {
			copied[name], err = gobuild.ReadFile(below, name)
		}
		if size += len(copied[name]); size > sourceBytesMax {
			return fmt.Errorf("the Go files have more than %d MiB", sourceBytesMax>>20)
		}
		return errors.Join(err, context.Cause(ctx))
	})
	if err != nil {
		return err
	}
	return gobuild.BuildFiles(ctx, copied, o)
}

// Build writes the submission's program to a file. If isUntrusted is true, the compiler downloads nothing, and its memory
// is limited. Compiling runs no code of the submission.
func (s *Submission) Build(ctx context.Context, file string, isUntrusted bool) error {
	return s.write(ctx, gobuild.Options{Output: file, IsUntrusted: isUntrusted})
}
