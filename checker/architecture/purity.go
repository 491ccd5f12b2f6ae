package architecture

import (
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/go/packages"
)

// checkPurity uses the types of all pure packages to report anything that could make them
// differ between runs or machines.
func (m *module) checkPurity() error {
	var patterns []string
	for _, p := range m.packages {
		row, _ := m.rowOf(p.name)
		compiled := func(f file) bool { return !f.test }
		if row.Pure && slices.ContainsFunc(p.files, compiled) {
			patterns = append(patterns, "./"+p.name)
		}
	}
	if len(patterns) == 0 {
		return nil
	}
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles |
			packages.NeedImports | packages.NeedTypes | packages.NeedTypesSizes |
			packages.NeedSyntax | packages.NeedTypesInfo,
		Dir: m.root,
		Env: append(os.Environ(), "GOWORK=off"),
	}, patterns...)
	if err != nil {
		return fmt.Errorf("load the pure packages: %w", err)
	}
	for _, p := range loaded {
		m.checkLoaded(p)
	}
	return nil
}

// checkLoaded reports on one pure package.
func (m *module) checkLoaded(p *packages.Package) {
	name, within := strings.CutPrefix(p.PkgPath, m.path+"/")
	row, listed := m.rowOf(name)
	if !within || !listed {
		// The go command returns only the requested packages, and reports each error with
		// the package it concerns.
		panic(fmt.Sprintf("architecture: loaded %q without asking for it", p.PkgPath))
	}
	placed := slices.ContainsFunc(p.Errors, func(e packages.Error) bool { return hasPlace(e.Pos) })
	for _, broken := range p.Errors {
		// The compiler, which the go command runs first, reports the same errors in one
		// message without a position.
		if placed && !hasPlace(broken.Pos) {
			continue
		}
		file, line := errorPlace(m, name, broken.Pos)
		m.found(file, line, Compiles, strings.ReplaceAll(broken.Msg, "\n", " "), "mend it")
	}
	for _, ignored := range p.IgnoredFiles {
		base := filepath.Base(ignored)
		if !strings.HasSuffix(base, ".go") || strings.HasSuffix(base, "_test.go") ||
			strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
			continue
		}
		m.found(m.relative(ignored), 0, Pure, "only some machines compile this file", "write one code for every machine")
	}
	for _, syntax := range p.Syntax {
		s := scan{module: m, row: row, fset: p.Fset, info: p.TypesInfo, settled: map[ast.Node]bool{}}
		ast.Inspect(syntax, s.visit)
	}
}

// hasPlace reports whether the go command gave a real position.
func hasPlace(place string) bool { return place != "" && place != "-" }

// errorPlace parses a position "file:line:column"; if there is none, it uses the package
// itself.
func errorPlace(m *module, folder, place string) (string, int) {
	parts := strings.Split(place, ":")
	if !hasPlace(place) || len(parts) < 2 {
		return folder, 0
	}
	line, err := strconv.Atoi(parts[1])
	if err != nil {
		return folder, 0
	}
	name := parts[0]
	if !filepath.IsAbs(name) {
		name = filepath.Join(m.root, name)
	}
	return m.relative(name), line
}
