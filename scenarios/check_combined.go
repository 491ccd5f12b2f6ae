package scenarios

import (
	"context"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// Series is a list of models of one protocol, which differ only in their bounds.
type Series struct {
	// Definition comes from Lab.ProtocolModels.
	Definition *explore.Definition
	// Models gives the bounds of each search.
	Models []protocols.CheckModel
	// ExpectsLimits is true if the series goes on after a model that is too large to be decided.
	ExpectsLimits bool
	// OnStart is called before the search of Models[index].
	OnStart func(index int)
	// OnResult is called with each result after which the series goes on.
	OnResult func(index int, result *CheckResult)
}

// CheckSeries searches the models in turn, until one does not hold. It returns the result and the index of that model, or nil
// and the number of models if there is none. The errors are those of Lab.CheckModel. options.Settings and options.Situations are ignored.
func (l *Lab) CheckSeries(ctx context.Context, series Series, options CheckOptions) (*CheckResult, int, error) {
	for i, model := range series.Models {
		series.OnStart(i)
		options.Settings, options.Situations = protocols.ParseSettings(model.Bounds), model.Situations
		result, err := l.CheckModel(ctx, series.Definition, options)
		if err != nil {
			return result, i, err
		}
		if status := result.Status(); status == verdict.Violated || status != verdict.Holds && !series.ExpectsLimits {
			return result, i, nil
		}
		series.OnResult(i, result)
	}
	return nil, len(series.Models), nil
}

// CombinedCheck is what the searches of several models of one protocol show together. The zero value has seen none.
type CombinedCheck struct {
	// Status is that of the last model that does not hold, if there is one.
	Status verdict.Status `json:"status"`
	// Complete is true if no search ended at a limit.
	Complete bool `json:"complete"`
	// Properties holds one result for each property. A property is vacuous only if it is in all models.
	Properties []PropertyResult `json:"verdicts"`
}

// Add merges the result of one more model into c.
func (c *CombinedCheck) Add(result *CheckResult) {
	if c.Status == "" {
		c.Status = verdict.Holds
		c.Complete = true
	}
	if result.Status() != verdict.Holds {
		c.Status = result.Status()
	}
	c.Complete = c.Complete && result.Search.IsComplete()
	for _, p := range result.Properties {
		at := slices.IndexFunc(c.Properties, func(known PropertyResult) bool { return known.Property == p.Property })
		switch {
		case at < 0:
			c.Properties = append(c.Properties, p)
		case p.IsOptional: // One model that reaches a goal is enough.
			if c.Properties[at].Status != verdict.Reachable && p.Status != verdict.Unreachable {
				c.Properties[at] = p
			}
		case p.Status == verdict.Violated, p.Status != verdict.Vacuous && c.Properties[at].Status != verdict.Unknown:
			c.Properties[at] = p
		}
	}
}
