package admin_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
)

// The client moves on from a node that is down, and does not call a write unknown that was never sent.
func TestClientFailsOver(t *testing.T) {
	h := newTestNode(t, "zab", nil)
	addresses := []string{"127.0.0.1:1", strings.TrimPrefix(h.server.URL, "http://")}
	add := kv.Command{Op: kv.Add, Key: "counter", Value: "1"}
	clients := []*adminapi.CommandClient{
		adminapi.NewCommandClient(addresses, adminapi.RetryOptions{}), adminapi.NewCommandClient(addresses, adminapi.RetryOptions{SingleRound: true}),
	}
	for _, client := range slices.Concat(clients, clients) {
		if _, err := client.Do(t.Context(), add); err != nil {
			t.Error(err)
		}
	}
	if _, body := h.request("POST", "/v1/command", `{"op":"get","key":"counter"}`, nil); body != `{"found":true,"value":"4"}` {
		t.Errorf("after four increments the counter is %s", body)
	}
	h.driver.Close()
	for _, client := range clients {
		ctx, cancel := context.WithTimeout(t.Context(), 400*time.Millisecond)
		_, err := client.Do(ctx, add)
		cancel()
		if apiError, ok := errors.AsType[*adminapi.Error](err); !ok || apiError.Kind != adminapi.Stopped || errors.Is(err, tcp.ErrUnknown) {
			t.Errorf("with a node that has stopped: %v", err)
		}
	}
}

// The endpoint would execute a repeated write twice, so the client does not resend a write that a node
// may have received. A node that cannot be dialed has not received it.
func TestWriteIsSentOnce(t *testing.T) {
	var writes atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		writes.Add(1)
		panic(http.ErrAbortHandler)
	}))
	defer node.Close()
	address := node.Listener.Addr().String()
	c := adminapi.NewCommandClient([]string{address, address}, adminapi.RetryOptions{SingleRound: true})
	_, err := c.Do(t.Context(), kv.Command{Op: kv.Add, Key: "a", Value: "1"})
	if unknown := errors.Is(err, tcp.ErrUnknown); !unknown || writes.Load() != 1 {
		t.Errorf("%d writes, and then: %v", writes.Load(), err)
	}
	node.Close()
	_, err = c.Do(t.Context(), kv.Command{Op: kv.Add, Key: "a", Value: "1"})
	if unknown := errors.Is(err, tcp.ErrUnknown); unknown || err == nil {
		t.Errorf("of a node that is down: %v", err)
	}
}

// The end of a long answer may arrive after its JSON object. The client waits for it, or else it
// would need a new connection for each request.
func TestClientKeepsItsConnection(t *testing.T) {
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"found": true, "value": "1"}`+strings.Repeat("\n", 1<<20))
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	client := adminapi.NewCommandClient([]string{server.Listener.Addr().String()}, adminapi.RetryOptions{AttemptTimeout: time.Minute})
	for range 3 {
		if _, err := client.Do(t.Context(), kv.Command{Op: kv.Get, Key: "a"}); err != nil {
			t.Fatal(err)
		}
	}
	if n := connections.Load(); n != 1 {
		t.Errorf("%d connections for three requests", n)
	}
}
