package architecture

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
)

// Finding is one violation of the project's rules for its own source code, such as a forbidden
// import or an overlong function.
type Finding struct {
	// File is the path of the file or folder, relative to the module's root and with slashes.
	File string
	// Line is the line in the file, or 0 if the finding is about the whole file or folder.
	Line int
	// Rule is the group of source-code rules that is violated, such as "imports" or "size".
	Rule Rule
	// Text describes how the source code violates the rule.
	Text string
	// Instead tells the author how to correct the violation.
	Instead string
}

// Rule names a group of rules for the project's own source code, such as those on imports or on
// size.
type Rule string

// These are the rules that the project's own source code must follow.
const (
	// Layout is the rule that limits what the repository's root folder and main.go may hold.
	Layout Rule = "layout"
	// Imports is the rule that limits which of the project's packages may import which.
	Imports Rule = "imports"
	// Pure is the rule that certain packages must be deterministic: the same input must give the
	// same output on every machine.
	Pure Rule = "pure"
	// Size is the rule that limits the size of the project's files and functions.
	Size Rule = "size"
	// Documentation is the rule that requires comments on packages and on the fields of exported
	// structs.
	Documentation Rule = "documentation"
	// Style is the rule that forbids init functions, dot imports, and sleeping in tests.
	Style Rule = "style"
)

// String formats a violation of a source-code rule as one line: position, rule, problem and remedy.
func (f Finding) String() string {
	place := f.File
	if f.Line > 0 {
		place = fmt.Sprintf("%s:%d", f.File, f.Line)
	}
	return fmt.Sprintf("%s: %s: %s; instead: %s", place, f.Rule, f.Text, f.Instead)
}

// Check checks the source code of the module rooted at dir against the project's rules on layout,
// imports, determinism, size and style. It returns the violations, sorted by position. It runs the
// go command to type-check the deterministic packages. An error means that the module could not be
// read, or does not compile; violations are not errors.
func Check(dir string) ([]Finding, error) {
	root, err := filepath.EvalSymlinks(dir)
	if err == nil {
		// The go command reports places by their absolute path.
		root, err = filepath.Abs(root)
	}
	if err != nil {
		return nil, err
	}
	m, err := readModule(root)
	if err != nil {
		return nil, err
	}
	if err := m.checkRoot(); err != nil {
		return nil, err
	}
	if err := m.checkPurity(); err != nil {
		return nil, err
	}
	m.checkDependencies()
	for folder, documented := range m.documented {
		if !documented {
			m.addFinding(folder, 0, Documentation, "no comment documents this package", "write a doc.go that says what it is for")
		}
	}
	slices.SortFunc(m.findings, func(a, b Finding) int {
		return cmp.Or(
			cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line),
			cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Text, b.Text),
		)
	})
	return slices.Compact(m.findings), nil
}
