package ensemble

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
)

// TestRefusedTransfer checks that a refusal is the outcome only if no earlier server may have made the transfer.
func TestRefusedTransfer(t *testing.T) {
	serve := func(put http.HandlerFunc) *httptest.Server {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				put(w, r)
			}
		}))
		t.Cleanup(server.Close)
		return server
	}
	first := serve(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	second := serve(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		json.NewEncoder(w).Encode(adminapi.NewError(protocols.NoQuorum, "refused", ""))
	})
	for _, isFirstUp := range []bool{true, false} {
		if !isFirstUp {
			first.Close()
		}
		err := Ensemble{{Admin: first.URL}, {Admin: second.URL}}.TransferLeadership(t.Context(), 2)
		if failure, ok := errors.AsType[*OperationError](err); !ok || failure.Inconclusive != isFirstUp {
			t.Errorf("the first server is up: %t; the error is %#v", isFirstUp, err)
		}
	}
}
