package admin_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Each endpoint that needs the cluster reports a refusal as having no effect, and silence as an
// unknown outcome.
func TestEndpointsReportTheOutcome(t *testing.T) {
	for _, r := range [][2]string{
		{"POST /v1/command", put},
		{"POST /v1/command", get},
		{"PUT /members", `{"members":[1]}`},
		{"PUT /leader", `{}`},
		{"POST /mark"},
		{"GET /digest"},
		{"GET /backup"},
		{"PUT /backup"},
	} {
		for _, store := range []admin.Store{admin.JournalStore, admin.TreeStore} {
			withFixture(t, store, func(f *fixture) {
				line, body := r[0], r[1]
				for refusal, status := range map[string]int{
					protocols.NoQuorum: 503, protocols.NotLeader: 503, protocols.Conflict: 409, protocols.Aborted: 409, protocols.Unsupported: 501,
				} {
					f.play(refusal)
					f.send(line, body).want(status, refusal, noEffect).after(0)
					f.wantRequests(1)
				}
				f.play(protocols.SessionExpired)
				f.send(line, body).want(410, unknown)
				f.play(ignore)
				for _, timeout := range []string{"0s", "-1s", "61s"} {
					f.send(line+"?timeout="+timeout, body).want(400, noEffect)
				}
				f.wantRequests(0)
				f.send(line, body).want(504, unknown).after(10 * time.Second)
				long := f.send(line+"?timeout=1m", body)
				if long.want(504, unknown).after(time.Minute); !long.readDeadline.IsZero() {
					f.t.Errorf("%s: the read deadline would cancel a long wait", line)
				}
				ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
				defer cancel()
				f.serve(f.newExchange(ctx, line, body)).want(504, unknown).after(time.Second)
				time.AfterFunc(time.Second, func() { f.driver.Close() })
				f.send(line, body).want(504, unknown)
				f.send(line, body).want(503, adminapi.Stopped, noEffect).after(0)
				f.send("GET /metrics", "").want(200, `errors_total{node="1",error="timeout"} 4`)
			})
		}
	}
}

func TestRequestsAreRepeatedInEachNewEpoch(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.play(newEpoch, newEpoch, apply)
		f.send("POST /v1/command", put).want(200).after(0)
		f.wantRequests(3)
		f.play(newEpoch, protocols.NoQuorum, protocols.NotLeader, apply)
		f.send("PUT /members", `{"members":[1]}`).want(200).after(15 * time.Millisecond)
		f.play(slices.Concat([]string{newEpoch}, slices.Repeat([]string{protocols.NoQuorum}, 8), []string{apply})...)
		f.send("POST /v1/command", put).want(200).after((5 + 10 + 20 + 40 + 80 + 160 + 200 + 200) * time.Millisecond)
		f.play(newEpoch, protocols.Conflict, apply)
		f.send("POST /v1/command", put).want(504, unknown).after(0)
		f.play(newEpoch, apply)
		f.send("GET /digest", "").want(410).after(0)
		f.play(newEpoch, apply) // A second transfer would depose the successor.
		f.send("PUT /leader", `{"leader":2}`).want(504, unknown)
		if got := f.requests[0].Command; got != (protocols.TransferLeadership{To: 2}) {
			f.t.Errorf("the node got %v", got)
		}
	})
}

func TestWriteSurvivesARestartOfTheNode(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.play(ignore, apply)
		result := make(chan *exchange)
		go func() { result <- f.serve(f.newExchange(f.t.Context(), "POST /v1/command", put)) }()
		f.wantRequests(1)
		f.driver.Close()
		virtualtime.Sleep(time.Second)
		for _, line := range []string{"GET /v1/status", "GET /backup?local=yes"} {
			f.send(line, "").want(503, noEffect)
		}
		f.startDriver()
		(<-result).want(200)
	})
}

// A protocol without a log does not discard duplicates, and need not support client 0.
func TestProtocolWithoutALogGetsEachRequestOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, admin.Config{}, nil)
		for _, line := range []string{"PUT /members", "PUT /leader", "GET /backup", "PUT /backup", "POST /mark", "GET /digest"} {
			f.send(line, "{}").want(501, noEffect)
		}
		for _, body := range []string{put, get} {
			f.play(newEpoch, apply)
			if f.send("POST /v1/command", body).want(504, unknown); f.requests[0].Client == 0 {
				t.Errorf("%s has no client ID", body)
			}
		}
		f.play(protocols.NotLeader, protocols.NoQuorum)
		f.send("GET /readyz", "").want(200)
		f.send("GET /readyz", "").want(503)
	})
}

func TestRequestsInFlightHaveDistinctIDs(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.play(ignore)
		for range 2 { // An ID whose write has timed out is reused with a higher number.
			for range 128 {
				go postWrite(f.Service)
			}
			synctest.Wait()
			if e := f.send("POST /v1/command", put).want(429, noEffect); e.Header().Get("Retry-After") == "" {
				f.t.Error("the response lacks Retry-After")
			}
			f.send("POST /v1/command", get).want(504)
			f.send("GET /digest", "").want(504)
			f.send("PUT /members", `{"members":[1]}`).want(504)
		}
		seen := map[protocols.Requested]bool{}
		for _, r := range f.requests {
			seen[protocols.Requested{Client: r.Client, Request: r.Request}] = true
		}
		if len(seen) != 2*(128+3) {
			f.t.Errorf("%d requests have %d IDs", len(f.requests), len(seen))
		}
	})
}

