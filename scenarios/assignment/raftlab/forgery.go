package raftlab

import (
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// ErrCouldForge is wrapped by the error for an untrusted solution that could write the harness's reports itself.
var ErrCouldForge = errors.New("could forge the reports of its own test; read it, and then use `quorumlab test`")

// forgersNames lists the names through which Go code can reach a file descriptor or memory that is not its own. No Raft needs them.
var forgersNames = strings.Fields(`NewFile NewAt SliceAt UnsafePointer Method Methods MethodByName
	LoadPointer StorePointer SwapPointer CompareAndSwapPointer`)

// forgersPackages lists the standard packages to that effect. A template can call any method by its name.
var forgersPackages = []string{"syscall", "unsafe", "text/template", "html/template"}

// isThirdParty reports whether an import path names another module, which might offer any of those names under its own.
func isThirdParty(imported string) bool {
	host, _, _ := strings.Cut(imported, "/")
	return strings.Contains(host, ".")
}

// findForgery returns an error if one of the solution's files in a module has such a name, or a package or directive to that effect.
func findForgery(files map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !strings.HasPrefix(name, solutionModule+"/") || path.Ext(name) != ".go" {
			continue
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), name, files[name], parser.SkipObjectResolution)
		if err != nil { // The compiler has other limits than the parser.
			return fmt.Errorf("%s cannot be examined (%v), so it %w", path.Base(name), err, ErrCouldForge)
		}
		names := namesIn(syntax)
		uses := slices.DeleteFunc(slices.Clone(forgersNames), func(name string) bool { return !names[name] })
		for _, i := range syntax.Imports {
			if imported := importPath(i); slices.Contains(forgersPackages, imported) || isThirdParty(imported) {
				uses = append(uses, imported)
			}
		}
		if strings.Contains(string(files[name]), "//go:wasmimport") {
			uses = append(uses, "wasmimport")
		}
		if len(uses) > 0 {
			return fmt.Errorf("%s uses %s, with which it %w", path.Base(name), uses[0], ErrCouldForge)
		}
	}
	return nil
}
