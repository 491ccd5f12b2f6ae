package wal

import (
	"bytes"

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

// correct returns the payload as it was written, if the damage has only turned right into wrong, and otherwise nil.
func (s suspect) correct(wrong, right string) []byte {
	for from := 0; ; from++ {
		at := bytes.Index(s.payload[from:], []byte(wrong))
		if at < 0 {
			return nil
		}
		from += at
		guess := s
		guess.payload = bytes.Clone(s.payload)
		if copy(guess.payload[from:], right); guess.matchesTag() {
			return guess.payload
		}
	}
}

// examineSuspects puts the records that Options.Corrections make whole into the log, and returns what the others decode to.
func (s *Store) examineSuspects(state *salvageState) map[uint64]protocols.Record {
	records := map[uint64]protocols.Record{}
	for index, suspect := range state.suspects {
		if record, err := s.options.Codec.DecodeCompatible(suspect.payload); err == nil {
			records[index] = record
		}
		for pair := range s.options.Corrections {
			if at := index - state.first; at < uint64(len(state.log)) && state.log[at] == nil {
				state.log[at] = suspect.correct(pair[0], pair[1])
			}
		}
	}
	return records
}
