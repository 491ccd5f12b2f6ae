package adminapi

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// TestNodeDiesAfterReceivingARequest checks that the outcome is unknown, although net/http resends the
// request and reports only that it could not connect. A node that was dead before has received nothing.
func TestNodeDiesAfterReceivingARequest(t *testing.T) {
	node := httptest.NewUnstartedServer(nil)
	node.Config.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			node.Listener.Close()
			panic(http.ErrAbortHandler)
		}
	})
	node.Start()
	defer node.Close()
	for _, wantsUnknown := range []bool{true, false} {
		err := Reconfigure(t.Context(), []string{node.URL}, []protocols.NodeID{1, 2}, RetryOptions{SingleRound: true})
		if err == nil || errors.Is(err, tcp.ErrUnknown) != wantsUnknown {
			t.Errorf("the error is %v; should the outcome be unknown? %t", err, wantsUnknown)
		}
	}
}
