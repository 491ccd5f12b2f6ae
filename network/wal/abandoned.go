package wal

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// A first start with a wrong ID, cluster or protocol marks the folder before any peer can object.
// Correcting the configuration must be enough, so the next start discards what that one has left.

// abandonedFiles returns the store's files if they have another identity, a provisional label and no data. In
// any doubt it returns nil. The order is such that a crash during their removal leaves a usable folder.
func (s *Store) abandonedFiles() []string {
	if s.options.IsProvisional == nil {
		return nil
	}
	owner := New(s.dir, Options{Codec: s.options.Codec, LogDir: s.options.LogDir, FS: s.fs})
	if owner.adoptLabel() != nil || owner.options.Identity == s.options.Identity {
		return nil
	}
	if label, err := owner.loadLabel(); err != nil || !s.options.IsProvisional(label) {
		return nil
	}
	names, err := owner.listFolders()
	if err != nil || !owner.holdsNoData(names) {
		return nil
	}
	segments := slices.DeleteFunc(names, func(name string) bool { return !isSegmentName(name) })
	return slices.Concat([]string{logLocationName, syncMarkerName}, segments, []string{labelCopyName, labelName})
}

// holdsNoData reports whether the files with the given names include no snapshot, and only segments that end after
// their first frame and the labels that the files include. The label cannot tell, because it may be an older copy.
func (s *Store) holdsNoData(names []string) bool {
	for _, name := range names {
		if strings.HasPrefix(name, "snapshot-") || isSegmentName(name) && filepath.Ext(name) != "" {
			return false
		}
	}
	segments, err := s.readSegments(segmentsAmong(names, ""), "")
	isData := func(f frame) bool {
		return f.kind != kindSegmentStart && (f.kind != kindLabel || f.damaged || s.label.precedes(labelIn(&f)))
	}
	return err == nil && !slices.ContainsFunc(segments, func(content segmentContent) bool {
		return content.endsUnreadably() || slices.ContainsFunc(content.frames, isData)
	})
}

// removeAbandonedFiles durably removes the result of abandonedFiles, one file after another.
func (s *Store) removeAbandonedFiles() error {
	for _, name := range s.abandonedFiles() {
		if err := s.fs.Remove(s.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := s.fs.SyncFolder(filepath.Dir(s.path(name))); err != nil {
			return err
		}
	}
	return nil
}
