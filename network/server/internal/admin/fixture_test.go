package admin_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// fixture is a Service in front of a fake node. It must run in a synctest bubble, which makes the
// time virtual and reports goroutines that are left over.
type fixture struct {
	*admin.Service
	t      *testing.T
	id     protocols.NodeID
	node   *fakeReplica
	driver *tcp.Driver
	log    strings.Builder
	// script says how the node treats its next requests. An item is one of the constants below, or
	// a reason for a refusal. The last item is repeated.
	script   []string
	requests []protocols.Requested
	epoch    uint64
}

// The ways in which the fake node can treat a request, other than refusing it.
const (
	apply     = "apply"
	ignore    = "ignore"
	loseReply = "apply without a reply"
	newEpoch  = "see a new epoch without a reply"
)

const (
	put = `{"op":"put","key":"a","value":"1"}`
	get = `{"op":"get","key":"a"}`
	// noEffect and unknown are the two outcomes in an error response.
	noEffect = `"done":"no"`
	unknown  = `"done":"unknown"`
)

// newFixture starts a node that handles requests with onRequest, or by its script if that is nil.
func newFixture(t *testing.T, config admin.Config, onRequest func(protocols.Requested, *protocols.Effects)) *fixture {
	f := &fixture{t: t, id: cmp.Or(config.ID, 1), script: []string{apply}}
	config.ID, config.Log = f.id, slog.New(slog.NewTextHandler(&f.log, nil))
	f.Service = admin.New(config)
	if onRequest == nil {
		onRequest = f.followScript
	}
	f.node = &fakeReplica{Sessions: kv.NewSessions(kv.NewJournal()), onRequest: onRequest}
	if config.Store == admin.TreeStore {
		f.node.Sessions = kv.NewSessions(tree.New())
	}
	t.Cleanup(func() { synctest.Wait(); f.CheckIdle(t) })
	f.startDriver()
	return f
}

// withFixture runs a test against a scripted node in virtual time.
func withFixture(t *testing.T, store admin.Store, test func(*fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newFixture(t, admin.Config{Store: store, SupportsReconfigure: true}, nil)) })
}

func (f *fixture) startDriver() {
	types, err := codec.NewCodec()
	if err != nil {
		f.t.Fatal(err)
	}
	driver, err := tcp.Start(tcp.Config{
		Cluster: "test", Self: f.id, Links: protocols.Stream, Codec: types, Disk: emptyDisk{}, Node: f.node, Observers: []func(tcp.Step){f.Observe},
	})
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { driver.Close() })
	f.driver = driver
	f.SetDriver(driver)
	synctest.Wait()
}

// play replaces the node's script, and forgets the requests so far.
func (f *fixture) play(script ...string) {
	f.inLoop(func() { f.script, f.requests = script, nil })
}

// inLoop calls a function in the node's event loop.
func (f *fixture) inLoop(do func()) {
	f.driver.Inspect(f.t.Context(), func(protocols.Node, time.Duration) { do() })
	synctest.Wait()
}

func (f *fixture) followScript(r protocols.Requested, out *protocols.Effects) {
	action := f.script[min(len(f.requests), len(f.script)-1)]
	f.requests = append(f.requests, r)
	switch action {
	case apply:
		out.Reply(r.Client, r.Request, f.node.StateMachine().Apply(r.Command))
	case loseReply:
		f.node.StateMachine().Apply(r.Command)
	case newEpoch:
		f.epoch++
		out.Note(protocols.Note{Kind: protocols.Role, Text: "following", Term: f.epoch})
	case ignore:
	default:
		out.Refuse(r.Client, r.Request, action)
	}
}

// emit shows the service a step of the node with the given effects.
func (f *fixture) emit(effects ...protocols.Effect) {
	f.inLoop(func() { f.Observe(tcp.Step{Node: f.node, Effects: effects}) })
}

// exchange is one HTTP request with its response. It fails the test if the service reads or writes
// without a deadline in the future, because a stalled client could then block it forever, or a slow
// one be cut off.
type exchange struct {
	*httptest.ResponseRecorder
	t                           *testing.T
	request                     *http.Request
	body                        io.Reader
	readDeadline, writeDeadline time.Time
	// writeDelay is how long the client takes to receive each write.
	writeDelay time.Duration
	took       time.Duration
}

func (e *exchange) SetReadDeadline(at time.Time) error  { e.readDeadline = at; return nil }
func (e *exchange) SetWriteDeadline(at time.Time) error { e.writeDeadline = at; return nil }

func (e *exchange) Read(b []byte) (int, error) {
	if !e.readDeadline.After(time.Now()) {
		e.t.Errorf("%s is read with the deadline %v", e.request.URL, e.readDeadline)
	}
	return e.body.Read(b)
}

func (e *exchange) Write(b []byte) (int, error) {
	if strings.HasPrefix(string(b), "{") && !e.writeDeadline.After(time.Now()) {
		e.t.Errorf("%s is answered with the deadline %v", e.request.URL, e.writeDeadline)
	}
	virtualtime.Sleep(e.writeDelay)
	return e.ResponseRecorder.Write(b)
}

// newExchange prepares a request such as "GET /backup".
func (f *fixture) newExchange(ctx context.Context, line, body string) *exchange {
	method, path, _ := strings.Cut(line, " ")
	e := &exchange{ResponseRecorder: httptest.NewRecorder(), t: f.t, body: strings.NewReader(body), readDeadline: time.Now().Add(30 * time.Second)}
	e.request = httptest.NewRequestWithContext(ctx, method, "http://localhost"+path, e)
	e.request.ContentLength = int64(len(body))
	return e
}

func (f *fixture) serve(e *exchange) *exchange {
	handler, start := f.GuardAdmin(f.AdminHandler(), admin.Access{}), time.Now()
	if e.request.URL.Path == "/v1/command" {
		handler = f.GuardClients(f.ClientHandler())
	}
	handler.ServeHTTP(e, e.request)
	e.took = time.Since(start)
	return e
}

// send serves a request, and waits until the node is idle.
func (f *fixture) send(line, body string) *exchange {
	defer synctest.Wait()
	return f.serve(f.newExchange(f.t.Context(), line, body))
}

// want checks the status of the response, and that its body contains the given texts.
func (e *exchange) want(status int, texts ...string) *exchange {
	e.t.Helper()
	for _, text := range append(texts, "") {
		if e.Code != status || !strings.Contains(e.Body.String(), text) {
			e.t.Errorf("%s %s: got %d %.300s, want %d %s", e.request.Method, e.request.URL, e.Code, e.Body, status, text)
			break
		}
	}
	return e
}

// after checks how long the request took.
func (e *exchange) after(duration time.Duration) {
	e.t.Helper()
	if e.took != duration {
		e.t.Errorf("%s took %v, want %v", e.request.URL, e.took, duration)
	}
}

func (f *fixture) wantMetric(name string, value int) {
	f.t.Helper()
	f.send("GET /metrics", "").want(200, fmt.Sprintf("%s{node=\"1\"} %d\n", name, value))
}

func (f *fixture) wantRequests(count int) {
	f.t.Helper()
	synctest.Wait()
	got := 0
	if f.inLoop(func() { got = len(f.requests) }); got != count {
		f.t.Fatalf("the node got %d requests, want %d", got, count)
	}
}
