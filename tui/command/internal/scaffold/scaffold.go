// Package scaffold generates a Go module from which a user can develop a protocol. The module holds
// a renamed copy of the small working protocol in package skeleton, with its scenario and tests, and
// a copy of quorumlab's code.
package scaffold

import (
	"fmt"
	"go/doc"
	"go/format"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios/spec"
)

// A Module describes a Go module to generate.
type Module struct {
	// Name is the name of the new protocol: lower-case words that are joined by hyphens.
	Name string
	// Dir is the new or empty folder into which the caller will write the module.
	Dir string
	// LabPath is the path of quorumlab's Go module.
	LabPath string
	// LabDir is the absolute path of quorumlab's source.
	LabDir string
	// TakenNames holds the names of the existing protocols, models and scenarios.
	TakenNames []string
}

// Package returns the name of the new protocol's Go package, which is also its folder in the module.
func (m Module) Package() string { return strings.ReplaceAll(m.Name, "-", "") }

// mainTemplate is the main.go of a generated module. The word "skeleton"
// in it is replaced by the new protocol's name, and MODULE by the path of quorumlab's module.
const mainTemplate = `// This is quorumlab with one more protocol: try go run . step skeleton.
package main

import (
	"MODULE/protocols/skeleton"
	"MODULE/tui/command"
)

func main() { command.Main(skeleton.Protocol()) }
`

// Files generates a starter Go module in which a user can write a new protocol. It returns the
// contents of the files, by their paths relative to m.Dir, and writes nothing. It returns an error
// with a hint if the protocol's name (m.Name) is malformed or taken, if m.Dir is not empty, or if
// quorumlab's source cannot be read.
func (m Module) Files() (map[string][]byte, error) {
	if err := m.checkName(); err != nil {
		return nil, err
	}
	if there, _ := os.ReadDir(m.Dir); len(there) > 0 {
		return nil, fmt.Errorf("%s is not empty\n  hint: choose another name, or another folder with --dir", m.Dir)
	}
	name, pkg := m.Name, m.Package()
	module := "example.com/" + name + "-lab" // The suffix keeps `go build` from naming the program like the package's folder.
	files := map[string][]byte{}
	rename := strings.NewReplacer(m.LabPath+"/protocols/skeleton", module+"/"+pkg,
		"go doc ./", "go doc "+m.LabPath+"/", // Outside quorumlab's source, a package needs its full path.
		"ackage skeleton", "ackage "+pkg, "skeleton.Protocol", pkg+".Protocol", "skeleton", name)
	files["main.go"] = []byte(rename.Replace(strings.ReplaceAll(mainTemplate, "MODULE", m.LabPath)))
	err := fs.WalkDir(skeleton.Source, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && file != "source.go" {
			var text []byte
			text, err = skeleton.Source.ReadFile(file)
			files[filepath.Join(pkg, rename.Replace(file))] = []byte(rename.Replace(string(text)))
		}
		return err
	})
	for file, text := range files {
		if err == nil && filepath.Ext(file) == ".go" {
			files[file], err = format.Source(text) // The new name may change the order of imports.
		}
	}
	if err != nil {
		return nil, err
	}
	return files, m.addDependencies(files, module)
}

// validProtocolName matches lower-case words that are joined by hyphens.
var validProtocolName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// checkName returns an error if the name of the new protocol is malformed or taken, or cannot serve
// as the name of a Go package in the module.
func (m Module) checkName() error {
	imported := strings.Fields("main init testdata internal vendor command labtest spec simtest testing t")
	switch pkg := m.Package(); {
	case !validProtocolName.MatchString(m.Name):
		return fmt.Errorf("the name %q must be lower-case letters and digits, with hyphens between words\n  hint: for example my-raft", m.Name)
	case token.IsKeyword(pkg) || doc.IsPredeclared(pkg) || slices.Contains(imported, pkg):
		return fmt.Errorf("a package cannot be called %s here\n  hint: try my-%s", pkg, m.Name)
	case m.Name == spec.NoProtocol || slices.Contains(m.TakenNames, m.Name):
		return fmt.Errorf("the lab has a protocol, model or scenario called %s\n  hint: try my-%[1]s", m.Name)
	}
	return nil
}

// LabFolder is the folder of a generated module that holds its copy of quorumlab. Go cannot download a module
// that has no public address, so nothing else would let the module build on another machine.
const LabFolder = "third_party/quorumlab"

// addDependencies adds the copy of quorumlab to files, and go.mod and go.sum for a module with the given path. Those
// repeat quorumlab's own requirements, so that the module builds without `go mod tidy`.
func (m Module) addDependencies(files map[string][]byte, module string) error {
	names, err := listBuildFiles(m.LabDir)
	if err != nil {
		return err
	}
	for _, name := range names {
		files[filepath.Join(LabFolder, name)], err = os.ReadFile(filepath.Join(m.LabDir, name))
		if err != nil {
			return err
		}
	}
	requires := strings.TrimPrefix(string(files[filepath.Join(LabFolder, "go.mod")]), "module "+m.LabPath+"\n")
	files["go.mod"] = fmt.Appendf(nil, "module %s\n%s\nrequire %s v0.0.0\n\nreplace %[3]s => ./%[4]s\n", module, requires, m.LabPath, LabFolder)
	files["go.sum"] = files[filepath.Join(LabFolder, "go.sum")]
	return nil
}
