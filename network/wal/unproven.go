package wal

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"

	"quorumlab/protocols"
)

// If a program of format 6 has crashed, frames may follow its sync marker. After a power failure they may
// have been acknowledged, so they cannot be dropped. But a torn write can leave the very same bytes, with a
// client's imitation in place of the lost part, so they cannot always be believed. Such a frame is unproven.
//
// An unproven record is reported as damaged, and the protocol gets it from a peer. The log keeps it, so that
// an operator can still accept it if no peer has it. Only the conversion checks the frames. It
// puts the number of the first unproven one into the label, as Store.firstKeyedSegment, and consent raises that.

const (
	// consentName is the file with which an operator accepts unproven frames.
	consentName = "accept-unproven-writes"
	// sectorBytes is the size of the smallest unit that a disk writes completely or not at all.
	sectorBytes = 512
	// unprovenProblem completes a sentence about a log with unproven frames.
	unprovenProblem = "ends with writes that a hostile client may have forged when an earlier version crashed"
)

// markUnprovenFrames sets frame.isUnproven in the contents of a series of segments, unless the operator has
// accepted such frames. markedSequence is the number in the sync marker.
func (s *Store) markUnprovenFrames(all []segmentContent, markedSequence uint64) error {
	if _, err := s.readFile(consentName); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	firstUnproven := s.firstKeyedSegment
	if firstUnproven == math.MaxUint64 && len(all) > 0 { // A segment was synced before the next one was created.
		firstUnproven = s.findUnprovenFrame(all[len(all)-1], markedSequence)
	}
	for _, content := range all {
		for i := range content.frames {
			content.frames[i].isUnproven = content.keylessFile != nil && content.frames[i].sequence >= firstUnproven
		}
	}
	return nil
}

// lastProvenKeylessFrame returns the number of the last frame of format 6 that is believed, or 0.
func lastProvenKeylessFrame(all []segmentContent) (sequence uint64) {
	for _, content := range all {
		for _, f := range content.frames {
			if content.keylessFile != nil && !f.isUnproven {
				sequence = f.sequence
			}
		}
	}
	return sequence
}

// isIrreplaceable reports whether f is unproven, and is no record. A peer cannot replace a promise.
func isIrreplaceable(f frame) bool { return f.isUnproven && f.kind != kindRecord }

// refuseIrreplaceableFrames returns an error if one of the segments has such a frame.
func (s *Store) refuseIrreplaceableFrames(all []segmentContent) error {
	for _, content := range all {
		if slices.ContainsFunc(content.frames, isIrreplaceable) {
			return fmt.Errorf("the log %s\n  hint: if you trust all clients, create the empty file %s and try again; otherwise, %s",
				unprovenProblem, s.path(consentName), Advice)
		}
	}
	return nil
}

// findUnprovenFrame returns the number of the first frame after syncedSequence that may owe its checksum
// to a torn write, or math.MaxUint64 if there is none.
func (s *Store) findUnprovenFrame(content segmentContent, syncedSequence uint64) uint64 {
	first := slices.IndexFunc(content.frames, func(f frame) bool { return f.sequence > syncedSequence })
	if content.keylessFile == nil || first < 0 {
		return math.MaxUint64
	}
	// Only full segments were reused, and each write to them filled its last page with zeros. The first
	// sector is new if its first frame is.
	staleFrom := len(content.keylessFile)
	if staleFrom >= s.options.SegmentBytes {
		staleFrom = max(sectorBytes, roundUp(content.frames[first].offset, pageBytes))
	}
	for _, f := range content.frames[first:] {
		start := f.offset + format6HeaderBytes
		if start+len(f.payload) > staleFrom || hasEmptySector(f.payload, start) {
			return f.sequence
		}
	}
	return math.MaxUint64
}

// hasEmptySector reports whether the payload at the given offset of its file has only zeros in some sector
// that begins within it or its header. A torn write may have left them, and a client can choose a value for
// which that does not change the checksum.
func hasEmptySector(payload []byte, offset int) bool {
	const minUndetectedBytes = 4 // A CRC-32 detects every change of fewer bytes.
	for at := roundUp(offset-format6HeaderBytes, sectorBytes) - offset; at < len(payload); at += sectorBytes {
		part := payload[max(at, 0):min(at+sectorBytes, len(payload))]
		if len(part) >= minUndetectedBytes && isZero(part) {
			return true
		}
	}
	return false
}

func roundUp(n, unit int) int { return (n + unit - 1) / unit * unit }

// trackUnproven updates the range of unproven records for the next frame of the log.
func (r *replayState) trackUnproven(f *frame) {
	switch {
	case !f.isUnproven:
		r.unproven.next = min(r.unproven.next, f.next)
		r.firstUnprovenSequence = 0
	case r.firstUnprovenSequence == 0:
		r.unproven = bounds{f.next - 1, f.next}
		r.firstUnprovenSequence = f.sequence
	default:
		r.unproven.next = f.next
	}
}

// withholdRecords reports those records of disk as damaged whose indices are within unproven.
func (s *Store) withholdRecords(disk *protocols.Disk, unproven bounds) {
	first, next := max(unproven.first, disk.First), min(unproven.next, disk.NextIndex())
	if first >= next {
		return
	}
	for index := first; index < next; index++ {
		disk.Log[index-disk.First] = nil
		disk.Damaged = append(disk.Damaged, index)
	}
	slices.Sort(disk.Damaged)
	disk.Damaged = slices.Compact(disk.Damaged)
	s.reportDamage("log-*", unprovenProblem+"; they count as damaged. If no peer replaces them and you trust all clients, "+
		"create the empty file "+s.path(consentName)+" and try again")
}
