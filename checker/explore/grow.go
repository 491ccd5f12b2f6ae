package explore

import (
	"context"
	"errors"
)

// Growth is the result of exploring a model with given parameters.
type Growth struct {
	Parameters map[string]string `json:"parameters"` // those that grow
	Reductions string            `json:"reductions"` // the name of a Reduction
	Distinct   uint64            `json:"distinct"`
	Generated  uint64            `json:"generated"`
	Depth      int               `json:"depth"`
	Seconds    float64           `json:"seconds"`
	Complete   bool              `json:"complete"`
	Bound      Bound             `json:"bound,omitempty"`
	Broken     []string          `json:"broken"`
}

// Reduction is a way to explore less. Only the Options that concern reduction count.
type Reduction struct {
	Name    string
	Options Options
}

// Reductions lists no reduction, each alone, and all together.
func Reductions() []Reduction {
	return []Reduction{
		{Name: "none"},
		{"persistent sets", Options{PartialOrder: true, Awake: true}},
		{"sleep sets", Options{PartialOrder: true, Insistent: true}},
		{"both sets", Options{PartialOrder: true}},
		{"symmetry", Options{Symmetry: true}},
		{"all", Options{Symmetry: true, PartialOrder: true}},
	}
}

// Grow explores a model with a reduction; the result is nil if the model does not support it.
func Grow(ctx context.Context, model Model, by Reduction, options Options) (*Growth, error) {
	options.Symmetry, options.PartialOrder = by.Options.Symmetry, by.Options.PartialOrder
	options.Awake, options.Insistent = by.Options.Awake, by.Options.Insistent
	r, err := Run(ctx, model, options)
	switch {
	case errors.Is(err, ErrAsymmetric), errors.Is(err, ErrIndivisible):
		return nil, nil
	case err != nil:
		return nil, err
	case r.Bound == Interrupted:
		return nil, ctx.Err()
	}
	return &Growth{
		Reductions: by.Name, Distinct: r.Distinct, Generated: r.Generated, Depth: r.Depth,
		Seconds: r.Elapsed.Seconds(), Complete: r.Complete(), Bound: r.Bound, Broken: r.BrokenNames(),
	}, nil
}
