package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// TestLostResponseLeavesTheOutcomeUnknown checks that net/http does not resend a request by itself. A refusal of
// the copy, or a failure to connect for it, would pass for the outcome of the first.
func TestLostResponseLeavesTheOutcomeUnknown(t *testing.T) {
	for name, send := range map[string]func(context.Context, string) error{
		"members": func(ctx context.Context, address string) error {
			err := Reconfigure(ctx, []string{address}, []protocols.NodeID{1, 2}, RetryOptions{SingleRound: true})
			if !errors.Is(err, tcp.ErrUnknown) {
				t.Errorf("the outcome of the change is said to be known: %v", err)
			}
			return err
		},
		"leader": func(ctx context.Context, address string) error { return TransferLeadership(ctx, address, 2) },
		"reload": Reload,
	} {
		var received atomic.Int32
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet { // The probe leaves a connection to reuse.
				return
			}
			if received.Add(1) == 1 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(http.StatusServiceUnavailable)
			json.NewEncoder(w).Encode(Error{Kind: protocols.NoQuorum, Done: "no"})
		}))
		if err := send(t.Context(), node.URL); err == nil || received.Load() != 1 {
			t.Errorf("%s: the node has received %d requests, and the error is %v", name, received.Load(), err)
		}
		node.Close()
	}
}

// TestRestoreWithALostResponse checks that the refusal of a repeated request does not pass for the outcome of the first.
func TestRestoreWithALostResponse(t *testing.T) {
	for name, restore := range map[string]func(addresses []string) (RestoreResult, error){
		"subtree": func(a []string) (RestoreResult, error) {
			return RestoreSubtree(t.Context(), a, strings.NewReader(""), "/a", false)
		},
		"all": func(a []string) (RestoreResult, error) { return Restore(t.Context(), a, strings.NewReader(""), 0) },
	} {
		var received atomic.Int32
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			switch {
			case r.Method == http.MethodGet || r.URL.Query().Has("dry-run") || r.URL.Query().Has("prepare"):
				io.WriteString(w, "{}")
			case received.Add(1) == 1:
				panic(http.ErrAbortHandler)
			default:
				w.WriteHeader(http.StatusConflict)
				json.NewEncoder(w).Encode(NewError(protocols.Conflict, "clients have written", ""))
			}
		}))
		if _, err := restore([]string{node.URL}); !errors.Is(err, tcp.ErrUnknown) || received.Load() != 2 {
			t.Errorf("%s: the node has received %d requests, and the error is %v", name, received.Load(), err)
		}
		node.Close()
	}
}
