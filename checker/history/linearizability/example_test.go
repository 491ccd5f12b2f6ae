package linearizability_test

import (
	"context"
	"fmt"
	"log"
	"sync"
	"sync/atomic"

	"quorumlab/checker/history/linearizability"
	"quorumlab/checker/verdict"
)

// Four goroutines add to a counter, which is checked against a model of one line. Then a client
// gets a sum that lacks its own addition.
func Example() {
	model := linearizability.Model[int64, int64, int64]{
		Step: func(sum, amount int64) (next, output int64) { return sum + amount, sum + amount },
	}

	var counter atomic.Int64
	var recorder linearizability.Recorder[int64, int64]
	var clients sync.WaitGroup
	for client := range 4 {
		clients.Go(func() {
			for range 100 {
				call := recorder.Invoke(client, 1)
				call.Return(counter.Add(1))
			}
		})
	}
	clients.Wait()
	check := func() {
		result, err := linearizability.Check(context.Background(), model, recorder.History(), linearizability.Options{})
		if err != nil {
			log.Fatal(err)
		}
		if result.Status != verdict.Holds {
			fmt.Println(result) // In a test, call t.Fatal(result).
		}
	}
	check()

	recorder.Invoke(0, 10).Return(410)
	recorder.Invoke(1, 5) // This call timed out, so it may or may not take effect.
	recorder.Invoke(2, 1).Return(416)
	recorder.Invoke(3, 1).Return(416)
	check()
	// Output:
	// violated
	// possible state: 400
	// client 0 [801, 802]: 10 -> 410
	// client 1 [803, ?]: 5 -> ?
	// client 2 [804, 805]: 1 -> 416
	// client 3 [806, 807]: 1 -> 416 <- impossible
}
