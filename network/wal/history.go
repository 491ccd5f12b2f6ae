package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
)

// A Generation is one snapshot that a folder still has, with the log that followed it until the next.
type Generation struct {
	index *historyIndex
	// pointer is the encoded pointer to the snapshot, or nil for the log since the empty state.
	pointer []byte
	// segments holds the numbers of the segments that have its frames.
	segments []uint64
	// start is the number of the frame that points to the snapshot, and end that of the first frame of the next generation.
	start, end uint64
	// bounds is the range of its records.
	bounds
	// snapshotBytes is the size that the snapshot's file had during ReadHistory, or 0 if there was none.
	snapshotBytes int64
	// isRedundant is true if the snapshot is known to have what the previous generation leads to. One from a peer does not.
	isRedundant bool
}

// A truncation is a frame, or a series of missing ones, that removes the records from an index on.
type truncation struct{ sequence, from uint64 }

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
	return &osFile{File: file}, nil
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
	if options.LogDir != "" {
		if err := s.checkTokens(); err != nil {
			return nil, "", s.wrapError(err)
		}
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
	index := historyIndex{store: s, synced: marker.sequence, ends: map[uint64]uint64{}, lastFrames: map[uint64]uint64{}}
	for _, number := range slices.Compact(numbers) {
		if err := index.addSegment(number); err != nil {
			return nil, "", s.wrapError(err)
		}
	}
	if index.last.sequence < marker.sequence {
		s.reportDamage("log-*", "lacks its last writes")
	}
	return index.retained(), s.options.Identity, nil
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
	// last is the last frame that was read, without its payload.
	last frame
	// synced is the number of the last frame whose loss is damage.
	synced uint64
	// ends holds, for each segment, the index after its highest record, and lastFrames the number of its last frame.
	ends, lastFrames map[uint64]uint64
	truncations      []truncation
	// hasDamage is true if a frame of the latest generation is unreadable.
	hasDamage bool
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
		isIntact := !f.damaged && (x.last.sequence == 0 || f.sequence == x.last.sequence+1)
		if !isIntact && x.synced > 0 && f.sequence > x.synced+1 && x.last.sequence >= x.synced || f.damaged && f.sequence == x.synced+1 {
			break // This write is torn, or still in progress.
		}
		if from := x.keptBy(&f); from < x.last.next {
			x.truncations = append(x.truncations, truncation{f.sequence, from})
		}
		if f.kind == kindRecord {
			x.ends[number] = max(x.ends[number], f.next)
		}
		x.hasDamage = x.hasDamage || !isIntact
		x.addFrame(number, &f)
		isWhole, x.lastFrames[number] = isWhole && isIntact, f.sequence
		x.last, x.last.payload = f, nil
	}
	if !isWhole {
		x.store.reportDamage(fmt.Sprintf(segmentName, number), "is damaged, or a part of the log before it is missing")
	}
	return err
}

// keptBy returns the index after the earlier records that f and the frames missing before it are sure to have left in the log.
func (x *historyIndex) keptBy(f *frame) uint64 {
	if f.first < x.last.first { // The log has begun anew.
		return 0
	}
	return (&replayState{sequence: x.last.sequence, writes: x.last.writes}).unreplacedEnd(f)
}

// addFrame adds a frame of the given segment to the latest generation, or begins the next with it.
func (x *historyIndex) addFrame(segment uint64, f *frame) {
	isFirst := len(x.all) == 0
	switch {
	case f.kind == kindSnapshot && !f.damaged && (isFirst || !bytes.Equal(f.payload, x.all[len(x.all)-1].pointer)):
		next := Generation{index: x, pointer: bytes.Clone(f.payload), start: f.sequence, bounds: f.bounds}
		next.isRedundant = !x.hasDamage && f.writes == x.last.writes // Any other snapshot counts as a write.
		x.hasDamage = false
		for _, number := range slices.Sorted(maps.Keys(x.ends)) {
			if x.ends[number] > f.first {
				next.segments = append(next.segments, number)
			}
		}
		x.all = append(x.all, next)
	case isFirst && f.sequence == 1:
		x.all = append(x.all, Generation{index: x, bounds: f.bounds})
	case isFirst:
		return
	}
	latest := &x.all[len(x.all)-1]
	latest.end, latest.next = f.sequence+1, f.next
	if !slices.Contains(latest.segments, segment) {
		latest.segments = append(latest.segments, segment)
	}
}

