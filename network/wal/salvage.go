package wal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"slices"

	"quorumlab/protocols"
)

// Reading is one way to put together what is readable in a folder.
type Reading struct {
	protocols.Disk
	// IsUnverified is true if the snapshot does not match its checksum, or if no frame points to it, so that its checksum is
	// lost. It may then also be unfinished, or not belong to the log.
	IsUnverified bool
	// IsEndUnknown is true if nothing shows where the log ended, so that its last writes may be lost.
	IsEndUnknown bool
	// Suspects holds, by index, what the damaged records decode to. Any part of one may be wrong.
	Suspects map[uint64]protocols.Record
}

// ErrNoFolder is wrapped by the error for a folder that has never been that of a store.
var ErrNoFolder = errors.New("this is not the data folder of a server: it has no file " + labelName)

// ErrNoData is wrapped by the error for a folder that has never had any data.
var ErrNoData = errors.New("it holds no data")

var errLogLost = errors.New("the log is missing, or nothing in it is readable\n  hint: if the log is lost for good, leave this folder out")

// ReadIdentity returns the Options.Identity of the store in dir. It changes nothing.
func ReadIdentity(dir string) (string, error) {
	s := New(dir, Options{FS: readOnlyOS{}})
	err := s.adoptLabel()
	return s.options.Identity, s.wrapError(err)
}

// Lock takes the lock of a folder without the right to write there. A copy of a folder may lack the file.
func (readOnlyOS) Lock(name string) (io.Closer, error) {
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return io.NopCloser(nil), nil
	} else if err != nil {
		return nil, err
	}
	if err := lockFile(file); err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// Salvage returns all that is still readable in a store's folder, including the files named *.damaged. It
// fails if another process has the folder open, and changes nothing. If options.LogDir is "" and dir has no log,
// the log is where dir says.
//
// There is at least one reading, and more if the folder has snapshots to which no readable frame points. Only the
// protocol can tell which of them holds the most. A damaged snapshot is replaced by an older one and its log if possible.
// If no snapshot is readable, the only reading has SnapshotDamaged set.
//
// Unlike Recover, it returns the last readable metadata and snapshot even if later ones are lost, and
// cannot always tell whether the log went on. No node may therefore vote with the result.
// Options.OnDamage is called for each file that has unreadable parts.
func Salvage(dir string, options Options) ([]Reading, error) {
	if options.FS == nil {
		options.FS = readOnlyOS{}
	}
	s := New(dir, options)
	folder, isSeparate, _ := s.readLogLocation()
	if isLogHere, _ := s.hasSegments(dir); isSeparate && !isLogHere && options.LogDir == "" {
		s.options.LogDir = folder
	}
	hasLog, err := s.Check()
	isLogMissing := errors.Is(err, ErrLogMissing)
	if isLogMissing {
		s.reportDamage(logLocationName, "names a folder without a log; if its disk is only unmounted, mount it and salvage again")
	} else if errors.Is(err, ErrFolderOutdated) {
		s.reportDamage(syncMarkerName, "is not of the log's age; if a disk is only unmounted, mount it and salvage again")
	} else if err != nil {
		return nil, err
	}
	if names, _ := s.fs.List(s.dir); !hasLog && !hasSnapshots(names) {
		return nil, cmp.Or(err, s.wrapError(errLogLost))
	}
	if isLogMissing { // No folder is created where a disk should have been mounted.
		s.options.LogDir = ""
		s.lock, err = s.lockFolder(s.dir)
	} else {
		err = s.lockFolders()
	}
	if err != nil {
		return nil, s.wrapError(err)
	}
	readings, err := s.salvageFolder()
	return readings, s.wrapError(errors.Join(err, s.closeFiles()))
}

func (s *Store) salvageFolder() ([]Reading, error) {
	label, err := s.loadLabel()
	if err != nil {
		return nil, err
	}
	names, err := s.listFolders()
	if err != nil {
		return nil, err
	}
	state := &salvageState{suspects: map[uint64]*suspect{}}
	if err := s.salvageSegments(state, names, damagedSuffix, math.MaxUint64); err != nil {
		return nil, err
	}
	content, _ := s.readFile(syncMarkerName) // Without a marker, the end of the log is unknown.
	marker, isMarkerValid := decodeSyncMarker(content)
	if !isMarkerValid {
		s.reportDamage(syncMarkerName, "is damaged or missing, so the end of the log may be lost")
	}
	if err := s.salvageSegments(state, names, "", marker.sequence); err != nil {
		return nil, err
	}
	// A marker without records belongs to the log that follows one that was set aside, or a snapshot from a peer.
	if marker.next > 1 || len(segmentsAmong(names, damagedSuffix)) == 0 {
		state.skipTo(frame{sequence: marker.sequence + 1, bounds: marker.bounds})
	}
	suspects := s.examineSuspects(state)
	readings, err := s.listReadings(state, names)
	if errors.Is(err, errLogLost) && isMarkerValid && marker.next <= 1 {
		return nil, ErrNoData
	}
	for i := range readings {
		readings[i].Suspects = suspects
		readings[i].Label, readings[i].Salvaged, readings[i].Writes = label, true, state.writes
		readings[i].IsEndUnknown = readings[i].IsEndUnknown || !isMarkerValid || state.hasLostMeta
	}
	return readings, err
}

