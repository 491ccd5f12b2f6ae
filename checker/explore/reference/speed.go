package reference

import (
	"context"
	"errors"
	"runtime"
	"sync"

	"quorumlab/checker/explore"
)

// MeasureSpeed benchmarks the model checker on the model that newModel builds. The argument copies
// is the number of independent searches that run at once, workers is the number of goroutines per
// search, and rounds is the number of repetitions. The results are the states per second that all
// searches generate together, and the bytes of memory per distinct state.
func MeasureSpeed(ctx context.Context, newModel func() (explore.Model, error), copies, workers, rounds int) (perSecond, bytes float64, err error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(copies * workers))
	generated, seconds := make([]float64, copies), make([]float64, copies)
	results, failed := make([]*explore.Result, copies), make([]error, copies)
	for range rounds {
		runtime.GC() // Do not charge this run for the garbage of earlier runs.
		var group sync.WaitGroup
		for i := range copies {
			group.Go(func() {
				var m explore.Model
				if m, failed[i] = newModel(); failed[i] == nil {
					results[i], failed[i] = explore.Run(ctx, m, explore.Options{Workers: workers})
				}
			})
		}
		group.Wait()
		if err := errors.Join(append(failed, ctx.Err())...); err != nil {
			return 0, 0, err
		}
		for i, r := range results {
			generated[i], seconds[i] = generated[i]+float64(r.Generated), seconds[i]+r.Elapsed.Seconds()
			bytes = float64(r.Bytes) / float64(r.Distinct)
		}
	}
	for i := range copies {
		perSecond += generated[i] / seconds[i]
	}
	return perSecond, bytes, nil
}
