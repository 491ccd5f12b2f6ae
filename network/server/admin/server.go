package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/zookeeper/tree"
)

// Config is what a door needs to know.
type Config struct {
	ID                protocols.NodeID
	Cluster, Protocol string
	// Bare says that the node holds neither znodes nor a kv.Journal that a log orders. It
	// then serves commands, but has no sessions, backups or digests.
	Bare bool
	// Fixed says that its members cannot change, and that its leader cannot hand over.
	Fixed bool
	// Hosts are names of the node, beside its addresses; Login is NAME:PASSWORD, "" if nobody needs
	// one.
	Hosts []string
	Login string
	// Figures reports the figures of the service that serves clients instead of this door,
	// which is then for operators only; nil if there is none.
	Figures func(tell func(name string, value float64))
	// Counters, if not nil, reports that service's counters. A label is given as its name and its value.
	Counters func(report func(name, help string, value float64, label ...string))
	// Execute has that client service execute a gateway command, for a user with this login
	// (NAME:PASSWORD, or "").
	Execute func(ctx context.Context, login string, command kv.Command) (kv.Result, error)
	// Disk, if not nil, knows how long the current fsync has been outstanding.
	Disk *wal.Monitor
	// FailureTimeout is how long the other nodes wait for this one, or 0 if the protocol does not say.
	FailureTimeout time.Duration
	// ReportedFile, if not "", is where the door remembers which restore and which change of the
	// members it has logged, so that a restart does not log them again.
	ReportedFile string
	// OnRestored, if not nil, is called by the node's loop when the tree holds a complete backup.
	OnRestored func()
	// AwaitsRestore, if not nil, reports whether the node keeps clients away until a backup is restored.
	AwaitsRestore func() bool
	// Reload has the node read its configuration again, if not nil.
	Reload func(context.Context) error
	Log    *slog.Logger
}

// Door serves the clients and the operators of one node. It is made before the
// node's driver, which it observes, and opened when that runs.
type Door struct {
	config  Config
	metrics *metrics
	places  chan struct{} // one is taken by each request that is large, or has a large answer
	// digests are the digests at the last two marks, latest first; marked is the latest
	// mark's text, which only the loop uses.
	digests atomic.Pointer[[2]*Digest]
	marked  string
	// reported is what has been logged of restores and members. Only the loop uses it.
	reported reported
	// loaded is the progress of a restore after the last step. Only the loop uses it.
	loaded tree.Loaded
	// restoring says that the tree holds only a part of a backup.
	restoring atomic.Bool
	view      view
	callers   chan caller // the idle ones, of a bare protocol
	node      atomic.Pointer[tcp.Driver]
	// request numbers the requests that have no name of their own. It starts at random, so
	// that no two nodes, or lives, share numbers.
	request atomic.Uint64
	// secret proves which sessions the cluster issued; nil until first needed.
	secret atomic.Pointer[string]
	// transfers follows the snapshots that the node sends and receives.
	transfers *transfers
}

// New returns a door that leads nowhere yet.
func New(config Config) *Door {
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	d := &Door{config: config, metrics: newMetrics(config.ID), places: make(chan struct{}, largeMost), callers: newCallers(config.ID)}
	d.view.reign, d.view.end = context.WithCancel(context.Background())
	d.transfers = newTransfers(config.ID, config.Log)
	d.digests.Store(new([2]*Digest))
	d.loadReported()
	d.request.Store(rand.Uint64() | 1<<63) // the coordination service's own have the number of a server there
	return d
}

// Observe is to be called after every step of the node.
func (d *Door) Observe(step tcp.Step) {
	d.transfers.observe(&step)
	if persisted, ok := step.Event.(protocols.Persisted); ok {
		d.metrics.stored(persisted.Mark)
	}
	fromSnapshot := false
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Persist:
			d.metrics.handed = append(d.metrics.handed, handed{e.Mark, time.Now()})
		case protocols.Note:
			switch e.Kind { // only these cost anything
			case protocols.Role, protocols.Leading, protocols.Synchronized, notes.Promised, notes.LeaseExpired:
				d.take(e)
			case protocols.Restored:
				fromSnapshot = true
			case protocols.MembershipChanged:
				d.reportMembers(e)
				d.take(e)
			}
		}
	}
	if !d.config.Bare {
		state := held(step.Node)
		d.compare(state)
		d.reportRestore(state, fromSnapshot)
	}
}

// ObserveFsync takes note of how long the disk took to force what was written.
func (d *Door) ObserveFsync(took time.Duration) { d.metrics.synced.Update(took.Seconds()) }

