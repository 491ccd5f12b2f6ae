package adminapi

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// httpClient keeps idle connections to nodes. Its dial timeout is short, so that a client soon moves on
// from a machine that is down.
var httpClient = &http.Client{Transport: &http.Transport{
	DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return tcp.Dial(ctx, network, address)
	},
	MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute, ExpectContinueTimeout: time.Second, DisableCompression: true,
}}

// LoginVariable is the environment variable from which the command-line tools take the login
// (NAME:PASSWORD), both for the admin API and for the client port.
const LoginVariable = "QUORUMLAB_LOGIN"

// loginKey is the context key under which WithLogin stores the credentials for requests to the
// admin API.
type loginKey struct{}

// WithLogin returns a context that makes requests to a node's admin API authenticate with the given
// login, in the form NAME:PASSWORD. An empty login adds nothing. Alternatively, a login can be
// given in the node's address, as in NAME:PASSWORD@host:port.
func WithLogin(ctx context.Context, login string) context.Context {
	if login == "" {
		return ctx
	}
	return context.WithValue(ctx, loginKey{}, login)
}

// clientKey is the context key under which WithTLS stores an HTTP client.
type clientKey struct{}

// WithTLS returns a context in which requests to addresses of the form https://host:port use the given
// configuration, instead of the system's certificate authorities and no client certificate.
func WithTLS(ctx context.Context, config *tls.Config) context.Context {
	transport := httpClient.Transport.(*http.Transport).Clone()
	transport.TLSClientConfig = config
	return context.WithValue(ctx, clientKey{}, &http.Client{Transport: transport})
}

// request describes an HTTP request to a node, and where its response is to be stored.
type request struct {
	method, path string
	// changesData makes sendToAny report an unknown outcome if a response is lost.
	changesData bool
	// idempotencyKey is sent in the header Idempotency-Key, by which the cluster recognizes a
	// repetition of the request. It may be "".
	idempotencyKey string
	// body is sent as JSON, unless it is nil or an io.ReaderAt, whose bytes are sent as they are.
	body any
	// response says where to store the response. If it is an *io.ReadCloser, it receives the whole
	// body, which the caller must close. Any other pointer receives the decoded first JSON object
	// of the body. If it is nil, nothing is stored.
	response any
	// onHeader, if not nil, is called with the header of the response.
	onHeader func(http.Header)
}

// notSentError wraps the error of a request that certainly did not reach its node.
type notSentError struct{ error }

// Unwrap returns the reason why the request was not sent.
func (e notSentError) Unwrap() error { return e.error }

// IsOutcomeUnknown reports whether one attempt that has failed with err may have had an effect.
func IsOutcomeUnknown(err error) bool {
	apiError, isAPIError := errors.AsType[*Error](err)
	_, notSent := errors.AsType[notSentError](err)
	return !notSent && (!isAPIError || apiError.IsOutcomeUnknown())
}

// send sends the request to one node. If the node itself rejects it, the error is an *Error.
func (r request) send(ctx context.Context, address string) error {
	var body io.Reader
	header := http.Header{}
	if file, ok := r.body.(io.ReaderAt); ok {
		body = io.NewSectionReader(file, 0, math.MaxInt64)
		header.Set("Expect", "100-continue") // The node can reject a backup before it is uploaded.
	} else if r.body != nil {
		text, _ := json.Marshal(r.body) // The bodies are plain data.
		body = bytes.NewReader(text)
	}
	if !strings.HasPrefix(address, "http://") && !strings.HasPrefix(address, "https://") {
		address = "http://" + address
	}
	httpRequest, err := http.NewRequestWithContext(ctx, r.method, address+r.path, body)
	if err != nil {
		return notSentError{err}
	}
	httpRequest.Header = header
	if r.idempotencyKey != "" {
		header.Set(IdempotencyHeader, r.idempotencyKey)
		// Otherwise net/http would resend the request if its connection breaks, and hide that the first one may have had its effect.
		httpRequest.GetBody = nil
	}
	if login, ok := ctx.Value(loginKey{}).(string); ok {
		name, password, _ := strings.Cut(login, ":")
		httpRequest.SetBasicAuth(name, password)
	}
	client, _ := ctx.Value(clientKey{}).(*http.Client)
	response, err := cmp.Or(client, httpClient).Do(httpRequest)
	if opError, ok := errors.AsType[*net.OpError](err); ok && opError.Op == "dial" {
		return notSentError{err}
	} else if err != nil {
		return err
	}
	if r.onHeader != nil {
		r.onHeader(response.Header)
	}
	return r.readResponse(response)
}