func TestLargeRequestsWaitForAPermit(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		const line, swap = "POST /v1/command", `{"op":"cas","key":"a","expect":"","value":""}`
		padding := strings.Repeat(" ", 64<<10)
		f.send(line, `{"op":"put","key":"a","value":"`+padding+`"}`).want(200)
		f.send(line, padding).want(400)
		f.send("GET /backup", padding).want(200)
		for range 8 { // Each is large in both directions, and holds one permit until it is answered.
			e := f.newExchange(f.t.Context(), line, get+padding)
			e.writeDelay = 25 * time.Second
			go f.serve(e)
		}
		f.wantRequests(10)
		f.send(line, `{"op":"get","key":"b"}`).want(200).after(0)
		f.send(line, put+padding).want(429, noEffect).after(10 * time.Second)
		ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
		defer cancel()
		chunked := f.newExchange(ctx, line, put)
		chunked.request.ContentLength = -1
		f.serve(chunked).want(429, noEffect).after(time.Second)
		f.wantRequests(11)
		f.send(line, swap).want(504, unknown) // It was executed, and only its result is large.
		f.send(line, put+padding).want(200).after(4 * time.Second)
	})
}

func TestDiscardedResultHasAnUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, admin.Config{}, func(r protocols.Requested, out *protocols.Effects) {
			out.Reply(r.Client, r.Request, kv.Result{Error: kv.ResultTooLarge})
		})
		f.send("POST /v1/command", put).want(413, unknown)
	})
}

func TestMembershipChangeIsValidatedAndKeepsItsKey(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		change := func(key, members string) *exchange {
			e := f.newExchange(f.t.Context(), "PUT /members", `{"members":`+members+`}`)
			e.request.Header.Set(adminapi.IdempotencyHeader, key)
			return f.serve(e)
		}
		for _, key := range []string{"0", "-1", "x", "2147483648"} {
			change(key, "[1]").want(400, noEffect)
		}
		change("1", "x").want(400, noEffect)
		change("1", "[1,2]").want(409, "address of node 2", noEffect)
		for range 2 {
			change("2147483647", "[1,1]").want(200, "[1]")
		}
		f.SetInitialMembers([]protocols.NodeID{1, 3})
		change("1", "[1]").want(409, "address of node 3")
		f.wantRequests(2)
		for _, r := range f.requests {
			if r.Client != adminapi.MaxIdempotencyKey || r.Request != 1 {
				f.t.Errorf("the node got %+v", r)
			}
		}
	})
}

func TestReadinessNeedsATimelyRead(t *testing.T) {
	for failureTimeout, limit := range map[time.Duration]time.Duration{0: time.Second, 20 * time.Second: 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			awaitsRestore := true
			f := newFixture(t, admin.Config{Store: admin.JournalStore, FailureTimeout: failureTimeout, AwaitsRestore: func() bool { return awaitsRestore }}, nil)
			f.send("GET /readyz", "").want(503, "restored")
			awaitsRestore = false
			f.play(apply, protocols.NotLeader, ignore)
			f.send("GET /readyz", "").want(200)
			f.send("GET /readyz", "").want(503)
			f.send("GET /readyz", "").want(503).after(limit)
			f.send("GET /healthz", "").want(200)
			f.SetDriver(nil)
			f.send("GET /readyz", "").want(503)
			f.send("GET /healthz", "").want(503)
		})
	}
}

func TestAbandonedReadinessChecksDoNotPileUp(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.play(ignore)
		gone, cancel := context.WithCancel(f.t.Context())
		cancel()
		var callers sync.WaitGroup
		var waiting atomic.Int64
		for range 100 {
			waiting.Add(1)
			callers.Go(func() {
				f.serve(f.newExchange(gone, "GET /readyz", "")).want(503)
				waiting.Add(-1)
			})
		}
		synctest.Wait()
		if got := waiting.Load(); got > 2 {
			f.t.Errorf("%d handlers wait without a caller", got)
		}
		callers.Wait()
		f.wantRequests(2)
	})
}

func TestFailedReloadIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, admin.Config{Reload: func(context.Context) error { return errors.New("no such file") }}, nil)
		f.send("POST /reload", "").want(409, "no such file")
	})
}

// Equal numbers would let a read get the reply to another node's, or to one from before a restart.
func TestReadsOfDifferentProcessesHaveDistinctNumbers(t *testing.T) {
	seen := map[uint64]bool{}
	for range 10 {
		withFixture(t, admin.JournalStore, func(f *fixture) {
			f.send("POST /v1/command", get).want(200)
			number := f.requests[0].Request
			if seen[number] || number < 1<<63 {
				f.t.Errorf("the number %x is repeated, or belongs to package zookeeper", number)
			}
			seen[number] = true
		})
	}
}
