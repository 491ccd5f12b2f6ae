package checker_test

import (
	"context"
	"fmt"
	"log"

	"quorumlab/checker"
	"quorumlab/checker/history"
)

// Client 2 reads an old value after the write of client 1 has finished.
func ExampleCheckHistory() {
	v, err := checker.CheckHistory(context.Background(), history.History{
		{ID: 1, Session: 1, Kind: history.Write, Key: "x", In: history.Some("old"), Invoke: 0, Return: 10, Outcome: history.OK},
		{ID: 2, Session: 1, Kind: history.Write, Key: "x", In: history.Some("new"), Invoke: 20, Return: 30, Outcome: history.OK},
		{ID: 3, Session: 2, Kind: history.Read, Key: "x", Out: history.Some("old"), Invoke: 40, Return: 50, Outcome: history.OK},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(v.Property, "is", v.Status, "by operation", v.Operation)
	// Output: linearizable is violated by operation 3
}
