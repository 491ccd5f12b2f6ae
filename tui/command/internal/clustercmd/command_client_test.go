package clustercmd

import (
	"context"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/supervisor"
)

// commandClient returns a client that sends raw commands to the cluster, whose protocol must not be
// ZooKeeper.
func (c *testCluster) commandClient(options adminapi.RetryOptions) *adminapi.CommandClient {
	return adminapi.NewCommandClient(c.clientAddresses(), options)
}

// rotate returns the addresses in a rotated order that begins with the index first, modulo their
// number.
func rotate(first int, addresses []string) []string {
	first %= len(addresses)
	return slices.Concat(addresses[first:], addresses[:first])
}

// clientAddresses returns the client address of each node.
func (c *testCluster) clientAddresses() []string {
	c.t.Helper()
	layout, err := supervisor.ReadLayout(c.dir)
	if err != nil {
		c.t.Fatal(err)
	}
	return layout.ClientAddresses()
}

// do executes a raw command within the given time.
func (c *testCluster) do(within time.Duration, command protocols.Command) (protocols.Result, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), within)
	defer cancel()
	return c.commandClient(adminapi.RetryOptions{}).Do(ctx, command)
}

// put writes a key with a raw command, and fails the test after an error.
func (c *testCluster) put(key, value string) {
	c.t.Helper()
	if _, err := c.do(testTimeout, kv.Command{Op: kv.Put, Key: key, Value: value}); err != nil {
		c.t.Fatal(err)
	}
}

// get reads a key with a raw command, and fails the test after an error.
func (c *testCluster) get(key string) string {
	c.t.Helper()
	result, err := c.do(testTimeout, kv.Command{Op: kv.Get, Key: key})
	if err != nil {
		c.t.Fatal(err)
	}
	return result.(kv.Result).Value
}
