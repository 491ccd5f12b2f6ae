package explore

// NewClocks returns the test model of n counters that each count up to limit.
func NewClocks(n, limit int) clocks { return clocks{n, limit} }

// CheckPath lets external tests verify a path of the model that NewClocks returns.
var CheckPath = checkPath
