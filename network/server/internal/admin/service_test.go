package admin_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// testTimeout is how long a test waits for something that must happen.
const testTimeout = 20 * time.Second

// testNode is a Service in front of a real node that forms a cluster of one.
type testNode struct {
	t       *testing.T
	service *admin.Service
	driver  *tcp.Driver
	server  *httptest.Server
	admin   *httptest.Server
}

func newTestNode(t *testing.T, protocol string, parameters map[string]string) *testNode {
	t.Helper()
	p, err := catalog.All().Lookup(protocol)
	if err != nil {
		t.Fatal(err)
	}
	filled, err := protocols.ParameterValues(p, parameters)
	if err != nil {
		t.Fatal(err)
	}
	config := admin.Config{ID: 1, Cluster: "test", Protocol: protocol, Store: admin.JournalStore, SupportsReconfigure: true}
	kept := protocols.StateMachine(kv.NewJournal())
	if p.NewMachine != nil { // it serves another one, to clients at another port
		kept, config.Store = p.NewMachine(nil), admin.TreeStore
	}
	node, err := p.New(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1}, Machine: kept, Tick: 10 * time.Millisecond, Parameters: filled})
	if err != nil {
		t.Fatal(err)
	}
	codec, err := codec.NewCodec(kv.Types(), p.Types)
	if err != nil {
		t.Fatal(err)
	}
	h := &testNode{t: t, service: admin.New(config)}
	h.server = httptest.NewServer(h.service.ClientHandler())
	h.admin = httptest.NewServer(h.service.AdminHandler())
	if status, _ := h.request("GET", "/v1/status", "", nil); status != http.StatusServiceUnavailable {
		t.Errorf("before the node is there the service responds with %d", status)
	}
	h.driver, err = tcp.Start(tcp.Config{
		Cluster: "test", Self: 1, Links: p.Links, Node: node, Codec: codec, Disk: wal.New(t.TempDir(), wal.Options{Codec: codec}),
		Observers: []func(tcp.Step){h.service.Observe},
	})
	if err != nil {
		t.Fatal(err)
	}
	h.service.SetDriver(h.driver)
	t.Cleanup(func() { h.service.CheckIdle(t) })
	t.Cleanup(func() { h.server.CloseClientConnections(); h.server.Close(); h.admin.Close(); h.driver.Close() })
	h.await("ready", func() bool {
		response, err := http.Get(h.admin.URL + "/readyz")
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode == http.StatusOK
	})
	return h
}

// await polls until the condition is true, and fails the test after testTimeout.
func (h *testNode) await(what string, is func() bool) {
	h.t.Helper()
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()
	for limit := time.Now().Add(testTimeout); !is(); <-ticker.C {
		if time.Now().After(limit) {
			h.t.Fatalf("waited for: %s", what)
		}
	}
}