// Began records who voted when the cluster began. It must be called before the node's first step.
func (d *Door) Began(members []protocols.NodeID) {
	d.take(protocols.Note{Kind: protocols.MembershipChanged, Value: protocols.Reconfigure{Members: members}})
}

// Open lets the door lead to a node.
func (d *Door) Open(node *tcp.Driver) { d.node.Store(node) }

// trees reports whether the znode tree is served.
func (d *Door) trees() bool { return d.config.Figures != nil }

// held returns the state machine that a node replicates, nil if it does not show one.
func held(node protocols.Node) protocols.StateMachine {
	if replica, ok := protocols.As[protocols.Replica](node); ok {
		return replica.StateMachine()
	}
	return nil
}

// Clients returns the gateway, to be served behind a Guard.
func (d *Door) Clients() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /v1/command", d.handle(d.command))
	if d.config.Execute == nil {
		mux.Handle("POST /v1/transaction", d.handle(d.transact))
		mux.Handle("POST /v1/session", d.handle(d.session))
	}
	mux.Handle("GET /v1/status", d.handle(d.status))
	mux.Handle("/", d.handle(func(r *request) (any, error) {
		return nil, &Fault{
			Kind: "not-found", Done: "no", Message: "no " + r.Method + " " + r.URL.Path,
			Hint: "GET, PUT or DELETE /v1/kv/KEY, POST /v1/command, /v1/transaction or /v1/session, or GET /v1/status",
		}
	}))
	keys := d.handle(d.key)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, keyPath) { // a ServeMux would take a//b for a/b
			keys.ServeHTTP(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// answered is returned by a handler that has already answered.
type answered struct{}

// bodyMost is the most bytes of a request's body: a transaction's values are no more
// than a few times that of one command.
const bodyMost = 8 << 20

// bodyWithin is how long a client may take to read an answer.
const bodyWithin = 30 * time.Second

// Only a few large requests and answers are handled at once, so that they cannot use up
// memory, however many connections there are.
const (
	largeFrom   = 64 << 10
	largeMost   = 8
	largeWithin = 10 * time.Second // how long one waits for its place
)

// enter waits for a slot if the request or answer is large, or of unknown size (-1).
func (d *Door) enter(r *request, bytes int64) error {
	if r.placed || bytes >= 0 && bytes < largeFrom {
		return nil
	}
	select {
	case d.places <- struct{}{}:
		r.placed = true
		return nil
	case <-time.After(largeWithin):
	case <-r.Context().Done():
	}
	return busy("too many large requests are under way")
}

// busy is the fault for work refused for lack of room.
func busy(message string) *Fault {
	return &Fault{Kind: "busy", Done: "no", Message: message, Hint: "ask again in a second, or another node"}
}

// handle serves requests whose bodies have bounds.
func (d *Door) handle(serve func(r *request) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, bodyMost)
		d.answer(&request{Request: r, w: w}, func(r *request) (any, error) {
			if err := d.enter(r, r.ContentLength); err != nil {
				return nil, err
			}
			return serve(r)
		})
	})
}

// answer turns what a function returns into an answer.
func (d *Door) answer(r *request, serve func(r *request) (any, error)) {
	defer func() {
		if r.placed {
			<-d.places
		}
	}()
	var result any
	err := error(stopped())
	if r.node = d.node.Load(); r.node != nil {
		result, err = serve(r)
	}
	if _, done := result.(answered); done {
		return
	}
	if err == nil {
		d.write(r.w, http.StatusOK, result)
		return
	}
	fault := faultOf(err)
	d.metrics.faults.count("error", fault.Kind)
	if fault.Kind == "busy" {
		r.w.Header().Set("Retry-After", "1")
	}
	d.write(r.w, cmp.Or(statuses[fault.Kind], http.StatusBadRequest), fault)
}

// request is an HTTP request, with the node that is to answer it.
type request struct {
	*http.Request
	w    http.ResponseWriter
	node *tcp.Driver
	// placed: it has one of the places for large requests.
	placed bool
}

// patient lets a fully read request wait beyond the read timeout: otherwise the server
// would consider the connection broken.
func (r *request) patient() {
	http.NewResponseController(r.w).SetReadDeadline(time.Time{}) // not every writer has one
}

func (d *Door) write(w http.ResponseWriter, status int, body any) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(bodyWithin)) // not every writer has one
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(body); err != nil {
		d.config.Log.Debug("an answer could not be written", "error", err)
	}
}