// retained leaves out the generations at the beginning whose snapshots have been purged.
func (x *historyIndex) retained() []Generation {
	first, isAnyListed := 0, false
	for i := range x.all {
		g := &x.all[i]
		g.snapshotBytes = g.measureSnapshot()
		if isAnyListed = isAnyListed || g.snapshotBytes > 0; g.pointer != nil && !isAnyListed && i+1 < len(x.all) {
			first = i + 1
		}
	}
	return x.all[first:]
}

// measureSnapshot returns the present size of the snapshot's file, or 0. A purge shortens a file before it removes it.
func (g Generation) measureSnapshot() int64 {
	pointer, err := decodePointer(g.pointer)
	if err != nil {
		return 0
	}
	path := g.index.store.snapshotPath(pointer.file)
	return max(sizeOf(path), sizeOf(path+archivedSuffix))
}

// ErrDamaged is wrapped by the error for a part of the history that cannot be read.
var ErrDamaged = errors.New("the history is damaged")

// Snapshot returns the snapshot with which the generation begins, or nil for the empty state.
func (g Generation) Snapshot() (protocols.Record, error) {
	s := g.index.store
	if g.pointer == nil {
		return nil, nil
	}
	pointer, err := decodePointer(g.pointer)
	if err != nil {
		return nil, s.wrapError(newDecodeError("the pointer to the snapshot", err))
	}
	snapshot, err := s.readSnapshot(s.snapshotPath(pointer.file), &pointer)
	if err != nil && g.measureSnapshot() != g.snapshotBytes {
		err = ErrPurged
	} else if errors.Is(err, errSnapshotDamaged) {
		s.reportDamage(fmt.Sprintf(snapshotName, pointer.file), "is damaged or missing")
		return nil, fmt.Errorf("%w: a snapshot cannot be read\n  hint: use the folder of another server", ErrDamaged)
	}
	return snapshot, s.wrapError(err)
}

// Records returns the log as it was just before the next snapshot replaced this one, and holds one segment at a time.
// A nil stands for one or more damaged records. The first records may be in the snapshot too, and the last may not have been committed.
func (g Generation) Records() iter.Seq2[protocols.Record, error] {
	return func(yield func(protocols.Record, error) bool) {
		s, next := g.index.store, g.first
		for _, number := range g.segments {
			frames, err := s.readFrames(number)
			// A segment before g.start may go with the previous generation, because the snapshot includes its records.
			last := g.index.lastFrames[number]
			if err == nil && last >= g.start && (len(frames) == 0 || frames[len(frames)-1].sequence < last) {
				err = ErrPurged
			}
			if err != nil {
				yield(nil, s.wrapError(err))
				return
			}
			for _, f := range frames {
				if f.sequence > last || f.next <= next || f.next > g.next || !g.hasRecord(&f) {
					continue
				}
				if f.next > next+1 && !yield(nil, nil) {
					return
				}
				record, err := s.options.Codec.DecodeCompatible(f.payload)
				if err != nil {
					err = s.wrapError(newDecodeError(fmt.Sprintf("record %d of the log", f.next-1), err))
				}
				if next = f.next; !yield(record, err) || err != nil {
					return
				}
			}
		}
		if next < g.next {
			yield(nil, nil)
		}
	}
}

// hasRecord reports whether f holds a readable record that was still in the log at the generation's end.
func (g Generation) hasRecord(f *frame) bool {
	return f.kind == kindRecord && !f.damaged && f.sequence < g.end && !slices.ContainsFunc(g.index.truncations, func(t truncation) bool {
		return f.sequence < t.sequence && t.sequence < g.end && t.from < f.next
	})
}
