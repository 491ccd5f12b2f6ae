package architecture

import (
	"cmp"
	"slices"
	"strings"
)

// Row is one entry of the project's table of allowed imports. It says what a package may import,
// and whether it must be deterministic.
type Row struct {
	// Folder is the package's folder relative to the module's root, or a pattern such as "sim/...".
	Folder string
	// Imports lists the folders, patterns and modules that the package may import.
	Imports []string
	// Pure is true if the package must give the same output for the same input on every machine.
	Pure bool
	// TestOnly is true if only tests may import the package.
	TestOnly bool
	// Reflection is true if the package may iterate over maps by reflection although it must be
	// deterministic. It must then sort the result.
	Reflection bool
	// Ranges is true if the package may range over maps although it must be deterministic. Its
	// results must then not depend on the order.
	Ranges bool
}

// Rows returns the entries of the project's table of allowed imports, in order.
func Rows() []Row {
	var rows []Row
	for line := range strings.Lines(table) {
		switch {
		case strings.TrimSpace(line) == "" || line[0] == '#':
		case line[0] == '\t':
			last := &rows[len(rows)-1]
			last.Imports = append(last.Imports, strings.Fields(line)...)
		default:
			head, imports, _ := strings.Cut(line, ":")
			words := strings.Fields(head)
			rows = append(rows, Row{
				Folder:     words[0],
				Imports:    strings.Fields(imports),
				Pure:       slices.Contains(words, "pure"),
				TestOnly:   slices.Contains(words, "tests"),
				Reflection: slices.Contains(words, "reflection"),
				Ranges:     slices.Contains(words, "ranges"),
			})
		}
	}
	return rows
}

// rowOf looks up the rules for the package in the given folder, such as what it may import. It
// returns the first matching row of the table of rules, with Row.Folder set to that folder, and
// reports whether a row matched.
func (m *module) rowOf(folder string) (Row, bool) {
	for _, row := range m.rows {
		if matches(row.Folder, folder) {
			row.Folder = folder
			return row, true
		}
	}
	return Row{}, false
}

// matches reports whether a folder matches a pattern, which is either an exact folder or has the
// form "dir/..." for a folder and everything below it.
func matches(pattern, folder string) bool {
	prefix, isTree := strings.CutSuffix(pattern, "...")
	return folder == pattern || isTree && strings.HasPrefix(folder+"/", prefix)
}

// mayImport reports whether this entry of the table of allowed imports permits the given import. A
// package of this module is given by its folder, and any other by its import path.
func (r Row) mayImport(path string) bool {
	return slices.Contains(commonImports, path) || slices.ContainsFunc(r.Imports, func(allowed string) bool {
		if isThirdParty(path) || isThirdParty(allowed) {
			return isThirdParty(allowed) && strings.HasPrefix(path+"/", allowed+"/")
		}
		return matches(allowed, path)
	})
}

// isThirdParty reports whether an import path begins with a domain name.
func isThirdParty(path string) bool {
	first, _, _ := strings.Cut(path, "/")
	return strings.Contains(strings.Trim(first, "."), ".")
}

// allowed lists, for an error message, the packages that r permits one package of this module to
// import. If thirdParty is true it lists the third-party packages, and otherwise the rest.
func (r Row) allowed(thirdParty bool) string {
	names := slices.DeleteFunc(slices.Clone(r.Imports), func(name string) bool { return isThirdParty(name) != thirdParty })
	return cmp.Or(strings.Join(names, ", "), "nothing")
}

// ban forbids deterministic packages to use some functions and variables of a standard package.
type ban struct {
	// in is the import path of the standard package.
	in string
	// names lists the banned functions and variables, separated by spaces. If it is empty, all are
	// banned except those that the field `allowed` lists.
	names, allowed string
	// instead tells the author what to use in place of the banned function or variable.
	instead string
}

// bans reports whether deterministic packages are forbidden to use the named function or variable
// of this standard package.
func (b ban) bans(name string) bool {
	if b.names == "" {
		return !slices.Contains(strings.Fields(b.allowed), name)
	}
	return slices.Contains(strings.Fields(b.names), name)
}
