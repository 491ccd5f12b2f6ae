package restore

import (
	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
)

// Copy returns a state that later changes to s do not affect. It is cheap.
func (s *State) Copy() State {
	copied := *s
	copied.Staged = s.Staged.Copy()
	return copied
}

// chunk holds some of the staged entries of a snapshot that is being transferred.
type chunk struct{ Staged pages.Part }

// Split moves the staged entries of a snapshot's State into chunks of about the given size in bytes.
func (s *State) Split(size int) (chunks []protocols.Record) {
	if s.Staged.Count == 0 {
		return nil
	}
	for _, part := range s.Staged.Split(size) {
		chunks = append(chunks, chunk{part})
	}
	s.Staged.Groups = nil
	return chunks
}

// Join is the inverse of Split. It returns the records that are not its chunks.
func (s *State) Join(records []protocols.Record) (others []protocols.Record, err error) {
	var own []pages.Part
	for _, record := range records {
		if c, isOwn := record.(chunk); isOwn {
			own = append(own, c.Staged)
		} else {
			others = append(others, record)
		}
	}
	if len(own) > 0 {
		s.Staged.Groups, err = pages.Join(own)
	}
	return others, err
}

// Types returns the types of this package by their stable names, for registration with a codec.
func Types() protocols.Types {
	return protocols.Types{"restore.Part": Part{}, "restore.Result": Result{}, "restore.Chunk": chunk{}}
}
