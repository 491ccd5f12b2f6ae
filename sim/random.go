package sim

import (
	"math/bits"
	"time"

	"quorumlab/network"
	"quorumlab/protocols/codec"
)

// Random is a stream of pseudo-random numbers (SplitMix64: Steele, Lea and Flood, "Fast splittable
// pseudorandom number generators", 2014). It gives the same numbers on every machine and with every
// version of Go.
type Random struct {
	// State is the generator's counter.
	State uint64
}

// Stream derives a random stream from a seed, a name and an index. Different streams are
// independent, so an extra draw from one does not shift the others.
func Stream(seed uint64, name string, index uint64) Random {
	const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211
	hash := uint64(fnvOffset)
	for _, b := range []byte(name) {
		hash = (hash ^ uint64(b)) * fnvPrime
	}
	return Random{State: codec.Mix(seed+golden) ^ codec.Mix(hash+golden*(index+1))}
}

// golden is the increment of the SplitMix64 generator: 2^64 divided by the golden ratio, made odd.
const golden = 0x9e3779b97f4a7c15

// Uint64 returns the next number, uniform over all 64 bits.
func (r *Random) Uint64() uint64 {
	r.State += golden
	return codec.Mix(r.State)
}

// Below returns a number from 0 to n-1.
func (r *Random) Below(n int) int { return int(network.Below(r, uint64(n))) }

// OneIn returns true with the probability 1/n.
func (r *Random) OneIn(n int) bool { return r.Below(n) == 0 }

// Pick returns one of the values.
func (r *Random) Pick[T any](values ...T) T { return values[r.Below(len(values))] }

// Between returns a duration from low to high, or low if that is greater. It has whole microseconds, which are easy to read in a scenario.
func (r *Random) Between(low, high time.Duration) time.Duration {
	return network.Between(r, low, max(low, high)).Truncate(time.Microsecond)
}

// LogUniform is like Between, but each order of magnitude is equally likely.
func (r *Random) LogUniform(low, high time.Duration) time.Duration {
	low <<= r.Below(max(1, bits.Len64(uint64(high/low))))
	return r.Between(low, min(2*low, high))
}
