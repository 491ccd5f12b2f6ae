package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"quorumlab/protocols"
)

// This file asks nodes in HTTP.

// web keeps connections to nodes. A machine that is gone is noticed soon.
var web = &http.Client{Transport: &http.Transport{
	DialContext:         (&net.Dialer{Timeout: time.Second}).DialContext,
	MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute, ExpectContinueTimeout: time.Second, DisableCompression: true,
}}

// LoginVariable is the environment variable from which commands take the login for the admin address.
const LoginVariable = "QUORUMLAB_LOGIN"

type loginKey struct{}

// WithLogin returns a context whose requests to nodes carry a login, NAME:PASSWORD, unless that is "".
func WithLogin(ctx context.Context, login string) context.Context {
	if login == "" {
		return ctx
	}
	return context.WithValue(ctx, loginKey{}, login)
}

// question is a request to a node, and says where the answer goes.
type question struct {
	method, path string
	// name, unless it is "", lets the request be repeated.
	name string
	// body is sent as JSON, unless it is nil or a file (io.ReaderAt).
	body any
	// into, unless it is nil, gets the first JSON object of the answer. An *io.ReadCloser gets all of it, to be closed.
	into any
}

// ask asks one node. An error that is a *Fault is the node's own.
func (q question) ask(ctx context.Context, node string) error {
	var body io.Reader
	header := http.Header{}
	if file, ok := q.body.(io.ReaderAt); ok {
		body = io.NewSectionReader(file, 0, math.MaxInt64)
		header.Set("Expect", "100-continue") // a cluster that has keys says so before
	} else if q.body != nil {
		text, _ := json.Marshal(q.body) // plain data
		body = bytes.NewReader(text)
	}
	// If a connection has broken since its last use, a named request is retried. So is one
	// that needs no name, which carries the header without a value.
	if q.name != unrepeatable {
		header[nameHeader] = strings.Fields(q.name)
	}
	request, err := http.NewRequestWithContext(ctx, q.method, "http://"+node+q.path, body)
	if err != nil {
		return err
	}
	request.Header = header
	if login, ok := ctx.Value(loginKey{}).(string); ok {
		name, password, _ := strings.Cut(login, ":")
		request.SetBasicAuth(name, password)
	}
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	if whole, ok := q.into.(*io.ReadCloser); ok && response.StatusCode == http.StatusOK {
		*whole = response.Body
		return nil
	}
	defer response.Body.Close()
	answer := io.LimitReader(response.Body, 2*bodyMost)
	if response.StatusCode != http.StatusOK {
		var fault Fault
		if text, _ := io.ReadAll(answer); json.Unmarshal(text, &fault) != nil || fault.Kind == "" {
			return fmt.Errorf("%s: %.200s", response.Status, text)
		}
		return &fault
	}
	// Reading the answer to its end lets the connection be reused. After a GET that is not
	// worth it: a whole backup may follow the first object.
	if q.method != http.MethodGet {
		defer io.Copy(io.Discard, answer)
	}
	if q.into == nil {
		return nil
	}
	return json.NewDecoder(answer).Decode(q.into)
}

// AskStatus asks a node for its status, at its admin address or its door for clients.
func AskStatus(ctx context.Context, node string) (s Status, err error) {
	err = question{method: http.MethodGet, path: "/v1/status", into: &s}.ask(ctx, node)
	return s, err
}

// AskEach sends the same GET request to several nodes at once; answers and errors are in their order.
func AskEach[T any](ctx context.Context, admins []string, path string) ([]T, []error) {
	answers, errs := make([]T, len(admins)), make([]error, len(admins))
	var all sync.WaitGroup
	for i := range admins {
		all.Go(func() { errs[i] = Ask(ctx, http.MethodGet, admins[i:i+1], path, nil, &answers[i]) })
	}
	all.Wait()
	return answers, errs
}

// operateWithin is how long nodes may be starting or have no leader; aliveWithin is how
// soon a running node answers.
const (
	operateWithin = 5 * time.Second
	aliveWithin   = 2 * time.Second
)

// unasked is the error for a node that is paused or gone, and so was not asked.
type unasked struct{ error }

// operate asks a node something at its operators' address. That may take long, so it finds out
// first whether the node runs.
func (q question) operate(ctx context.Context, admin string) error {
	alive, cancel := context.WithTimeout(ctx, aliveWithin)
	defer cancel()
	if err := (question{method: http.MethodGet, path: "/healthz"}).ask(alive, admin); err != nil {
		return unasked{err}
	}
	return q.ask(ctx, admin)
}

// Ask sends a request to the nodes' operator addresses, one after another until one answers, for up
// to operateWithin. The request must be safe to repeat; its body may be nil. The first JSON object
// of the answer is decoded, unless into is an *io.ReadCloser. An error may be a *Fault.
func Ask(ctx context.Context, method string, admins []string, path string, body io.ReaderAt, into any) error {
	patience, cancel := context.WithTimeout(ctx, operateWithin)
	defer cancel()
	return NewClient(admins, ClientOptions{}).retry(patience, false, func(admin string) error {
		return question{method: method, path: path, body: body, into: into}.operate(ctx, admin)
	})
}

// Reconfigure requests new members at the nodes' operator addresses, one after another
// until one answers. All attempts use the same request name, so that the members change
// once, whatever breaks. The error means the same as for Do.
func (c *Client) Reconfigure(ctx context.Context, admins []string, members []protocols.NodeID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var given Session
	if err := Ask(ctx, http.MethodPost, admins, "/v1/session", nil, &given); err != nil {
		return err
	}
	return NewClient(admins, c.options).retry(ctx, true, func(admin string) error {
		ctx, cancel := context.WithTimeout(ctx, c.options.Attempt)
		defer cancel()
		return question{method: http.MethodPut, path: "/members", name: given.Session + "/1", body: Members{members}}.operate(ctx, admin)
	})
}

// TransferLeadership asks the leader, at its operator address, to hand over to another
// node. After any error but a *Fault with Done "no", that node may lead anyway.
func TransferLeadership(ctx context.Context, admin string, to protocols.NodeID) error {
	return question{method: http.MethodPut, path: "/leader", body: Leader{to}}.operate(ctx, admin)
}

// Reload asks a node, at its operator address, to continue with the peers now in its
// configuration file. It returns when the node has restarted.
func Reload(ctx context.Context, admin string) error {
	return question{method: http.MethodPost, path: "/reload"}.operate(ctx, admin)
}
