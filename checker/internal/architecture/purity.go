package architecture

import (
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/packages"
)

// checkPurity type-checks the packages that must be deterministic, and reports anything that could
// make their results differ between runs or machines.
func (m *module) checkPurity() error {
	var patterns []string
	for folder := range m.documented {
		if row, _ := m.rowOf(folder); row.Pure {
			patterns = append(patterns, "./"+folder)
		}
	}
	if len(patterns) == 0 {
		return nil
	}
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.LoadSyntax,
		Dir:  m.root,
		Env:  append(os.Environ(), "GOWORK=off"),
	}, patterns...)
	if err != nil {
		return fmt.Errorf("load the pure packages: %w", err)
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return fmt.Errorf("a pure package does not compile: %s", p.Errors[0].Msg)
		}
		m.checkLoaded(p)
	}
	return nil
}

// checkLoaded reports anything in one type-checked package that could make it nondeterministic,
// such as ranging over a map or a file that only some platforms compile.
func (m *module) checkLoaded(p *packages.Package) {
	row, _ := m.rowOf(strings.TrimPrefix(p.PkgPath, m.path+"/"))
	for _, ignored := range p.IgnoredFiles {
		base := filepath.Base(ignored)
		if !strings.HasSuffix(base, ".go") || strings.HasSuffix(base, "_test.go") ||
			strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
			continue
		}
		if base == "lab_mutants_none.go" { // The tag nomutants chooses it on any machine.
			continue
		}
		m.addFinding(m.relative(ignored), 0, Pure, "only some machines compile this file", "write one code for every machine")
	}
	for _, syntax := range p.Syntax {
		s := scan{module: m, row: row, fset: p.Fset, info: p.TypesInfo, settled: map[ast.Node]bool{}}
		ast.Inspect(syntax, s.visit)
	}
}
