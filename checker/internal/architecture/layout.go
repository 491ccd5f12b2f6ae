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

// checkRoot reports files and folders in the repository's root that are not on the list of allowed
// entries.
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
		ownModule := err == nil // A user may have run `new protocol` here.
		free := strings.HasPrefix(name, ".") || ownModule || slices.Contains(rootEntries, name) ||
			slices.ContainsFunc(ignored, func(pattern string) bool {
				hit, err := path.Match(pattern, name)
				return err == nil && hit
			})
		if !free {
			m.addFinding(name, 0, Layout, "the root does not hold this",
				"move it into one of the seven folders, or add it to .gitignore if it is an output")
		}
	}
	return nil
}

// ignoredInRoot returns the patterns of .gitignore that are anchored to the root folder.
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

// checkFile checks the Go file at fullPath, which may be a test file, against those of the
// project's source-code rules that need no type information.
func (m *module) checkFile(fullPath string) error {
	text, err := os.ReadFile(fullPath)
	if err != nil {
		return err
	}
	name := m.relative(fullPath)
	syntax, err := parser.ParseFile(m.fset, name, text, parser.ParseComments)
	if err != nil {
		return err
	}
	folder, test := path.Dir(name), strings.HasSuffix(name, "_test.go")
	row, listed := m.rowOf(folder)
	if !listed {
		m.addFinding(folder, 0, Imports, "the table has no row for this package",
			"put the code where the table has it, or give the package a row and say why")
	}
	if !test {
		m.documented[folder] = m.documented[folder] || syntax.Doc != nil
	}
	if !test && slices.Contains(PublicPackages, folder) {
		m.checkFieldComments(name, syntax)
	}
	m.checkLength(name, string(text))
	for _, spec := range syntax.Imports {
		if spec.Name != nil && spec.Name.Name == "." {
			m.addFinding(name, m.line(spec.Pos()), Style, "dot import of "+imported(spec), "name the package where it is used")
		}
		if wrong, instead := checkImport(m, row, imported(spec)); wrong != "" && listed && !test {
			m.addFinding(name, m.line(spec.Pos()), Imports, wrong, instead)
		}
		if inside, within := strings.CutPrefix(imported(spec), m.path+"/"); within && !test {
			m.imports[folder] = append(m.imports[folder], inside)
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

// checkFieldComments reports the exported fields of exported structs that have no comment of their
// own.
func (m *module) checkFieldComments(name string, syntax *ast.File) {
	for node := range ast.Preorder(syntax) {
		spec, ok := node.(*ast.TypeSpec)
		if !ok || !spec.Name.IsExported() {
			continue
		}
		structure, ok := spec.Type.(*ast.StructType)
		if !ok {
			continue
		}
		for _, field := range structure.Fields.List {
			exported := len(field.Names) > 0 && field.Names[0].IsExported()
			if exported && (len(field.Names) > 1 || field.Doc == nil && field.Comment == nil) {
				m.addFinding(name, m.line(field.Pos()), Documentation, spec.Name.Name+"."+field.Names[0].Name+" has no comment of its own",
					"give each field a line and a comment")
			}
		}
	}
}

// checkLength reports a Go file that has too many lines, and a main.go that has too much code.
func (m *module) checkLength(name, text string) {
	if lines := strings.Count(text, "\n"); lines > maxFileLines {
		m.addFinding(name, maxFileLines+1, Size, fmt.Sprintf("%d lines, %d are allowed", lines, maxFileLines),
			"split the file by what its parts do")
	}
	code := 0
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
			code++
		}
	}
	if name == "main.go" && code > maxMainLines {
		m.addFinding(name, maxMainLines+1, Layout, fmt.Sprintf("%d lines of code, %d are allowed", code, maxMainLines),
			"move the work to tui/command")
	}
}

// checkFunction reports a function that has too many lines, and any init function.
func (m *module) checkFunction(name string, inTestFile bool, function *ast.FuncDecl) {
	first, last := m.line(function.Pos()), m.line(function.End())
	limit := maxFunctionLines
	if inTestFile {
		limit = maxTestFunctionLines
	}
	if long := last - first + 1; long > limit {
		m.addFinding(name, first, Size, fmt.Sprintf("%s has %d lines, %d are allowed", function.Name.Name, long, limit),
			"give each of its steps a function with a name")
	}
	if function.Name.Name == "init" && function.Recv == nil {
		m.addFinding(name, first, Style, "func init", "let the caller construct what it needs and pass it on")
	}
}

// checkSleeps reports the uses of time.Sleep in a test file, which imports package time under the
// name timeImport. It needs no type information, so it also covers tests that are not compiled on
// this machine.
func (m *module) checkSleeps(name string, syntax *ast.File, timeImport string) {
	for n := range ast.Preorder(syntax) {
		if selector, ok := n.(*ast.SelectorExpr); ok && selector.Sel.Name == "Sleep" && types.ExprString(selector.X) == timeImport {
			m.addFinding(name, m.line(n.Pos()), Style, "a test sleeps", "wait for the event itself, or drive a clock of the test's own")
		}
	}
}
