package architecture

import (
	"errors"
	"fmt"
	"go/ast"
	"go/scanner"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// checkRoot reports entries of the root folder that the rules do not list.
func (m *module) checkRoot() error {
	entries, err := os.ReadDir(m.root)
	if err != nil {
		return err
	}
	ignored, err := ignoredInRoot(m.root)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := entry.Name()
		_, err := os.Stat(filepath.Join(m.root, name, "go.mod"))
		ownModule := err == nil // such as one that `new protocol` wrote
		free := strings.HasPrefix(name, ".") || ownModule || slices.Contains(inRoot, name) ||
			slices.ContainsFunc(ignored, func(pattern string) bool {
				hit, err := path.Match(pattern, name)
				return err == nil && hit
			})
		if !free {
			m.found(name, 0, Layout, "the root does not hold this",
				"put it into the folder whose duty it is, or ignore it if it is an output")
		}
	}
	return nil
}

// ignoredInRoot returns the patterns of .gitignore that are anchored to the
// root folder: the outputs that people make there.
func ignoredInRoot(root string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(root, ".gitignore"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var patterns []string
	for line := range strings.Lines(string(text)) {
		if pattern, anchored := strings.CutPrefix(strings.TrimSpace(line), "/"); anchored {
			patterns = append(patterns, strings.TrimSuffix(pattern, "/"))
		}
	}
	return patterns, err
}

// checkPackages reports packages that are missing from the table or do not state their
// purpose, and problems in individual files, tests included.
func (m *module) checkPackages() {
	for _, p := range m.packages {
		row, listed := m.rowOf(p.name)
		if !listed {
			m.found(p.name, 0, Imports, "the table has no row for this package",
				"put the code where the table has it, or give the package a row and say why")
		}
		documented, tests := false, true
		for _, f := range p.files {
			m.checkFile(f)
			if f.test {
				continue
			}
			tests = false
			documented = documented || f.syntax != nil && f.syntax.Doc != nil
			if listed && f.syntax != nil {
				m.checkImports(row, f)
			}
		}
		if !documented && !tests {
			m.found(p.name, 0, Documentation, "no comment documents this package",
				"write its doc.go: purpose, invariants, what it may not import")
		}
	}
}

func (m *module) checkFile(f file) {
	if f.broken != nil {
		line, text := 1, f.broken.Error()
		if list, ok := errors.AsType[scanner.ErrorList](f.broken); ok && len(list) > 0 {
			line, text = list[0].Pos.Line, list[0].Msg
		}
		m.found(f.name, line, Compiles, "the parser gives up: "+text, "mend it")
	}
	if f.lines > fileLines {
		m.found(f.name, fileLines+1, Size, fmt.Sprintf("%d lines, %d are allowed", f.lines, fileLines),
			"split the file by what its parts do")
	}
	if f.name == "main.go" && f.code > mainLines {
		m.found(f.name, mainLines+1, Layout, fmt.Sprintf("%d lines of code, %d are allowed", f.code, mainLines),
			"move the work to tui/command")
	}
	if f.syntax == nil {
		return
	}
	for _, spec := range f.syntax.Imports {
		if spec.Name != nil && spec.Name.Name == "." {
			m.found(f.name, m.line(spec.Pos()), Style, "dot import of "+imported(spec), "name the package where it is used")
		}
	}
	for _, declaration := range f.syntax.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			m.checkFunction(f, function)
		}
	}
	if f.test {
		for _, line := range sleeps(m, f.syntax) {
			m.found(f.name, line, Style, "a test sleeps", "wait for the event itself, or drive a clock of the test's own")
		}
	}
}

func (m *module) checkFunction(f file, function *ast.FuncDecl) {
	first, last := m.line(function.Pos()), m.line(function.End())
	limit := functionLines
	if f.test {
		limit = testFunctionLines
	}
	if long := last - first + 1; long > limit {
		m.found(f.name, first, Size, fmt.Sprintf("%s has %d lines, %d are allowed", function.Name.Name, long, limit),
			"give each of its steps a function with a name")
	}
	if function.Name.Name == "init" && function.Recv == nil {
		m.found(f.name, first, Style, "func init", "let the caller construct what it needs and pass it on")
	}
}

// sleeps returns the lines where a file uses time.Sleep. It goes by the
// import's name and needs no types, so that it can look into tests that are
// not compiled on this machine.
func sleeps(m *module, syntax *ast.File) []int {
	clock := ""
	for _, spec := range syntax.Imports {
		if imported(spec) == "time" {
			clock = "time"
			if spec.Name != nil {
				clock = spec.Name.Name
			}
		}
	}
	var lines []int
	ast.Inspect(syntax, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok || selector.Sel.Name != "Sleep" {
			return true
		}
		if from, ok := selector.X.(*ast.Ident); ok && from.Name == clock {
			lines = append(lines, m.line(selector.Pos()))
		}
		return true
	})
	return lines
}
