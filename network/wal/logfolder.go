package wal

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// The segments of the log may be in a folder of their own (Options.LogDir). All other files stay in
// the store's folder, so the sync marker there exposes a log that is incomplete or outdated. A file
// in the store's folder also names the folder of the log. A store therefore never mistakes a
// changed setting or an unmounted disk for an empty log.

// logLocationName is the name of a file in the data folder. That file records in which folder the
// write-ahead log is kept.
const logLocationName = "location-of-log"

// ErrLogMisplaced means that the write-ahead log is not in the folder that is configured for it.
// The call that returns this error has changed no files.
var ErrLogMisplaced = errors.New("the log is not where the configuration says")

// ErrLogMissing means that the separate folder that held the write-ahead log no longer has it.
var ErrLogMissing = errors.New("is empty or missing")

// logDir returns the folder that holds the log's segment files.
func (s *Store) logDir() string { return cmp.Or(s.options.LogDir, s.dir) }

// isSegmentName reports whether a file name is that of a segment of the write-ahead log, including
// one that was renamed to *.damaged or *.spare.
func isSegmentName(name string) bool { return strings.HasPrefix(name, "log-") }

// hasSegments reports whether a folder, which need not exist, holds a part of a log.
func (s *Store) hasSegments(folder string) (bool, error) {
	names, err := s.fs.List(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(names, isSegmentName), err
}

// readLogLocation returns the folder in which the log was last kept, and whether that was separate
// from the store's main folder.
func (s *Store) readLogLocation() (folder string, separate bool, err error) {
	names, err := s.fs.List(s.dir)
	if !slices.Contains(names, logLocationName) {
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return s.dir, false, err
	}
	file, err := s.fs.Open(s.path(logLocationName))
	if err != nil {
		return "", true, err
	}
	text, err := io.ReadAll(io.NewSectionReader(file, 0, 4096))
	return strings.TrimSpace(string(text)), true, errors.Join(err, file.Close())
}

// checkLogLocation returns an error if the write-ahead log is not in the configured folder. The error
// wraps ErrLogMisplaced if a log exists or has existed in another folder. It wraps ErrLogMissing if the log has
// vanished from the configured one, whose disk may only be mounted late.
func (s *Store) checkLogLocation() error {
	last, separate, err := s.readLogLocation()
	if err != nil || !separate && s.options.LogDir == "" {
		return err
	}
	inOwn, errOwn := s.hasSegments(s.dir)
	inPlace, errPlace := s.hasSegments(s.logDir())
	move := func(from string) string {
		files := fmt.Sprintf("'%s'/log-*", from)
		if names, _ := s.fs.List(from); slices.Contains(names, logTokenName) {
			files += fmt.Sprintf(" '%s'/%s", from, logTokenName)
		}
		return fmt.Sprintf("mkdir -p '%[2]s' && mv %[1]s '%[2]s'", files, s.logDir())
	}
	switch err := errors.Join(errOwn, errPlace); {
	case err != nil:
		return err
	case inOwn && inPlace && s.options.LogDir != "": // Moving one log would overwrite the other.
		return fmt.Errorf("%w: both %s and %s hold a log\n  hint: correct dataLogDir (dataLog in YAML), or move the unused files log-* to a third folder",
			ErrLogMisplaced, s.dir, s.logDir())
	case inOwn && s.options.LogDir != "":
		return fmt.Errorf("%w: it is in %s, not in %s\n  hint: undo the change of dataLogDir (dataLog in YAML), or move the log while the node is stopped: %s",
			ErrLogMisplaced, s.dir, s.logDir(), move(s.dir))
	case inPlace:
		return nil
	case !separate:
		return s.checkLogFolderIsFree()
	case last == absolutePath(s.logDir()):
		return fmt.Errorf("the log's folder %s %w\n  hint: mount the disk of dataLogDir (dataLog in YAML). If that is lost for good: %s", last, ErrLogMissing, Advice)
	}
	return fmt.Errorf("%w: it was in %s, and is not in %s\n  hint: undo the change of dataLogDir (dataLog in YAML), or move the log while the node is stopped: %s",
		ErrLogMisplaced, last, s.logDir(), move(last))
}

// absolutePath returns the absolute form of a path, or the path itself if that cannot be
// determined.
func absolutePath(folder string) string {
	if path, err := filepath.Abs(folder); err == nil {
		return path
	}
	return folder
}

// recordLogLocation updates the file that records in which folder the write-ahead log is kept. The
// caller must already have synced a log file in that folder, or else a crash would leave a store
// that refuses to start.
func (s *Store) recordLogLocation() error {
	last, separate, err := s.readLogLocation()
	switch {
	case err != nil:
		return err
	case s.options.LogDir == "" && separate:
		return errors.Join(s.fs.Remove(s.path(logLocationName)), s.fs.SyncFolder(s.dir))
	case s.options.LogDir == "":
		return nil
	}
	if err := s.renewTokens(); err != nil || separate && last == absolutePath(s.logDir()) {
		return err
	}
	if err := s.replaceFile(logLocationName, []byte(absolutePath(s.logDir())+"\n")); err != nil {
		return err
	}
	return s.fs.SyncFolder(s.dir)
}

// Check reports whether the store has a log. It returns an error if the log is not in the
// configured folder, or if the file that identifies the disk is missing, damaged or from another
// node or version. It creates, locks and changes nothing, so it may run while the node does.
//
// Check should precede Recover. It also refuses an outdated copy of one of two folders, which Recover would
// record as damage.
func (s *Store) Check() (hasLog bool, err error) {
	if err := s.checkLossOfLog(); err != nil {
		return false, s.wrapError(err)
	}
	for _, folder := range []string{s.dir, s.logDir()} {
		if hasLog, err = s.hasSegments(folder); err != nil {
			return false, s.wrapError(describeFolderError(folder, err))
		}
	}
	if err := s.checkLogLocation(); err != nil {
		return hasLog, s.wrapError(err)
	}
	if s.abandonedFiles() != nil {
		return false, nil
	}
	if _, err = s.findLabel(); err == nil && hasLog {
		err = cmp.Or(s.checkSegmentFormat(), s.checkFoldersAreOfOneAge())
	}
	return hasLog, s.wrapError(err)
}
