package admin_test

import (
	"context"
	"encoding/json"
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
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// instantNode is a node that executes each command immediately.
type instantNode struct{ Journal *kv.Journal }

func (n *instantNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if asked, ok := event.(protocols.Requested); ok {
		out.Reply(asked.Client, asked.Request, n.Journal.Apply(asked.Command))
	}
}

func (n *instantNode) StateMachine() protocols.StateMachine { return n.Journal }

// Every request gets a JSON response, and a request whose error says that it had no effect has none.
func FuzzCommandEndpoint(f *testing.F) {
	f.Add("POST", "/v1/command", `{"op":"put","key":"a","value":"1"}`)
	f.Add("POST", "/v1/command", `{"op":"cas","key":"a","expect":"1","value":"2"}`)
	f.Add("POST", "/v1/command", `{"commands":[{"op":"put","key":"a","base64":"/w=="}]}`)
	f.Add("GET", "/v1/status", "")
	codec, err := codec.NewCodec(kv.Types())
	if err != nil {
		f.Fatal(err)
	}
	service := admin.New(admin.Config{ID: 1, Store: admin.JournalStore})
	driver, err := tcp.Start(tcp.Config{
		Cluster: "test", Self: 1, Links: protocols.Stream, Node: &instantNode{kv.NewJournal()}, Codec: codec,
		Disk: wal.New(f.TempDir(), wal.Options{Codec: codec}),
	})
	if err != nil {
		f.Fatal(err)
	}
	defer driver.Close()
	service.SetDriver(driver)
	ask := func(r *http.Request) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		service.ClientHandler().ServeHTTP(w, r)
		return w
	}
	revision := func() (now uint64) { // when all that was asked before is done
		driver.Inspect(context.Background(), func(node protocols.Node, _ time.Duration) { now = node.(*instantNode).Journal.Revision })
		return now
	}
	f.Fuzz(func(t *testing.T, method, path, body string) {
		before := revision()
		r, err := http.NewRequest(method, path, strings.NewReader(body))
		if err != nil || r.URL.Path == "" {
			return // no server would hand this on
		}
		r.Host = "localhost"
		w := ask(r)
		switch kind := w.Header().Get("Content-Type"); {
		case w.Code == http.StatusTemporaryRedirect || w.Code == http.StatusMovedPermanently:
		case kind != "application/json" || !json.Valid(w.Body.Bytes()):
			t.Fatalf("%s %s: %d, %s %s", method, path, w.Code, kind, w.Body)
		case w.Code != http.StatusOK:
			var fault adminapi.Error
			if err := json.Unmarshal(w.Body.Bytes(), &fault); err != nil || fault.Done == "" || fault.Kind == "" {
				t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
			}
			if !fault.IsOutcomeUnknown() && revision() > before {
				t.Fatalf("%s %s: %d %s, and yet something changed", method, path, w.Code, w.Body)
			}
		}
	})
}
