package hostile

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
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
	config, err := nodeconfig.Parse("node.yaml", fmt.Appendf(nil,
		"{id: 1, cluster: test, protocol: zookeeper, data: %q, listen: {clients: '127.0.0.1:0'}, log: {format: json}, zookeeper: {%s}}",
		t.TempDir(), settings))
	must(err)
	protocol, err := catalog.All().Lookup(config.Protocol)
	must(err)
	stopped := make(chan error, 1)
	log, logOutput := io.Pipe()
	go func() {
		stopped <- server.Run(t.Context(), protocol, config, server.WithLogOutput(logOutput))
		logOutput.Close()
	}()
	t.Cleanup(func() { must(<-stopped) })
	address, err := readClientAddress(log)
	go io.Copy(io.Discard, log)
	must(err)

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

// readClientAddress reads a server's log, in JSON, until it tells which address the system has given the server.
// A port that the test chose in advance could go to another test before the server listens on it.
func readClientAddress(log io.Reader) (string, error) {
	decoder := json.NewDecoder(log)
	for {
		var record map[string]any
		if err := decoder.Decode(&record); err != nil {
			return "", fmt.Errorf("the log names no address for clients: %w", err)
		}
		if address, ok := record["clients"].(string); ok {
			return address, nil
		}
	}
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
		c.inSession(c.trespass)(t.Context())
	}
	if v := c.Verdict(); v.Status != verdict.Violated {
		t.Errorf("the verdict is %+v", v)
	}
}