// readResponse reads a node's HTTP response to the admin request r. If the status is 200, it stores
// the body in the variable that r.response points to. For any other status it returns an error.
func (r request) readResponse(response *http.Response) error {
	if stream, ok := r.response.(*io.ReadCloser); ok && response.StatusCode == http.StatusOK {
		*stream = response.Body
		return nil
	}
	defer response.Body.Close()
	body := io.LimitReader(response.Body, 2*MaxBodyBytes)
	if response.StatusCode != http.StatusOK {
		var apiError Error
		if text, _ := io.ReadAll(body); json.Unmarshal(text, &apiError) != nil || apiError.Kind == "" {
			return fmt.Errorf("%s: %.200s", response.Status, bytes.TrimSpace(text))
		}
		return &apiError
	}
	// Reading the body to its end lets the connection be reused. After a GET that is not worth it,
	// because a whole backup may follow the first object.
	if r.method != http.MethodGet {
		defer io.Copy(io.Discard, body)
	}
	if r.response == nil {
		return nil
	}
	return json.NewDecoder(body).Decode(r.response)
}

// probeTimeout is how long a node gets to answer the cheap request that tests whether it is alive.
const probeTimeout = 2 * time.Second

// sendIfAlive sends the request only if the node at address first answers a GET of probePath in
// time. This keeps a request that may take long, or that must not be repeated, from getting stuck
// at a paused node. If the answer leads to an OwnerLogin, the request carries that.
func (r request) sendIfAlive(ctx context.Context, address, probePath string) error {
	probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var reached net.Addr
	probeCtx = httptrace.WithClientTrace(probeCtx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reached = c.Conn.RemoteAddr() }})
	var owner OwnerLogin
	findOwner := func(header http.Header) { owner = readOwnerLogin(header.Get(OwnerFolderHeader)) }
	if err := (request{method: http.MethodGet, path: probePath, onHeader: findOwner}).send(probeCtx, address); err != nil {
		return notSentError{err}
	}
	if owner != "" {
		ctx = WithLogin(ctx, owner.At(reached))
		if !strings.HasPrefix(address, "https://") { // The next time, a name may lead to somebody else.
			address = (&url.URL{Scheme: "http", Host: reached.String()}).String()
		}
	}
	return r.send(ctx, address)
}

// silenceTimeout is how long a node that works on a request may neither answer a probe nor transfer data.
const silenceTimeout = 20 * time.Second

// sendWhileAlive is like sendIfAlive, but goes on probing until the response has been read. A backup or a restore
// may take any time, so no timeout could tell it from a node that has paused, whose connections stay open.
// A transfer may leave no room on its link for probes, so its own progress counts too.
func (r request) sendWhileAlive(ctx context.Context, address string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(silenceTimeout, func() { cancel(fmt.Errorf("the node has been silent for %v", silenceTimeout)) })
	onProgress := func() { timer.Reset(silenceTimeout) }
	go func() {
		defer timer.Stop()
		for tcp.Sleep(ctx, probeTimeout) {
			err := request{method: http.MethodGet, path: "/healthz"}.send(ctx, address)
			if _, isUnreachable := errors.AsType[notSentError](err); !isUnreachable {
				onProgress()
			}
		}
	}()
	if file, ok := r.body.(io.ReaderAt); ok {
		r.body = watchedUpload{file, onProgress}
	}
	err := r.sendIfAlive(ctx, address, "/healthz")
	if stream, ok := r.response.(*io.ReadCloser); ok && err == nil {
		*stream = watchedDownload{*stream, onProgress, cancel}
	} else {
		cancel(nil)
	}
	return err
}

