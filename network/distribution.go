package network

import (
	"math/bits"
	"time"
)

// MaxDelay is the longest possible delay of a simulated packet. A scenario may not specify a longer
// one, and a longer random delay is reduced to it.
const MaxDelay = 24 * time.Hour

// MaxSigma is the largest allowed spread of a log-normal delay (Distribution.Sigma), in
// thousandths.
const MaxSigma = 10_000

// DistributionKind is the shape of a distribution.
type DistributionKind string

// These are the kinds of distribution. The empty kind means Constant.
const (
	// Constant is the kind of distribution whose delay is always Distribution.Min.
	Constant DistributionKind = "constant"
	// Uniform is the kind of distribution whose delay is spread evenly from Distribution.Min to
	// Distribution.Max, inclusive.
	Uniform DistributionKind = "uniform"
	// LogNormal is the kind of distribution whose delay is Median × e^(z × Sigma/1000). Median and
	// Sigma are fields of Distribution, and z has the standard normal distribution.
	LogNormal DistributionKind = "log-normal"
	// Exponential is the kind of distribution whose delay is exponential, with Distribution.Mean.
	Exponential DistributionKind = "exponential"
)

// Distribution is the probability distribution of a delay. The zero value is no delay. The fields
// that Kind does not use are zero.
type Distribution struct {
	// Kind is the shape of the distribution.
	Kind DistributionKind `json:"kind,omitzero"`
	// Min is the constant delay, or the lower bound of a uniform one.
	Min time.Duration `json:"min,omitzero"`
	// Max is the upper bound of a uniform delay.
	Max time.Duration `json:"max,omitzero"`
	// Median is the median of a log-normal delay.
	Median time.Duration `json:"median,omitzero"`
	// Sigma is the standard deviation of the natural logarithm of a log-normal delay, in thousandths.
	// With 500, one delay in six exceeds e^0.5 = 1.65 times the median.
	Sigma uint32 `json:"sigma,omitzero"`
	// Mean is the mean of an exponential delay.
	Mean time.Duration `json:"mean,omitzero"`
	// Spike occasionally adds a further delay.
	Spike Spike `json:"spike,omitzero"`
}

// Spike is a rare extra delay that is added to a packet's usual one.
type Spike struct {
	// Chance is the probability that the extra delay is added.
	Chance Probability `json:"chance,omitzero"`
	// Min is the shortest extra delay.
	Min time.Duration `json:"min,omitzero"`
	// Max is the longest extra delay.
	Max time.Duration `json:"max,omitzero"`
}

// ConstantDelay returns the distribution that always gives d.
func ConstantDelay(d time.Duration) Distribution {
	return Distribution{Kind: Constant, Min: d}
}

// UniformDelay returns the uniform distribution of delays from shortest to longest, inclusive.
func UniformDelay(shortest, longest time.Duration) Distribution {
	return Distribution{Kind: Uniform, Min: shortest, Max: longest}
}

// LogNormalDelay returns a log-normal distribution of delays. sigma is the standard deviation of
// the delay's natural logarithm, in thousandths.
func LogNormalDelay(median time.Duration, sigma uint32) Distribution {
	return Distribution{Kind: LogNormal, Median: median, Sigma: sigma}
}

// Typical returns the median delay of the distribution, ignoring its rare extra delays (spikes).
func (d Distribution) Typical() time.Duration {
	return max(d.Median, d.Min, (d.Min+d.Max)/2, d.Mean*693/1000) // ln 2 is 0.693.
}

// Longest returns a delay that at most one draw in 700 exceeds, and none of a constant or uniform distribution.
func (d Distribution) Longest() time.Duration {
	// Median × e^(3σ) is less than Median × 2^(4.5σ).
	logNormal := d.Median
	for range (9*d.Sigma + 1999) / 2000 {
		logNormal = min(2*logNormal, MaxDelay)
	}
	return max(d.Min, d.Max, 7*d.Mean, logNormal) + d.Spike.Max
}

// Draw returns a random delay between 0 and MaxDelay. A constant distribution takes no random
// number from s, an exponential one takes several, and the others take one.
// If the distribution has a spike (a rare extra delay), one
// more number decides whether that occurs, and another how long it is.
func (d *Distribution) Draw(s Source) time.Duration {
	delay := d.Min
	switch d.Kind {
	case Uniform:
		delay = Between(s, d.Min, d.Max)
	case LogNormal:
		delay = logNormal(s.Uint64(), d.Median, d.Sigma)
	case Exponential:
		delay = exponential(s, d.Mean)
	}
	if d.Spike.Chance > 0 && Chance(s, d.Spike.Chance) {
		delay += Between(s, d.Spike.Min, d.Spike.Max)
	}
	return min(delay, MaxDelay)
}

// exponential draws an exponential delay by von Neumann's method (Knuth, TAOCP 3.4.1). It only
// compares integers, and so gives the same result on every machine.
func exponential(s Source, mean time.Duration) time.Duration {
	for whole := time.Duration(0); ; whole += mean {
		first := s.Uint64()
		length := 1
		for previous, next := first, s.Uint64(); next < previous; previous, next = next, s.Uint64() {
			length++
		}
		if length%2 == 1 {
			fraction, _ := bits.Mul64(first, uint64(mean))
			return whole + time.Duration(fraction)
		}
	}
}
