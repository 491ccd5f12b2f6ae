package raftlab

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
)

// courseTypes names, for each file that the course puts into the solution's package, a type by which it is recognized.
var courseTypes = map[string]string{"persister.go": "Persister", "config.go": "config", "server.go": "rfsrv", "test.go": "Test", "proxy.go": "Rfproxy"}

// declares reports whether the file declares the named type.
func (f *source) declares(name string) bool {
	return slices.ContainsFunc(f.syntax.Decls, func(d ast.Decl) bool {
		general, ok := d.(*ast.GenDecl)
		return ok && general.Tok == token.TYPE && slices.ContainsFunc(general.Specs, func(s ast.Spec) bool { return s.(*ast.TypeSpec).Name.Name == name })
	})
}

// removeCourseCode empties the files of the course's tester and Persister. It leaves what the solution's own files use,
// such as `clone`, or something that a student has added there.
func removeCourseCode(sources []*source) {
	var courses []*source
	used := map[string]bool{}
	for _, f := range sources {
		if f.declares(courseTypes[f.name]) && !f.declaresMake() {
			courses = append(courses, f)
		} else {
			maps.Copy(used, namesIn(f.syntax))
		}
	}
	addUsedByHelpers(courses, used)
	for _, f := range courses {
		usedHere := map[string]bool{}
		for _, d := range f.syntax.Decls {
			if general, ok := d.(*ast.GenDecl); isHelper(d, used) {
				maps.Copy(usedHere, qualifiersIn(d))
			} else if !ok || general.Tok != token.IMPORT {
				f.blank(d)
			}
		}
		for _, i := range f.syntax.Imports {
			if i.Name == nil && !usedHere[path.Base(importPath(i))] || i.Name != nil && !usedHere[i.Name.Name] {
				f.blank(importAround(f, i))
			}
		}
	}
}

// qualifiersIn returns the names before a dot in a declaration, which include the packages that it uses.
func qualifiersIn(d ast.Decl) map[string]bool {
	names := map[string]bool{}
	for part := range ast.Preorder(d) {
		if selector, isSelector := part.(*ast.SelectorExpr); isSelector {
			if qualifier, isName := selector.X.(*ast.Ident); isName {
				names[qualifier.Name] = true
			}
		}
	}
	return names
}

// addUsedByHelpers adds to used the names that the helpers in the course's files need, directly or not.
func addUsedByHelpers(courses []*source, used map[string]bool) {
	for before := -1; before < len(used); {
		before = len(used)
		for _, f := range courses {
			for _, d := range f.syntax.Decls {
				if isHelper(d, used) {
					maps.Copy(used, namesIn(d))
				}
			}
		}
	}
}

// isHelper reports whether a declaration in one of the course's files is a constant, declares one of the used names,
// or is a method of a used type. What the lab replaces is none.
func isHelper(d ast.Decl, used map[string]bool) bool {
	if general, ok := d.(*ast.GenDecl); ok && general.Tok == token.CONST {
		return true
	}
	replaced := append(slices.Collect(maps.Values(courseTypes)), "MakePersister", "init", "_")
	return slices.ContainsFunc(subjectsOf(d), func(name string) bool { return used[name] && !slices.Contains(replaced, name) })
}

// subjectsOf returns the names that a declaration introduces, or for a method the name of its type.
func subjectsOf(d ast.Decl) (names []string) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv == nil || len(d.Recv.List) == 0 {
			return []string{d.Name.Name}
		}
		return slices.Collect(maps.Keys(namesIn(d.Recv.List[0].Type)))
	case *ast.GenDecl:
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.TypeSpec:
				names = append(names, s.Name.Name)
			case *ast.ValueSpec:
				for _, name := range s.Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	return names
}

// importAround returns what must be removed with an import: its declaration if that has no parentheses.
func importAround(f *source, i *ast.ImportSpec) ast.Node {
	for _, d := range f.syntax.Decls {
		if general, ok := d.(*ast.GenDecl); ok && !general.Lparen.IsValid() && slices.Contains(general.Specs, ast.Spec(i)) {
			return d
		}
	}
	return i
}

// blank replaces a part of the file by spaces.
func (f *source) blank(node ast.Node) {
	from, to := f.offsets(node)
	for i := from; i < to; i++ {
		if f.text[i] != '\n' {
			f.text[i] = ' '
		}
	}
}

// suppliedPersister returns a file that declares the Persister in the solution's package, where it was until 2024, or
// nil if the solution takes it from package tester1.
func suppliedPersister(sources []*source) []byte {
	file := sources[slices.IndexFunc(sources, (*source).declaresMake)]
	if slices.ContainsFunc(file.syntax.Imports, func(i *ast.ImportSpec) bool { return path.Base(importPath(i)) == "tester1" }) {
		return nil
	}
	return fmt.Appendf(nil, persisterText, file.syntax.Name, harnessPackage)
}

// persisterText declares a Persister with the fields of the course's, which a solution in the same package can read.
const persisterText = `package %s

import (
	quorumlabsync "sync"

	quorumlab %q
)

type Persister struct {
	*quorumlab.Persister
	mu                  quorumlabsync.Mutex
	raftstate, snapshot []byte
}

func (p *Persister) Wrap(inner *quorumlab.Persister) (state, snapshot *[]byte) {
	p.Persister = inner
	return &p.raftstate, &p.snapshot
}
`

// ErrNotSupplied is wrapped by the error for a solution that may work with the course's own files, but not with the lab's.
var ErrNotSupplied = errors.New("the solution needs more of the course's code than the lab supplies")

// missingCourseCode matches what the compiler says about a name that the harness lacks.
var missingCourseCode = regexp.MustCompile(`undefined: (labrpc\.|labgob\.|raftapi\.|tester\.|MakePersister)|type \S*(Persister|ClientEnd) has no field or method`)

// findAssignedPersister returns an error if a solution assigns to a field of its Persister, which would not reach the disk.
func findAssignedPersister(sources []*source) error {
	for _, f := range sources {
		if f.declares("Persister") {
			continue
		}
		for node := range ast.Preorder(f.syntax) {
			if assignment, ok := node.(*ast.AssignStmt); ok && slices.ContainsFunc(assignment.Lhs, isPersisterField) {
				return fmt.Errorf("%w: %s assigns to a field of the Persister\n  hint: use its methods", ErrNotSupplied, f.name)
			}
		}
	}
	return nil
}

func isPersisterField(e ast.Expr) bool {
	field, ok := e.(*ast.SelectorExpr)
	return ok && (field.Sel.Name == "raftstate" || field.Sel.Name == "snapshot") && namesIn(field.X)["persister"]
}
