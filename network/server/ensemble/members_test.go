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

// serve starts a server that is alive, and handles PUT requests with put.
func serve(t *testing.T, put http.HandlerFunc) *httptest.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			put(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server
}

// TestRefusedTransfer checks that a refusal is the outcome only if no earlier server may have made the transfer.
func TestRefusedTransfer(t *testing.T) {
	first := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	second := serve(t, func(w http.ResponseWriter, _ *http.Request) {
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

func TestTransferThatTimesOutIsInconclusive(t *testing.T) {
	leader := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusGatewayTimeout)
		json.NewEncoder(w).Encode(adminapi.NewUnknownError(adminapi.Timeout, "late", ""))
	})
	err := Ensemble{{Admin: leader.URL}}.TransferLeadership(t.Context(), 2)
	if failure, ok := errors.AsType[*OperationError](err); !ok || !failure.Inconclusive {
		t.Errorf("the error is %#v", err)
	}
}