// request sends an HTTP request to the client address, and returns the status code and the body.
func (h *testNode) request(method, path, body string, headers map[string]string) (int, string) {
	h.t.Helper()
	request, err := http.NewRequest(method, h.server.URL+path, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	for name, value := range headers {
		request.Header.Set(name, value)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		h.t.Fatal(err)
	}
	defer response.Body.Close()
	said, err := io.ReadAll(response.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return response.StatusCode, strings.TrimSpace(string(said))
}

func (h *testNode) client() *adminapi.CommandClient {
	return adminapi.NewCommandClient([]string{strings.TrimPrefix(h.server.URL, "http://")}, adminapi.RetryOptions{})
}

func TestAPI(t *testing.T) {
	for _, protocol := range []string{"zab", "paxos"} {
		t.Run(protocol, func(t *testing.T) {
			h := newTestNode(t, protocol, nil)
			for i, test := range []struct{ path, body, want string }{
				{"command", `{"op":"get","key":"a"}`, `{}`},
				{"command", `{"op":"put","key":"a","value":"1"}`, `{}`},
				{"command", `{"op":"get","key":"a"}`, `{"found":true,"value":"1"}`},
				{"command", `{"op":"put","key":"a//b/../c d","base64":"/w=="}`, `{}`},
				{"command", `{"op":"get","key":"a//b/../c d"}`, `{"found":true,"base64":"/w=="}`},
				{"command", `{"op":"get","key":"a/c d"}`, `{}`},
				{"command", `{"op":"cas","key":"a","expect":"0","value":"2"}`, `{"found":true,"value":"1"}`},
				{"command", `{"op":"cas","key":"a","expect":"1","value":"2"}`, `{"found":true,"swapped":true,"value":"1"}`},
				{"command", `{"op":"cas","key":"b","absent":true,"value":"x"}`, `{"swapped":true}`},
				{"command", `{"op":"add","key":"n","value":"5"}`, `{"swapped":true}`},
				{"command", `{"op":"add","key":"n","value":"-6"}`, `{"found":true,"value":"5"}`},
				{"command", `{"commands":[{"op":"add","key":"n","value":"-5"},{"op":"put","key":"c","value":"y"},{"op":"get","key":"c"}]}`, `{"results":[{"found":true,"swapped":true,"value":"5"},{},{"found":true,"value":"y"}]}`},
				{"command", `{"commands":[{"op":"delete","key":"c"},{"op":"cas","key":"n","expect":"1","value":"2"}]}`, `{"aborted":true,"results":[{"found":true},{"found":true,"value":"0"}]}`},
				{"command", `{"op":"delete","key":"c"}`, `{"found":true}`},
				{"command", `{"op":"delete","key":"c"}`, `{}`},
			} {
				if status, body := h.request("POST", "/v1/"+test.path, test.body, nil); status != 200 || body != test.want {
					t.Errorf("%d: %s %s says %d %s, want %s", i, test.path, test.body, status, body, test.want)
				}
			}
			if status, body := h.request("GET", "/v1/status", "", nil); status != 200 || !strings.Contains(body, `"protocol":"`+protocol+`"`) || !strings.Contains(body, `"keys":4,`) {
				t.Errorf("the status: %d %s", status, body)
			}
		})
	}
}

// A malformed request is rejected, and has no effect.
func TestBadRequests(t *testing.T) {
	h := newTestNode(t, "zab", nil)
	before := h.keys()
	for i, test := range []struct {
		method, path, body string
		headers            map[string]string
		status             int
		want               string
	}{
		{"POST", "command", ``, nil, 400, "the body"},
		{"POST", "command", `{"op":"put","key":"a"}`, nil, 400, "neither"},
		{"POST", "command", `{"op":"put","key":"a","value":"1","base64":"MQ=="}`, nil, 400, "both"},
		{"POST", "command", `{"op":"put","key":"a","base64":"?"}`, nil, 400, "base64"},
		{"POST", "command", `{"op":"put","key":"a","value":"1"} more`, nil, 400, "continues"},
		{"POST", "command", "{\"op\":\"put\",\"key\":\"a\",\"value\":\"a\xff\"}", nil, 400, "not UTF-8"},
		{"POST", "command", `{"op":"put","key":"a","value":"\ud83d"}`, nil, 400, "half of a surrogate pair"},
		{"POST", "command", `{"op":"put","key":"a","valu":"1"}`, nil, 400, "unknown field"},
		{"POST", "command", `{"op":"put","key":"","value":"1"}`, nil, 400, "use 1 to 1024"},
		{"POST", "command", `{"op":"put","key":"\u0000client","value":"1"}`, nil, 400, "zero byte"},
		{"POST", "command", `{"op":"put","key":"` + strings.Repeat("k", 1025) + `","value":"1"}`, nil, 400, "1025 bytes"},
		{"POST", "command", `{"op":"put","key":"a","value":"` + strings.Repeat("v", 1<<20+1) + `"}`, nil, 413, "the limit is"},
		{"POST", "command", `{"op":"put","key":"a","value":"` + strings.Repeat("v", 9<<20) + `"}`, nil, 413, "too large"},
		{"POST", "command", `{"op":"cas","key":"a","value":"1"}`, nil, 400, "a cas needs"},
		{"POST", "command", `{"op":"cas","key":"a","value":"1","expect":"0","absent":true}`, nil, 400, "a cas needs"},
		{"POST", "command", `{"op":"add","key":"a","value":"x"}`, nil, 400, "not an integer"},
		{"POST", "command", `{"commands":[]}`, nil, 400, "0 commands"},
		{"POST", "command", `{"commands":[{"op":"push","key":"a","value":""}]}`, nil, 400, `command 1: no operation \"push\"`},
		{"POST", "command?timeout=soon", `{"op":"get","key":"a"}`, nil, 400, "timeout is"},
		{"GET", "command", "", nil, 404, "POST /v1/command"},
		{"POST", "nothing", "", nil, 404, "no POST /v1/nothing"},
	} {
		status, body := h.request(test.method, "/v1/"+test.path, test.body, test.headers)
		var fault adminapi.Error
		if err := json.Unmarshal([]byte(body), &fault); err != nil {
			t.Errorf("%d: %s %s says %q", i, test.method, test.path, body)
		}
		if status != test.status || !strings.Contains(body, test.want) || fault.IsOutcomeUnknown() {
			t.Errorf("%d: %s %s says %d %s, want %d %s", i, test.method, test.path, status, body, test.status, test.want)
		}
	}
	if after := h.keys(); after != before {
		t.Errorf("something was done: there are %s, and were %s", after, before)
	}
}

// keys returns the lines of the node's backup that hold keys.
func (h *testNode) keys() string {
	h.t.Helper()
	response, err := http.Get(h.admin.URL + "/backup")
	if err != nil {
		h.t.Fatal(err)
	}
	defer response.Body.Close()
	said, err := io.ReadAll(response.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return strings.Join(keysOf(string(said)), "")
}

// A transaction whose results would not fit into a message is aborted.
func TestLargeResults(t *testing.T) {
	h := newTestNode(t, "zab", nil)
	large := strings.Repeat("v", 1<<20)
	if status, said := h.request("POST", "/v1/command", `{"op":"put","key":"a","value":"`+large+`"}`, nil); status != 200 {
		t.Fatal(said)
	}
	twice := `{"commands":[{"op":"put","key":"b","value":"1"},{"op":"get","key":"a"},{"op":"get","key":"a"}]}`
	if status, said := h.request("POST", "/v1/command", twice, nil); status != 200 || !strings.Contains(said, `"aborted":true`) || !strings.Contains(said, "ask for fewer keys") {
		t.Errorf("%d %.200s", status, said)
	}
	if _, said := h.request("POST", "/v1/command", `{"op":"get","key":"b"}`, nil); said != "{}" {
		t.Errorf("an aborted transaction wrote %s", said)
	}
}

// TestGuard checks that requests from foreign web pages, and requests without the configured login,
// are rejected.
func TestGuard(t *testing.T) {
	h := newTestNode(t, "zab", nil)
	own := strings.TrimPrefix(h.server.URL, "http://")
	closed := admin.New(admin.Config{ID: 1, Hosts: []string{"node1.example.com"}, Login: "ops:secret"})
	closed.SetDriver(h.driver)
	for i, test := range []struct {
		service            *admin.Service
		host, origin, name string
		password           string
		want               int
	}{
		{h.service, own, "", "", "", 200},
		{h.service, own, "http://" + own, "", "", 200},
		{h.service, "localhost:4101", "", "", "", 200},
		{h.service, "[::1]:4101", "", "", "", 200},
		{h.service, own, "https://evil.example", "", "", 403},
		{h.service, own, "null", "", "", 403},
		{h.service, "evil.example", "http://evil.example", "", "", 403},
		{h.service, "node1.example.com", "", "", "", 403},
		{closed, "node1.example.com:4101", "", "ops", "secret", 200},
		{closed, "node1.example.com", "", "", "", 401},
		{closed, "node1.example.com", "", "ops", "secrets", 401},
		{closed, "node1.example.com", "http://evil.example", "ops", "secret", 403},
	} {
		for _, handler := range []http.Handler{test.service.ClientHandler(), test.service.AdminHandler()} {
			r := httptest.NewRequest("GET", "/v1/status", nil)
			if r.Host = test.host; test.origin != "" {
				r.Header.Set("Origin", test.origin)
			}
			if test.name != "" {
				r.SetBasicAuth(test.name, test.password)
			}
			w := httptest.NewRecorder()
			if test.service.GuardClients(handler).ServeHTTP(w, r); w.Code != test.want {
				t.Errorf("%d: %d %s, want %d", i, w.Code, w.Body, test.want)
			}
		}
	}
	// The client in Go gets its login with the address.
	server := httptest.NewServer(closed.GuardClients(closed.ClientHandler()))
	defer server.Close()
	client := adminapi.NewCommandClient([]string{"ops:secret@" + strings.TrimPrefix(server.URL, "http://")}, adminapi.RetryOptions{})
	if _, err := client.Do(t.Context(), kv.Command{Op: kv.Put, Key: "a", Value: "1"}); err != nil {
		t.Error(err)
	}
}

func TestClient(t *testing.T) {
	h := newTestNode(t, "paxos", nil)
	c := h.client()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	for i, test := range []struct {
		command protocols.Command
		want    protocols.Result
	}{
		{kv.Command{Op: kv.Put, Key: "a/b c", Value: "\xff"}, kv.Result{}},
		{kv.Command{Op: kv.Get, Key: "a/b c"}, kv.Result{Value: "\xff", Found: true}},
		{kv.Command{Op: kv.Get, Key: "b"}, kv.Result{}},
		{kv.Command{Op: kv.CAS, Key: "a/b c", Expect: "é", Value: ""}, kv.Result{Value: "\xff", Found: true}},
		{kv.Command{Op: kv.CAS, Key: "c", Absent: true, Value: "1"}, kv.Result{Swapped: true}},
		{kv.Command{Op: kv.Add, Key: "c", Value: "-2"}, kv.Result{Value: "1", Found: true}},
		{kv.Command{Op: kv.Append, Key: "l", Value: "a"}, kv.Result{}},
		{kv.Command{Op: kv.Append, Key: "l", Value: "b"}, kv.Result{}},
		{kv.Command{Op: kv.Get, Key: "l"}, kv.Result{Value: "a b", Found: true}},
		{kv.Command{Op: kv.Delete, Key: "l"}, kv.Result{Found: true}},
		{kv.Command{Op: kv.Delete, Key: "c"}, kv.Result{Found: true}},
		{kv.Command{Op: kv.Put, Key: "x"}, kv.Result{}},
		{kv.Command{Op: kv.Get, Key: "x"}, kv.Result{Found: true}},
	} {
		if got, err := c.Do(ctx, test.command); err != nil || got != test.want {
			t.Errorf("%d: %+v gives %+v, %v, want %+v", i, test.command, got, err, test.want)
		}
	}
	got, err := c.Do(ctx, kv.Transaction{Commands: []kv.Command{
		{Op: kv.Put, Key: "x", Value: "1"}, {Op: kv.Get, Key: "x"},
	}})
	if result := got.(kv.TransactionResult); err != nil || result.Aborted || result.Results[1].Value != "1" {
		t.Errorf("%+v, %v", got, err)
	}
	for _, bad := range []protocols.Command{kv.Command{Op: "push", Key: "x"}, kv.Command{Op: kv.CAS, Key: "x", Expect: "\xff"}, kv.Command{Op: kv.Put}, 7, kv.Transaction{}} {
		if _, err := c.Do(ctx, bad); err == nil {
			t.Errorf("%+v was done", bad)
		}
	}
}

func TestHealthAndMetrics(t *testing.T) {
	h := newTestNode(t, "zab", nil)
	put := func() (int, string) {
		return h.request("POST", "/v1/command", `{"op":"put","key":"a","value":"1"}`, nil)
	}
	put()
	look := func(path string) (int, string) {
		response, err := http.Get(h.admin.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		said, _ := io.ReadAll(response.Body)
		return response.StatusCode, string(said)
	}
	_, metrics := look("/metrics")
	for _, want := range []string{
		`quorumlab_leading{node="1"} 1`, `quorumlab_epoch{node="1"} 1`, `quorumlab_elections_won_total{node="1"} 1`,
		`quorumlab_role{node="1",role="leading"} 1`, `quorumlab_elections_total{node="1"} 1`,
		`quorumlab_request_seconds_count{node="1",operation="put"} 1`, `quorumlab_role_changes_total{node="1",role="looking"} 1`,
		`quorumlab_persist_seconds_count`, `quorumlab_fsync_seconds_bucket`, `quorumlab_mailbox_events`, `go_goroutines`,
	} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics do not have %s", want)
		}
	}
	if status, _ := look("/healthz"); status != 200 {
		t.Errorf("healthz says %d", status)
	}
	if status, _ := look("/debug/pprof/"); status != 200 {
		t.Errorf("pprof says %d", status)
	}
	h.driver.Close()
	for _, path := range []string{"/healthz", "/readyz"} {
		if status, _ := look(path); status != 503 {
			t.Errorf("after the end %s says %d", path, status)
		}
	}
	if status, body := put(); status != 503 || !strings.Contains(body, `"done":"no"`) {
		t.Errorf("after the end: %d %s", status, body)
	}
}
