package scenarios

import (
	"slices"

	"quorumlab/checker/verdict"
)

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
