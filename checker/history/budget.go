package history

import (
	"cmp"
	"context"
	"fmt"

	"github.com/anishathalye/porcupine"
)

// budget bounds the work of a check.
type budget struct {
	ctx       context.Context
	all, left int // steps
}

func newBudget(ctx context.Context, options Options) *budget {
	return (&budget{ctx: ctx}).of(cmp.Or(max(options.Steps, 0), StepsDefault))
}

// of returns a new budget with this many steps.
func (b *budget) of(steps int) *budget { return &budget{ctx: b.ctx, all: steps, left: steps} }

// spend reports whether so many more steps are allowed.
func (b *budget) spend(steps int) bool {
	b.left -= steps
	return !b.spent()
}

// spent reports whether the bound was met.
func (b *budget) spent() bool { return b.left < 0 || b.ctx.Err() != nil }

// within returns a model that accepts nothing any more when the budget is spent, so that
// porcupine's search runs out at once.
func (b *budget) within(model porcupine.Model) porcupine.Model {
	step := model.Step
	model.Step = func(state, input, output any) (bool, any) {
		if !b.spend(1) {
			return false, state
		}
		return step(state, input, output)
	}
	return model
}

// why gives the reason that follows "not decided".
func (b *budget) why() string {
	if err := b.ctx.Err(); err != nil {
		return ": " + err.Error()
	}
	return fmt.Sprintf(" within %d steps; allow more steps", b.all)
}
