package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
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
			return RestoreSubtree(t.Context(), a, strings.NewReader(""), "/a", tree.Choices{}, false)
		},
		"all": func(a []string) (RestoreResult, error) { return Restore(t.Context(), a, strings.NewReader(""), 0) },
	} {
		var received atomic.Int32
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			switch {
			case r.Method == http.MethodGet || r.URL.Query().Has("dry-run") || r.URL.Query().Has("prepare") || r.URL.Query().Has("latest"):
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

// withPausedNode returns a context in which requests reach a node that answers one probe, sends reply on the next
// request, and then only receives, as the kernel does for a paused process. It must run in a synctest bubble.
func withPausedNode(t *testing.T, reply string) context.Context {
	var isPaused atomic.Bool
	transport := httpClient.Transport.(*http.Transport).Clone()
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		client, node := net.Pipe()
		t.Cleanup(func() { node.Close() })
		if isPaused.Swap(true) {
			go io.Copy(io.Discard, node)
			return client, nil
		}
		go func() {
			for _, response := range []string{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", reply} {
				node.Read(make([]byte, 4096))
				io.WriteString(node, response)
			}
			io.Copy(io.Discard, node)
		}()
		return client, nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)
	return context.WithValue(ctx, clientKey{}, &http.Client{Transport: transport})
}

func TestClientGivesUpOnAPausedNode(t *testing.T) {
	for _, reply := range []string{"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"} {
		synctest.Test(t, func(t *testing.T) {
			ctx := withPausedNode(t, reply)
			backup, err := OpenBackup(ctx, []string{"node"}, false)
			if err == nil {
				_, err = io.ReadAll(backup)
				backup.Close()
			}
			if err == nil || ctx.Err() != nil {
				t.Errorf("after the reply %q, the client has not given up by itself: %v", reply, err)
			}
		})
	}
}

func TestClientGivesUpOnAVanishedHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withPausedNode(t, "")
		transport := ctx.Value(clientKey{}).(*http.Client).Transport.(*http.Transport)
		dial := transport.DialContext
		var hasDialed atomic.Bool
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			if hasDialed.Swap(true) {
				return nil, &net.OpError{Op: "dial", Err: errors.New("no route to host")}
			}
			return dial(ctx, network, address)
		}
		if _, err := OpenBackup(ctx, []string{"node"}, false); err == nil || ctx.Err() != nil {
			t.Errorf("the client has not given up by itself: %v", err)
		}
	})
}

// slowLink is a transport on which only a backup gets through, at one byte a second.
type slowLink struct{ hasProbed atomic.Bool }

func (l *slowLink) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/healthz" && l.hasProbed.Swap(true) {
		return nil, &net.OpError{Op: "dial", Err: errors.New("i/o timeout")}
	}
	var body io.Reader = slowReader{r.Context(), strings.NewReader(strings.Repeat(" ", 60))}
	if r.Body != nil {
		body = slowReader{r.Context(), r.Body}
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(body)}, nil
}

type slowReader struct {
	ctx context.Context
	io.Reader
}

func (s slowReader) Read(b []byte) (int, error) {
	if !tcp.Sleep(s.ctx, time.Second) {
		return 0, s.ctx.Err()
	}
	return s.Reader.Read(b[:1])
}

func TestTransferOnAFullLinkGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		onSlowLink := func() context.Context {
			return context.WithValue(t.Context(), clientKey{}, &http.Client{Transport: new(slowLink)})
		}
		backup, err := OpenBackup(onSlowLink(), []string{"node"}, false)
		if err == nil {
			_, err = io.ReadAll(backup)
			backup.Close()
		}
		if err != nil {
			t.Errorf("download: %v", err)
		}
		echoed := strings.NewReader(strings.Repeat(" ", 60) + "{}")
		if _, err := RestoreSubtree(onSlowLink(), []string{"node"}, echoed, "/a", tree.Choices{}, true); err != nil {
			t.Errorf("upload: %v", err)
		}
	})
}
