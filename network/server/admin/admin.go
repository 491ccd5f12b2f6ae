package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/pprof"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Admin returns the operators' handler, to be served behind GuardAdmin.
func (d *Door) Admin() http.Handler {
	mux := http.NewServeMux()
	bare, fixed := d.config.Bare, d.config.Fixed
	mux.Handle("GET /healthz", plain(d.running, http.StatusServiceUnavailable))
	mux.Handle("GET /readyz", plain(d.ready, http.StatusServiceUnavailable))
	mux.Handle("GET /v1/status", d.handle(d.status))                                           // as the clients have it: they may speak another protocol
	mux.Handle("POST /v1/session", d.handle(d.unless(fixed, "changes of members", d.session))) // which it names
	mux.Handle("PUT /members", d.handle(d.unless(fixed, "changes of members", d.reconfigure)))
	mux.Handle("PUT /leader", d.handle(d.unless(fixed, "handover of leadership", d.transfer)))
	if d.config.Reload != nil {
		mux.Handle("POST /reload", plain(d.config.Reload, http.StatusConflict))
	}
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

// plain answers in text: "ok", or a function's error with an HTTP code.
func plain(do func(context.Context) error, code int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := do(r.Context()); err != nil {
			http.Error(w, err.Error(), code)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}

// running returns why the node does not run, if so.
func (d *Door) running(context.Context) error {
	node := d.node.Load()
	if node == nil {
		return errors.New("starting")
	}
	select {
	case <-node.Done():
		return errors.New("the node has stopped")
	default:
		return nil
	}
}

// ready returns why the node does not serve, if so: it is asked to read a key.
func (d *Door) ready(ctx context.Context) error {
	if stall := d.DiskStall(); stall != "" {
		return errors.New(stall)
	}
	node := d.node.Load()
	if node == nil {
		return stopped()
	}
	if d.config.AwaitsRestore != nil && d.config.AwaitsRestore() {
		return errors.New("the node accepts no clients until a backup has been restored")
	}
	ctx, cancel := context.WithTimeout(ctx, d.readyTimeout())
	defer cancel()
	a := d.unnamed(ctx, node, kv.Command{Op: kv.Get, Key: sessionKey})
	if a.Refusal == protocols.NotLeader && d.config.Bare { // its followers may never serve
		return nil
	}
	err := faultOfAnswer(a)
	if disk := d.config.Disk.Stats(); err != nil && disk.Stalled {
		return fmt.Errorf("%s; %w", disk.Describe(), err)
	}
	return err
}
