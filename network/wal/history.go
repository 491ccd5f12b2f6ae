package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
)

// A Generation is one snapshot that a folder still has, with the log that followed it until the next.
type Generation struct {
	store *Store
	// pointer is the encoded pointer to the snapshot, or nil for the log since the empty state.
	pointer []byte
	// segments holds the numbers of the segments that have its frames, and end is the number of the first frame after them.
	segments []uint64
	end      uint64
	// listedSnapshot is the path of the snapshot's file, if ReadHistory has seen that.
	listedSnapshot string
}

// ErrPurged is wrapped by the error for a Generation that a running node has removed since ReadHistory.
var ErrPurged = errors.New("a part of the history has been purged while it was read")

// readOnlyOS is the part of OS that ReadHistory needs. It opens a file that has been archived under either name.
type readOnlyOS struct{ OS }

func (readOnlyOS) Open(name string) (File, error) {
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		file, err = os.Open(name + archivedSuffix)
	}
	if err != nil {
		return nil, err
	}
	return osFile{file}, nil
}

// LogFolder returns the folder in which the store in dir has last kept its log.
func LogFolder(dir string) string {
	if folder, isSeparate, _ := New(dir, Options{FS: readOnlyOS{}}).readLogLocation(); isSeparate {
		return folder
	}
	return dir
}

// ReadHistory returns the generations in a store's folder, the oldest first, and the folder's Options.Identity. It uses
// the options Codec, LogDir and OnDamage. If LogDir is "", the log is where the folder says. ReadHistory locks and
// changes nothing, so the node may be running. The result then ends with what the node has written so far.
func ReadHistory(dir string, options Options) (generations []Generation, identity string, err error) {
	options.FS = readOnlyOS{}
	s := New(dir, options)
	if err := s.adoptLabel(); err != nil {
		return nil, "", s.wrapError(err)
	}
	if folder, isSeparate, _ := s.readLogLocation(); isSeparate && options.LogDir == "" {
		s.options.LogDir = folder
	}
	content, _ := s.readFile(syncMarkerName)
	marker, isMarkerValid := decodeSyncMarker(content)
	if !isMarkerValid {
		marker.sequence = 0
		s.reportDamage(syncMarkerName, "is damaged or missing, so the end of the log may be lost")
	}
	names, err := s.listFolders()
	if err != nil {
		return nil, "", s.wrapError(err)
	}
	numbers := slices.Concat(numbersAmong(names, segmentName), numbersAmong(names, segmentName+archivedSuffix))
	slices.Sort(numbers)
	index := historyIndex{store: s, synced: marker.sequence, ends: map[uint64]uint64{}}
	for _, number := range slices.Compact(numbers) {
		if err := index.addSegment(number); err != nil {
			return nil, "", s.wrapError(err)
		}
	}
	if index.sequence < marker.sequence {
		s.reportDamage("log-*", "lacks its last writes")
	}
	return index.retained(names), s.options.Identity, nil
}

