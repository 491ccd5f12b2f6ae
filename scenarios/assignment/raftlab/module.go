package raftlab

import (
	"context"
	"embed"
	"fmt"
	"go/ast"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"quorumlab/network/wasi/gobuild"
)

// harnessPackage is the import path of package harness, here and in the temporary module.
const harnessPackage = "quorumlab/scenarios/assignment/raftlab/harness"

//go:embed harness/*.go
var harnessFiles embed.FS

// solutionModule is the path and the folder of the module that holds the copy of the solution. It is a module of its
// own, so that it keeps its version of the language, in which a loop's variable may be shared.
const solutionModule = "solution"

// suppliedPackages gives the name of each of the course's packages that the harness stands for, by its folder.
var suppliedPackages = map[string]string{"labrpc": "labrpc", "labgob": "labgob", "raftapi": "raftapi", "tester1": "tester"}

// persisterFile is the file that is added to a solution whose own package had the Persister.
const persisterFile = "quorumlab.go"

// importFile is the file with which each of the solution's packages imports the harness.
const importFile = "quorumlab_harness.go"

// packagesMax limits the packages of a solution, which symbolic links could multiply.
const packagesMax = 32

// Build compiles the solution with the harness, as gobuild.BuildFiles does.
func (s *Solution) Build(ctx context.Context, o gobuild.Options) error {
	files, err := s.moduleFiles()
	if err != nil {
		return err
	}
	o.Exempt = []string{harnessPackage}
	err = gobuild.BuildFiles(ctx, files, o)
	if err != nil && missingCourseCode.MatchString(err.Error()) {
		return fmt.Errorf("%w:\n%w", ErrNotSupplied, err)
	} else if err != nil || !o.IsUntrusted {
		return err
	}
	return findForgery(files)
}

// moduleFiles returns the files of a module whose main package runs the solution, by their paths. Each line of the solution
// keeps its number, and each file the name of its folder.
func (s *Solution) moduleFiles() (map[string][]byte, error) {
	files := map[string][]byte{"main.go": fmt.Appendf(nil, mainFile, harnessPackage, copyOf(s.Dir))}
	names, _ := fs.Glob(harnessFiles, "harness/*.go") // The pattern is valid.
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		files["scenarios/assignment/raftlab/"+name], _ = harnessFiles.ReadFile(name)
	}
	for dirs, i := []string{s.Dir}, 0; i < len(dirs); i++ {
		if len(dirs) > packagesMax {
			return nil, fmt.Errorf("the solution has more than %d packages", packagesMax)
		}
		sources, err := s.readPackage(dirs[i])
		if err != nil {
			return nil, err
		}
		if i == 0 {
			if err := findAssignedPersister(sources); err != nil {
				return nil, err
			}
			removeCourseCode(sources)
			if persister := suppliedPersister(sources); persister != nil {
				files[copyOf(s.Dir)+"/"+persisterFile] = persister
			}
		}
		for _, f := range sources {
			files[copyOf(dirs[i])+"/"+f.name] = f.withImports(func(imported string) (name, replacement string) {
				dir := s.localDir(dirs[i], imported)
				// Students add fields to the message of raftapi, which has no code to replace.
				if name := suppliedPackages[path.Base(imported)]; name != "" && (name != "raftapi" || dir == "") {
					return name, harnessPackage
				}
				if dir == "" {
					return "", imported
				}
				if !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
				return "", copyOf(dir)
			})
		}
		// The harness must be initialized first, or the package could keep the standard output for itself.
		files[copyOf(dirs[i])+"/"+importFile] = fmt.Appendf(nil, "package %s\n\nimport _ %q\n", sources[0].syntax.Name, harnessPackage)
	}
	s.addModuleFiles(files)
	return files, nil
}

const mainFile = `package main

import (
	%q
	raft %q
)

func main() { harness.Main(raft.Make) }
`

// copyOf returns both the folder and the import path of the copy of one of the solution's folders.
func copyOf(dir string) string {
	if dir == "." {
		dir = "raft"
	}
	// A folder's name may have characters that an import path may not.
	return solutionModule + "/" + strings.Map(func(r rune) rune {
		if r == '/' || r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
			return r
		}
		return '_'
	}, dir)
}

// localDir returns the folder of a package of the solution's own that a file in dir imports, or "" for any other package.
func (s *Solution) localDir(dir, imported string) string {
	local := ""
	switch _, inSource, hasSource := strings.Cut(imported, "/src/"); {
	case strings.HasPrefix(imported, "."):
		local = path.Join(dir, imported)
	case s.module != nil && strings.HasPrefix(imported, s.module.Path+"/"):
		local = path.Join(s.moduleDir, strings.TrimPrefix(imported, s.module.Path))
	case s.module == nil: // The folder above the solution's was in GOPATH.
		local = path.Join(path.Dir(s.Dir), imported)
		if hasSource {
			local = path.Join(path.Dir(s.Dir), inSource)
		}
	}
	if sources, _ := s.readPackage(local); len(sources) == 0 { // A folder such as log may only share the name of a package.
		return ""
	}
	return local
}

// addModuleFiles adds the go.mod of both modules, and the solution's go.sum.
func (s *Solution) addModuleFiles(files map[string][]byte) {
	// This is the version of the course's go.mod since 2025. Before, all iterations of a loop shared its variable.
	module := gobuild.Module{Language: "1.22"}
	if s.module != nil {
		module = *s.module
		files["go.sum"], _ = gobuild.ReadFile(s.files, path.Join(s.moduleDir, "go.sum")) // There is none without requirements.
	} else if files[copyOf(s.Dir)+"/"+persisterFile] != nil {
		module.Language = "1.21"
	}
	module.Path = solutionModule
	files[solutionModule+"/go.mod"] = module.File()
	files["go.mod"] = fmt.Appendf(nil, "module %s\ngo %s\nrequire %s v0.0.0\nreplace %[3]s => ./%[3]s\n", strings.TrimSuffix(harnessPackage, "/scenarios/assignment/raftlab/harness"), gobuild.Language, solutionModule)
}

// withImports returns the file's text with other imports. replace returns the path to import in place of one, and the
// name to give it unless it has one.
func (f *source) withImports(replace func(imported string) (name, replacement string)) []byte {
	text := slices.Clone(f.text)
	for _, i := range slices.Backward(f.syntax.Imports) {
		from, to := f.offsets(i.Path)
		if string(text[from:to]) != i.Path.Value { // removeCourseCode has removed it.
			continue
		}
		name, replacement := replace(importPath(i))
		if i.Name != nil {
			name = ""
		}
		text = slices.Replace(text, from, to, []byte(strings.TrimSpace(name+" "+strconv.Quote(replacement)))...)
	}
	return text
}

// offsets returns where a part of the file begins and ends in its text.
func (f *source) offsets(node ast.Node) (from, to int) {
	return min(int(node.Pos()-f.syntax.FileStart), len(f.text)), min(int(node.End()-f.syntax.FileStart), len(f.text))
}
