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

// A label file has four parts: a line with the format version and Options.Identity, the 8 bytes of
// Store.firstKeyedSegment, the canonical bytes of protocols.Disk.Label, and a line with the checksum of
// all that. A new store writes a
// label file with an empty label before its first segment, so a log without a label file is always
// a sign of damage or of a wrong folder.

// ReadLabel returns protocols.Disk.Label. Like Check it changes no file, so it may run while the node does.
func (s *Store) ReadLabel() (protocols.Record, error) {
	if s.abandonedFiles() != nil {
		return nil, nil
	}
	label, _, err := s.loadLabel()
	return label, s.wrapError(err)
}

// loadLabel returns the label, the record that identifies this disk and its cluster, and its encoding.
// Both are empty if the node has not written one.
func (s *Store) loadLabel() (label protocols.Record, payload []byte, err error) {
	if payload, err = s.findLabel(); err != nil || len(payload) == 0 {
		return nil, nil, err
	}
	if label, err = s.options.Codec.DecodeCompatible(payload); err != nil {
		return nil, nil, newDecodeError("the label", err)
	}
	s.hasLabel = true
	return label, payload, nil
}

// findLabel returns the encoded label, the record that identifies this disk and its cluster. It
// reads the label's file or, if that is unusable, the file's copy. It returns nil if the store is
// new. A log without a label file is an error.
func (s *Store) findLabel() (payload []byte, err error) {
	payload, err = s.readLabelFile(labelName)
	if err == nil {
		return payload, nil
	}
	if payload, copyErr := s.readLabelFile(labelCopyName); copyErr == nil {
		s.reportDamage(labelName, "is damaged or missing, so its copy is used")
		return payload, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	hasLog, err := s.hasSegments(s.logDir())
	if hasLog && s.options.LogDir != "" {
		err = fmt.Errorf("there is a log in %s, but the file %q that identifies its cluster is missing here\n  hint: mount the disk of this folder, or correct the configuration. "+
			"If the disk is lost for good, treat the folder of the log as follows: %s", s.logDir(), labelName, Advice)
	} else if hasLog {
		err = fmt.Errorf("the folder holds a log, but the file %q that identifies its cluster is missing\n  hint: %s", labelName, Advice)
	}
	return nil, err
}

// readLabelFile reads one copy of the label, the record that identifies this disk and its cluster,
// and returns it undecoded. It fails if the file is damaged, has another format version, or belongs
// to another node. It sets s.firstKeyedSegment.
func (s *Store) readLabelFile(name string) ([]byte, error) {
	content, err := s.readFile(name)
	if err != nil {
		return nil, err
	}
	header, rest, _ := bytes.Cut(content, []byte("\n"))
	var version uint64
	scanned, _ := fmt.Sscanf(string(header), "%d", &version)
	trailerBytes := min(len(rest), len(labelTrailer(nil)))
	payload := rest[:len(rest)-trailerBytes]
	trailer := string(rest[len(payload):])
	isIntact := scanned == 1
	if version == FormatVersion {
		isIntact = len(payload) >= 8 && trailer == labelTrailer(content[:len(content)-trailerBytes])
	}
	if !isIntact {
		return nil, fmt.Errorf("the file %q that identifies the cluster is damaged\n  hint: %s", name, Advice)
	}
	_, identity, _ := bytes.Cut(header, []byte(" "))
	if err := checkIdentity(version, string(identity), s.options.Identity); err != nil {
		return nil, err
	}
	s.firstKeyedSegment = binary.BigEndian.Uint64(payload)
	return payload[8:], nil
}

// labelTrailer returns the last line of a label file, which holds the checksum of content.
func labelTrailer(content []byte) string {
	return fmt.Sprintf("\n%08x\n", crc32.Checksum(content, castagnoli))
}

// setLabel durably replaces the label, the record that identifies this disk and its cluster. It
// first syncs the write-ahead log, so that a crash cannot keep the new label but lose an earlier
// write.
func (s *Store) setLabel(label protocols.Record) error {
	payload, err := s.options.Codec.AppendCanonical(nil, label)
	if err != nil {
		return err
	}
	if s.sequence > s.syncedSequence {
		if err := s.sync(); err != nil {
			return err
		}
	}
	s.hasLabel = true
	return s.writeLabelFiles(payload)
}

// writeLabelFiles replaces both copies of the label, the record that identifies this disk and its
// cluster, and returns when they are durable. There are two because even an intact log is useless
// without that record.
func (s *Store) writeLabelFiles(payload []byte) error {
	content := fmt.Appendf(nil, "%d %s\n", FormatVersion, s.options.Identity)
	content = binary.BigEndian.AppendUint64(content, s.firstKeyedSegment)
	content = append(content, payload...)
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
	if s.hasLabel {
		s.writes++
	}
}
