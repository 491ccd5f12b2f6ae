package hostile

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/zookeeper/tree"
)

// startServer runs an ensemble of one server with the given section zookeeper until the test ends, and
// returns a client of it.
func startServer(t *testing.T, settings string) *Client {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	address := free.Addr().String()
	must(free.Close())
	config, err := nodeconfig.Parse("node.yaml", fmt.Appendf(nil,
		"{id: 1, cluster: test, protocol: zookeeper, data: %q, listen: {clients: %q}, zookeeper: {%s}}", t.TempDir(), address, settings))
	must(err)
	protocol, err := catalog.All().Lookup(config.Protocol)
	must(err)
	stopped := make(chan error, 1)
	go func() { stopped <- server.Run(t.Context(), protocol, config, server.WithLogOutput(io.Discard)) }()
	t.Cleanup(func() { must(<-stopped) })

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	probe := &Client{servers: []string{address}, random: rand.New(rand.NewPCG(1, 1))}
	for {
		s, err := probe.openSession(ctx)
		if err == nil {
			s.close()
			break
		}
		if !tcp.Sleep(ctx, 10*time.Millisecond) {
			t.Fatal(err)
		}
	}
	c, err := New(ctx, []string{address}, 1)
	must(err)
	return c
}

func TestServerWithstandsEveryMisdeed(t *testing.T) {
	t.Parallel()
	c := startServer(t, "")
	for range 40 {
		for _, misdeed := range c.misdeeds() {
			misdeed(t.Context())
		}
	}
	if v := c.Verdict(); v.Status != verdict.Holds || v.Exercised < 100 {
		t.Errorf("the verdict is %+v", v)
	}
	if c.answeredAttacks < 20 { // The server rightly disconnects the client in some.
		t.Errorf("only %d attacks were answered", c.answeredAttacks)
	}
	s, err := c.openSession(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	if result, err := s.do(tree.Operation{Op: tree.GetData, Path: "/imitation"}); err != nil || result.Data != c.imitation {
		t.Errorf("the imitation was not stored: %v, %v", result.Code, err)
	}
}

func TestServerThatIgnoresACLsIsFoundOut(t *testing.T) {
	t.Parallel()
	c := startServer(t, "skipACL: true")
	for range 40 {
		c.trespass(t.Context())
	}
	if v := c.Verdict(); v.Status != verdict.Violated {
		t.Errorf("the verdict is %+v", v)
	}
}
