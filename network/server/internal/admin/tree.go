package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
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

// These are the versions of the wire format that have added commands.
const (
	operatorCommandsVersion = 7 // tree.Graft, tree.Export and tree.LimitSessions
	recordLoginVersion      = 8
)

// checkPeersAreUpgraded returns an error if a peer is known to run a version that would stop at a command of the given one.
func checkPeersAreUpgraded(driver *tcp.Driver, version uint16) error {
	for _, peer := range driver.Stats().Peers {
		if peer.Version != 0 && peer.Version < version {
			return adminapi.NewError(protocols.Conflict, fmt.Sprintf("node %d runs an older version, which cannot do this", peer.ID), "upgrade all servers first")
		}
	}
	return nil
}

// A tree.Graft has at most this many znodes, and ends with the znode that exceeds these bytes. Clients wait while it is executed.
const (
	graftZnodesMax = 2000
	graftBytesMax  = 512 << 10
)

// graftBuilder collects the znodes of the next tree.Graft. A container, or a znode with a time to live, may be deleted
// before the graft that has its children. So that graft has it again.
type graftBuilder struct {
	tree.Graft
	bytes int
	// expirable holds all such znodes so far, and isPresent tells which of them the graft has, by their paths.
	expirable map[string]tree.Znode
	isPresent map[string]bool
}

func newGraftBuilder(root string) *graftBuilder {
	return &graftBuilder{Graft: tree.Graft{Root: root}, expirable: map[string]tree.Znode{}, isPresent: map[string]bool{}}
}

func (b *graftBuilder) add(z tree.Znode) {
	if parent, isExpirable := b.expirable[path.Dir(z.Path)]; isExpirable && !b.isPresent[parent.Path] {
		b.add(parent)
	}
	if z.Container || z.TTL > 0 {
		b.expirable[z.Path], b.isPresent[z.Path] = z, true
	}
	b.Nodes, b.bytes = append(b.Nodes, z), b.bytes+z.Size()
}

func (b *graftBuilder) isFull() bool {
	return len(b.Nodes) >= graftZnodesMax || b.bytes >= graftBytesMax
}

// take returns the graft, and begins the next.
func (b *graftBuilder) take() tree.Graft {
	graft := tree.Graft{Root: b.Root, Nodes: b.Nodes, Time: time.Now().UnixMilli()}
	b.Nodes, b.bytes = nil, 0
	clear(b.isPresent)
	return graft
}

// restoreSubtree writes the znodes at and below root from the backup in r's body to the cluster, which may be in use.
func (s *Service) restoreSubtree(r *request, root string) (result adminapi.RestoreResult, err error) {
	if !tree.ValidPath(root) || tree.IsInSubtree(root, "/zookeeper") || r.URL.Query().Has("above") {
		return result, adminapi.NewError(adminapi.BadRequest, fmt.Sprintf("the subtree %q cannot be restored", root), "give a path such as /app, outside /zookeeper, and no zxid")
	}
	if err := checkPeersAreUpgraded(r.driver, operatorCommandsVersion); err != nil {
		return result, err
	}
	graft := newGraftBuilder(root)
	flush := func() error {
		// With a client ID, the result would stay in all later snapshots, and keep servers from being downgraded.
		answer, err := s.execute(r, "restore", s.submitOnce, graft.take())
		done, _ := answer.(tree.GraftResult)
		if done.IsRefused {
			return adminapi.NewError(protocols.Conflict, "the cluster is being restored or has been exported", "complete or cancel that first")
		}
		result.Written, result.Changed, result.Skipped = result.Written+done.Created+done.Changed, result.Changed+done.Changed, result.Skipped+done.Skipped
		return err
	}
	r.setReadDeadline(time.Now().Add(ioTimeout))
	_, _, err = adminapi.ReadBackup(r.Body, func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		defer func() { r.setReadDeadline(time.Now().Add(ioTimeout)) }()
		if len(part.Puts) > 0 {
			return wrongStoreError("keys", "znodes")
		}
		for _, z := range part.Znodes {
			isInside := tree.IsInSubtree(z.Path, root) && !tree.IsInSubtree(z.Path, "/zookeeper")
			if isInside || tree.IsInSubtree(root, z.Path) {
				graft.add(z)
			}
			if !isInside { // The ancestors wait, so that nothing is written if the backup lacks the subtree.
				continue
			}
			if result.Count++; graft.isFull() {
				if err := flush(); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err == nil && result.Count == 0 {
		err = adminapi.NewError(adminapi.NotFound, "the backup has no znode "+root, "take one from before it was deleted; quorumlab data log shows when that was")
	} else if err == nil && len(graft.Nodes) > 0 {
		err = flush()
	}
	return result, err
}

// LimitSessions makes the tree's tree.Tree.SessionsMax the given value whenever this node leads and all peers are up, until ctx is canceled.
func (s *Service) LimitSessions(ctx context.Context, wanted int) {
	const secondsUntilWarning = 10
	secondsWaited := 0
	for s.config.Store == TreeStore && tcp.Sleep(ctx, time.Second) {
		driver, current := s.driver.Load(), wanted
		mayBeOlder := func(peer tcp.PeerStats) bool { return !peer.Connected || peer.Version < operatorCommandsVersion }
		if driver == nil || !s.roles.get().isLeader {
			continue
		}
		driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) { current = stateMachineOf(node).(*tree.Tree).SessionsMax })
		switch {
		case current == wanted:
		case slices.ContainsFunc(driver.Stats().Peers, mayBeOlder):
			if secondsWaited++; secondsWaited == secondsUntilWarning {
				s.config.Log.Warn("the configured limit on sessions takes effect only once all peers are up and upgraded", "hint", "the metric global_sessions_limit shows the limit in force")
			}
		default:
			submitCtx, cancel := context.WithTimeout(ctx, defaultTimeout)
			s.submitOnce(submitCtx, tree.LimitSessions{Max: wanted}) // After a failure the next round tries again.
			cancel()
		}
	}
}

// RecordLogin adds a login to the ensemble's replay cache, and returns the verdict. It returns an error if there is none
// before ctx ends, for example because the ensemble has no leader.
func (s *Service) RecordLogin(ctx context.Context, login tree.RecordLogin) (verdict tree.LoginVerdict, err error) {
	driver := s.driver.Load()
	check := func(node protocols.Node, _ time.Duration) {
		verdict = stateMachineOf(node).(*tree.Tree).Logins.Check(login)
	}
	if driver == nil || !driver.Inspect(ctx, check) {
		return 0, tcp.ErrStopped
	}
	if verdict != tree.LoginAccepted { // Whoever repeats a known login must not be able to fill the log.
		return verdict, nil
	}
	if err := checkPeersAreUpgraded(driver, recordLoginVersion); err != nil {
		return 0, err
	}
	answer := s.submitIdempotent(ctx, login)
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
	var snapshot protocols.Record
	if !r.driver.Inspect(r.Context(), func(node protocols.Node, _ time.Duration) { snapshot = stateMachineOf(node).Snapshot() }) {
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
	} else if t.LoadStatus.InProgress() || s.config.AwaitsRestore != nil && s.config.AwaitsRestore() {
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
