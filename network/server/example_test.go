package server_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/raft"
)

// This example runs a Raft cluster of one node for a moment. A real program would read its
// configuration with nodeconfig.Read, and get its context from signal.NotifyContext.
func ExampleRun() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	config, err := nodeconfig.Parse("node.yaml", fmt.Appendf(nil, `
id: 1
cluster: example
protocol: raft
data: %q
listen: {clients: "127.0.0.1:0"}
`, dir))
	if err != nil {
		log.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	err = server.Run(ctx, raft.Protocol(), config, server.WithLogOutput(io.Discard))
	fmt.Println("error:", err)
	// Output: error: <nil>
}
