package door

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/pprof"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
)

// readyWithin is how soon a node that is ready answers a read.
const readyWithin = time.Second

// Admin returns the operators' handler, behind a Guard.
func (d *Door) Admin() http.Handler {
	mux := http.NewServeMux()
	bare, fixed := d.config.Bare, d.config.Fixed
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		node := d.node.Load()
		if node == nil {
			http.Error(w, "starting", http.StatusServiceUnavailable)
			return
		}
		select {
		case <-node.Done():
			http.Error(w, "the node has stopped", http.StatusServiceUnavailable)
		default:
			fmt.Fprintln(w, "ok")
		}
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := d.ready(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("GET /v1/status", d.handle(d.status))                                           // as the clients have it: they may speak another protocol
	mux.Handle("POST /v1/session", d.handle(d.unless(fixed, "changes of members", d.session))) // which it names
	mux.Handle("PUT /members", d.handle(d.unless(fixed, "changes of members", d.reconfigure)))
	mux.Handle("PUT /leader", d.handle(d.unless(fixed, "handover of leadership", d.transfer)))
	mux.HandleFunc("POST /reload", func(w http.ResponseWriter, r *http.Request) {
		err := errors.New("there is nothing to reload")
		if d.config.Reload != nil {
			err = d.config.Reload(r.Context())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("GET /backup", d.handle(d.unless(bare, "backups", d.backup)))
	mux.HandleFunc("PUT /backup", func(w http.ResponseWriter, r *http.Request) { // of any length
		d.answer(&request{Request: r, w: w}, d.unless(bare, "backups", d.restore))
	})
	mux.Handle("POST /mark", d.handle(d.unless(bare, "log at which to compare copies", d.mark)))
	mux.Handle("GET /digest", d.handle(d.unless(bare, "log at which to compare copies", d.digestAt)))
	mux.HandleFunc("GET /metrics", d.writeMetrics)
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return mux
}

// ready returns why the node does not serve, if so: it is asked to read a key.
func (d *Door) ready(ctx context.Context) error {
	node := d.node.Load()
	if node == nil {
		return stopped()
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	a := d.unnamed(ctx, node, machine.Command{Op: machine.Get, Key: sessionKey})
	switch {
	case a.Err != nil:
		return a.Err
	case a.Refusal == protocols.NotLeader && d.config.Bare: // its followers may never serve
	case a.Refusal != "":
		return fmt.Errorf("%s: %s", a.Refusal, refusals[a.Refusal])
	}
	return nil
}
