package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"

	"quorumlab/protocols"
)

// A new label becomes durable as a frame of the log, in order and with the fsync of its batch. Replacing the
// two label files takes three fsyncs, so another goroutine does that afterwards, and before the frame's segment
// is removed. Labels are numbered, and recovery takes the latest from either place.
//
// A label file has four parts: a line with the format version, a slash, the label's number and Options.Identity, the 8 bytes of
// Store.firstKeyedSegment, the canonical bytes of protocols.Disk.Label, and a line with the checksum of
// all that. Earlier programs wrote no slash and no number. A new store writes a
// label file with an empty label before its first segment, so a log without a label file is always
// a sign of damage or of a wrong folder.

// numberedLabel is an encoded label. A later one has a higher number.
type numberedLabel struct {
	number uint64
	// payload is empty if the node has not written a label.
	payload []byte
}

// labelIn returns the label in a frame, or the zero value if the frame has none.
func labelIn(f *frame) numberedLabel {
	if f.kind != kindLabel || len(f.payload) < 8 {
		return numberedLabel{}
	}
	return numberedLabel{binary.BigEndian.Uint64(f.payload), f.payload[8:]}
}

// precedes reports whether l, which is from a file, is older than a label in the log. A file without a number is
// not: an earlier program has written it, which does not look into the log.
func (l numberedLabel) precedes(logged numberedLabel) bool {
	return l.number != 0 && l.number < logged.number
}

// ReadLabel returns the label in the files, which lacks the changes of the last moments before a crash. Like Check
// it changes no file, so it may run while the node does.
func (s *Store) ReadLabel() (protocols.Record, error) {
	if s.abandonedFiles() != nil {
		return nil, nil
	}
	label, err := s.loadLabel()
	return label, s.wrapError(err)
}

// Format returns the format that Check or Recover has found in the folder, or 0 if the folder was new.
func (s *Store) Format() uint64 { return s.format }

// loadLabel sets s.label to the label in the files, and returns it decoded.
func (s *Store) loadLabel() (_ protocols.Record, err error) {
	if s.label, err = s.findLabel(); err != nil {
		return nil, err
	}
	return s.decodeLabel()
}

// decodeLabel returns the record in s.label, or nil if the node has not written one.
func (s *Store) decodeLabel() (protocols.Record, error) {
	if !s.hasLabel() {
		return nil, nil
	}
	label, err := s.options.Codec.DecodeCompatible(s.label.payload)
	if err != nil {
		return nil, newDecodeError("the label", err)
	}
	return label, nil
}

func (s *Store) hasLabel() bool { return len(s.label.payload) > 0 }

// findLabel reads the label's file or, if that is unusable, the file's copy. It returns the zero value if the store is
// new. A log without a label file is an error.
func (s *Store) findLabel() (numberedLabel, error) {
	label, err := s.readLabelFile(labelName)
	if err == nil {
		return label, nil
	}
	if label, copyErr := s.readLabelFile(labelCopyName); copyErr == nil {
		s.reportDamage(labelName, "is damaged or missing, so its copy is used")
		return label, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return label, err
	}
	hasLog, err := s.hasSegments(s.logDir())
	if hasLog && s.options.LogDir != "" {
		err = fmt.Errorf("there is a log in %s, but the file %q that identifies its cluster is missing here\n  hint: mount the disk of this folder, or correct the configuration. "+
			"If the disk is lost for good, treat the folder of the log as follows: %s", s.logDir(), labelName, Advice)
	} else if hasLog {
		err = fmt.Errorf("the folder holds a log, but the file %q that identifies its cluster is missing\n  hint: %s", labelName, Advice)
	}
	return label, err
}

