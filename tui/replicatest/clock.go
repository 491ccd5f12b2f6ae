package replicatest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
)

// findClockRead returns the place in the source at which the method Apply of a type reads the clock, itself or through the
// functions and variables of its package, or "". Runs alone may miss that: the only other clock, that of testing/synctest,
// shows the year 2000, and a test may draw only times that are before both.
func findClockRead(machine reflect.Type) string {
	files := token.NewFileSet()
	info, sources := parsePackage(files, sourceFolder(machine))
	var open []ast.Node
	declarations := map[types.Object]ast.Node{}
	for _, source := range sources {
		ast.Inspect(source, func(node ast.Node) bool {
			switch d := node.(type) {
			case *ast.FuncDecl:
				declarations[info.Defs[d.Name]] = d
				if f, _ := info.Defs[d.Name].(*types.Func); f != nil && f.Name() == "Apply" && receiverName(f) == withoutTypeArguments(machine.Elem().Name()) {
					open = append(open, d)
				}
				return false
			case *ast.ValueSpec:
				for _, name := range d.Names {
					declarations[info.Defs[name]] = d
				}
			}
			return true
		})
	}
	delete(declarations, nil)
	found := ""
	for i := 0; i < len(open) && found == ""; i++ {
		ast.Inspect(open[i], func(node ast.Node) bool {
			if selector, ok := node.(*ast.SelectorExpr); ok && isClock(info, selector) {
				found = fmt.Sprintf("time.%s at %s", selector.Sel.Name, files.Position(selector.Pos()))
			} else if name, ok := node.(*ast.Ident); ok {
				if d := declarations[info.Uses[name]]; d != nil && !slices.Contains(open, d) {
					open = append(open, d)
				}
			}
			return found == ""
		})
	}
	return found
}

// sourceFolder returns the folder of a type's method Apply, or that of the test if the program does not know it.
func sourceFolder(machine reflect.Type) string {
	method, _ := machine.MethodByName("Apply")
	if file, _ := runtime.FuncForPC(method.Func.Pointer()).FileLine(method.Func.Pointer()); filepath.IsAbs(file) {
		return filepath.Dir(file)
	}
	return "."
}

// parsePackage resolves the names that the files of a folder declare. It reads no imported package.
func parsePackage(files *token.FileSet, folder string) (info *types.Info, sources []*ast.File) {
	names, _ := filepath.Glob(filepath.Join(folder, "*.go"))
	byPackage := map[string][]*ast.File{}
	for _, name := range names {
		if source, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution); err == nil {
			sources, byPackage[source.Name.Name] = append(sources, source), append(byPackage[source.Name.Name], source)
		}
	}
	info = &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	for name, own := range byPackage {
		(&types.Config{Error: func(error) {}}).Check(name, files, own, info) // Every import is an error.
	}
	return info, sources
}

func receiverName(method *types.Func) string {
	receiver := method.Signature().Recv()
	if receiver == nil {
		return ""
	}
	return withoutTypeArguments(strings.TrimPrefix(types.TypeString(receiver.Type(), func(*types.Package) string { return "" }), "*"))
}

func withoutTypeArguments(typeName string) string {
	name, _, _ := strings.Cut(typeName, "[")
	return name
}

func isClock(info *types.Info, selector *ast.SelectorExpr) bool {
	name, _ := selector.X.(*ast.Ident)
	imported, isPackage := info.Uses[name].(*types.PkgName)
	return isPackage && imported.Imported().Path() == "time" && slices.Contains([]string{"Now", "Since", "Until"}, selector.Sel.Name)
}
