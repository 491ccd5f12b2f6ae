package guides

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"html"
	"iter"
	"path"
	"strings"

	"quorumlab/reports/site"
	"quorumlab/scenarios/spec"
)

// CheckCode returns an error if a lesson lists a function under `code` that the pages do not show.
// pages holds the files of a site by their paths.
func CheckCode(pages map[string][]byte, lessons []*spec.Scenario) error {
	for lesson, f := range listedFunctions(lessons) {
		page, anchor, _ := strings.Cut(site.CodeURL(f), "#")
		if pages[page] == nil {
			return fmt.Errorf("the lesson %s lists the file %s, which is not among the site's sources", lesson, f.File)
		}
		if !bytes.Contains(pages[page], []byte(openFunction(anchor))) {
			return fmt.Errorf("the lesson %s lists the function %s, which is not in %s", lesson, f.Function, f.File)
		}
	}
	return nil
}

// listedFunctions yields each function that a lesson lists under `code`, after the lesson's name.
func listedFunctions(lessons []*spec.Scenario) iter.Seq2[string, spec.Function] {
	return func(yield func(string, spec.Function) bool) {
		for _, lesson := range lessons {
			for _, f := range lesson.Code {
				if !yield(lesson.Name, f) {
					return
				}
			}
		}
	}
}

// renderSource returns a source file as HTML. Each Go function is an anchor, together with its comment.
func renderSource(name, text string) string {
	var body strings.Builder
	written := 0
	for _, f := range findFunctions(name, text) {
		body.WriteString(html.EscapeString(text[written:f.start]) + openFunction(f.name) + html.EscapeString(text[f.start:f.end]) + "</span>")
		written = f.end
	}
	return `<pre class="source"><code>` + body.String() + html.EscapeString(text[written:]) + "</code></pre>\n"
}

// openFunction returns the tag with which the named function begins on its page.
func openFunction(name string) string { return `<span id="` + name + `">` }

// function is a function's place in its file, in bytes, from its comment to its closing brace.
type function struct {
	name       string // as in spec.Function
	start, end int
}

// findFunctions returns the functions of a file in their order, and none unless it is valid Go.
func findFunctions(name, text string) []function {
	if path.Ext(name) != ".go" {
		return nil
	}
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	var functions []function
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok {
			start := f.Pos()
			if f.Doc != nil {
				start = f.Doc.Pos()
			}
			functions = append(functions, function{qualifiedName(f), int(start - file.FileStart), int(f.End() - file.FileStart)})
		}
	}
	return functions
}

// qualifiedName returns the name of a function, or Type.name for a method.
func qualifiedName(f *ast.FuncDecl) string {
	if f.Recv.NumFields() > 0 {
		for node := range ast.Preorder(f.Recv.List[0].Type) { // The type's name comes before its parameters.
			if receiver, ok := node.(*ast.Ident); ok {
				return receiver.Name + "." + f.Name.Name
			}
		}
	}
	return f.Name.Name
}