// OldestHistory returns when the first of the generations in a store's folders began, or the zero time if there is
// none. It reads only the names and times of the files, so it sees neither gaps nor damage.
func OldestHistory(dir, logDir string) time.Time {
	s := New(dir, Options{LogDir: logDir})
	names, _ := s.listFolders()
	segments := slices.Concat(numbersAmong(names, segmentName), numbersAmong(names, segmentName+archivedSuffix))
	var candidates []string
	if slices.Contains(segments, 1) { // The lock was created with the empty log, and is never written.
		candidates = append(candidates, s.path(lockName))
	}
	for _, number := range numbersAmong(names, snapshotName+archivedSuffix) {
		if len(segments) > 0 && slices.Min(segments) <= number {
			candidates = append(candidates, s.snapshotPath(number)+archivedSuffix)
		}
	}
	for _, number := range numbersAmong(names, snapshotName) {
		candidates = append(candidates, s.snapshotPath(number))
	}
	for _, path := range candidates {
		if info, err := os.Stat(path); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
}

// adoptLabel makes the store expect the identity that its folder has.
func (s *Store) adoptLabel() error {
	err := ErrNoFolder
	for _, name := range []string{labelName, labelCopyName} {
		content, readErr := s.readFile(name)
		if errors.Is(readErr, fs.ErrNotExist) {
			continue
		} else if readErr != nil {
			return readErr
		}
		header, _, _ := strings.Cut(string(content), "\n")
		_, s.options.Identity, _ = strings.Cut(header, " ")
		if _, err = s.readLabelFile(name); err == nil {
			return nil
		}
		s.reportDamage(name, "is damaged, or has another format")
	}
	return err
}

// historyIndex is what ReadHistory has learned from the segments so far.
type historyIndex struct {
	store *Store
	all   []Generation
	// sequence is the number of the last frame that was read, and synced that of the last whose loss is damage.
	sequence, synced uint64
	// ends holds, for each segment, the index after its highest record.
	ends map[uint64]uint64
}

// readFrames returns the frames of a segment. It returns none if the file is gone, or has format 6.
func (s *Store) readFrames(number uint64) ([]frame, error) {
	content, err := s.readFile(fmt.Sprintf(segmentName, number))
	if errors.Is(err, fs.ErrNotExist) || number < s.firstKeyedSegment {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	parsed, err := parseSegment(&segment{first: number}, content)
	return parsed.frames, err
}

func (x *historyIndex) addSegment(number uint64) error {
	frames, err := x.store.readFrames(number)
	isWhole := true
	for _, f := range frames {
		isIntact := !f.damaged && (x.sequence == 0 || f.sequence == x.sequence+1)
		if !isIntact && x.synced > 0 && f.sequence > x.synced+1 && x.sequence >= x.synced || f.damaged && f.sequence == x.synced+1 {
			break // This write is torn, or still in progress.
		}
		isWhole, x.sequence = isWhole && isIntact, f.sequence
		if f.kind == kindRecord {
			x.ends[number] = max(x.ends[number], f.next)
		}
		x.addFrame(number, &f)
	}
	if !isWhole {
		x.store.reportDamage(fmt.Sprintf(segmentName, number), "is damaged, or a part of the log before it is missing")
	}
	return err
}

// addFrame adds a frame of the given segment to the latest generation, or begins the next with it.
func (x *historyIndex) addFrame(segment uint64, f *frame) {
	isFirst := len(x.all) == 0
	switch {
	case f.kind == kindSnapshot && !f.damaged && (isFirst || !bytes.Equal(f.payload, x.all[len(x.all)-1].pointer)):
		next := Generation{store: x.store, pointer: bytes.Clone(f.payload)}
		for _, number := range slices.Sorted(maps.Keys(x.ends)) {
			if x.ends[number] > f.first {
				next.segments = append(next.segments, number)
			}
		}
		x.all = append(x.all, next)
	case isFirst && f.sequence == 1:
		x.all = append(x.all, Generation{store: x.store})
	case isFirst:
		return
	}
	latest := &x.all[len(x.all)-1]
	if latest.end = f.sequence + 1; !slices.Contains(latest.segments, segment) {
		latest.segments = append(latest.segments, segment)
	}
}

// retained leaves out the generations at the beginning whose snapshots have been purged. names lists the store's files.
func (x *historyIndex) retained(names []string) []Generation {
	first, isAnyListed := 0, false
	for i := range x.all {
		pointer, err := decodePointer(x.all[i].pointer)
		switch name := fmt.Sprintf(snapshotName, pointer.file); {
		case err != nil:
		case slices.Contains(names, name) || slices.Contains(names, name+archivedSuffix):
			x.all[i].listedSnapshot, isAnyListed = x.store.snapshotPath(pointer.file), true
		case !isAnyListed && i+1 < len(x.all):
			first = i + 1
		}
	}
	return x.all[first:]
}

// Read returns what a node would have recovered just before the next snapshot replaced this one. The last
// records may not have been committed.
func (g Generation) Read() (protocols.Disk, error) {
	state := &salvageState{}
	for _, number := range g.segments {
		frames, err := g.store.readFrames(number)
		if err != nil {
			return protocols.Disk{}, g.store.wrapError(err)
		}
		for _, f := range frames {
			if f.sequence > state.sequence && f.sequence < g.end {
				state.skipTo(f)
				state.applyFrame(&f)
			}
		}
	}
	isGone := g.listedSnapshot != "" && isMissing(g.listedSnapshot) && isMissing(g.listedSnapshot+archivedSuffix)
	if state.sequence+1 < g.end || isGone {
		return protocols.Disk{}, g.store.wrapError(ErrPurged)
	}
	state.snapshot, state.snapshotDamaged = g.pointer, false
	disk, err := g.store.decodeDisk(&state.replayState, "")
	return disk, g.store.wrapError(err)
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}