// salvageState is what the readable frames have shown.
type salvageState struct {
	replayState
	// mayLackPointer is true if frames are missing after the last readable pointer to a snapshot. The log's
	// first index does not show whether one of them was a pointer: after a snapshot from a peer, it may still be 1.
	mayLackPointer bool
	// hasLostPointer is true if that is certain.
	hasLostPointer bool
	// hasLostMeta is true if a start has found the metadata damaged, as it does if the log's end is unknown.
	hasLostMeta bool
	// suspects holds the damaged records, by index.
	suspects map[uint64]*suspect
}

// listReadings decodes state, and combines it with the snapshots among the files with the given names.
func (s *Store) listReadings(state *salvageState, names []string) (readings []Reading, err error) {
	snapshotSuffix := ""
	pointer, err := decodePointer(state.snapshot)
	if err == nil && !slices.Contains(names, fmt.Sprintf(snapshotName, pointer.file)) {
		snapshotSuffix = damagedSuffix
	}
	disk, err := s.decodeDisk(&state.replayState, snapshotSuffix)
	if err != nil {
		return nil, err
	}
	lacksSnapshot := disk.SnapshotDamaged || disk.Snapshot == nil && (disk.First > 1 || state.hasLostPointer)
	mayLackSnapshot := disk.Snapshot == nil && state.mayLackPointer && hasSnapshots(names)
	if !lacksSnapshot && !mayLackSnapshot && (disk.Snapshot != nil || len(disk.Log) > 0) {
		readings = append(readings, Reading{Disk: disk})
	}
	if disk.SnapshotDamaged {
		if rebuilt := s.readFromArchive(disk); rebuilt != nil {
			return rebuilt, nil
		}
	}
	// Newer snapshots are looked for even if the log seems whole, because its end may be lost without a trace.
	first := pointer.file + 1
	if disk.SnapshotDamaged { // It may still be decoded, and may be the only copy.
		first = pointer.file
	}
	for _, snapshot := range s.readUnverifiedSnapshots(names, first) {
		disk.Snapshot, disk.SnapshotDamaged = snapshot, false
		if len(disk.Log) > 0 || disk.Meta != nil || disk.First > 1 {
			readings = append(readings, Reading{Disk: disk, IsUnverified: true, IsEndUnknown: len(disk.Log) == 0})
		}
		// The damaged record stands for all that may have followed the snapshot.
		alone := protocols.Disk{Snapshot: snapshot, First: 1, Log: []protocols.Record{nil}, Damaged: []uint64{1}}
		readings = append(readings, Reading{Disk: alone, IsUnverified: true, IsEndUnknown: true})
	}
	switch {
	case len(readings) > 0:
		return readings, nil
	case lacksSnapshot || mayLackSnapshot:
		disk.SnapshotDamaged = true
		return []Reading{{Disk: disk}}, nil
	}
	return nil, errLogLost
}

// readFromArchive returns a disk whose snapshot is lost as it would be with an older one, if that and the log since are left.
func (s *Store) readFromArchive(disk protocols.Disk) []Reading {
	generations, _, _ := ReadHistory(s.dir, Options{Codec: s.options.Codec, LogDir: s.options.LogDir})
	for i := len(generations) - 1; i > 0 && generations[i].isRedundant && generations[i].first == disk.First; i-- {
		g := generations[i-1]
		g.next = disk.First
		var earlier []protocols.Record
		for record, err := range g.Records() {
			if record == nil || err != nil {
				return nil
			}
			earlier = append(earlier, record)
		}
		disk.First, disk.Log = g.first, append(earlier, disk.Log...)
		if snapshot, err := g.Snapshot(); err == nil {
			disk.Snapshot, disk.SnapshotDamaged = snapshot, false
			return []Reading{{Disk: disk}}
		}
	}
	return nil
}

// skipTo accounts for the frames that are missing before f, if there are any, and forgets the suspects that they or f may replace.
func (s *salvageState) skipTo(f frame) {
	s.mayLackPointer = s.mayLackPointer || f.sequence > s.sequence+1
	end := f.earlierEnd()
	if f.sequence > s.sequence+1 {
		end = s.unreplacedEnd(&f)
	}
	if end < s.next {
		maps.DeleteFunc(s.suspects, func(index uint64, _ *suspect) bool { return index >= end })
	}
	s.dropReplacedRecords(f)
}

func hasSnapshots(names []string) bool {
	return len(numbersAmong(names, snapshotName))+len(numbersAmong(names, snapshotName+damagedSuffix)) > 0
}

// readUnverifiedSnapshots returns the snapshots among names that can be decoded and have at least the number first.
func (s *Store) readUnverifiedSnapshots(names []string, first uint64) (snapshots []protocols.Record) {
	for _, suffix := range []string{"", damagedSuffix} {
		for _, number := range numbersAmong(names, snapshotName+suffix) {
			if number < first {
				continue
			}
			if snapshot, err := s.readSnapshot(s.snapshotPath(number)+suffix, nil); err == nil {
				snapshots = append(snapshots, snapshot)
			}
		}
	}
	return snapshots
}

