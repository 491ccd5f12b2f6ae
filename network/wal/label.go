package wal

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"

	"quorumlab/protocols"
)

// A label file has three parts: a line with the format version and Options.Identity, the canonical
// bytes of protocols.Disk.Label, and a line with the checksum of those bytes. A new store writes a
// label file with an empty label before its first segment, so a log without a label file is always
// a sign of damage or of a wrong folder.

// loadLabel returns the label, the record that identifies this disk and its cluster, or nil if the
// node has not written one. For a new store it creates the label's files.
func (s *Store) loadLabel() (protocols.Record, error) {
	payload, exists, err := s.findLabel()
	switch {
	case err != nil:
		return nil, err
	case !exists:
		return nil, s.writeLabelFiles(nil)
	case len(payload) == 0:
		return nil, nil
	}
	label, err := s.options.Codec.DecodeCompatible(payload)
	if err != nil {
		return nil, newDecodeError("the label", err)
	}
	s.hasLabel = true
	return label, nil
}

// findLabel returns the encoded label, the record that identifies this disk and its cluster. It
// reads the label's file or, if that is unusable, the file's copy. exists is false if the store is
// new. A log without a label file is an error.
func (s *Store) findLabel() (payload []byte, exists bool, err error) {
	payload, err = s.readLabelFile(labelName)
	if err == nil {
		return payload, true, nil
	}
	if payload, copyErr := s.readLabelFile(labelCopyName); copyErr == nil {
		s.reportDamage(labelName, "is damaged or missing, so its copy is used")
		return payload, true, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	hasLog, err := s.hasSegments(s.logDir())
	if hasLog && s.options.LogDir != "" {
		err = fmt.Errorf("there is a log in %s, but the file %q that identifies its cluster is missing here\n  hint: mount the disk of this folder, or correct the configuration. "+
			"If the disk is lost for good, treat the folder of the log as follows: %s", s.logDir(), labelName, Advice)
	} else if hasLog {
		err = fmt.Errorf("the folder holds a log, but the file %q that identifies its cluster is missing\n  hint: %s", labelName, Advice)
	}
	return nil, false, err
}

// readLabelFile reads one copy of the label, the record that identifies this disk and its cluster,
// and returns it undecoded. It fails if the file is damaged, has another format version, or belongs
// to another node.
func (s *Store) readLabelFile(name string) ([]byte, error) {
	file, err := s.fs.Open(s.path(name))
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	header, rest, _ := bytes.Cut(content, []byte("\n"))
	var version uint64
	scanned, _ := fmt.Sscanf(string(header), "%d", &version)
	payload := rest[:max(0, len(rest)-len(labelTrailer(nil)))]
	if scanned == 0 || version == FormatVersion && string(rest[len(payload):]) != labelTrailer(payload) {
		return nil, fmt.Errorf("the file %q that identifies the cluster is damaged\n  hint: %s", name, Advice)
	}
	_, identity, _ := bytes.Cut(header, []byte(" "))
	return payload, checkIdentity(append(encodeUint64s(version), identity...), s.options.Identity)
}

// labelTrailer returns the last line of a label file, the file that identifies a disk and its
// cluster. The line holds the checksum of payload, the encoded record in that file.
func labelTrailer(payload []byte) string {
	return fmt.Sprintf("\n%08x\n", crc32.Checksum(payload, castagnoli))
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
	content := fmt.Appendf(nil, "%d %s\n%s%s", FormatVersion, s.options.Identity, payload, labelTrailer(payload))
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
