package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
)

// A compiler may compute x*y + z in one fused instruction, even if the product comes from an
// earlier statement or an inlined function; processors that have the instruction then round once
// instead of twice. According to the language specification, only an explicit conversion of the
// product prevents this. So a floating-point product must be converted at once, or used where no
// sum can absorb it: in a comparison, a division or another product.

// roundProduct is the advice that this linter prints for a floating-point product such as x*y + z.
// Some processors fuse the two operations and round differently, which an explicit conversion
// prevents.
const roundProduct = "round it: float64(x * y)"

// visitOperator reports a floating-point product that the compiler could fuse with an addition,
// which would make its rounding depend on the processor.
func (s *scan) visitOperator(n *ast.BinaryExpr) {
	if n.Op != token.ADD && n.Op != token.SUB {
		s.settled[ast.Unparen(n.X)], s.settled[ast.Unparen(n.Y)] = true, true
	}
	if n.Op == token.MUL && s.isFloat(n) && !s.settled[n] {
		s.addFinding(n, "floating-point product that may be fused with a sum", roundProduct)
	}
}

// visitProductAssigned reports a floating-point assignment x *= y. The compiler could fuse the
// product with a later addition, which would make its rounding depend on the processor.
func (s *scan) visitProductAssigned(n *ast.AssignStmt) {
	if n.Tok == token.MUL_ASSIGN && s.isFloat(n.Lhs[0]) {
		s.addFinding(n, "floating-point product that may be fused with a sum", roundProduct)
	}
}

// isFloat reports whether an expression is computed in floating point at run
// time; constants are exact.
func (s *scan) isFloat(e ast.Expr) bool {
	known := s.info.Types[e]
	if known.Type == nil || known.Value != nil {
		return false
	}
	basic, ok := known.Type.Underlying().(*types.Basic)
	return ok && basic.Info()&(types.IsFloat|types.IsComplex) != 0
}
