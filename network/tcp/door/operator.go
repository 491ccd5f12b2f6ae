package door

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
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

// readAnswer reads what a node answered.
func readAnswer(response *http.Response, into any) error {
	content, err := io.ReadAll(io.LimitReader(response.Body, 2*bodyMost))
	if err != nil {
		return err
	}
	if response.StatusCode == http.StatusOK {
		return json.Unmarshal(content, into)
	}
	var fault Fault
	if err := json.Unmarshal(content, &fault); err != nil || fault.Kind == "" {
		return fmt.Errorf("%s: %.200s", response.Status, content)
	}
	return &fault
}

// AskStatus asks a node for its status, at its admin address or its door for clients.
func AskStatus(ctx context.Context, node string) (s Status, err error) {
	answer, err := ask(ctx, http.MethodGet, node, "/v1/status", "", nil)
	if err != nil {
		return s, err
	}
	defer answer.Close()
	return s, json.NewDecoder(answer).Decode(&s)
}

// Ask is Operate for an answer in JSON, of which it reads the first object.
func Ask(ctx context.Context, method string, admins []string, path string, body io.ReadSeeker, into any) error {
	answer, err := Operate(ctx, method, admins, path, body)
	if err != nil {
		return err
	}
	defer answer.Close()
	return json.NewDecoder(answer).Decode(into)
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

// ask makes one request, under a name if it is not "". An error that is a *Fault is the node's own.
func ask(ctx context.Context, method, node, path, name string, body io.ReadSeeker) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+node+path, nil)
	if err != nil {
		return nil, err
	}
	if body != nil {
		if _, err := body.Seek(0, io.SeekStart); err != nil {
			return nil, err
		}
		request.Body = io.NopCloser(body)
		if small, ok := body.(*bytes.Reader); ok && small.Len() == 0 {
			request.Body = http.NoBody
		} else if ok {
			request.ContentLength = int64(small.Len())
			request.GetBody = func() (io.ReadCloser, error) {
				_, err := small.Seek(0, io.SeekStart)
				return io.NopCloser(small), err
			}
		} else {
			request.Header.Set("Expect", "100-continue") // a cluster that has keys says so before
		}
	}
	// If a connection has broken since its last use, a named request is retried. So is one
	// that needs no name, which carries the header without a value.
	switch name {
	case "":
		request.Header[nameHeader] = []string{}
	case unrepeatable:
	default:
		request.Header.Set(nameHeader, name)
	}
	response, err := web.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		return nil, readAnswer(response, nil)
	}
	return response.Body, nil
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
func operate(ctx context.Context, method, admin, path string, name string, body io.ReadSeeker) (io.ReadCloser, error) {
	alive, cancel := context.WithTimeout(ctx, aliveWithin)
	defer cancel()
	answer, err := ask(alive, http.MethodGet, admin, "/healthz", "", nil)
	if err != nil {
		return nil, unasked{err}
	}
	answer.Close()
	return ask(ctx, method, admin, path, name, body)
}

// Operate sends a request to the nodes' operator addresses, one after another until one answers,
// for up to operateWithin. The request must be safe to repeat. An error may be a *Fault.
func Operate(ctx context.Context, method string, admins []string, path string, body io.ReadSeeker) (answer io.ReadCloser, err error) {
	patience, cancel := context.WithTimeout(ctx, operateWithin)
	defer cancel()
	err = NewClient(admins, ClientOptions{}).retry(patience, false, func(admin string) error {
		answer, err = operate(ctx, method, admin, path, "", body)
		return err
	})
	return answer, err
}

// Reconfigure requests new members at the nodes' operator addresses, one after another
// until one answers. All attempts use the same request name, so that the members change
// once, whatever breaks. The error means the same as for Do.
func (c *Client) Reconfigure(ctx context.Context, admins []string, members []protocols.NodeID) error {
	body, err := json.Marshal(Members{members})
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	opened, err := Operate(ctx, http.MethodPost, admins, "/v1/session", nil)
	if err != nil {
		return err
	}
	defer opened.Close()
	var given Session
	if err := json.NewDecoder(opened).Decode(&given); err != nil {
		return err
	}
	name := given.Session + "/1"
	return NewClient(admins, ClientOptions{Once: c.once}).retry(ctx, true, func(admin string) error {
		ctx, cancel := context.WithTimeout(ctx, c.attempt)
		defer cancel()
		return done(operate(ctx, http.MethodPut, admin, "/members", name, bytes.NewReader(body)))
	})
}

// TransferLeadership asks the leader, at its operator address, to hand over to another
// node. After any error but a *Fault with Done "no", that node may lead anyway.
func TransferLeadership(ctx context.Context, admin string, to protocols.NodeID) error {
	body, err := json.Marshal(Leader{to})
	if err != nil {
		return err
	}
	return done(operate(ctx, http.MethodPut, admin, "/leader", "", bytes.NewReader(body)))
}

// Reload asks a node, at its operator address, to continue with the peers now in its
// configuration file. It returns when the node has restarted.
func Reload(ctx context.Context, admin string) error {
	return done(operate(ctx, http.MethodPost, admin, "/reload", "", nil))
}

// done discards an answer that is only an acknowledgement.
func done(answer io.ReadCloser, err error) error {
	if err == nil {
		err = answer.Close()
	}
	return err
}
