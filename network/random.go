package network

import (
	"fmt"
	"math/bits"
	"time"
)

// Source is a generator of uniformly distributed random 64-bit numbers. The simulator supplies a
// seeded one.
type Source interface{ Uint64() uint64 }

// Probability is a probability in parts per million. It is an integer so that comparisons give the
// same result on every machine.
type Probability uint32

// Certain is the probability 1.
const Certain Probability = 1_000_000

// Below returns a uniform random number from 0 to n-1, by Lemire's method ("Fast Random Integer
// Generation in an Interval", 2019). It takes one number from s, and another with a probability
// below n/2^64. It panics if n is 0.
func Below(s Source, n uint64) uint64 {
	if n == 0 {
		panic("network: Below needs a positive bound")
	}
	high, low := bits.Mul64(s.Uint64(), n)
	if low < n {
		unfair := -n % n
		for low < unfair {
			high, low = bits.Mul64(s.Uint64(), n)
		}
	}
	return high
}

// Chance reports true with probability c, with an error below 2^-44. It always takes exactly one
// number from s, even if the outcome is certain, so that changing a probability does not shift the
// later draws.
func Chance(s Source, c Probability) bool {
	high, _ := bits.Mul64(s.Uint64(), uint64(Certain))
	return high < uint64(c)
}

// Between returns a uniform random duration from lo to hi, inclusive. It panics if hi is less than
// lo.
func Between(s Source, lo, hi time.Duration) time.Duration {
	if hi < lo {
		panic(fmt.Sprintf("network: Between needs lo <= hi, got %d and %d", lo, hi))
	}
	span := uint64(hi) - uint64(lo) + 1
	if span == 0 { // The range covers all 2^64 values.
		return time.Duration(s.Uint64())
	}
	return time.Duration(uint64(lo) + Below(s, span))
}
