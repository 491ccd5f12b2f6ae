package architecture

import (
	"slices"
	"strings"
)

// checkImport says what is wrong with one import and what to do about it; both
// are "" if nothing is.
func checkImport(m *module, row Row, path string) (text, instead string) {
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
			return called(row) + " is pure and may not import " + inside + ", which is not",
				"let the caller pass in what is needed"
		}
		if !row.mayImport(inside) {
			return called(row) + " may not import " + inside,
				"let the caller pass in what is needed; allowed here: " + row.admitted(false)
		}
	case isOutside(path):
		if !row.mayImport(path) {
			return called(row) + " may not use the module of " + path,
				"use it where the table admits it; admitted here: " + row.admitted(true)
		}
	case row.Pure && !slices.Contains(standard, path) && !row.mayImport(path):
		return called(row) + " is pure and may not import " + path,
			"take what it would give as an input, or do this in a package that is not pure"
	}
	return "", ""
}

func called(row Row) string {
	if row.Folder == "." {
		return "the root"
	}
	return row.Folder
}
