package admin

import (
	"math"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// lastBackupFile, in the data folder, holds the time of the latest backup that is known to be saved.
const lastBackupFile = "last-backup"

// serveLastBackup serves PUT /last-backup. Only the command that has fetched a backup knows that it is verified and saved.
func (s *Service) serveLastBackup(r *request) (any, error) {
	var saved adminapi.SavedBackup
	if err := r.decodeBody(&saved); err != nil {
		return nil, err
	} else if saved.Identity != r.driver.Identity().String() {
		return nil, adminapi.NewError(protocols.Conflict, "the backup is of another cluster", "")
	}
	if now := time.Now(); saved.Time.After(now) { // Another node's clock must not silence the alert.
		saved.Time = now
	}
	if err := wal.WriteTextAtomically(wal.OS{}, filepath.Join(s.config.Data, lastBackupFile), saved.Time.UTC().Format(time.RFC3339)); err != nil {
		return nil, adminapi.NewError(protocols.Conflict, "the time of the backup cannot be stored: "+err.Error(), "")
	}
	return saved, nil
}

// backupAge returns the seconds since the last backup that this node was told of, or +Inf.
func (s *Service) backupAge() float64 {
	text, _ := os.ReadFile(filepath.Join(s.config.Data, lastBackupFile))
	taken, err := time.Parse(time.RFC3339, string(text))
	if err != nil {
		return math.Inf(1)
	}
	return max(0, time.Since(taken).Seconds())
}