// salvageSegments applies the readable frames of those segments among names that have the given suffix. synced is
// the number of the last frame whose loss is damage.
func (s *Store) salvageSegments(state *salvageState, names []string, suffix string, synced uint64) error {
	segments := segmentsAmong(names, suffix)
	all, err := s.readSegments(segments, suffix)
	if err != nil {
		return err
	}
	for i, content := range all {
		if !isWhole(content, segments[i].first, synced) {
			s.reportDamage(fmt.Sprintf(segmentName, segments[i].first)+suffix, "has unreadable parts")
		}
		// The empty log that follows one that was set aside must not replace it.
		if !slices.ContainsFunc(content.frames, hasData) {
			continue
		}
		for _, f := range withRepairedRecords(content, segments[i].key) {
			state.skipTo(f)
			state.sequence = f.sequence
			if err := s.salvageFrame(state, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// withRepairedRecords returns the frames of a segment, and those records between them of which only the header is damaged.
func withRepairedRecords(content segmentContent, key *segmentKey) (frames []frame) {
	for i, previous := range content.frames {
		frames = append(frames, previous)
		rest := content.file[previous.offset:]
		rest = rest[headerBytes+binary.BigEndian.Uint32(rest[lengthOffset:]):]
		if i+1 < len(content.frames) {
			rest = rest[:content.frames[i+1].offset-(len(content.file)-len(rest))]
		}
		if len(rest) < headerBytes {
			continue
		}
		// Nearly all of a record's header follows from the previous one.
		f := frame{kind: kindRecord, sequence: previous.sequence + 1, writes: previous.writes + 1, bounds: bounds{previous.first, previous.next + 1}}
		f.syncedSequence, f.payload = decodeNumbers(rest[numbersOffset:]).syncedSequence, rest[headerBytes:]
		if i+1 == len(content.frames) {
			f.payload = f.payload[:min(uint64(len(f.payload)), uint64(binary.BigEndian.Uint32(rest[lengthOffset:])))]
		}
		var header [headerBytes]byte
		f.putHeader(header[:], key)
		// If the header's tag does not confirm that, the payload's tag must, and no other field may differ.
		if bytes.HasPrefix(rest, header[:tagBytes]) || bytes.HasPrefix(rest[tagBytes:], header[tagBytes:]) {
			frames = append(frames, f)
		}
	}
	return frames
}

// dropReplacedRecords marks as damaged the records that the frames missing before f may have added or replaced.
func (r *replayState) dropReplacedRecords(f frame) {
	if r.first == 0 || f.sequence <= r.sequence+1 {
		return
	}
	r.resizeLog(bounds{r.first, max(r.first, min(r.next, r.unreplacedEnd(&f)))})
	r.resizeLog(bounds{f.first, max(f.first, f.earlierEnd())})
}

// unreplacedEnd returns the index from which f or the frames missing before it may have replaced records.
// One of those frames may have been a truncation, and all others records that have filled the log again.
func (r *replayState) unreplacedEnd(f *frame) uint64 {
	refilled := max(r.countMissingWrites(f), 1) - 1
	return f.earlierEnd() - min(refilled, f.earlierEnd())
}

// earlierEnd returns the index after the records that the log has after f, without the one that f adds.
func (f *frame) earlierEnd() uint64 {
	if f.kind == kindRecord {
		return f.next - 1
	}
	return f.next
}

// salvageFrame applies f to state, unless that would only replace something readable by a report of damage.
func (s *Store) salvageFrame(state *salvageState, f frame) error {
	switch {
	case f.damaged && f.kind == kindSnapshot:
		state.mayLackPointer, state.hasLostPointer = true, true
		return nil
	case f.kind == kindSnapshotDamaged: // A start writes this after any gap that may have held a pointer.
		state.mayLackPointer = true
		return nil
	case f.kind == kindMetaDamaged:
		state.hasLostMeta = true
		return nil
	case f.damaged && f.kind != kindRecord:
		return nil
	case f.damaged:
		state.suspects[f.next-1] = f.suspect
	case f.kind == kindSnapshot:
		state.mayLackPointer, state.hasLostPointer = false, false
	case f.kind == kindSegmentStart:
		if f.next == 1 { // Nothing of an earlier log belongs to one that begins here.
			*state = salvageState{sequence: f.sequence, suspects: state.suspects}
		}
		return checkSegmentStart(f.payload, s.options.Identity)
	}
	state.applyFrame(&f)
	return nil
}

// hasData reports whether the log had a record or a snapshot when f was written.
func hasData(f frame) bool { return f.next > 1 || f.kind == kindSnapshot }

// isWhole reports whether nothing is unreadable in the segment that begins with the frame first, except
// for an interrupted write after the frame synced.
func isWhole(content segmentContent, first, synced uint64) bool {
	for i, f := range content.frames {
		if f.damaged || f.sequence != first+uint64(i) {
			return false
		}
	}
	return !content.torn || first+uint64(len(content.frames)) > synced
}
