package architecture

import (
	"slices"
	"strings"
)

// checkImport checks whether a package may import path, according to row, the package's entry in
// the table of allowed imports. It returns what is wrong with the import, and how to correct it.
// Both results are "" if the import is allowed.
func checkImport(m *module, row Row, path string) (problem, remedy string) {
	inside, within := strings.CutPrefix(path, m.path+"/")
	if path == m.path {
		inside, within = ".", true
	}
	switch {
	case within:
		target, listed := m.rowOf(inside)
		if target.TestOnly && !row.TestOnly {
			return inside + " is for tests only", "use it in a file _test.go"
		}
		if row.Pure && listed && !target.Pure {
			return packageName(row) + " is pure and may not import " + inside + ", which is not",
				"let the caller pass in what is needed"
		}
		if !row.mayImport(inside) {
			return packageName(row) + " may not import " + inside,
				"let the caller pass in what is needed; allowed here: " + row.allowed(false)
		}
	case isThirdParty(path):
		if !row.mayImport(path) {
			return packageName(row) + " may not use the module of " + path,
				"use it where the table allows it; allowed here: " + row.allowed(true)
		}
	case row.Pure && !slices.Contains(pureStandard, path) && !row.mayImport(path):
		return packageName(row) + " is pure and may not import " + path,
			"take what it would give as an input, or do this in a package that is not pure"
	}
	return "", ""
}

// packageName returns how error messages refer to the package of row, an entry in the table of
// allowed imports: by its folder, or as "the root".
func packageName(row Row) string {
	if row.Folder == "." {
		return "the root"
	}
	return row.Folder
}

// checkDependencies applies the rules in independence, which also concern indirect imports.
func (m *module) checkDependencies() {
	for _, rule := range independence {
		for folder := range m.imports {
			if !matchesAny(rule.packages, folder) {
				continue
			}
			if chain := m.findImportChain(folder, rule.ignorantOf); chain != nil {
				m.addFinding(folder, 0, Imports, "depends on a protocol or a product that it must not know: "+strings.Join(chain, " imports "),
					"let a runner.Kit or the caller pass in what belongs to that")
			}
		}
	}
}

// findImportChain returns a shortest chain of imports from a folder to one that matches any of the
// patterns, or nil if there is none.
func (m *module) findImportChain(from, patterns string) []string {
	seen := map[string]bool{}
	for queue := [][]string{{from}}; len(queue) > 0; queue = queue[1:] {
		chain := queue[0]
		for _, next := range m.imports[chain[len(chain)-1]] {
			longer := append(slices.Clone(chain), next)
			if matchesAny(patterns, next) {
				return longer
			}
			if !seen[next] {
				seen[next] = true
				queue = append(queue, longer)
			}
		}
	}
	return nil
}

// matchesAny reports whether a folder matches one of the patterns, which are separated by spaces.
func matchesAny(patterns, folder string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool { return matches(pattern, folder) })
}
