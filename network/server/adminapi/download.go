package adminapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"
)

// DownloadOptions say how DownloadBackup gets a backup.
type DownloadOptions struct {
	// IsLocal is as for OpenBackup.
	IsLocal bool
	// Patience is how long new attempts are begun, while nodes start or elect a leader.
	Patience time.Duration
	// CanRestart is true if the function that saves the backup may be called again after the download has broken off.
	CanRestart bool
}

// DownloadBackup calls save with the backup of the first node that provides one. If that node fails meanwhile, it tries the others.
func DownloadBackup(ctx context.Context, addresses []string, options DownloadOptions, save func(io.Reader) error) error {
	nodes := failover{addresses: addresses}
	for restarts := 0; ; restarts++ {
		var body io.ReadCloser
		retryCtx, cancel := context.WithTimeout(ctx, options.Patience)
		_, err := nodes.try(retryCtx, false, func(address string) error { return backupRequest(options.IsLocal, &body).sendWhileAlive(ctx, address) })
		if cancel(); err != nil {
			return &NoBackupError{err}
		}
		download := &checkedReader{Reader: body}
		err = save(download)
		if body.Close(); err == nil || download.err == nil {
			return err
		} else if !options.CanRestart || restarts == len(addresses) || ctx.Err() != nil {
			return &NoBackupError{download.err}
		}
		nodes.next++
	}
}

// NoBackupError says why no node has provided a whole backup.
type NoBackupError struct{ cause error }

func (e *NoBackupError) Error() string { return "there is no backup: " + e.cause.Error() }
func (e *NoBackupError) Unwrap() error { return e.cause }

func backupRequest(isLocal bool, body *io.ReadCloser) request {
	if isLocal {
		return request{method: http.MethodGet, path: "/backup?local=yes", response: body}
	}
	return request{method: http.MethodGet, path: "/backup?timeout=5s", response: body}
}

// checkedReader remembers why a download has broken off.
type checkedReader struct {
	io.Reader
	err error
}

func (r *checkedReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// SavedBackup is the body of PUT /last-backup. It describes a backup that was verified and saved.
type SavedBackup struct {
	// Identity is that of its cluster.
	Identity string `json:"identity"`
	// Time is when it was taken.
	Time time.Time `json:"time"`
}

// ReportBackup tells each node that a backup is verified and saved. It fails if none has recorded that.
func ReportBackup(ctx context.Context, addresses []string, header *BackupHeader) error {
	errs := make(chan error, len(addresses))
	for _, address := range addresses {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, retryPeriod)
			defer cancel()
			errs <- request{method: http.MethodPut, path: "/last-backup", body: SavedBackup{header.Identity, header.Time}}.sendIfAlive(ctx, address, "/healthz")
		}()
	}
	var failures []error
	for range addresses {
		if err := <-errs; err != nil {
			failures = append(failures, err)
		}
	}
	if len(failures) < len(addresses) {
		return nil
	}
	return errors.Join(failures...)
}
