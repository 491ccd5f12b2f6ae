package architecture

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// module holds the state of checking a Go module's source code against the project's rules,
// including the violations found so far.
type module struct {
	root string // root is the absolute path of the module, with symbolic links resolved.
	path string // path is the module path in go.mod.
	fset *token.FileSet
	// documented says, for each folder with non-test Go files, whether one of them has a package
	// comment.
	documented map[string]bool
	// imports lists, for each folder, the folders that its non-test Go files import.
	imports  map[string][]string
	rows     []Row
	findings []Finding
}

// addFinding records that a line of a file violates one of the project's source-code rules. problem
// says what is wrong, and remedy how to correct it.
func (m *module) addFinding(file string, line int, rule Rule, problem, remedy string) {
	m.findings = append(m.findings, Finding{File: file, Line: line, Rule: rule, Text: problem, Instead: remedy})
}

// readModule reads the go.mod in the given folder, and checks every Go file against those of the
// project's source-code rules that need no type information. Unlike the go command, it includes the
// files of all platforms.
func readModule(root string) (*module, error) {
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		return nil, err
	}
	m := &module{root: root, rows: Rows(), fset: token.NewFileSet(), documented: map[string]bool{}, imports: map[string][]string{}}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] == "module" {
			m.path = fields[1]
		}
	}
	if m.path == "" {
		return nil, fmt.Errorf("%s: no module line", filepath.Join(root, "go.mod"))
	}
	err = filepath.WalkDir(root, m.visit)
	return m, err
}

// visit is the callback for walking the module's file tree. It checks a Go file against the
// project's source-code rules, and skips a folder that the go command would ignore.
func (m *module) visit(name string, entry fs.DirEntry, err error) error {
	if err != nil {
		// The tree may change during the walk; skip entries that have vanished.
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	hidden := strings.HasPrefix(entry.Name(), ".") || strings.HasPrefix(entry.Name(), "_")
	if entry.IsDir() {
		if name != m.root && (hidden || entry.Name() == "testdata" || entry.Name() == "vendor") {
			return fs.SkipDir
		}
		return nil
	}
	if hidden || !strings.HasSuffix(name, ".go") {
		return nil
	}
	return m.checkFile(name)
}

// relative returns the path of a file relative to the module's root folder, with slashes.
func (m *module) relative(name string) string {
	short, err := filepath.Rel(m.root, name)
	if err != nil {
		return filepath.ToSlash(name)
	}
	return filepath.ToSlash(short)
}

// line returns the line number of a position in the parsed source code.
func (m *module) line(pos token.Pos) int {
	return m.fset.Position(pos).Line
}

// imported returns the path of an import.
func imported(spec *ast.ImportSpec) string {
	return strings.Trim(spec.Path.Value, "\"`")
}
