package history

import (
	"cmp"
	"context"
	"math"

	"github.com/anishathalye/porcupine"
)

// LinearizationPoints returns the linearization points of a history: for each operation, by ID, an
// instant between invocation and return at which it may have taken effect, so that all
// answers are explained. Operations with equal instants are in invocation order, or any.
// For a key that is not linearizable, only the operations in the longest order of a prefix
// have a point. A key that cannot be decided within the bound has none.
func LinearizationPoints(ctx context.Context, history History, model Model, options Options) (map[int]int64, error) {
	if err := cmp.Or(history.Validate(), model.validateHistory(history)); err != nil {
		return nil, err
	}
	points := map[int]int64{}
	for _, part := range history.splitByObject() {
		b := newBudget(ctx, options)
		c, prepared, operations := toPorcupineHistory(part)
		_, info := porcupine.CheckOperationsVerbose(b.limitModel(c.searchModel()), operations, 0)
		if b.exhausted() {
			continue
		}
		sortPartials(info)
		for _, partials := range info.PartialLinearizations() {
			if len(partials) == 0 {
				continue
			}
			at := int64(math.MinInt64)
			for _, i := range partials[0] {
				at = max(at, prepared[i].Invoke)
				points[prepared[i].ID] = at
			}
		}
	}
	return points, ctx.Err()
}
