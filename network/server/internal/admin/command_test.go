package admin_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// fakeReplica is a node whose replies and uncommitted log entries a test chooses.
type fakeReplica struct {
	*kv.Sessions
	onRequest   func(protocols.Requested, *protocols.Effects)
	uncommitted []protocols.Record
	isDamaged   bool
	leader      protocols.NodeID
}

func (r *fakeReplica) CurrentLeader() protocols.NodeID { return r.leader }

func (r *fakeReplica) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if request, ok := event.(protocols.Requested); ok {
		r.onRequest(request, out)
	}
}

func (r *fakeReplica) UncommittedEntries() ([]protocols.Record, uint64) { return r.uncommitted, 1 }

func (r *fakeReplica) Repaired() bool { return !r.isDamaged }

// emptyDisk is the disk of a node that writes nothing.
type emptyDisk struct{}

func (emptyDisk) Recover(func(uint64, error)) (protocols.Disk, error) { return protocols.Disk{}, nil }
func (emptyDisk) Persist(protocols.Persist)                           {}
func (emptyDisk) Close() error                                        { return nil }

// startFakeService returns a new Service whose node handles requests with onRequest.
func startFakeService(t *testing.T, id protocols.NodeID, onRequest func(protocols.Requested, *protocols.Effects)) *admin.Service {
	t.Helper()
	return newFixture(t, admin.Config{ID: id, Store: admin.JournalStore}, onRequest).Service
}

// postWrite sends a write to a service and returns the response.
func postWrite(service *admin.Service) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	service.ClientHandler().ServeHTTP(response, httptest.NewRequest("POST", "/v1/command", strings.NewReader(`{"op":"put","key":"a","value":"1"}`)))
	return response
}

// A write that a former leader left unanswered may have been executed. So its retries carry the same
// ID, and their refusal does not tell the client that the write had no effect.
func TestRefusedRetryHasAnUnknownOutcome(t *testing.T) {
	for _, refusal := range []string{protocols.NoQuorum, protocols.NotLeader, protocols.Conflict} {
		synctest.Test(t, func(t *testing.T) {
			var attempts []protocols.Requested
			response := postWrite(startFakeService(t, 1, func(r protocols.Requested, out *protocols.Effects) {
				if attempts = append(attempts, r); len(attempts) == 1 {
					*out = append(*out, protocols.Note{Kind: protocols.Role, Text: "following", Term: 2})
				} else {
					*out = append(*out, protocols.Reply{Client: r.Client, Request: r.Request, Refusal: refusal})
				}
			}))
			var got adminapi.Error
			if err := json.Unmarshal(response.Body.Bytes(), &got); err != nil || got.Done != "unknown" {
				t.Errorf("%s: the response is %s, want an unknown outcome", refusal, response.Body)
			}
			if synctest.Wait(); len(attempts) < 2 || len(slices.Compact(slices.Clone(attempts))) != 1 {
				t.Errorf("%s: the node got %v, want several equal requests", refusal, attempts)
			}
		})
	}
}

// The replicas discard a write whose request number is not above the last one of its client. That
// must not happen because of another node's writes. Package realnode tests restarts.
func TestNewWritesNeverLookLikeDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		latest, duplicates := map[protocols.ClientID]uint64{}, 0
		onRequest := func(r protocols.Requested, out *protocols.Effects) {
			if r.Request <= latest[r.Client] {
				duplicates++
			}
			latest[r.Client] = r.Request
			out.Reply(r.Client, r.Request, kv.Result{})
		}
		for _, id := range []protocols.NodeID{1, 2} {
			service := startFakeService(t, id, onRequest)
			for range 300 { // This uses each client ID more than once.
				if response := postWrite(service); response.Code != http.StatusOK {
					t.Fatal(response.Body)
				}
			}
		}
		if duplicates > 0 {
			t.Errorf("%d new writes look like duplicates", duplicates)
		}
	})
}

func TestOperatorHasRoomWhenClientsFillTheNode(t *testing.T) {
	const maxRequests = 4096 // This is the default of tcp.Limits.
	large := `{"op":"put","key":"a","value":"` + strings.Repeat("x", 100<<10) + `"}`
	for _, store := range []admin.Store{admin.JournalStore, admin.OpaqueStore} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, admin.Config{ID: 1, Store: store, SupportsReconfigure: true}, nil)
			f.play(ignore)
			for _, body := range slices.Concat(slices.Repeat([]string{large}, 8), slices.Repeat([]string{get}, maxRequests)) {
				go f.serve(f.newExchange(t.Context(), "POST /v1/command", body))
				synctest.Wait()
			}
			f.play(apply)
			f.send("POST /v1/command", get).want(429)
			f.inLoop(func() { f.node.leader = 2 })
			f.send("PUT /leader", `{"leader":2}`).want(200)
			f.send("PUT /members", `{"members":[1]}`+strings.Repeat(" ", 100<<10)).want(200).after(0)
			virtualtime.Sleep(time.Minute)
		})
	}
}
