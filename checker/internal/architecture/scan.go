package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// scan walks the syntax tree of one file and reports constructs that could make the code
// nondeterministic.
type scan struct {
	module *module
	// row holds the rules for the file's package: what it may import, and whether it must be
	// deterministic.
	row  Row
	fset *token.FileSet
	info *types.Info
	// settled holds the syntax nodes that look nondeterministic but are not reported, because the
	// enclosing expression makes them deterministic. Examples are maps.Keys inside slices.Sorted,
	// and a floating-point product inside a conversion.
	settled map[ast.Node]bool
}

// addFinding records that the syntax node n could make the code nondeterministic. problem says what
// is wrong, and remedy how to correct it.
func (s *scan) addFinding(n ast.Node, problem, remedy string) {
	place := s.fset.Position(n.Pos())
	s.module.addFinding(s.module.relative(place.Filename), place.Line, Pure, problem, remedy)
}

// visit reports a syntax node that could make the code nondeterministic, such as a go statement or
// a range over a map. It is called for a node's ancestors first.
func (s *scan) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		s.addFinding(n, "go statement", "let the driver call; a step is one sequence")
	case *ast.SelectStmt:
		s.addFinding(n, "select statement, which picks at random among what is ready",
			"let the driver choose, and hand the choice in as an event")
	case *ast.RangeStmt:
		if n.Tok == token.ASSIGN {
			s.visitWrite(n.Key)
			s.visitWrite(n.Value)
		}
		if isMap(s.info.TypeOf(n.X)) && !s.row.Ranges {
			s.addFinding(n, "range over a map, whose order is random",
				"range over slices.Sorted(maps.Keys(m)); delete with maps.DeleteFunc, copy with maps.Clone")
		}
	case *ast.Ident:
		s.visitUse(n)
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE {
			for _, target := range n.Lhs {
				s.visitWrite(target)
			}
		}
		s.visitProductAssigned(n)
	case *ast.IncDecStmt:
		s.visitWrite(n.X)
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			s.visitWrite(n.X)
		}
	case *ast.CallExpr:
		s.visitCall(n)
	case *ast.BinaryExpr:
		s.visitOperator(n)
	}
	return true
}

// visitUse reports an identifier that refers to a nondeterministic function or variable, such as
// time.Now, or maps.Keys without sorting.
func (s *scan) visitUse(name *ast.Ident) {
	object := s.info.Uses[name]
	var full string // full is qualified, as in package.Type.Method.
	switch object := object.(type) {
	case *types.Func:
		full = strings.NewReplacer("(", "", ")", "", "*", "").Replace(object.FullName())
	case *types.Var:
		if !s.isPackageVariable(name) {
			return
		}
		full = object.Pkg().Path() + "." + object.Name()
	}
	if full == "" || object.Pkg() == nil {
		return
	}
	switch full {
	case "maps.Keys", "maps.Values", "maps.All":
		if !s.settled[name] {
			s.addFinding(name, full+" outside slices.Sorted, in random order",
				"write slices.Sorted(maps.Keys(m)) and look the values up")
		}
	case "reflect.Value.MapKeys", "reflect.Value.MapRange", "reflect.Value.Seq", "reflect.Value.Seq2":
		if !s.row.Reflection {
			s.addFinding(name, full+", in random order", "let protocols/codec walk it")
		}
	}
	for _, ban := range banned {
		if short, of := strings.CutPrefix(full, ban.in+"."); of && object.Pkg().Path() == ban.in && ban.bans(short) {
			s.addFinding(name, "use of "+full, ban.instead)
		}
	}
}

// visitCall checks a call in a package that must be deterministic. It reports calls of print and
// println, and of builtins that modify a package variable. It also exempts two kinds of argument
// from the other determinism checks. A conversion, as in float64(x*y), prevents platform-dependent
// fused arithmetic. Sorting, as in slices.Sorted(maps.Keys(m)), removes the random order of a map.
func (s *scan) visitCall(call *ast.CallExpr) {
	if s.info.Types[call.Fun].IsType() {
		s.settled[ast.Unparen(call.Args[0])] = true
		return
	}
	name := calledName(call)
	function := s.info.Uses[name]
	if function != nil && function.Pkg() != nil && function.Pkg().Path() == "slices" && strings.HasPrefix(name.Name, "Sorted") {
		if inner, ok := ast.Unparen(call.Args[0]).(*ast.CallExpr); ok {
			s.settled[calledName(inner)] = true
		}
	}
	if _, builtin := function.(*types.Builtin); !builtin {
		return
	}
	switch name.Name {
	case "print", "println":
		s.addFinding(call, "use of "+name.Name, "return the text")
	case "delete", "clear", "copy":
		s.visitWrite(call.Args[0])
	}
}

// calledName returns the name of the called function, without package and type arguments,
// or nil if it has none.
func calledName(call *ast.CallExpr) *ast.Ident {
	function := ast.Unparen(call.Fun)
	switch instance := function.(type) {
	case *ast.IndexExpr:
		function = instance.X
	case *ast.IndexListExpr:
		function = instance.X
	}
	switch function := function.(type) {
	case *ast.Ident:
		return function
	case *ast.SelectorExpr:
		return function.Sel
	}
	return nil
}

// visitWrite reports an expression that is assigned to, or whose address is taken, if it is part of
// a package variable. Deterministic packages may not have mutable global state.
func (s *scan) visitWrite(target ast.Expr) {
	for {
		switch e := target.(type) {
		case *ast.ParenExpr:
			target = e.X
		case *ast.StarExpr:
			target = e.X
		case *ast.IndexExpr:
			target = e.X
		case *ast.SliceExpr:
			target = e.X
		case *ast.SelectorExpr:
			target = e.X
			if s.isPackageVariable(e.Sel) {
				target = e.Sel
			}
		case *ast.Ident:
			if s.isPackageVariable(e) {
				s.addFinding(e, "write to the package variable "+e.Name, "hold it in a value that the caller owns")
			}
			return
		default:
			return
		}
	}
}

// isPackageVariable reports whether the identifier refers to a package-level variable.
func (s *scan) isPackageVariable(name *ast.Ident) bool {
	v, ok := s.info.Uses[name].(*types.Var)
	return ok && v.Pkg() != nil && v.Parent() == v.Pkg().Scope()
}

// isMap reports whether a range over a value of this type iterates over a map. For a type
// parameter, it is enough that its constraint lists a map type.
func isMap(t types.Type) bool {
	if t == nil {
		return false
	}
	switch t := t.Underlying().(type) {
	case *types.Map:
		return true
	case *types.Union:
		for i := range t.Len() {
			if isMap(t.Term(i).Type()) {
				return true
			}
		}
	case *types.Interface: // This is the constraint of a type parameter.
		for i := range t.NumEmbeddeds() {
			if isMap(t.EmbeddedType(i)) {
				return true
			}
		}
	}
	return false
}
