package server

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/raft"
)

// testTimeout is how long a test waits for something that must happen.
const testTimeout = 20 * time.Second

// writeConfig writes the configuration of a cluster's only voter into dir, and returns the file's
// name. peers is the content of a YAML map.
func writeConfig(t *testing.T, dir, peers string) string {
	t.Helper()
	name := filepath.Join(dir, "node.yaml")
	text := fmt.Appendf(nil, `
id: 1
cluster: test
protocol: raft
data: %q
listen: {clients: "127.0.0.1:0", peers: "localhost:0"}
members: [1]
peers: {%s}
`, filepath.Join(dir, "data"), peers)
	if err := os.WriteFile(name, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// runServer runs a server until ctx ends, and returns once it serves.
func runServer(ctx context.Context, t *testing.T, protocol protocols.Protocol, file string) *server {
	t.Helper()
	config, err := nodeconfig.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	s := newServer(protocol, config, []Option{WithLogOutput(t.Output())})
	s.diskMonitor = wal.NewMonitor(config.Log.FsyncWarning, s.log)
	result := make(chan error, 1)
	go func() { result <- s.run(ctx) }()
	t.Cleanup(func() {
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
	startCtx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	if err := s.requestReload(startCtx); err != nil { // Only a server that has started answers this.
		t.Fatal(err)
	}
	return s
}

// holdingNode answers its first request only when it gets a second one.
type holdingNode struct {
	// onHold is called when the first request arrives.
	onHold   func()
	requests []protocols.Requested
}

func (n *holdingNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	request, ok := event.(protocols.Requested)
	if !ok {
		return
	}
	if n.requests = append(n.requests, request); len(n.requests) == 1 {
		n.onHold()
		return
	}
	for _, r := range n.requests {
		out.Reply(r.Client, r.Request, kv.Result{})
	}
}

// The node keeps running during a shutdown until the requests in flight are answered.
func TestShutdownAnswersRequestsInFlight(t *testing.T) {
	ctx, shutDown := context.WithCancel(t.Context())
	defer shutDown()
	protocol := raft.Protocol()
	protocol.New = func(protocols.Config) (protocols.Node, error) { return &holdingNode{onHold: shutDown}, nil }
	s := runServer(ctx, t, protocol, writeConfig(t, t.TempDir(), ""))
	s.httpServers[0].RegisterOnShutdown(func() { s.driver.Request(t.Context(), 1, 1, "answer now") })
	url := "http://" + s.clientListener.Addr().String() + "/v1/command"
	response, err := http.Post(url, "application/json", strings.NewReader(`{"op":"put","key":"a","value":"1"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("the write in flight got %s", response.Status)
	}
}

// listenAsPeer returns an address at which each connection is closed at once, and a channel that
// is closed at the first connection.
func listenAsPeer(t *testing.T) (address string, dialed <-chan struct{}) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer cancel()
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
			cancel()
		}
	}()
	return listener.Addr().String(), ctx.Done()
}

// A reload makes the node dial a peer that is new, and one whose address has changed.
func TestReloadDialsNewAddresses(t *testing.T) {
	dir := t.TempDir()
	s := runServer(t.Context(), t, raft.Protocol(), writeConfig(t, dir, ""))
	for _, change := range []string{"added", "moved"} {
		address, dialed := listenAsPeer(t)
		writeConfig(t, dir, fmt.Sprintf("2: %q", address))
		if err := s.requestReload(t.Context()); err != nil {
			t.Fatal(err)
		}
		select {
		case <-dialed:
		case <-time.After(testTimeout):
			t.Fatalf("the node did not dial the peer that was %s", change)
		}
	}
}
