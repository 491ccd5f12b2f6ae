package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/zkfolder"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// This file holds the operators' commands that only a tree of znodes has.

// SnapshotCommands holds the routes of the commands snapshot and restore of ZooKeeper's admin server, with their short names.
var SnapshotCommands = []string{"GET /commands/snapshot", "GET /commands/snap", "POST /commands/restore", "POST /commands/rest"}

func (s *Service) addTreeEndpoints(mux *http.ServeMux) {
	onTree := func(serve endpoint) endpoint { return s.ifSupported(s.config.Store == TreeStore, "znodes", serve) }
	mux.Handle("POST /backup", s.handle(onTree(s.serveCommit)))
	mux.Handle("GET /export", s.handle(onTree(s.serveExportCheck)))
	mux.Handle("PUT /export", s.handle(onTree(s.serveExportStage)))
	mux.Handle("POST /export", s.handle(onTree(s.serveExportFiles)))
	for _, route := range SnapshotCommands {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) { // The body may have any length.
			serve := s.serveSnapshot
			if r.Method == http.MethodPost {
				serve = s.serveSnapshotRestore
			}
			s.respond(&request{Request: r, w: w}, onTree(serve))
		})
	}
}

// LimitSessions makes the tree's tree.Tree.SessionsMax the given value whenever this node leads, until ctx is canceled.
func (s *Service) LimitSessions(ctx context.Context, wanted int) {
	for s.config.Store == TreeStore && tcp.Sleep(ctx, time.Second) {
		driver, current := s.node.Driver(), wanted
		if driver == nil || !s.node.Role().IsLeader {
			continue
		}
		driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) { current = stateMachineOf(node).(*tree.Tree).SessionsMax })
		if current != wanted {
			submitCtx, cancel := context.WithTimeout(ctx, defaultTimeout)
			s.submitOnce(submitCtx, tree.LimitSessions{Max: wanted}) // After a failure the next round tries again.
			cancel()
		}
	}
}

// RecordLogin adds a login to the ensemble's replay cache, and returns the verdict. It returns an error if there is none
// before ctx ends, for example because the ensemble has no leader.
func (s *Service) RecordLogin(ctx context.Context, login tree.RecordLogin) (verdict tree.LoginVerdict, err error) {
	driver := s.node.Driver()
	check := func(node protocols.Node, _ time.Duration) {
		verdict = stateMachineOf(node).(*tree.Tree).Logins.Check(login)
	}
	if driver == nil || !driver.Inspect(ctx, check) {
		return 0, tcp.ErrStopped
	}
	if verdict != tree.LoginAccepted { // Whoever repeats a known login must not be able to fill the log.
		return verdict, nil
	}
	answer := s.node.SubmitIdempotent(ctx, login)
	verdict, isAnswered := answer.Result.(tree.LoginVerdict)
	if !isAnswered {
		return 0, fmt.Errorf("the ensemble has not committed the login: %s", cmp.Or(answer.Refusal, fmt.Sprint(answer.Err)))
	}
	return verdict, nil
}

// copyTree returns a copy of the node's tree, with its sessions, that has every write which was acknowledged before the call.
func (s *Service) copyTree(r *request) (*tree.Tree, error) {
	if err := s.catchUp(r); err != nil {
		return nil, err
	}
	return copyLocalTree(r.Context(), r.driver)
}

// copyLocalTree is like copyTree, but does not catch up.
func copyLocalTree(ctx context.Context, driver *tcp.Driver) (*tree.Tree, error) {
	var snapshot protocols.Record
	if !driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) { snapshot = stateMachineOf(node).Snapshot() }) {
		return nil, stoppedError()
	}
	t := tree.New()
	t.Restore(snapshot)
	t.FinishSessions()
	return t, nil
}

// serveSnapshot serves ZooKeeper's command snapshot: it streams the tree in ZooKeeper's format.
func (s *Service) serveSnapshot(r *request) (any, error) {
	if r.URL.Query().Get("streaming") == "false" {
		return nil, adminapi.NewError(adminapi.BadRequest, "this server writes its snapshot files by itself", "leave streaming=false out")
	}
	t, err := s.copyTree(r)
	if err != nil {
		return nil, err
	} else if t.LoadStatus.InProgress() || t.CanLoad() && s.awaitsData() {
		return nil, adminapi.NewError(protocols.Conflict, "the cluster waits for a backup or for ZooKeeper's data", "complete the restore or the migration first")
	}
	r.w.Header().Set("Content-Type", "application/octet-stream")
	r.w.Header()["last_zxid"] = []string{strconv.FormatInt(t.Zxid, 10)}
	if err := datadir.StreamSnapshot(deadlineWriter{r.w}, t); err != nil {
		s.config.Log.Warn("the download of a snapshot was interrupted", "error", err)
	}
	return responseWritten{}, nil
}

// serveSnapshotRestore serves ZooKeeper's command restore: it converts the snapshot in the body to a backup, and restores that.
func (s *Service) serveSnapshotRestore(r *request) (any, error) {
	// The conversion takes several times the snapshot's size.
	limit := int64(cmp.Or(s.config.MemoryBytes, 1<<30) / 8)
	content, err := io.ReadAll(http.MaxBytesReader(r.w, io.NopCloser(deadlineReader{r}), limit))
	if err != nil {
		return nil, err
	}
	data, err := datadir.ReadStream(content)
	if err != nil {
		return nil, err
	}
	converted, err := zkfolder.NewImport(data)
	if err != nil {
		return nil, err
	}
	meter := s.newTreeMeter(r, tree.New())
	for z := range converted.Znodes.Znodes() {
		meter.add(&z, true)
	}
	if err := meter.check(); err != nil {
		return nil, err
	}
	backup, w := io.Pipe()
	defer backup.Close()
	go func() { w.CloseWithError(converted.WriteBackup(w)) }()
	r.Body = backup
	_, err = s.serveRestore(r)
	return map[string]any{"command": "restore", "error": nil, "last_zxid": data.Zxid}, err
}

// deadlineReader reads a long request body, and renews the read deadline before each Read.
type deadlineReader struct{ *request }

func (d deadlineReader) Read(b []byte) (int, error) {
	d.setReadDeadline(time.Now().Add(ioTimeout))
	return d.Body.Read(b)
}
