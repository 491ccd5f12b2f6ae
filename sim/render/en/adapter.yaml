adapter.applied: "applied"
adapter.other-voters: "After entry {{.Index}}, {{.Node}} has the voters {{.Voters}}, but the first node that applied it had {{.First}}."
