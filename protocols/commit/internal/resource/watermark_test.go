package resource_test

import (
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols/commit/internal/resource"
)

func TestWatermarksCoverExactlyTheFinishedTransactions(t *testing.T) {
	const seqMax = 8
	rapid.Check(t, func(t *rapid.T) {
		var union resource.Watermark
		var wasFinished [seqMax + 1]bool
		for range 3 {
			next := rapid.Uint64Range(1, seqMax).Draw(t, "next")
			var open []uint64
			for seq := uint64(1); seq < next; seq++ {
				if rapid.Bool().Draw(t, "open") {
					open = append(open, seq)
				} else {
					wasFinished[seq] = true
				}
			}
			union = union.Union(resource.NewWatermark(next, open))
			for seq := uint64(1); seq <= seqMax; seq++ {
				if union.Covers(seq) != wasFinished[seq] {
					t.Fatalf("%+v is wrong about transaction %d", union, seq)
				}
			}
		}
	})
}
