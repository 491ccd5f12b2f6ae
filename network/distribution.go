package network

import (
	"time"
)

// DelayMax bounds every delay: a scenario may name no longer one, and what a
// log-normal distribution or a spike draws beyond it is cut down to it.
const DelayMax = 24 * time.Hour

// SigmaMax bounds the spread of a log-normal distribution.
const SigmaMax = 10_000

// DistributionKind is the shape of a distribution.
type DistributionKind string

// The shapes. The zero kind stands for Constant.
const (
	// Constant always gives Min.
	Constant DistributionKind = "constant"
	// Uniform gives Min to Max, both included.
	Uniform DistributionKind = "uniform"
	// LogNormal gives Median * e^(Sigma/1000 * z), z standard normal.
	LogNormal DistributionKind = "log-normal"
)

// Distribution is the distribution of a delay. The zero value is no delay.
// Fields that its kind does not use are zero.
type Distribution struct {
	Kind     DistributionKind
	Min, Max time.Duration
	Median   time.Duration
	// Sigma is the standard deviation of the delay's natural logarithm, in
	// thousandths: with 500, one delay in six is above e^0.5 = 1.65 medians.
	Sigma uint32
	Spike Spike
}

// Spike is a rare extra delay: with probability Chance, Min to Max (inclusive) is added.
type Spike struct {
	Chance   Probability
	Min, Max time.Duration
}

// ConstantDelay returns the distribution that always gives d.
func ConstantDelay(d time.Duration) Distribution {
	return Distribution{Kind: Constant, Min: d}
}

// UniformDelay returns the uniform distribution from shortest to longest.
func UniformDelay(shortest, longest time.Duration) Distribution {
	return Distribution{Kind: Uniform, Min: shortest, Max: longest}
}

// LogNormalDelay returns the log-normal distribution with this median and
// this standard deviation of its logarithm, in thousandths.
func LogNormalDelay(median time.Duration, sigma uint32) Distribution {
	return Distribution{Kind: LogNormal, Median: median, Sigma: sigma}
}

// Typical returns a delay that a distribution often gives.
func (d Distribution) Typical() time.Duration { return max(d.Median, d.Min, (d.Min+d.Max)/2) }

// Draw draws a delay, 0 to DelayMax, from a distribution within the bounds above.
// Constant takes no draw, the others one; a spike with a chance takes one more to
// decide and one more if it happens.
func (d *Distribution) Draw(s Source) time.Duration {
	delay := d.Min
	switch d.Kind {
	case Uniform:
		delay = Between(s, d.Min, d.Max)
	case LogNormal:
		delay = logNormal(s.Uint64(), d.Median, d.Sigma)
	}
	if d.Spike.Chance > 0 && Chance(s, d.Spike.Chance) {
		delay += Between(s, d.Spike.Min, d.Spike.Max)
	}
	return min(delay, DelayMax)
}
