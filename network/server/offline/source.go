// Package offline reads what a server has stored, without that server: its data folder, or a backup. It changes nothing.
// A server for ZooKeeper's clients also keeps old snapshots and logs, which can be read while it runs.
//
// A folder has one server's view. That server may lag, and its last writes may not have been committed. So may those just
// before a gap, which it has if it has caught up by a snapshot.
package offline

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkfolder"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// A Point is a moment in a folder's history. The zero Point is its end.
type Point struct {
	// Zxid, unless it is 0, is the last operation that has been executed.
	Zxid int64
	// Time, unless it is zero, is the time on the leader's clock.
	Time time.Time
}

// ParsePoint parses a zxid, such as 0x5a1, or a time by RFC 3339, such as 2026-12-31T08:15:00Z. With the prefix "before:"
// the result is the last point before that.
func ParsePoint(text string) (Point, error) {
	text, isBefore := strings.CutPrefix(text, "before:")
	var back int64
	if isBefore {
		back = 1
	}
	digits, isHexadecimal := strings.CutPrefix(strings.ToLower(text), "0x")
	base := 10
	if isHexadecimal {
		base = 16
	}
	// A leading zero shows a time of day, or the digits of a file's name.
	if number, err := strconv.ParseUint(digits, base, 63); err == nil && (isHexadecimal || digits[0] != '0') {
		zxid := int64(number)
		if zxid <= back {
			return Point{}, errors.New("the first state that a history can have is that of zxid 0x1")
		}
		return Point{Zxid: zxid - back}, nil
	}
	if at, err := time.Parse(time.RFC3339, text); err == nil && at.Unix() > 0 {
		return Point{Time: at.Add(-time.Duration(back))}, nil
	}
	return Point{}, fmt.Errorf("%q is neither a zxid nor a time\n  hint: write 0x5a1, 2026-12-31T08:15:00Z or 2026-12-31T09:15:00+01:00, with or without before: in front", text)
}

// A State is a tree as of one zxid, or the keys of another protocol.
type State struct {
	// Tree holds the znodes. It has no sessions and no ephemeral znodes if it is from a backup.
	Tree *tree.Tree
	// Keys holds the keys, if Tree is nil.
	Keys *kv.Journal
	// InDoubt lists the writes of a commit protocol that Keys lacks, because their outcome is unknown.
	InDoubt []commit.PreparedWrites
	// Doubts lists the keys or znodes that may not be as their clients have left them. Combine puts the gravest last.
	Doubts []Doubt
	// Damage describes each file of a stopped server that has unreadable parts.
	Damage []string
	// Header is that of the backup, or describes the folder's state as that of a backup would.
	Header adminapi.BackupHeader
	// IsBackup is true if the state is from a backup.
	IsBackup bool
	// IsBeforeGap is true if the server later caught up by a snapshot, or if damage hides whether it did. The state may
	// then have writes that were never committed.
	IsBeforeGap bool
	// folders holds the folders of the server's snapshots and logs.
	folders []string
	// folder, copy and newMachine are set by ReadStopped. newMachine returns the state machine that the folder's node gets.
	newMachine func() protocols.StateMachine
	folder     *realnode.Folder
	copy       realnode.Copy
	// suspected is the folder's state if its damaged records were what they decode to, or nil. forecast is from there.
	suspected *State
	forecast  tree.Forecast
}

// SeparateLogFolder returns the folder from which the log was read, or "" if that is the source's own.
func (s State) SeparateLogFolder() string {
	if len(s.folders) < 2 || s.folders[0] == s.folders[1] {
		return ""
	}
	return s.folders[1]
}

// FindNewerZooKeeperFiles returns a folder beside the server's own in which ZooKeeper has later transactions, or "".
func (s State) FindNewerZooKeeperFiles() string {
	for _, folder := range s.folders {
		if absolute, _ := filepath.Abs(folder); filepath.Base(absolute) == nodeconfig.OwnFolder {
			folder = filepath.Dir(absolute)
		}
		folder = filepath.Join(folder, zkfolder.Subfolder)
		if files := os.DirFS(folder); datadir.NewestFile(files, files) > s.Tree.Zxid {
			return folder
		}
	}
	return ""
}

// ReadBackup verifies a backup, and returns its state.
func ReadBackup(r io.Reader) (State, error) {
	t, keys, parts := tree.New(), kv.NewJournal(), 0
	header, _, err := adminapi.ReadBackup(r, func(header adminapi.BackupHeader, part adminapi.BackupPart) error {
		if !nodeconfig.IsZooKeeper(header.Protocol) {
			for _, put := range part.Puts {
				keys.Values.Set(put.Key, put.Value)
			}
			return nil
		}
		parts++
		command, err := part.Command(header.RestoreHead(""), parts)
		if err != nil {
			return err
		} else if result := t.Apply(command).(restore.Result); result.Refusal != "" {
			return errors.New(result.Reason)
		}
		return nil
	})
	if !nodeconfig.IsZooKeeper(header.Protocol) {
		return State{Keys: keys, Header: header, IsBackup: true}, err
	}
	return State{Tree: t, Header: header, IsBackup: true}, err
}

// WriteBackup writes the state as a backup. It ends the sessions of s.Tree.
func (s State) WriteBackup(w io.Writer) error {
	if s.Tree == nil {
		return adminapi.WriteBackup(w, s.Header, s.Keys)
	}
	if !s.IsBackup {
		s.Tree.PrepareBackup()
		s.Header.Revision = uint64(s.Tree.Zxid)
	}
	return adminapi.WriteBackup(w, s.Header, s.Tree)
}
