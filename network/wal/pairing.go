package wal

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// A wrong path, or a disk that is not mounted, can combine one of a store's two folders with an outdated copy of the
// other, or with a folder of another cluster that has the same name. Recovery would take that for damage and record
// it in both, so that correcting the mistake would not help. Each start therefore leaves a new random token in both
// folders. A copy that was made since the last start has that token too, so the contents are compared as well.

// These are the files with the tokens, in the store's folder and in a separate folder of the log.
const (
	dataTokenName = "token-of-data"
	logTokenName  = "token-of-log"
)

// noToken stands for the token of a folder that has never had one.
const noToken = "none"

// inFolder returns an unopened store, for access to the files of the given folder.
func (s *Store) inFolder(folder string) *Store { return New(folder, Options{FS: s.fs}) }

// readTokens returns the tokens in one of those files, or nil if it is damaged.
func (s *Store) readTokens(name string) ([]string, error) {
	content, err := s.readFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return []string{noToken}, nil
	} else if err != nil {
		return nil, err
	}
	line, _, _ := strings.Cut(string(content), "\n")
	if string(content) != line+labelTrailer([]byte(line)) {
		return nil, nil
	}
	return strings.Fields(line), nil
}

func (s *Store) writeTokens(name string, tokens ...string) error {
	line := strings.Join(tokens, " ")
	if err := s.replaceFile(name, []byte(line+labelTrailer([]byte(line)))); err != nil {
		return err
	}
	return s.fs.SyncFolder(s.dir)
}

// renewTokens gives both folders a new token. The store's folder accepts the former one until the log has it.
func (s *Store) renewTokens() error {
	log, next := s.inFolder(s.logDir()), rand.Text()
	former, err := log.readTokens(logTokenName)
	if err = errors.Join(err, s.fs.SyncFolder(s.logDir())); err != nil { // The last process may not have synced it.
		return err
	}
	if err := s.writeTokens(dataTokenName, append(former, next)...); err != nil {
		return err
	}
	if err := log.writeTokens(logTokenName, next); IsDiskFull(err) {
		return nil // The log itself may have room in its segment.
	} else if err != nil {
		return err
	}
	return s.writeTokens(dataTokenName, next)
}

// checkTokens returns an error if the two folders were not last opened together.
func (s *Store) checkTokens() error {
	accepted, errData := s.readTokens(dataTokenName)
	found, errLog := s.inFolder(s.logDir()).readTokens(logTokenName)
	if len(accepted) == 0 || len(found) == 0 || slices.Contains(accepted, found[0]) {
		return errors.Join(errData, errLog)
	}
	return fmt.Errorf("%w: the folder was not last used with the log in %s; one of the two belongs to another node, or is an outdated copy\n"+
		"  hint: mount their disks, or correct dataDir and dataLogDir (data and dataLog in YAML). Only if both are right, delete the files token-of-* in both",
		ErrLogMisplaced, s.logDir())
}

// ErrFolderOutdated means that one of a store's two folders lacks what the other shows to have been written.
var ErrFolderOutdated = errors.New("is an outdated copy, or has lost data")

// checkFoldersAreOfOneAge returns an error if a separate log has another token, ends before the sync marker says, or
// points to a snapshot that is younger than the store's folder. Damage in those places is refused too,
// because a copy that was made while the node wrote looks the same.
func (s *Store) checkFoldersAreOfOneAge() error {
	if _, wasSeparate, err := s.readLogLocation(); err != nil || !wasSeparate && s.options.LogDir == "" {
		return err
	}
	if err := s.checkTokens(); err != nil {
		return err
	}
	encoded, _ := s.readFile(syncMarkerName) // Recovery reports a marker that is lost.
	marker, isIntact := decodeSyncMarker(encoded)
	names, err := s.listFolders()
	segments := segmentsAmong(names, "")
	if err != nil || !isIntact || len(segments) == 0 {
		return err
	}
	contents, err := s.readSegments(segments[len(segments)-1:], "")
	if err != nil {
		return err
	}
	const format = "%s %w\n  hint: mount its disk, or correct dataDir and dataLogDir (data and dataLog in YAML). If the right folder is lost for good: %s"
	frames, end := contents[0].frames, segments[len(segments)-1].first-1
	if len(frames) > 0 {
		end = frames[len(frames)-1].sequence
	}
	if end < marker.sequence {
		return fmt.Errorf(format, "the log in "+s.logDir(), ErrFolderOutdated, Advice)
	}
	for _, f := range slices.Backward(frames) {
		if pointer, err := decodePointer(f.payload); f.kind == kindSnapshot && err == nil {
			if pointer.file > marker.sequence && !s.hasIntactSnapshot(pointer) {
				return fmt.Errorf(format, "the folder", ErrFolderOutdated, Advice)
			}
			break
		}
	}
	return nil
}

func (s *Store) hasIntactSnapshot(pointer snapshotPointer) bool {
	_, err := s.readSnapshot(s.snapshotPath(pointer.file), &pointer)
	return !errors.Is(err, errSnapshotDamaged) // Recovery reports other errors.
}

// checkLogFolderIsFree returns an error if a new log would begin in another store's folder, which could then not be opened.
func (s *Store) checkLogFolderIsFree() error {
	_, err := s.inFolder(s.logDir()).readFile(labelName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return fmt.Errorf("%w: %s is the data folder of a node\n  hint: correct dataLogDir (dataLog in YAML)", ErrLogMisplaced, s.logDir())
}
