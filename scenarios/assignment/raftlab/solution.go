// Package raftlab turns a solution of the Raft lab of MIT's 6.5840, formerly 6.824, into a program for the lab. It
// copies the solution into a temporary module, with package harness in place of all that the course supplies.
package raftlab

import (
	"cmp"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network/wasi/gobuild"
)

// Solution is a student's Raft.
type Solution struct {
	// Dir is the folder of the package, within the files that were given to Find.
	Dir string
	// HasSnapshots is false for the years before 2021, whose Raft has no method Snapshot for the service to call.
	HasSnapshots bool

	files fs.FS
	// moduleDir is the folder of the solution's go.mod, and module that file. module is nil if there is none.
	moduleDir string
	module    *gobuild.Module
}

// ErrNotFound is the error for a folder without a solution.
var ErrNotFound = errors.New("no package there has a function Make(peers []*labrpc.ClientEnd, me int, persister, applyCh)")

// usualDirs lists where the course's repository has the solution.
var usualDirs = []string{".", "raft1", "raft", "src/raft1", "src/raft"}

// Find returns the solution that is in a folder of files, or at the usual place below it. It reads the folders
// above that one only for a go.mod and for the packages that the solution imports.
func Find(files fs.FS, dir string) (*Solution, error) {
	for _, usual := range usualDirs {
		s := &Solution{Dir: path.Join(dir, usual), files: files}
		sources, err := s.readPackage(s.Dir)
		if at := slices.IndexFunc(sources, (*source).declaresMake); at >= 0 {
			s.HasSnapshots = slices.ContainsFunc(sources, (*source).declaresSnapshot)
			return s, errors.Join(err, s.findModule(sources[at]))
		}
	}
	return nil, ErrNotFound
}

// findModule reads the nearest go.mod, if the file with Make imports labrpc from that module or the go.mod is beside it.
func (s *Solution) findModule(file *source) error {
	for dir := s.Dir; ; dir = path.Dir(dir) {
		module, err := gobuild.ReadModule(s.files, path.Join(dir, "go.mod"))
		if err == nil {
			isOwn := func(i *ast.ImportSpec) bool { return strings.HasPrefix(importPath(i), module.Path+"/") }
			if dir == s.Dir || slices.ContainsFunc(file.syntax.Imports, isOwn) {
				s.moduleDir, s.module = dir, module
			}
			return nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if dir == "." {
			return nil
		}
	}
}

// source is one Go file of a solution.
type source struct {
	name   string
	text   []byte
	syntax *ast.File
}

// readPackage returns the Go files of a folder, without its tests. It returns all that it can read even after an error.
// A mistake in a file's syntax is left for the compiler to report.
func (s *Solution) readPackage(dir string) (sources []*source, err error) {
	if info, err := fs.Stat(s.files, dir); err != nil || !info.IsDir() { // Opening a pipe would block.
		return nil, cmp.Or(err, fs.ErrNotExist)
	}
	entries, err := fs.ReadDir(s.files, dir)
	for _, entry := range entries {
		name := entry.Name()
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || strings.ContainsAny(name[:1], "._") {
			continue
		}
		text, readErr := gobuild.ReadFile(s.files, path.Join(dir, name))
		if err = errors.Join(err, readErr); readErr == nil {
			syntax, _ := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution|parser.AllErrors)
			sources = append(sources, &source{name, text, syntax})
		}
	}
	return sources, err
}

// declaresMake reports whether the file has the function Make of the lab.
func (f *source) declaresMake() bool {
	return slices.ContainsFunc(f.syntax.Decls, func(d ast.Decl) bool {
		function, ok := d.(*ast.FuncDecl)
		return ok && function.Recv == nil && function.Name.Name == "Make" && function.Type.Params.NumFields() >= 4 && namesIn(function.Type)["ClientEnd"]
	})
}

// declaresSnapshot reports whether the file has the method Snapshot(int, []byte) of Raft.
func (f *source) declaresSnapshot() bool {
	return slices.ContainsFunc(f.syntax.Decls, func(d ast.Decl) bool {
		method, ok := d.(*ast.FuncDecl)
		return ok && method.Recv != nil && method.Name.Name == "Snapshot" && namesIn(method.Recv)["Raft"] && method.Type.Params.NumFields() == 2
	})
}

// namesIn returns the set of the identifiers in a part of a file.
func namesIn(node ast.Node) map[string]bool {
	names := map[string]bool{}
	for part := range ast.Preorder(node) {
		if identifier, ok := part.(*ast.Ident); ok {
			names[identifier.Name] = true
		}
	}
	return names
}

func importPath(i *ast.ImportSpec) string {
	text, _ := strconv.Unquote(i.Path.Value) // The compiler reports a malformed one.
	return text
}
