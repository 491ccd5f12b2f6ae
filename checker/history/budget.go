package history

import (
	"cmp"
	"context"
	"fmt"

	"github.com/anishathalye/porcupine"
)

// budget bounds the work of a check.
type budget struct {
	ctx              context.Context
	limit, remaining int // steps
}

func newBudget(ctx context.Context, options Options) *budget {
	return (&budget{ctx: ctx}).withLimit(cmp.Or(max(options.MaxSteps, 0), DefaultMaxSteps))
}

// withLimit returns a new budget with this many steps.
func (b *budget) withLimit(steps int) *budget {
	return &budget{ctx: b.ctx, limit: steps, remaining: steps}
}

// spend reports whether so many more steps are allowed.
func (b *budget) spend(steps int) bool {
	b.remaining -= steps
	return !b.exhausted()
}

// exhausted reports whether the bound was met.
func (b *budget) exhausted() bool { return b.remaining < 0 || b.ctx.Err() != nil }

// limitModel returns a model that accepts nothing any more when the budget is spent, so that
// porcupine's search runs out at once.
func (b *budget) limitModel(model porcupine.Model) porcupine.Model {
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
	return fmt.Sprintf(" within %d steps; allow more steps", b.limit)
}
