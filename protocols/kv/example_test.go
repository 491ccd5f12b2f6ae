package kv_test

import (
	"fmt"

	"quorumlab/protocols/kv"
)

// A client retries its request after a change of leader, so the command is in the log twice. The
// session makes it take effect once.
func ExampleSessions() {
	store := kv.NewKV()
	sessions := kv.NewSessions(store)
	deposit := kv.Command{Op: kv.Add, Key: "balance", Value: "10"}

	const client, request = 7, 1
	for range 2 {
		_, executed := sessions.Apply(client, request, deposit)
		fmt.Println(executed, store.Values["balance"])
	}
	// Output:
	// true 10
	// false 10
}