// readLabelFile reads one copy of the label, the record that identifies this disk and its cluster,
// and returns it undecoded. It fails if the file is damaged, has another format version, or belongs
// to another node. It sets s.firstKeyedSegment and s.format.
func (s *Store) readLabelFile(name string) (label numberedLabel, _ error) {
	content, err := s.readFile(name)
	if err != nil {
		return label, err
	}
	header, rest, _ := bytes.Cut(content, []byte("\n"))
	var version uint64
	scanned, _ := fmt.Sscanf(string(header), "%d/%d", &version, &label.number)
	trailerBytes := min(len(rest), len(labelTrailer(nil)))
	payload := rest[:len(rest)-trailerBytes]
	trailer := string(rest[len(payload):])
	isIntact := scanned >= 1
	if isReadable(version) {
		isIntact = len(payload) >= 8 && trailer == labelTrailer(content[:len(content)-trailerBytes])
	}
	if !isIntact {
		return label, fmt.Errorf("the file %q that identifies the cluster is damaged\n  hint: %s", name, Advice)
	}
	_, identity, _ := bytes.Cut(header, []byte(" "))
	if err := checkIdentity(version, string(identity), s.options.Identity); err != nil {
		return label, err
	}
	s.firstKeyedSegment = binary.BigEndian.Uint64(payload)
	s.format, label.payload = version, payload[8:]
	return label, nil
}

// labelTrailer returns the last line of a label file, which holds the checksum of content.
func labelTrailer(content []byte) string {
	return fmt.Sprintf("\n%08x\n", crc32.Checksum(content, castagnoli))
}

// appendLabel adds a new label to the log.
func (s *Store) appendLabel(label protocols.Record) error {
	payload, err := s.options.Codec.AppendCanonical(nil, label)
	if err != nil {
		return err
	}
	s.label = numberedLabel{s.label.number + 1, payload}
	return s.appendFrame(kindLabel, append(encodeUint64s(s.label.number), payload...))
}

// startLabelCopy starts a goroutine that calls copyLabel, if the label has changed. All frames must be durable.
func (s *Store) startLabelCopy() {
	if s.syncedLabel.Load().number == s.label.number {
		return
	}
	s.syncedLabel.Store(new(s.label))
	s.labelCopies.Go(func() {
		if err := s.copyLabel(); err != nil {
			s.fail(err)
		}
	})
}

// copyLabel returns when the label files hold the latest label that is durable in the log. Any goroutine may call it.
func (s *Store) copyLabel() error {
	s.labelMu.Lock()
	defer s.labelMu.Unlock()
	if label := s.syncedLabel.Load(); label.number > s.copiedLabel && s.labelErr == nil {
		s.copiedLabel, s.labelErr = label.number, s.writeLabelFiles(*label)
	}
	return s.labelErr
}

// recoverLabel returns the later of the label in the files and the last one in the log, and writes it to the files under a
// new number. It does so in either case, because a killed process may have replaced only one file, or not synced the folder.
// That also raises the folder's format, so it must precede the first new frame.
func (s *Store) recoverLabel(logged numberedLabel) (protocols.Record, error) {
	if s.label.precedes(logged) {
		s.label.payload = bytes.Clone(logged.payload)
	}
	s.label.number = max(s.label.number, logged.number) + 1
	label, err := s.decodeLabel()
	if err != nil {
		return nil, err
	}
	s.syncedLabel.Store(new(s.label))
	return label, s.copyLabel()
}

// writeLabelFiles replaces both copies of the label, the record that identifies this disk and its
// cluster, and returns when they are durable. There are two because even an intact log is useless
// without that record.
func (s *Store) writeLabelFiles(label numberedLabel) error {
	content := fmt.Appendf(nil, "%d/%d %s\n", FormatVersion, label.number, s.options.Identity)
	content = binary.BigEndian.AppendUint64(content, s.firstKeyedSegment)
	content = append(content, label.payload...)
	content = append(content, labelTrailer(content)...)
	for _, name := range []string{labelName, labelCopyName} {
		if err := s.replaceFile(name, content); err != nil {
			return err
		}
	}
	return s.fs.SyncFolder(s.dir)
}

// countWrite increments the count of the node's disk writes, by which peers detect that the disk
// was rolled back to an earlier state. Counting begins once the node has written the record that
// identifies its disk.
func (s *Store) countWrite() {
	if s.hasLabel() {
		s.writes++
	}
}
