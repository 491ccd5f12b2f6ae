package architecture

import (
	"cmp"
	"slices"
	"strings"
)

// Row is a row of the package table; the table explains its fields.
type Row struct {
	Folder                     string // relative to the module's root, with slashes; "." is the root
	Imports                    []string
	Pure, TestOnly, Reflection bool
}

// ban forbids functions and variables of one package.
type ban struct {
	in string
	// names lists the banned names; if empty, everything is banned except constants, types
	// and the allowed names.
	names, allowed string
	instead        string
}

func (b ban) bans(name string) bool {
	if b.names == "" {
		return !slices.Contains(strings.Fields(b.allowed), name)
	}
	return slices.Contains(strings.Fields(b.names), name)
}

// rowOf returns the row of a folder.
func (m *module) rowOf(folder string) (Row, bool) {
	at := slices.IndexFunc(m.rows, func(r Row) bool { return r.Folder == folder })
	if at < 0 {
		return Row{}, false
	}
	return m.rows[at], true
}

// mayImport reports whether the row admits a package, given by folder if in this module,
// otherwise by path.
func (r Row) mayImport(path string) bool {
	return slices.ContainsFunc(r.Imports, func(admitted string) bool {
		if isOutside(path) || isOutside(admitted) {
			return isOutside(admitted) && strings.HasPrefix(path+"/", admitted+"/")
		}
		above, tree := strings.CutSuffix(admitted, "...")
		return path == admitted || tree && strings.HasPrefix(path+"/", above)
	})
}

// isOutside reports whether a path is in a third-party module: it begins with a domain.
func isOutside(path string) bool {
	first, _, _ := strings.Cut(path, "/")
	return strings.Contains(strings.Trim(first, "."), ".")
}

// admitted lists the row's allowed imports, internal or third-party.
func (r Row) admitted(outside bool) string {
	names := slices.DeleteFunc(slices.Clone(r.Imports), func(name string) bool { return isOutside(name) != outside })
	return cmp.Or(strings.Join(names, ", "), "nothing")
}
