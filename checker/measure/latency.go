package measure

// minSamplesP999 is the number of values that a meaningful 99.9th percentile needs.
const minSamplesP999 = 1000

// Percentile returns a percentile of sorted, which must be in ascending order, by the nearest-rank
// method. thousandths selects it: 500 for the median, 999 for the 99.9th percentile. ok is false if
// there are no values, or fewer than 1000 for the 99.9th percentile.
func Percentile(sorted []int64, thousandths int) (value int64, ok bool) {
	if len(sorted) == 0 || thousandths == 999 && len(sorted) < minSamplesP999 {
		return 0, false
	}
	rank := (len(sorted)*thousandths + 999) / 1000
	return sorted[min(max(rank, 1), len(sorted))-1], true
}

// Point is one sample for a linear regression.
type Point struct {
	// X is the sample's independent variable in a linear regression.
	X float64
	// Y is the sample's measured value, the dependent variable in a linear regression.
	Y float64
}

// Slope returns the slope of the least-squares line through the points. ok is false unless the
// points have at least two different X values.
func Slope(points []Point) (slope float64, ok bool) {
	if len(points) < 2 {
		return 0, false
	}
	var x, y float64
	for _, p := range points {
		x += p.X / float64(len(points))
		y += p.Y / float64(len(points))
	}
	var covariance, variance float64
	for _, p := range points {
		covariance += float64((p.X - x) * (p.Y - y))
		variance += float64((p.X - x) * (p.X - x))
	}
	if variance == 0 {
		return 0, false
	}
	return covariance / variance, true
}
