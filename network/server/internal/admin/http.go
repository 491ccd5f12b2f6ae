package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// An endpoint serves a request, and returns the value that is to be sent as JSON.
type endpoint func(*request) (any, error)

// request is an HTTP request together with what its endpoint needs to serve it.
type request struct {
	*http.Request
	w http.ResponseWriter
	// driver is the event loop that was running the node when the request arrived.
	driver *tcp.Driver
	// heldSlots is the semaphore for large requests and responses that the request holds, or nil.
	heldSlots chan struct{}
}

// responseWritten is a marker that an HTTP handler returns in place of a result, to say that it has
// already written the response itself.
type responseWritten struct{}

// ioTimeout is how long a client may take to read a response, or to send one part of a backup.
const ioTimeout = 30 * time.Second

// Only a few large requests and responses are handled at once, so that they cannot exhaust the memory,
// however many connections there are.
const (
	// minLargeBytes is the size from which a request body or a response counts as large.
	minLargeBytes = 64 << 10
	// maxLargeRequests is how many requests with a large body or response are handled at once.
	maxLargeRequests = 8
	// largeSlotTimeout is how long a request with a large body or response waits for its turn.
	largeSlotTimeout = 10 * time.Second
)

// acquireLargeSlot limits how many large HTTP requests and responses are handled at once. If size,
// in bytes, is large or unknown (-1), it acquires a semaphore, which is released when the response
// to r has been written. It returns a "busy" error if the wait is too long.
func (s *Service) acquireLargeSlot(r *request, size int64) error {
	if r.heldSlots != nil || size >= 0 && size < minLargeBytes {
		return nil
	}
	slots := s.largeSlots
	if tcp.IsOperator(r.Context()) {
		slots = s.operatorSlots
	}
	select {
	case slots <- struct{}{}:
		r.heldSlots = slots
		return nil
	case <-time.After(largeSlotTimeout):
	case <-r.Context().Done():
	}
	return busyError("too many large requests are in flight")
}

// busyError returns the error for a request that is rejected because the node is overloaded.
func busyError(message string) *adminapi.Error {
	return adminapi.NewError(adminapi.Busy, message, "retry in a second, or at another node")
}

// stoppedError returns the error for a request that arrives while the node is starting, restarting
// or stopping.
func stoppedError() *adminapi.Error {
	return adminapi.NewError(adminapi.Stopped, "the node is starting or stopping", "try another node")
}

// handle returns an HTTP handler for an endpoint whose request body has at most adminapi.MaxBodyBytes.
func (s *Service) handle(serve endpoint) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, adminapi.MaxBodyBytes)
		s.respond(&request{Request: r, w: w}, func(r *request) (any, error) {
			if err := s.acquireLargeSlot(r, r.ContentLength); err != nil {
				return nil, err
			}
			return serve(r)
		})
	})
}

// respond calls an endpoint, and writes its result or its error as JSON.
func (s *Service) respond(r *request, serve endpoint) {
	defer func() {
		if r.heldSlots != nil {
			<-r.heldSlots
		}
	}()
	var result any
	err := error(stoppedError())
	if r.driver = s.node.Driver(); r.driver != nil {
		result, err = serve(r)
	} else if reason := s.startDelay.Load(); reason != nil && *reason != "" {
		err = adminapi.NewError(adminapi.Stopped, *reason, "try another node")
	}
	if _, written := result.(responseWritten); written {
		return
	}
	if err == nil {
		s.writeJSON(r.w, http.StatusOK, result)
		return
	}
	apiError := toAPIError(err)
	s.metrics.requestErrors.increment("error", apiError.Kind)
	s.writeError(r.w, apiError)
}

// writeError writes an error response, with the HTTP status and the headers that its kind calls for.
func (s *Service) writeError(w http.ResponseWriter, apiError *adminapi.Error) {
	switch apiError.Kind {
	case adminapi.Busy:
		w.Header().Set("Retry-After", "1")
	case adminapi.Unauthorized:
		w.Header().Set("WWW-Authenticate", `Basic realm="quorumlab"`)
	}
	s.writeJSON(w, cmp.Or(httpStatuses[apiError.Kind], http.StatusBadRequest), apiError)
}

// writeJSON writes a response whose body is the JSON form of a value.
func (s *Service) writeJSON(w http.ResponseWriter, status int, body any) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(ioTimeout)) // Not every writer supports deadlines.
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(body); err != nil {
		s.config.Log.Debug("a response could not be written", "error", err)
	}
}

// httpStatuses maps each adminapi.Error.Kind to its HTTP status code.
var httpStatuses = map[string]int{
	adminapi.BadRequest: 400, adminapi.Unauthorized: 401, adminapi.Forbidden: 403, adminapi.NotFound: 404,
	protocols.Conflict: 409, protocols.Aborted: 409, protocols.SessionExpired: 410, adminapi.Compacted: 410,
	adminapi.TooLarge: 413, adminapi.Busy: 429, protocols.Unsupported: 501,
	protocols.NoQuorum: 503, protocols.NotLeader: 503, protocols.NotCaughtUp: 503, adminapi.Stopped: 503, adminapi.Timeout: 504,
}

// toAPIError returns the error that the client gets for err. An error that does not wrap an
// *adminapi.Error is blamed on the request.
func toAPIError(err error) *adminapi.Error {
	if apiError, ok := errors.AsType[*adminapi.Error](err); ok {
		return apiError
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return adminapi.NewError(adminapi.TooLarge, err.Error(), "")
	}
	return adminapi.NewError(adminapi.BadRequest, err.Error(), "")
}

// decodeBody decodes the request's body into v. The body must be exactly one JSON object, without
// unknown fields.
func (r *request) decodeBody(v any) error {
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(v); err != nil {
		return fmt.Errorf("the body: %w", err)
	}
	if decoder.More() {
		return errors.New("the body continues after its JSON object")
	}
	return nil
}

// setReadDeadline replaces the deadline for reading the HTTP request. Passing the zero time removes
// the deadline. The handler of a request that has been read completely can then run for longer than
// the HTTP server's read timeout without being canceled.
func (r *request) setReadDeadline(deadline time.Time) {
	http.NewResponseController(r.w).SetReadDeadline(deadline) // Not every writer supports deadlines.
}

// The default and the maximum of the query parameter timeout, which bounds the wait for the node.
const (
	defaultTimeout = 10 * time.Second
	maxTimeout     = time.Minute
)

// withTimeout returns the request's context, with the time limit that the URL's query parameter
// "timeout" asks for, or a default one.
func (r *request) withTimeout() (context.Context, context.CancelFunc, error) {
	text := cmp.Or(r.URL.Query().Get("timeout"), defaultTimeout.String())
	timeout, err := time.ParseDuration(text)
	if err != nil || timeout <= 0 || timeout > maxTimeout {
		return nil, nil, fmt.Errorf("timeout is %q: use a duration such as 500ms or 5s, at most %v", text, maxTimeout)
	}
	r.setReadDeadline(time.Time{})
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	return ctx, cancel, nil
}

// plainTextHandler returns an HTTP handler that calls f and responds "ok". If f fails, the response
// is the error's text, with the HTTP status errorStatus.
func plainTextHandler(f func(context.Context) error, errorStatus int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := f(r.Context()); err != nil {
			http.Error(w, err.Error(), errorStatus)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}
