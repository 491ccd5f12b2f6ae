package history_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"quorumlab/checker/history"
)

// Client B reads the old value although client A's second write has already finished.
func ExampleCheck() {
	const s, ms = int64(time.Second), int64(time.Millisecond)
	v0, v1 := history.Some("V0"), history.Some("V1")
	ops := history.History{
		{ID: 1, Session: 1, Client: "A", Kind: history.Write, In: v0, Invoke: 1 * s, Return: 2 * s, Outcome: history.OK},
		{ID: 2, Session: 1, Client: "A", Kind: history.Write, In: v1, Invoke: 5 * s, Return: 6 * s, Outcome: history.OK},
		{ID: 3, Session: 2, Client: "B", Kind: history.Read, Out: v0, Invoke: 7 * s, Return: 7*s + ms, Outcome: history.OK},
	}
	result, err := history.Check(context.Background(), ops, history.KV(), history.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Status, result.Counterexample.IDs())
	fmt.Println(result.Explanation.ID) // render.English(result.Explanation) is the sentence for people.
	// Output:
	// violated [1 2 3]
	// history.linearizable.stale-read
}
