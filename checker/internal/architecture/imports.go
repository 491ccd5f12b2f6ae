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
		if target.TestOnly {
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
