package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// A wrong path can combine one of a store's two folders with an outdated copy of the other, or with a folder
// of another cluster that has the same name. Recovery would take that for damage and record it in both, so
// that correcting the path would not help. Each folder therefore names the other. A new path is refused
// if the former one still holds files of a store, and they differ. A disk that is not mounted hides the right
// folder, and may bare an old copy at the same path, so the ages of the two folders are compared as well.

// dataLocationName is the name of the file in a separate folder of the log that names the store's folder.
const dataLocationName = "location-of-data"

// inFolder returns an unopened store, for access to the files of the given folder.
func (s *Store) inFolder(folder string) *Store { return New(folder, Options{FS: s.fs}) }

// readDataLocation returns the folder with which the log was last used, or "" if that is unknown.
func (s *Store) readDataLocation() (string, error) {
	text, err := s.inFolder(s.logDir()).readFile(dataLocationName)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}

// recordDataLocation makes the separate folder of the log name the store's folder.
func (s *Store) recordDataLocation() error {
	if last, err := s.readDataLocation(); err != nil || last == absolutePath(s.dir) {
		return err
	}
	if err := s.inFolder(s.logDir()).replaceFile(dataLocationName, []byte(absolutePath(s.dir)+"\n")); err != nil {
		return err
	}
	return s.fs.SyncFolder(s.logDir())
}

// checkFoldersBelongTogether returns an error if either folder was last used with other files that still exist.
func (s *Store) checkFoldersBelongTogether(lastLogDir string) error {
	const format = "%w: %s was last used with %s, whose files differ from those in %s\n" +
		"  hint: correct dataDir and dataLogDir (data and dataLog in YAML). Only if they are right, delete %s"
	lastDir, err := s.readDataLocation()
	if s.areCopiesOfOnePair(lastDir, lastLogDir) {
		return nil
	}
	if s.holdsOtherFiles(lastLogDir, s.logDir(), isSegmentName) {
		return fmt.Errorf(format, ErrLogMisplaced, s.dir, lastLogDir, s.logDir(), s.path(logLocationName))
	}
	showsAge := func(name string) bool { return name == labelName || name == syncMarkerName }
	if s.holdsOtherFiles(lastDir, s.dir, showsAge) {
		return fmt.Errorf(format, ErrLogMisplaced, s.logDir(), lastDir, s.dir, s.inFolder(s.logDir()).path(dataLocationName))
	}
	return err
}

// ErrFolderOutdated means that one of a store's two folders lacks what the other shows to have been written.
var ErrFolderOutdated = errors.New("is an outdated copy, or has lost files")

// checkFoldersAreOfOneAge returns an error if a separate log ends before the sync marker says, or points to a snapshot
// that is younger than the store's folder. Unreadable bytes are damage, and are left to recovery.
func (s *Store) checkFoldersAreOfOneAge() error {
	if _, wasSeparate, err := s.readLogLocation(); err != nil || !wasSeparate && s.options.LogDir == "" {
		return err
	}
	encoded, _ := s.readFile(syncMarkerName) // Recovery reports a marker that is lost.
	marker, isIntact := decodeSyncMarker(encoded)
	names, err := s.listFolders()
	segments := segmentsAmong(names, "")
	if err != nil || !isIntact || len(segments) == 0 {
		return err
	}
	contents, err := s.readSegments(segments[len(segments)-1:], "", marker.sequence)
	if err != nil {
		return err
	}
	const format = "%s %w\n  hint: mount its disk, or correct dataDir and dataLogDir (data and dataLog in YAML). If the right folder is lost for good: %s"
	last := contents[0]
	if !last.endsUnreadably() && last.frames[len(last.frames)-1].sequence < marker.sequence {
		return fmt.Errorf(format, "the log in "+s.logDir(), ErrFolderOutdated, Advice)
	}
	for _, f := range slices.Backward(last.frames) {
		if pointer, err := decodePointer(f.payload); f.kind == kindSnapshot && err == nil {
			if names, _ := s.fs.List(s.dir); pointer.file > marker.sequence && !slices.Contains(numbersAmong(names, snapshotName), pointer.file) {
				return fmt.Errorf(format, "the folder", ErrFolderOutdated, Advice)
			}
			break
		}
	}
	return nil
}

// areCopiesOfOnePair reports whether both folders are in new places, and their former ones belong together. That is so
// if a backup of both is restored beside the originals.
func (s *Store) areCopiesOfOnePair(lastDir, lastLogDir string) bool {
	if lastDir == "" || lastLogDir == "" || lastDir == absolutePath(s.dir) || lastLogDir == absolutePath(s.logDir()) {
		return false
	}
	partner, _ := s.inFolder(lastLogDir).readDataLocation() // If it cannot be read, the files are compared.
	return partner == lastDir
}

// holdsOtherFiles reports whether the former folder has a selected file of which the current one has no exact
// copy. What cannot be read there does not count, because a failing disk is a reason to move.
func (s *Store) holdsOtherFiles(former, current string, isSelected func(name string) bool) bool {
	if former == "" || former == absolutePath(current) {
		return false
	}
	names, _ := s.fs.List(former)
	return slices.ContainsFunc(names, func(name string) bool {
		if !isSelected(name) || strings.Contains(name, ".") { // Spare and obsolete files need not be copied.
			return false
		}
		original, err := s.inFolder(former).readFile(name)
		copied, _ := s.inFolder(current).readFile(name)
		return err == nil && !bytes.Equal(original, copied)
	})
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
