package bench

import "testing"

func TestMeasurementSummary(t *testing.T) {
	for _, test := range []struct {
		values           []float64
		median, min, max float64
	}{
		{[]float64{2}, 2, 2, 2},
		{[]float64{9, 1, 4}, 4, 1, 9},
		{[]float64{9, 1, 4, 6}, 5, 1, 9},
	} {
		f := Measurement{Values: test.values}
		f.summarize()
		if f.Median != test.median || f.Min != test.min || f.Max != test.max || f.N != len(test.values) {
			t.Errorf("%v: found %+v", test.values, f)
		}
	}
}
