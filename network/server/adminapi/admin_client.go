package adminapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// The functions in this file take admin addresses, as host:port or as a URL without a path. If a node
// rejects a request, their error wraps an *Error. If it also matches tcp.ErrUnknown, an earlier attempt
// may have had its effect.

// GetStatus returns the status of the node at an HTTP address: its admin address, or its client
// address if the protocol is not ZooKeeper.
func GetStatus(ctx context.Context, address string) (status Status, err error) {
	err = request{method: http.MethodGet, path: "/v1/status", response: &status}.send(ctx, address)
	return status, err
}

// CheckReady returns nil if the node at an admin address can serve clients, and otherwise the reason.
func CheckReady(ctx context.Context, address string) error {
	return request{method: http.MethodGet, path: "/readyz"}.send(ctx, address)
}

// retryPeriod is how long an admin request is retried at nodes that are starting or have no leader.
const retryPeriod = 5 * time.Second

// sendToAny sends a request to one node after another, until one succeeds. After a few seconds
// (retryPeriod) it starts no new attempt, but lets a running one finish while its node is alive.
func (r request) sendToAny(ctx context.Context, addresses []string) error {
	retryCtx, cancel := context.WithTimeout(ctx, retryPeriod)
	defer cancel()
	outcomeUnknown, err := (&failover{addresses: addresses}).try(retryCtx, false, func(address string) error {
		return r.sendWhileAlive(ctx, address)
	})
	if outcomeUnknown && r.changesData {
		return fmt.Errorf("%w: %w", tcp.ErrUnknown, err)
	}
	return err
}

// sendToEach sends a request, which must be safe to repeat, to all addresses concurrently. It returns the first JSON object of each
// response, and each error, in the order of the addresses.
func sendToEach[T any](ctx context.Context, addresses []string, method, path string) ([]T, []error) {
	responses, errs := make([]T, len(addresses)), make([]error, len(addresses))
	var wg sync.WaitGroup
	for i := range addresses {
		wg.Go(func() {
			errs[i] = request{method: method, path: path, response: &responses[i]}.sendToAny(ctx, addresses[i:i+1])
		})
	}
	wg.Wait()
	return responses, errs
}

func newIdempotencyKey() string { return strconv.Itoa(1 + rand.IntN(MaxIdempotencyKey)) }

// Reconfigure makes the given nodes the voting members. It tries one address after another with the same
// idempotency key, so the change is made at most once. If the error matches tcp.ErrUnknown, the change
// may have been made.
func Reconfigure(ctx context.Context, addresses []string, members []protocols.NodeID, options RetryOptions) error {
	r := request{method: http.MethodPut, path: "/members", idempotencyKey: newIdempotencyKey(), body: Members{members}}
	nodes := failover{addresses: addresses, options: options}
	outcomeUnknown, err := nodes.try(ctx, false, func(address string) error {
		ctx, cancel := context.WithTimeout(ctx, options.attemptTimeout())
		defer cancel()
		return r.sendIfAlive(ctx, address, "/healthz")
	})
	if outcomeUnknown {
		return fmt.Errorf("%w: %w", tcp.ErrUnknown, err)
	}
	return err
}

// TransferLeadership asks the leader, which listens at address, to hand its leadership to node
// successor. IsOutcomeUnknown says whether the transfer may have happened despite an error.
func TransferLeadership(ctx context.Context, address string, successor protocols.NodeID) error {
	return request{method: http.MethodPut, path: "/leader", body: Leader{successor}}.sendIfAlive(ctx, address, "/healthz")
}

// Reload asks a node to adopt the peers that its configuration file lists now. It returns when the node
// has restarted with them.
func Reload(ctx context.Context, address string) error {
	return request{method: http.MethodPost, path: "/reload"}.sendIfAlive(ctx, address, "/healthz")
}

// AppendMark appends a mark to the replicated log. A mark is an entry at which every node hashes
// its data, so that the replicas can be compared. AppendMark tries one address after another, and
// waits up to timeout for each node.
func AppendMark(ctx context.Context, addresses []string, timeout time.Duration) (mark Mark, err error) {
	err = request{method: http.MethodPost, path: "/mark?timeout=" + timeout.String(), response: &mark}.sendToAny(ctx, addresses)
	return mark, err
}

