package architecture_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"testing"

	"quorumlab/checker/internal/architecture"
)

// readDocumentation returns what `go doc` shows for the package in a folder of this module.
func readDocumentation(t *testing.T, folder string) *doc.Package {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(moduleRoot, folder, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(positions, name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	documentation, err := doc.NewFromFiles(positions, files, folder)
	if err != nil {
		t.Fatal(err)
	}
	return documentation
}

// TestPublicAPI checks that each package of the promised API documents all its names and has an
// example that runs.
func TestPublicAPI(t *testing.T) {
	for _, folder := range architecture.PublicPackages {
		p := readDocumentation(t, folder)
		values, functions, examples := append(p.Consts, p.Vars...), p.Funcs, p.Examples
		requireComment := func(name, comment string) {
			if comment == "" {
				t.Errorf("%s: %s has no comment", folder, name)
			}
		}
		for _, typ := range p.Types {
			requireComment(typ.Name, typ.Doc)
			values = append(append(values, typ.Consts...), typ.Vars...)
			functions = append(functions, typ.Funcs...)
			examples = append(examples, typ.Examples...)
			for _, method := range typ.Methods {
				examples = append(examples, method.Examples...)
			}
		}
		for _, function := range functions {
			requireComment(function.Name, function.Doc)
			examples = append(examples, function.Examples...)
		}
		for _, group := range values {
			for _, spec := range group.Decl.Specs {
				spec := spec.(*ast.ValueSpec)
				for _, name := range spec.Names {
					if name.IsExported() {
						requireComment(name.Name, group.Doc+spec.Doc.Text()+spec.Comment.Text())
					}
				}
			}
		}
		// The one function of replicatest has subtests, which an example cannot run. Its comment quotes a test instead.
		if folder != "tui/replicatest" && !slices.ContainsFunc(examples, func(e *doc.Example) bool { return e.Output != "" }) {
			t.Errorf("%s has no example with an output, and so none that runs", folder)
		}
	}
}
