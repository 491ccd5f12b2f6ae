package wal

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// A suspect is what a file has in place of a frame's payload.
type suspect struct {
	payload, tag []byte
	sequence     uint64
	key          *segmentKey
}

func (s suspect) matchesTag() bool {
	return bytes.HasPrefix(s.tag, s.key.tag(partPayload, s.sequence, s.payload))
}

// correctionBytesMax bounds what is searched and hashed for one record, to some seconds. A short text may occur all over it.
const correctionBytesMax = 16 << 30

// correct returns the payload as it was written, if the damage has only turned the second text of a pair into the first, and otherwise nil.
func (s suspect) correct(pairs [][2]string) []byte {
	found, passes := string(s.payload), correctionBytesMax/max(len(s.payload), 1<<10)
	s.payload = []byte(found)
	for _, pair := range pairs {
		for from := 0; passes > 0; from++ {
			passes--
			at := strings.Index(found[from:], pair[0])
			if at < 0 {
				break
			}
			from += at
			if copy(s.payload[from:], pair[1]); s.matchesTag() {
				return s.payload
			}
			copy(s.payload[from:], pair[0])
		}
	}
	return nil
}

// examineSuspects puts the records that Options.Corrections make whole into the log, and returns what the others decode to.
func (s *Store) examineSuspects(state *salvageState) map[uint64]protocols.Record {
	longestFirst := slices.SortedFunc(maps.Keys(s.options.Corrections), func(a, b [2]string) int {
		return cmp.Or(len(b[0])-len(a[0]), slices.Compare(a[:], b[:]))
	})
	records := map[uint64]protocols.Record{}
	for index, suspect := range state.suspects {
		if record, err := s.options.Codec.DecodeCompatible(suspect.payload); err == nil {
			records[index] = record
		}
		if at := index - state.first; at < uint64(len(state.log)) && state.log[at] == nil {
			state.log[at] = suspect.correct(longestFirst)
		}
	}
	return records
}
