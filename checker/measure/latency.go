package measure

// thousandthsFrom is how many values a meaningful 99.9th percentile needs.
const thousandthsFrom = 1000

// Percentile returns the smallest of the ascending values such that the given thousandths
// of all values are not above it (the nearest rank). ok is false if there are too few for
// it to be meaningful.
func Percentile(sorted []int64, thousandths int) (value int64, ok bool) {
	if len(sorted) == 0 || thousandths == 999 && len(sorted) < thousandthsFrom {
		return 0, false
	}
	rank := (len(sorted)*thousandths + 999) / 1000
	return sorted[min(max(rank, 1), len(sorted))-1], true
}

// Point is a pair of numbers.
type Point struct{ X, Y float64 }

// Slope returns the slope of the line that best fits the points (least squares); ok is
// false if they have no horizontal spread.
func Slope(points []Point) (slope float64, ok bool) {
	if len(points) < 2 {
		return 0, false
	}
	var x, y float64
	for _, p := range points {
		x += p.X / float64(len(points))
		y += p.Y / float64(len(points))
	}
	var above, below float64
	for _, p := range points {
		above += float64((p.X - x) * (p.Y - y))
		below += float64((p.X - x) * (p.X - x))
	}
	if below == 0 {
		return 0, false
	}
	return above / below, true
}
