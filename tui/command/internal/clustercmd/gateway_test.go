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

// gateway returns a client of a cluster whose replicas hold keys and no znodes.
func (c *town) gateway(options adminapi.RetryOptions) *adminapi.CommandClient {
	return adminapi.NewCommandClient(c.doors(), options)
}

// from returns addresses in a circle that begins with one of them.
func from(first int, addresses []string) []string {
	first %= len(addresses)
	return slices.Concat(addresses[first:], addresses[:first])
}

func (c *town) doors() []string {
	c.t.Helper()
	layout, err := supervisor.ReadLayout(c.dir)
	if err != nil {
		c.t.Fatal(err)
	}
	return layout.ClientAddresses()
}

// do has a command executed there, within some time.
func (c *town) do(within time.Duration, command protocols.Command) (protocols.Result, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), within)
	defer cancel()
	return c.gateway(adminapi.RetryOptions{}).Do(ctx, command)
}

func (c *town) put(key, value string) {
	c.t.Helper()
	if _, err := c.do(patience, kv.Command{Op: kv.Put, Key: key, Value: value}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *town) get(key string) string {
	c.t.Helper()
	result, err := c.do(patience, kv.Command{Op: kv.Get, Key: key})
	if err != nil {
		c.t.Fatal(err)
	}
	return result.(kv.Result).Value
}