// watchedUpload is the body of a request, which reports each read.
type watchedUpload struct {
	io.ReaderAt
	onRead func()
}

// ReadAt implements io.ReaderAt.
func (u watchedUpload) ReadAt(b []byte, offset int64) (int, error) {
	u.onRead()
	return u.ReaderAt.ReadAt(b, offset)
}

// watchedDownload is the body of a response, which reports each read. Close also cancels the context of its request.
type watchedDownload struct {
	io.ReadCloser
	onRead func()
	cancel context.CancelCauseFunc
}

// Read implements io.Reader.
func (d watchedDownload) Read(b []byte) (int, error) {
	d.onRead()
	return d.ReadCloser.Read(b)
}

// Close implements io.Closer.
func (d watchedDownload) Close() error {
	defer d.cancel(nil)
	return d.ReadCloser.Close()
}

// The bounds of the exponential backoff after a request has failed at every node, before the nodes
// are tried again.
const (
	minBackoff = 5 * time.Millisecond
	maxBackoff = 200 * time.Millisecond
)

// transientKinds are the kinds of Error after which another attempt may succeed.
var transientKinds = []string{protocols.NoQuorum, protocols.NotLeader, protocols.NotCaughtUp, Stopped, Busy, Timeout}

// failover tries a request at one node after another.
type failover struct {
	addresses []string
	options   RetryOptions
	// next counts the failed attempts. The next attempt goes to addresses[next%len(addresses)].
	next int
}

// try calls the function attempt with one node's address after another, until a call succeeds or
// fails for a permanent reason, or ctx is canceled. If unsafeToRepeat is true, it also stops after
// a call whose outcome is unknown. If no call succeeds, outcomeUnknown says whether any of the
// calls may have had an effect.
func (f *failover) try(ctx context.Context, unsafeToRepeat bool, attempt func(address string) error) (outcomeUnknown bool, err error) {
	var cause error // A node's own Error explains more than a connection error, so it takes precedence.
	for attempts, backoff := 1, minBackoff; ; attempts++ {
		if err = attempt(f.addresses[f.next%len(f.addresses)]); err == nil {
			return false, nil
		}
		apiError, isAPIError := errors.AsType[*Error](err)
		outcomeUnknown = outcomeUnknown || IsOutcomeUnknown(err)
		if cause == nil || isAPIError {
			cause = err
		}
		if isAPIError && !slices.Contains(transientKinds, apiError.Kind) {
			return outcomeUnknown, err
		}
		if f.next++; outcomeUnknown && unsafeToRepeat {
			return true, err
		}
		endsRound := attempts%len(f.addresses) == 0
		if ctx.Err() != nil || endsRound && (f.options.SingleRound || !tcp.Sleep(ctx, backoff)) {
			if len(f.addresses) == 1 {
				return outcomeUnknown, fmt.Errorf("the node does not serve: %w", cause)
			}
			return outcomeUnknown, fmt.Errorf("no node serves: %w", cause)
		}
		if endsRound {
			backoff = min(2*backoff, maxBackoff)
		}
		if f.options.OnRetry != nil {
			f.options.OnRetry(f.next%len(f.addresses), err)
		}
	}
}

// RetryOptions say how a request is retried. The zero value retries until the context is canceled.
type RetryOptions struct {
	// AttemptTimeout is how long one node gets to answer. The default is 2 s.
	AttemptTimeout time.Duration
	// SingleRound sends a request to each node at most once, starting with the first node, as a
	// simulated client does.
	SingleRound bool
	// OnRetry, if not nil, is called when an attempt has failed with err, before the address with the index next is tried.
	OnRetry func(next int, err error)
}

// attemptTimeout returns how long one node gets to answer a request: o.AttemptTimeout, or the
// default if that is not set.
func (o RetryOptions) attemptTimeout() time.Duration { return cmp.Or(o.AttemptTimeout, 2*time.Second) }
