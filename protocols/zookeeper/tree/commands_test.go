package tree

import (
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"testing"
)

// CI demands that generated runs commit each of Commands, so a new command must be among them.
func TestCommandsListsAllThatApplyExecutes(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "tree.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var executed, listed []string
	ast.Inspect(file, func(node ast.Node) bool {
		if clause, ok := node.(*ast.CaseClause); ok {
			for _, name := range clause.List {
				if qualified, ok := name.(*ast.SelectorExpr); ok {
					name = qualified.Sel
				}
				executed = append(executed, name.(*ast.Ident).Name)
			}
		}
		function, isFunction := node.(*ast.FuncDecl)
		return !isFunction || function.Name.Name == "Apply"
	})
	for _, command := range Commands() {
		listed = append(listed, reflect.TypeOf(command).Name())
	}
	if !slices.Equal(executed, listed) {
		t.Errorf("Apply executes %v, and Commands lists %v", executed, listed)
	}
}
