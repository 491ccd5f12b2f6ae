package door

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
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

// AskStatus asks a node who and how it is, at its admin address or its door for clients.
func AskStatus(ctx context.Context, node string) (s Status, err error) {
	answer, err := ask(ctx, http.MethodGet, node, "/v1/status", "", nil)
	if err != nil {
		return s, err
	}
	defer answer.Close()
	return s, json.NewDecoder(answer).Decode(&s)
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
	// Over a connection that has broken since it was used last what has a name is asked again, and
	// so is what needs none, for which the header is there without a value.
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

// operateWithin is for how long nodes may be starting, or have no leader; aliveWithin is how soon
// one answers that runs.
const (
	operateWithin = 5 * time.Second
	aliveWithin   = 2 * time.Second
)

// unasked is the error of a node that stands still or is gone, and so was asked nothing.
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

// Operate asks something at the operators' addresses of nodes, of one after the other until one
// answers, for operateWithin. It must do no harm to ask twice. An error may be a *Fault.
func Operate(ctx context.Context, method string, admins []string, path string, body io.ReadSeeker) (answer io.ReadCloser, err error) {
	patience, cancel := context.WithTimeout(ctx, operateWithin)
	defer cancel()
	err = NewClient(admins, ClientOptions{}).retry(patience, false, func(admin string) error {
		answer, err = operate(ctx, method, admin, path, "", body)
		return err
	})
	return answer, err
}

// Reconfigure asks for other members at the operators' addresses of nodes, of one after the other
// until one answers. All of them are asked under one name of the client's, so that the members
// change once, whatever breaks. The error tells the same as that of Do.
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

// TransferLeadership asks the node that leads, at its operators' address, to have another lead.
// After an error that is no *Fault with Done "no" that one may lead all the same.
func TransferLeadership(ctx context.Context, admin string, to protocols.NodeID) error {
	body, err := json.Marshal(Leader{to})
	if err != nil {
		return err
	}
	return done(operate(ctx, http.MethodPut, admin, "/leader", "", bytes.NewReader(body)))
}

// Reload asks a node, at its operators' address, to go on with the peers that its
// configuration file has now. It returns when the node has begun anew.
func Reload(ctx context.Context, admin string) error {
	return done(operate(ctx, http.MethodPost, admin, "/reload", "", nil))
}

// done drops an answer that says no more than that there is one.
func done(answer io.ReadCloser, err error) error {
	if err == nil {
		err = answer.Close()
	}
	return err
}
