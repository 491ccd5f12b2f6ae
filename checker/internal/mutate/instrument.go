package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
)

// mutant is one small change of a source file.
type mutant struct {
	// number selects the mutant. The first is 1.
	number   int
	position token.Position
	// change says what becomes of the code: "drop", "negate", "true", "false" or "boundary".
	change string
	code   string
}

func (m mutant) String() string {
	return fmt.Sprintf("%d\t%s:%d\t%s\t%s", m.number, m.position.Filename, m.position.Line, m.change, m.code)
}

// reachedPrefix begins the line that a program prints to standard error when a mutant first changes a result. The
// mutant's number follows.
const reachedPrefix = "reached mutant"

// noMutant selects no mutant, and has the program print each one that would change a result.
const noMutant = -1

// switchSource is added to each mutated package, after its package clause.
const switchSource = `

import (
	"os"
	"strconv"
	"sync/atomic"
)

var (
	selectedMutant, _ = strconv.Atoi(os.Getenv("MUTANT"))
	reachedMutants    [1 << 16]atomic.Bool
)

func isMutant(number int) bool {
	return (number == selectedMutant || selectedMutant < 0) && reachMutant(number)
}

//go:noinline
func reachMutant(number int) bool {
	if isReached := &reachedMutants[number]; !isReached.Load() {
		isReached.Store(true)
		println("` + reachedPrefix + `", number)
	}
	return number == selectedMutant
}
`

// checkingCall matches the functions that only feed the checkers or stop a node.
var checkingCall = regexp.MustCompile(`^panic$|\.([Aa]ssert|[Nn]ote)\w*$`)

// instrumenter puts all mutants of a file into one copy of it, each behind a call of isMutant (mutant schemata; Untch,
// Offutt and Harrold, ISSTA 1993). Lines keep their numbers.
type instrumenter struct {
	source  []byte
	files   *token.FileSet
	mutants []mutant
	// opening and closing hold the text to insert at a position. What closes an expression comes first.
	opening, closing map[token.Pos]string
}

// instrument returns the instrumented copy of a file, and earlier followed by the file's mutants.
func instrument(path string, source []byte, earlier []mutant) (string, []mutant, error) {
	in := &instrumenter{source: source, files: token.NewFileSet(), mutants: earlier, opening: map[token.Pos]string{}, closing: map[token.Pos]string{}}
	file, err := parser.ParseFile(in.files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return "", nil, err
	}
	ast.Inspect(file, in.visit)
	var text strings.Builder
	for i, character := range source {
		text.WriteString(in.closing[token.Pos(i+1)])
		text.WriteString(in.opening[token.Pos(i+1)])
		text.WriteByte(character)
	}
	return text.String(), in.mutants, nil
}

func (in *instrumenter) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.GenDecl: // Constants must stay constant.
		return false
	case *ast.FuncDecl:
		return n.Name.Name != "String" && n.Name.Name != "CheckDurable"
	case *ast.CallExpr:
		return !checkingCall.MatchString(in.textOf(n.Fun))
	case *ast.BlockStmt:
		in.dropEach(n.List)
	case *ast.CaseClause:
		in.dropEach(n.Body)
	case *ast.IfStmt:
		in.mutateCondition(n.Cond)
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			for _, condition := range clause.(*ast.CaseClause).List {
				if n.Tag == nil {
					in.mutateCondition(condition)
				}
			}
		}
	case *ast.BinaryExpr:
		in.mutateOperation(n)
	}
	return true
}

func (in *instrumenter) dropEach(statements []ast.Stmt) {
	for _, statement := range statements {
		canDrop := false
		switch s := statement.(type) {
		case *ast.ExprStmt:
			call, isCall := s.X.(*ast.CallExpr)
			canDrop = isCall && !checkingCall.MatchString(in.textOf(call.Fun))
		case *ast.AssignStmt:
			canDrop = s.Tok != token.DEFINE
		case *ast.IncDecStmt:
			canDrop = true
		}
		if canDrop {
			in.add(statement, "drop", "if !MUTANT { ", " }")
		}
	}
}

func (in *instrumenter) mutateCondition(condition ast.Expr) {
	in.add(condition, "negate", "((", ") != MUTANT)")
	in.add(condition, "false", "((", ") && !MUTANT)")
}

// mutateOperation moves the boundary of a comparison, whose operands it evaluates twice, or takes an operand out of a
// conjunction or disjunction.
func (in *instrumenter) mutateOperation(operation *ast.BinaryExpr) {
	areEqual := in.textOf(operation.X) + " == " + in.textOf(operation.Y)
	switch operation.Op {
	case token.LSS, token.GTR:
		in.add(operation, "boundary", "(", " || "+areEqual+" && MUTANT)")
	case token.LEQ, token.GEQ:
		in.add(operation, "boundary", "(", " && !("+areEqual+" && MUTANT))")
	case token.LAND, token.LOR:
		for _, operand := range []ast.Expr{operation.X, operation.Y} {
			if inner, ok := operand.(*ast.BinaryExpr); ok && inner.Op == operation.Op {
				continue
			}
			if operation.Op == token.LAND {
				in.add(operand, "true", "((", ") || MUTANT)")
			} else {
				in.add(operand, "false", "((", ") && !MUTANT)")
			}
		}
	}
}

// add surrounds a node with a mutant's text, within that of earlier mutants. MUTANT stands for the call of isMutant.
func (in *instrumenter) add(node ast.Node, change, before, after string) {
	number := len(in.mutants) + 1
	call := fmt.Sprintf("isMutant(%d)", number)
	in.opening[node.Pos()] += strings.ReplaceAll(before, "MUTANT", call)
	in.closing[node.End()] = strings.ReplaceAll(after, "MUTANT", call) + in.closing[node.End()]
	code := strings.Join(strings.Fields(in.textOf(node)), " ")
	in.mutants = append(in.mutants, mutant{number: number, position: in.files.Position(node.Pos()), change: change, code: code})
}

func (in *instrumenter) textOf(node ast.Node) string {
	return string(in.source[node.Pos()-1 : node.End()-1])
}