// statuses are the HTTP codes for the kinds of fault.
var statuses = map[string]int{
	"bad-request": 400, "unauthorized": 401, "forbidden": 403, "not-found": 404, protocols.Conflict: 409, protocols.Aborted: 409,
	protocols.SessionExpired: 410, "compacted": 410, "too-large": 413, "busy": 429, protocols.Unsupported: 501,
	protocols.NoQuorum: 503, protocols.NotLeader: 503, "stopped": 503, "timeout": 504,
}

// faultOf returns the Fault that a client gets for an error. An error that is not already a
// Fault is about what the client sent.
func faultOf(err error) *Fault {
	if fault, ok := errors.AsType[*Fault](err); ok {
		return fault
	}
	kind := "bad-request"
	if errors.As(err, new(*http.MaxBytesError)) || errors.As(err, new(errLarge)) {
		kind = "too-large"
	}
	return &Fault{Kind: kind, Done: "no", Message: err.Error()}
}

func stopped() *Fault {
	return &Fault{Kind: "stopped", Done: "no", Message: "the node is starting or stopping", Hint: "ask another node"}
}

// The longest and the usual time to wait for an answer.
const (
	timeoutUsual = 10 * time.Second
	timeoutMost  = time.Minute
)

// waiting returns a context that lasts as long as a request, which is read to its end, wants to wait.
func (r *request) waiting() (context.Context, context.CancelFunc, error) {
	text := cmp.Or(r.URL.Query().Get("timeout"), timeoutUsual.String())
	timeout, err := time.ParseDuration(text)
	if err != nil || timeout <= 0 || timeout > timeoutMost {
		return nil, nil, fmt.Errorf("timeout is %q: use a time such as 500ms or 5s, at most %v", text, timeoutMost)
	}
	r.patient()
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	return ctx, cancel, nil
}

// execute has the node execute a command under the name that the request has, if any.
func execute[R any](d *Door, r *request, kind string, command protocols.Command) (result R, err error) {
	client, request, err := d.identity(r)
	if err != nil {
		return result, err
	}
	got, err := d.ask(r, kind, client, request, command)
	result, ok := got.(R)
	if err == nil && !ok {
		err = fmt.Errorf("the node answers with a %T", got)
	}
	return result, err
}

// ask has the node execute a command, and counts it as an operation of some kind.
func (d *Door) ask(r *request, kind string, client protocols.ClientID, request uint64, command protocols.Command) (protocols.Result, error) {
	ctx, cancel, err := r.waiting()
	if err != nil {
		return nil, err
	}
	defer cancel()
	begin := time.Now()
	var a tcp.Answer
	if client != 0 || kind == "session" || kind == "load" { // a number more, or a part that was loaded, is harmless
		a = d.insist(ctx, r.node, client, request, command)
	} else {
		a = d.unnamed(ctx, r.node, command)
	}
	if err := faultOfAnswer(a); err != nil {
		return nil, err
	}
	if result, ok := a.Result.(kv.Result); ok && result.Error == kv.ResultTooLarge {
		return nil, &Fault{Kind: "too-large", Done: "unknown", Message: result.Error, Hint: "read what you need by itself"}
	}
	if d.enter(r, int64(kv.SizeOf(a.Result))) != nil {
		return nil, faultOfAnswer(tcp.Answer{Err: tcp.ErrUnknown})
	}
	d.metrics.latency.histogram("operation", kind).Update(time.Since(begin).Seconds())
	return a.Result, nil
}

// faultOfAnswer returns the client's error for a request without a result, nil if there is
// a result.
func faultOfAnswer(a tcp.Answer) error {
	switch {
	case errors.Is(a.Err, tcp.ErrBusy):
		return &Fault{Kind: "busy", Done: "no", Message: a.Err.Error()}
	case errors.Is(a.Err, tcp.ErrStopped):
		return stopped()
	case a.Err != nil:
		return &Fault{Kind: "timeout", Done: "unknown", Message: a.Err.Error(), Hint: "ask again, of another node, with the same " + nameHeader}
	case a.Refusal == protocols.SessionExpired:
		return &Fault{Kind: a.Refusal, Done: "unknown", Message: "the client's session ended; an earlier asking may have been executed", Hint: "open a new session: POST /v1/session"}
	case a.Refusal != "":
		return &Fault{Kind: a.Refusal, Done: "no", Message: refusals[a.Refusal]}
	}
	return nil
}

// refusals explains them.
var refusals = map[string]string{
	protocols.NoQuorum:    "the node has no leader, or no quorum",
	protocols.NotLeader:   "the node does not lead",
	protocols.Aborted:     "the transaction was aborted",
	protocols.Conflict:    "another command was in the way",
	protocols.Unsupported: "the protocol cannot execute such a command",
}
