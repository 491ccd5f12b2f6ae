package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
)

// segment describes one file of the log.
type segment struct {
	// first is the sequence number of the segment's first frame, which is also part of the file's
	// name.
	first uint64
	// end is the index after the last log record that is stored in this segment and still valid.
	end uint64
	// usedBytes is the offset behind the last frame.
	usedBytes int
	// fileBytes is the size of the file, including whatever follows the frames.
	fileBytes int
	// abandonedAt is the offset of the first frame that recovery has left out as part of a torn write, or 0.
	abandonedAt int
	// isReused is true if the file has held an earlier segment, whose rest follows the frames.
	isReused bool
	// key is nil if it is unreadable, or if the file has not been read.
	key *segmentKey
}

// segmentContent is what recovery finds in the file of a segment.
type segmentContent struct {
	frames []frame
	// torn is true if the file has no frame, or if unreadable bytes follow the last one.
	torn bool
	// file is the whole file, of which the payloads are slices.
	file []byte
}

// endsUnreadably reports whether the segment is torn, or its last frame damaged. In either case, what has
// destroyed those bytes may have turned later frames into zeros.
func (c segmentContent) endsUnreadably() bool {
	return c.torn || len(c.frames) > 0 && c.frames[len(c.frames)-1].damaged
}

// segmentPath returns the path of the segment whose first frame has the given sequence number.
func (s *Store) segmentPath(first uint64) string { return s.path(fmt.Sprintf(segmentName, first)) }

// readSegments reads a series of segments, and completes their descriptions. suffix follows the name of
// each file.
func (s *Store) readSegments(segments []segment, suffix string) ([]segmentContent, error) {
	all := make([]segmentContent, len(segments))
	for i := range segments {
		last := uint64(math.MaxUint64)
		if i+1 < len(segments) {
			last = segments[i+1].first - 1
		}
		file, err := s.fs.Open(s.segmentPath(segments[i].first) + suffix)
		if err != nil {
			return nil, err
		}
		b, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
		// The writes of a killed process may be only in the page cache. They must be durable before the
		// node is told that it has them.
		if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
			return nil, err
		}
		if all[i], err = parseSegment(&segments[i], b); err != nil {
			return nil, err
		}
		// Frames whose numbers the next segment has used again are leftovers of a crash.
		if at := slices.IndexFunc(all[i].frames, func(f frame) bool { return f.sequence > last }); at >= 0 {
			segments[i].abandonedAt = all[i].frames[at].offset
			all[i].frames = all[i].frames[:at]
		}
	}
	return all, nil
}

// parseSegment returns the content of a segment whose file holds b. Without a key, no frame can be read.
func parseSegment(segment *segment, b []byte) (content segmentContent, err error) {
	segment.fileBytes = len(b)
	record, hasKey := parseKeyRecord(b, 0, segment.first)
	if !hasKey {
		record, hasKey = parseKeyRecord(b, pageBytes, segment.first)
	}
	if !hasKey {
		return segmentContent{torn: true}, nil
	}
	segment.isReused = record.isReused
	if segment.key, err = newKey(record.secret); err != nil {
		return content, err
	}
	return searchFrames(segment, b), nil
}

// searchFrames returns all frames of a segment, wherever they are in its file b.
func searchFrames(segment *segment, b []byte) (content segmentContent) {
	segment.usedBytes, content.file = min(preambleBytes, len(b)), b
	written := len(bytes.TrimRight(b, "\x00"))
	for offset := preambleBytes; offset < written; {
		f, size := parseFrame(b[offset:], segment.first, segment.key)
		if size == 0 {
			offset++
			continue
		}
		f.offset = offset
		content.frames = append(content.frames, f)
		offset += size
		segment.usedBytes = offset
	}
	rest := b[segment.usedBytes:]
	if segment.isReused {
		rest = rest[:min(len(rest), endMarkBytes)]
	}
	content.torn = len(content.frames) == 0 || !isZero(rest)
	return content
}

func isZero(b []byte) bool { return len(bytes.TrimRight(b, "\x00")) == 0 }
