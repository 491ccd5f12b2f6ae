package wal

// checkSegmentFormat returns an error if the log begins with a segment of format 6, which would pass for damage.
// The label must have been read.
func (s *Store) checkSegmentFormat() error {
	names, err := s.listFolders()
	if segments := segmentsAmong(names, ""); len(segments) > 0 && segments[0].first < s.firstKeyedSegment {
		return newFormatError(6)
	}
	return err
}