// GetDigests asks each node for the hash of its data at mark, a log entry that AppendMark added so
// that the replicas can be compared. It returns the hashes and the errors in the order of
// addresses.
func GetDigests(ctx context.Context, addresses []string, mark Mark) ([]Digest, []error) {
	return sendToEach[Digest](ctx, addresses, http.MethodGet, "/digest?mark="+mark.Name)
}

// OpenBackup starts to download a backup from the first node that can provide one. If local is
// true, the node provides its own data without consulting a quorum, so the backup may lack
// acknowledged writes. The caller must close backup.
func OpenBackup(ctx context.Context, addresses []string, local bool) (backup io.ReadCloser, err error) {
	err = backupRequest(local, &backup).sendToAny(ctx, addresses)
	return backup, err
}

// Restore makes the state of an unused cluster equal to a backup, through any of its nodes. If aboveZxid is not 0, a tree of znodes
// assigns only higher zxids afterwards, whatever the clock says.
func Restore(ctx context.Context, addresses []string, backup io.ReaderAt, aboveZxid int64) (result RestoreResult, err error) {
	path := "/backup?timeout=1m"
	if aboveZxid != 0 {
		path += fmt.Sprint("&above=", aboveZxid)
	}
	// A node stages each part as it arrives, so without a dry run a backup that is too large would first fill the memory.
	r := request{method: http.MethodPut, path: path + "&dry-run", idempotencyKey: newIdempotencyKey(), body: backup, response: &result}
	if err = r.sendToAny(ctx, addresses); err == nil {
		r.path, r.changesData = path, true
		err = r.sendToAny(ctx, addresses)
	}
	return result, err
}

// RestoreSubtree writes the znodes at and below root from a backup into a cluster that may be in use. A dry
// run only says what that would change. Conflicts are a result of a dry run, and otherwise an error.
func RestoreSubtree(ctx context.Context, addresses []string, backup io.ReaderAt, root string, choices tree.Choices, isDryRun bool) (result RestoreResult, err error) {
	path := "/backup?" + url.Values{"timeout": {"1m"}, "subtree": {root}, "overwrite": choices.Overwrite, "keep": choices.Keep}.Encode()
	put := func(parameters string, body any) error {
		return request{method: http.MethodPut, path: path + parameters, body: body, response: &result}.sendToAny(ctx, addresses)
	}
	if isDryRun {
		err = put("&dry-run", backup)
		return result, err
	}
	for range len(addresses) + 1 { // Each node may have been paused with an earlier request, which can get in between once.
		if err = put("&latest", nil); err == nil {
			err = put("&prepare&after="+url.QueryEscape(result.Latest), backup)
		}
		if apiError, ok := errors.AsType[*Error](err); !ok || apiError.Kind != Busy {
			break
		}
	}
	if err != nil {
		return result, err
	}
	count := result.Count
	r := request{method: http.MethodPost, path: "/backup?timeout=1m&commit=" + url.QueryEscape(result.Token), changesData: true, response: &result}
	err = r.sendToAny(ctx, addresses)
	result.Count = count
	return result, err
}

// CheckExports asks each node whether it could write an export for ZooKeeper.
func CheckExports(ctx context.Context, addresses []string) ([]ExportFiles, []error) {
	return sendToEach[ExportFiles](ctx, addresses, http.MethodGet, "/export")
}

// SetExportStage asks any node to move the cluster's export to another stage, and returns the stage that it has then.
func SetExportStage(ctx context.Context, addresses []string, wanted ExportStage) (reached ExportStage, err error) {
	err = request{method: http.MethodPut, path: "/export", changesData: true, body: wanted, response: &reached}.sendToAny(ctx, addresses)
	return reached, err
}

// WriteExports has each node of a frozen cluster write its tree for ZooKeeper.
func WriteExports(ctx context.Context, addresses []string) ([]ExportFiles, []error) {
	return sendToEach[ExportFiles](ctx, addresses, http.MethodPost, "/export")
}

// GetAnyStatus returns the status of the first of the nodes that answers.
func GetAnyStatus(ctx context.Context, addresses []string) (status Status, err error) {
	err = request{method: http.MethodGet, path: "/v1/status", response: &status}.sendToAny(ctx, addresses)
	return status, err
}
