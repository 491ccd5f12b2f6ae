package architecture

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/types"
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

// checkFile reports what is wrong with a file, test or not, and with its folder.
func (m *module) checkFile(full string) error {
	text, err := os.ReadFile(full)
	if err != nil {
		return err
	}
	name := m.relative(full)
	syntax, err := parser.ParseFile(m.fset, name, text, parser.ParseComments)
	if err != nil {
		return err
	}
	folder, test := path.Dir(name), strings.HasSuffix(name, "_test.go")
	row, listed := m.rowOf(folder)
	if !listed {
		m.found(folder, 0, Imports, "the table has no row for this package",
			"put the code where the table has it, or give the package a row and say why")
	}
	if !test {
		m.documented[folder] = m.documented[folder] || syntax.Doc != nil
	}
	m.checkLength(name, string(text))
	for _, spec := range syntax.Imports {
		if spec.Name != nil && spec.Name.Name == "." {
			m.found(name, m.line(spec.Pos()), Style, "dot import of "+imported(spec), "name the package where it is used")
		}
		if wrong, instead := checkImport(m, row, imported(spec)); wrong != "" && listed && !test {
			m.found(name, m.line(spec.Pos()), Imports, wrong, instead)
		}
		if imported(spec) == "time" && test {
			m.checkSleeps(name, syntax, cmp.Or(spec.Name, ast.NewIdent("time")).Name)
		}
	}
	for _, declaration := range syntax.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			m.checkFunction(name, test, function)
		}
	}
	return nil
}

func (m *module) checkLength(name, text string) {
	if lines := strings.Count(text, "\n"); lines > fileLines {
		m.found(name, fileLines+1, Size, fmt.Sprintf("%d lines, %d are allowed", lines, fileLines),
			"split the file by what its parts do")
	}
	code := 0
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
			code++
		}
	}
	if name == "main.go" && code > mainLines {
		m.found(name, mainLines+1, Layout, fmt.Sprintf("%d lines of code, %d are allowed", code, mainLines),
			"move the work to tui/command")
	}
}

func (m *module) checkFunction(name string, test bool, function *ast.FuncDecl) {
	first, last := m.line(function.Pos()), m.line(function.End())
	limit := functionLines
	if test {
		limit = testFunctionLines
	}
	if long := last - first + 1; long > limit {
		m.found(name, first, Size, fmt.Sprintf("%s has %d lines, %d are allowed", function.Name.Name, long, limit),
			"give each of its steps a function with a name")
	}
	if function.Name.Name == "init" && function.Recv == nil {
		m.found(name, first, Style, "func init", "let the caller construct what it needs and pass it on")
	}
}

// checkSleeps reports the uses of time.Sleep. It goes by the import's name and needs no
// types, so that it can look into tests that are not compiled on this machine.
func (m *module) checkSleeps(name string, syntax *ast.File, clock string) {
	for n := range ast.Preorder(syntax) {
		if selector, ok := n.(*ast.SelectorExpr); ok && selector.Sel.Name == "Sleep" && types.ExprString(selector.X) == clock {
			m.found(name, m.line(n.Pos()), Style, "a test sleeps", "wait for the event itself, or drive a clock of the test's own")
		}
	}
}
