package admin_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/admin"
	"quorumlab/protocols/kv"
)

// cutter passes connections on to a door, and cuts some of them after the question.
type cutter struct {
	net.Listener
	target string
	mu     sync.Mutex
	cuts   int
	asked  int
}

func (c *cutter) run() {
	for {
		from, err := c.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", c.target)
		if err != nil {
			from.Close()
			continue
		}
		go c.pass(from, to)
	}
}

// pass passes questions on, and their answers back, unless they are cut.
func (c *cutter) pass(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	buffer := make([]byte, 1<<16)
	for {
		n, err := from.Read(buffer) // questions and answers are short, and come alone
		if err != nil {
			return
		}
		cut := c.cut(string(buffer[:n]))
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
		if n, err = to.Read(buffer); err != nil || cut {
			return
		}
		if _, err := from.Write(buffer[:n]); err != nil {
			return
		}
	}
}

func (c *cutter) cut(said string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !strings.Contains(said, "counter") {
		return false
	}
	c.asked++
	c.cuts--
	return c.cuts >= 0
}

// The client asks again under the same name, however often its
// connection breaks, and tells exactly what it knows.
func TestClientTellsWhatItKnows(t *testing.T) {
	h := newHouse(t, "zab", nil)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := &cutter{Listener: listener, target: strings.TrimPrefix(h.server.URL, "http://"), cuts: 5}
	go c.run()
	defer listener.Close()
	address := listener.Addr().String()
	client := admin.NewClient([]string{"127.0.0.1:1", address, address}, admin.ClientOptions{})
	add := kv.Command{Op: kv.Add, Key: "counter", Value: "1"}
	if got, err := client.Do(t.Context(), add); err != nil || got != (kv.Result{Swapped: true}) || c.asked != 6 {
		t.Errorf("%+v, %v, asked %d times", got, err, c.asked)
	}
	if got, err := client.Do(t.Context(), add); err != nil || got != (kv.Result{Value: "1", Found: true, Swapped: true}) || c.asked != 7 {
		t.Errorf("%+v, %v, asked %d times", got, err, c.asked)
	}
	c.mu.Lock()
	c.cuts = 1 << 30
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err = client.Do(ctx, add)
	if _, unknown := errors.AsType[*admin.UnknownError](err); !unknown || ctx.Err() == nil {
		t.Errorf("after a time-out: %v", err)
	}
	if status, body := h.ask("POST", "/v1/command", `{"op":"get","key":"counter"}`, nil); status != 200 || body != `{"found":true,"value":"3"}` {
		t.Errorf("the counter: %d %s", status, body)
	}
	// One that asks each node once begins with the first, and knows when to stop.
	once := admin.NewClient([]string{"127.0.0.1:1", c.target}, admin.ClientOptions{Once: true})
	for range 2 {
		if _, err := once.Do(t.Context(), kv.Command{Op: kv.Put, Key: "k", Value: "v"}); err != nil {
			t.Errorf("asking each node once: %v", err)
		}
	}
	// A node may have been away since the last question: that is no answer to the next.
	kept := admin.NewClient([]string{address}, admin.ClientOptions{Once: true})
	if _, err := kept.Do(t.Context(), kv.Command{Op: kv.Put, Key: "k", Value: "v"}); err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	c.cuts = 1
	c.mu.Unlock()
	if _, err := kept.Do(t.Context(), add); err != nil {
		t.Errorf("over a connection that is gone: %v", err)
	}
	h.driver.Close()
	if _, err := once.Do(t.Context(), kv.Command{Op: kv.Get, Key: "k"}); err == nil {
		t.Error("a node that has stopped answers")
	}
	ctx, cancel = context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err = admin.NewClient([]string{"127.0.0.1:1"}, admin.ClientOptions{}).Do(ctx, add)
	if _, unknown := errors.AsType[*admin.UnknownError](err); err == nil || unknown {
		t.Errorf("without a session nothing was asked: %v", err)
	}
	ctx, cancel = context.WithTimeout(t.Context(), 400*time.Millisecond)
	defer cancel()
	direct := admin.NewClient([]string{c.target}, admin.ClientOptions{})
	_, err = direct.Do(ctx, add)
	if fault, told := errors.AsType[*admin.Fault](err); !told || fault.Kind != "stopped" {
		t.Errorf("of a node that has stopped: %v", err)
	}
}

// A protocol without sessions would execute a write twice, so the client does not send it again
// once a node may have got it. A node that cannot be reached has not.
func TestAWriteWithoutASessionIsSentOnce(t *testing.T) {
	var writes atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/session" {
			w.WriteHeader(http.StatusNotImplemented)
			io.WriteString(w, `{"error": "unsupported", "done": "no"}`)
			return
		}
		writes.Add(1)
		panic(http.ErrAbortHandler)
	}))
	defer node.Close()
	address := node.Listener.Addr().String()
	c := admin.NewClient([]string{address, address}, admin.ClientOptions{Once: true})
	_, err := c.Do(t.Context(), kv.Command{Op: kv.Add, Key: "a", Value: "1"})
	if _, unknown := errors.AsType[*admin.UnknownError](err); !unknown || writes.Load() != 1 {
		t.Errorf("%d writes, and then: %v", writes.Load(), err)
	}
	node.Close()
	_, err = c.Do(t.Context(), kv.Command{Op: kv.Add, Key: "a", Value: "1"})
	if _, unknown := errors.AsType[*admin.UnknownError](err); unknown || err == nil {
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
	client := admin.NewClient([]string{server.Listener.Addr().String()}, admin.ClientOptions{Attempt: time.Minute})
	for range 3 {
		if _, err := client.Do(t.Context(), kv.Command{Op: kv.Get, Key: "a"}); err != nil {
			t.Fatal(err)
		}
	}
	if n := connections.Load(); n != 1 {
		t.Errorf("%d connections for three requests", n)
	}
}
